/**
 * Detects the secrets of a secrets bundle in a text. The formats are those of siderolabs/talos
 * pkg/machinery/config/generate/secrets (v1.13.0).
 */
import { detectSecretsInText } from "../../../policy/keys/plain-secrets";

/**
 * Matches the tokens of trustd and kubeadm, which have 6 and 16 characters. It requires a digit, because Palisade's own
 * words have none, and only one random token in 1,300 has none.
 */
const TOKEN = /(?<![a-z0-9.])(?=[a-z.]*[0-9])[a-z0-9]{6}\.[a-z0-9]{16}(?![a-z0-9.])/;
/** The example token of kubeadm's documentation. */
const EXAMPLE_TOKEN = "abcdef.0123456789abcdef";
/**
 * Matches the cluster ID, the cluster secret and the secretbox key, which are 32 bytes in either base64 alphabet. Go's
 * module checksums have the same form after "h1:", and are excluded.
 */
const KEY_BYTES = /(?<!h1:)(?<![A-Za-z0-9+/=_-])[A-Za-z0-9+/_-]{43}=(?![A-Za-z0-9+/=_-])/;

/** Returns the kind of secret that the text contains, never the secret itself, or undefined if it contains none. */
export function detectSecretKind(text: string): "a private key" | "a token" | "a key of 32 bytes" | undefined {
  const found = detectSecretsInText(text);
  if (found.has("private key") || found.has("unread")) return "a private key";
  if (TOKEN.test(text.replaceAll(EXAMPLE_TOKEN, ""))) return "a token";
  return KEY_BYTES.test(text) ? "a key of 32 bytes" : undefined;
}
