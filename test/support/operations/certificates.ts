/** Issues Ed25519 server certificates for tests, from a cluster's CA or a throwaway CA. */
import { KeyObject, webcrypto } from "node:crypto";
import type { CertificateAndKey } from "../../../pki/bundle";
import { createSelfSignedCa } from "../../../pki/certificate-authority";
import { encodePemBlock, parsePemBlock } from "../../../pki/pem";
import { loadX509Library } from "../../../pki/x509-library";

const ED25519 = { name: "Ed25519" };

/**
 * Issues a server certificate for an address or a name from the given Ed25519 CA. Without a CA, a throwaway CA signs
 * it, as Talos does in maintenance mode.
 */
export async function issueTestServerCertificate(
  subject: string,
  issuingCa?: CertificateAndKey,
): Promise<CertificateAndKey> {
  const x509 = loadX509Library();
  const issuer = issuingCa ?? (await createSelfSignedCa({ algorithm: "Ed25519", now: new Date() }));
  const block = parsePemBlock(issuer.key);
  if ("fault" in block) throw new Error(block.fault.message);
  const signingKey = await webcrypto.subtle.importKey("pkcs8", block.der, ED25519, false, ["sign"]);
  const keys = (await webcrypto.subtle.generateKey(ED25519, true, ["sign", "verify"])) as webcrypto.CryptoKeyPair;
  const isAddress = /^[\d.]+$/.test(subject);
  const certificate = await x509.X509CertificateGenerator.create(
    {
      subject: [{ CN: [subject] }],
      issuer: new x509.X509Certificate(issuer.crt).subjectName,
      notBefore: new Date(Date.now() - 60_000),
      notAfter: new Date(Date.now() + 3_600_000),
      publicKey: keys.publicKey,
      signingKey,
      signingAlgorithm: ED25519,
      extensions: [
        new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage.serverAuth]),
        new x509.SubjectAlternativeNameExtension([{ type: isAddress ? "ip" : "dns", value: subject }]),
      ],
    },
    webcrypto,
  );
  return {
    crt: encodePemBlock("CERTIFICATE", Buffer.from(certificate.rawData)),
    key: encodePemBlock("PRIVATE KEY", KeyObject.from(keys.privateKey).export({ type: "pkcs8", format: "der" })),
  };
}
