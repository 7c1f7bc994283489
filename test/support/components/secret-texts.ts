/** Finds parts of a secrets bundle in a text. */
import { mapSecretsBundleValues } from "../../../model/machine/redaction";
import type { SecretsBundle } from "../../../pki/bundle";

/** The length of the pieces that are searched for. It is long enough that no text contains a piece by chance. */
const PIECE_LENGTH = 12;

/** Returns the values of a secrets bundle by their paths, such as "certs.os.key". */
export function getBundleValuesByPath(bundle: SecretsBundle): Readonly<Record<string, string>> {
  const parts: Record<string, string> = {};
  mapSecretsBundleValues(bundle, (path, text) => {
    parts[path] = text;
    return text;
  });
  return parts;
}

/** Returns the paths of the bundle's values that aren't certificates. */
export function listBundleSecretPaths(bundle: SecretsBundle): readonly string[] {
  return Object.keys(getBundleValuesByPath(bundle)).filter((path) => !path.endsWith(".crt"));
}

export function encodeTextAsBase64(text: string): string {
  return Buffer.from(text, "utf8").toString("base64");
}

/**
 * Returns the paths of the secrets of which the text contains any piece, in plain text or base64. Certificates, and the
 * parts that keys share with them, don't count.
 */
export function findBundleSecretsInText(text: string, bundle: SecretsBundle): readonly string[] {
  const parts = getBundleValuesByPath(bundle);
  return listBundleSecretPaths(bundle).filter((path) =>
    splitIntoPieces(parts[path] ?? "").some((piece) => text.includes(piece)),
  );
}

function splitIntoPieces(secret: string): readonly string[] {
  const [start, end] = secret.startsWith("-----") ? findPrivateKeyRange(secret) : [0, secret.length];
  const within = secret.slice(start, end);
  return [
    // A token is split, because each half of it is a separate resource. The alphabet is converted, because the
    // cluster's ID is random bytes in URL-safe base64.
    ...within.split(/[\n.]/),
    within.replaceAll("-", "+").replaceAll("_", "/"),
    encodeTextAsBase64(secret).slice(Math.ceil(start / 3) * 4, Math.floor(end / 3) * 4),
  ].flatMap((line) => line.match(new RegExp(`.{${PIECE_LENGTH}}`, "g")) ?? []);
}

/**
 * Returns the range of the secret characters in a PEM key. The second half of a PKCS#1 key is primes and exponents.
 * ECDSA P-256 (SEC 1) and Ed25519 (PKCS#8) both have their private number at characters 22 to 52.
 */
function findPrivateKeyRange(pem: string): readonly [start: number, end: number] {
  const start = pem.indexOf("\n") + 1;
  const end = pem.lastIndexOf("\n-----END");
  return end - start > 1000 ? [Math.ceil((start + end) / 2), end] : [start + 22, start + 52];
}
