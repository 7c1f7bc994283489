/**
 * Builds certificates for the keys that a test run generates. Their signatures are random bytes, because nothing
 * verifies them.
 */
import { type KeyObject, randomBytes } from "node:crypto";
import { boundary } from "./private-keys";

const SEQUENCE = 0x30;

function encodeLength(length: number): readonly number[] {
  if (length < 0x80) return [length];
  if (length < 0x100) return [0x81, length];
  return [0x82, length >> 8, length & 0xff];
}

function der(tag: number, ...parts: readonly Buffer[]): Buffer {
  const content = Buffer.concat(parts);
  return Buffer.concat([Buffer.from([tag, ...encodeLength(content.length)]), content]);
}

const hex = (text: string) => Buffer.from(text, "hex");

/** The signature algorithm ecdsa-with-SHA256. */
const ALGORITHM = der(SEQUENCE, der(0x06, hex("2a8648ce3d040302")));
const NAME = der(SEQUENCE);
const TIME = (year: string) => der(0x17, Buffer.from(`${year}0101000000Z`));

/** Encodes a subject. Several organizations form one part of the name, as Go writes them. */
function subject(organizations: readonly string[]): Buffer {
  const values = organizations.map((name) => der(SEQUENCE, der(0x06, hex("55040a")), der(0x0c, Buffer.from(name))));
  return values.length === 0 ? NAME : der(SEQUENCE, der(0x31, ...values));
}

/**
 * Returns an X.509 version 3 certificate as PEM, with a final newline. Its subject is empty unless organizations are
 * given. It is valid from 2024 until the two-digit year `until`.
 */
export function certificateOf(publicKey: KeyObject, organizations: readonly string[] = [], until = "34"): string {
  const signed = der(
    SEQUENCE,
    der(0xa0, der(0x02, hex("02"))),
    der(0x02, hex("01")),
    ALGORITHM,
    NAME,
    der(SEQUENCE, TIME("24"), TIME(until)),
    subject(organizations),
    publicKey.export({ type: "spki", format: "der" }),
  );
  const certificate = der(SEQUENCE, signed, ALGORITHM, der(0x03, hex("00"), randomBytes(70)));
  const lines = certificate.toString("base64").match(/.{1,64}/g) ?? [];
  return `${[boundary("BEGIN", "CERTIFICATE"), ...lines, boundary("END", "CERTIFICATE")].join("\n")}\n`;
}
