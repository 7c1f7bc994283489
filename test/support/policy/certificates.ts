/**
 * Builds certificates for the keys that a test run generates. Their signatures are random bytes, because nothing
 * verifies them.
 */
import { type KeyObject, randomBytes } from "node:crypto";
import { createPemBoundary } from "./private-keys";

const SEQUENCE = 0x30;

function encodeLength(length: number): readonly number[] {
  if (length < 0x80) return [length];
  if (length < 0x100) return [0x81, length];
  return [0x82, length >> 8, length & 0xff];
}

function encodeDer(tag: number, ...parts: readonly Buffer[]): Buffer {
  const content = Buffer.concat(parts);
  return Buffer.concat([Buffer.from([tag, ...encodeLength(content.length)]), content]);
}

const hex = (text: string) => Buffer.from(text, "hex");

/** The signature algorithm ecdsa-with-SHA256. */
const ALGORITHM = encodeDer(SEQUENCE, encodeDer(0x06, hex("2a8648ce3d040302")));
const NAME = encodeDer(SEQUENCE);
const encodeNewYear = (year: string) => encodeDer(0x17, Buffer.from(`${year}0101000000Z`));

/** Encodes a subject. Several organizations form one part of the name, as Go writes them. */
function encodeSubject(organizations: readonly string[]): Buffer {
  const values = organizations.map((name) =>
    encodeDer(SEQUENCE, encodeDer(0x06, hex("55040a")), encodeDer(0x0c, Buffer.from(name))),
  );
  return values.length === 0 ? NAME : encodeDer(SEQUENCE, encodeDer(0x31, ...values));
}

/**
 * Returns an X.509 version 3 certificate as PEM, with a final newline. Its subject is empty unless organizations are
 * given. It is valid from 2024 until the two-digit year `until`.
 */
export function createUnsignedCertificate(
  publicKey: KeyObject,
  organizations: readonly string[] = [],
  until = "34",
): string {
  const signed = encodeDer(
    SEQUENCE,
    encodeDer(0xa0, encodeDer(0x02, hex("02"))),
    encodeDer(0x02, hex("01")),
    ALGORITHM,
    NAME,
    encodeDer(SEQUENCE, encodeNewYear("24"), encodeNewYear(until)),
    encodeSubject(organizations),
    publicKey.export({ type: "spki", format: "der" }),
  );
  const certificate = encodeDer(SEQUENCE, signed, ALGORITHM, encodeDer(0x03, hex("00"), randomBytes(70)));
  const lines = certificate.toString("base64").match(/.{1,64}/g) ?? [];
  return `${[createPemBoundary("BEGIN", "CERTIFICATE"), ...lines, createPemBoundary("END", "CERTIFICATE")].join("\n")}\n`;
}
