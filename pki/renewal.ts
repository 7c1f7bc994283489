/**
 * Renews CAs by signing them again with a later expiry. The key, subject and key ID stay the same, so everything that a
 * CA has signed stays valid.
 */
import { createHash, webcrypto, X509Certificate } from "node:crypto";
import { AUTHORITY_NAMES, CA_HOURS, type CertificateAndKey, type SecretsBundle } from "./bundle";
import { signCertificate, signerOf } from "./client-certificate";
import { readPem } from "./pem";
import { readPrivateKey } from "./private-key";
import { loadX509 } from "./x509-library";

const HOUR = 3_600_000;
/**
 * The OID of the authority key identifier extension, which a renewal drops. The extension may name the old
 * certificate's serial number, and is optional in a root (RFC 5280, 4.2.1.1).
 */
const AUTHORITY_KEY_IDENTIFIER = "2.5.29.35";

/**
 * Renews the self-signed CAs of a secrets bundle for ten years from `date`. The same inputs give the same bytes,
 * because otherwise every `up` would replace the workers.
 */
export async function renewAuthorities(bundle: SecretsBundle, date: string): Promise<SecretsBundle> {
  // The validity starts a day before `date`, so that today's date works in every time zone.
  const notBefore = new Date(Date.parse(date) - 24 * HOUR);
  const renewed = await Promise.all(
    AUTHORITY_NAMES.map(async (name) => [name, await renew(bundle.certs[name], notBefore)]),
  );
  return { ...bundle, certs: { ...bundle.certs, ...Object.fromEntries(renewed) } };
}

/**
 * Renews one CA. Returns the CA unchanged if its certificate already lasts at least as long, or if another CA has
 * signed it.
 */
async function renew(authority: CertificateAndKey, notBefore: Date): Promise<CertificateAndKey> {
  const notAfter = new Date(notBefore.getTime() + CA_HOURS * HOUR);
  const old = new X509Certificate(authority.crt);
  if (new Date(old.validTo) >= notAfter) return authority;
  const isSelfSigned = old.verify(old.publicKey);
  if (!isSelfSigned) return authority;
  const x509 = loadX509();
  const { subjectName, publicKey, extensions } = new x509.X509Certificate(authority.crt);
  const signer = { ...(await signerOf(authority)), crypto: selectDeterministicCrypto(authority.key) };
  const digest = createHash("sha256").update(publicKey.toString()).update(notBefore.toISOString()).digest("hex");
  const crt = await signCertificate(signer, {
    serialNumber: `01${digest.slice(0, 30)}`,
    subject: subjectName,
    notBefore,
    notAfter,
    publicKey,
    extensions: extensions.filter(({ type }) => type !== AUTHORITY_KEY_IDENTIFIER),
  });
  return { ...authority, crt };
}

/**
 * Returns a Web Crypto implementation that signs deterministically with the given key. RSA and Ed25519 signatures are
 * always deterministic. ECDSA uses @noble/curves, because Node has no deterministic ECDSA (RFC 6979).
 */
function selectDeterministicCrypto(pem: string): webcrypto.Crypto {
  const block = readPem(pem);
  const key = "fault" in block ? block : readPrivateKey(block);
  const { crv = "", d = "" } = "fault" in key ? {} : key.export({ format: "jwk" });
  const { p256, p384, p521 } = require("@noble/curves/nist.js") as typeof import("@noble/curves/nist.js");
  const curve = { "P-256": p256, "P-384": p384, "P-521": p521 }[crv];
  if (curve === undefined) return webcrypto;
  const sign = async (_algorithm: unknown, _key: unknown, message: ArrayBuffer): Promise<Uint8Array> =>
    curve.sign(new Uint8Array(message), Uint8Array.from(Buffer.from(d, "base64url")));
  return { subtle: { sign } } as unknown as webcrypto.Crypto;
}
