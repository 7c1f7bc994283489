/** The public part of the key that signs service account tokens, as OpenID Connect publishes it. */
import { createHash, createPublicKey } from "node:crypto";
import { publicDer } from "./key-algorithm";

/** The key set (RFC 7517), as the API server has it at /openid/v1/jwks. */
export function jsonWebKeys(...privateKeyPems: readonly string[]): string {
  return JSON.stringify({ keys: privateKeyPems.map(describeKey) });
}

export function describeKey(privateKeyPem: string): Readonly<Record<string, string | undefined>> {
  const key = createPublicKey(privateKeyPem);
  const { kty, n, e } = key.export({ format: "jwk" });
  // Kubernetes names the key in each token by this digest (keyIDFromPublicKey in pkg/serviceaccount/jwt.go).
  const kid = createHash("sha256").update(publicDer(key)).digest("base64url");
  return { use: "sig", kty, kid, alg: "RS256", n, e };
}
