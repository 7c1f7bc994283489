import { webcrypto } from "node:crypto";
import { encodePemBlock } from "../../../pki/pem";
import { loadX509Library } from "../../../pki/x509-library";

const P256 = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" };

/**
 * Creates a certificate signing request with a new key. `name` is its subject, such as "O=system:nodes,
 * CN=system:node:a".
 */
export async function createCsr(
  name: string,
  address?: string,
  signingAlgorithm: webcrypto.Algorithm = P256,
): Promise<{ readonly pem: string; readonly key: string }> {
  const x509 = loadX509Library();
  const keys = (await webcrypto.subtle.generateKey(signingAlgorithm, true, [
    "sign",
    "verify",
  ])) as webcrypto.CryptoKeyPair;
  const extensions =
    address === undefined ? [] : [new x509.SubjectAlternativeNameExtension([{ type: "ip", value: address }])];
  const { rawData } = await x509.Pkcs10CertificateRequestGenerator.create(
    { name, keys, signingAlgorithm, extensions },
    webcrypto,
  );
  return {
    pem: encodePemBlock("CERTIFICATE REQUEST", Buffer.from(rawData)),
    key: encodePemBlock("PRIVATE KEY", Buffer.from(await webcrypto.subtle.exportKey("pkcs8", keys.privateKey))),
  };
}
