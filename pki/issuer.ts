/** A CA below Talos' own, whose key a service keeps. Nodes need no setting for it: clients show its certificate with theirs. */

import { createHash, webcrypto, X509Certificate } from "node:crypto";
import { type CertificateAndKey, joinTrusted, type SecretsBundle } from "./bundle";
import { type Signer, signCertificate, signerOf } from "./client-certificate";
import { publicDer } from "./key-algorithm";
import { loadX509 } from "./x509-library";

/**
 * It can sign clients, but no server and no other CA. Its name has the root's digest, so what it signed under a revoked
 * root stays invalid. With an Ed25519 root, as Talos makes them, the same inputs give the same bytes.
 */
export async function issuerCertificate(root: CertificateAndKey, publicKey: string): Promise<string> {
  const x509 = loadX509();
  const { notBefore, notAfter } = new x509.X509Certificate(root.crt);
  const digest = createHash("sha256").update(root.crt).update(publicKey).digest("hex").slice(0, 30);
  return await signCertificate(await signerOf(root), {
    serialNumber: `01${digest}`,
    subject: [{ CN: [`palisade-issuer-${digest}`] }],
    notBefore,
    notAfter,
    publicKey: new x509.PublicKey(publicKey),
    extensions: [
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign, true),
      new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage.clientAuth]),
      new x509.BasicConstraintsExtension(true, 0, true),
    ],
  });
}

/** `sign` returns an ECDSA signature with P-256 and SHA-256, in DER. The library gets it in the place of Web Crypto. */
export function remoteSigner(crt: string, sign: (message: Uint8Array) => Promise<Uint8Array>): Signer {
  const algorithm = { name: "ECDSA", namedCurve: "P-256" };
  const subtle = {
    sign: async (_algorithm: unknown, _key: unknown, message: ArrayBuffer) =>
      new (loadX509().AsnEcSignatureFormatter)().toWebSignature(
        algorithm,
        new Uint8Array(await sign(new Uint8Array(message))),
      ),
  };
  const crypto = { subtle, getRandomValues: webcrypto.getRandomValues.bind(webcrypto) } as unknown as webcrypto.Crypto;
  return { crt, crypto, hash: "SHA-256", key: { algorithm, type: "private", extractable: false, usages: ["sign"] } };
}

/** What is public about a cluster's CAs. */
export interface Authorities {
  /** PEM certificates of the trusted Talos CAs, the issuing one first. */
  readonly talos: string;
  /** The issuing CA's fingerprint, and the trusted public keys. With RSA, certificates exceed Lambda's 4 KB of variables. */
  readonly kubernetes: { readonly fingerprint: string; readonly keys: readonly string[] };
  /** When each of the four expires, by its name. */
  readonly ends: Readonly<Record<string, string>>;
}

export function authoritiesOf(bundle: SecretsBundle): Authorities {
  const { os, k8s, etcd, k8sAggregator } = bundle.certs;
  const ends = Object.entries({ Talos: os, Kubernetes: k8s, etcd, aggregator: k8sAggregator }).map(
    ([name, { crt }]) => [name, new X509Certificate(crt).validTo],
  );
  const kubernetes = {
    fingerprint: new X509Certificate(k8s.crt).fingerprint256,
    keys: listPublicKeys(joinTrusted(bundle, "k8s")),
  };
  return { talos: joinTrusted(bundle, "os"), kubernetes, ends: Object.fromEntries(ends) };
}

export function splitCertificates(pem: string): readonly string[] {
  return pem.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? [];
}

/** DER in base64. A renewed CA keeps its key. */
export function listPublicKeys(pem: string): readonly string[] {
  return splitCertificates(pem).map((crt) => publicDer(new X509Certificate(crt).publicKey).toString("base64"));
}

export function fingerprintsOf({ talos, kubernetes }: Authorities): Readonly<Record<string, string>> {
  return {
    talos: new X509Certificate(talos).fingerprint256,
    kubernetes: kubernetes.fingerprint,
  };
}
