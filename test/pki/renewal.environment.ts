/** OpenSSL verifies the renewed certificates. The drill renew-cas runs them on Talos. */
import { X509Certificate } from "node:crypto";
import type { CertificateAndKey } from "../../pki/bundle";
import { parseSecretsBundle, renderBundle } from "../../pki/bundle-yaml";
import { issueClientCertificateAndKey } from "../../pki/client-certificate";
import { renewBundleCas } from "../../pki/renewal";
import { getCachedSecretsBundle } from "../support/pki/shared-bundle";
import { createOddCa, ED25519, ecdsa, rsa } from "./odd-ca";

const now = new Date();

async function renew(os: CertificateAndKey): Promise<CertificateAndKey> {
  const bundle = await getCachedSecretsBundle();
  return (await renewBundleCas({ ...bundle, certs: { ...bundle.certs, os } }, now.toISOString().slice(0, 10))).certs.os;
}

it.each([ecdsa("P-256"), ecdsa("P-384"), ecdsa("P-521"), ED25519, rsa(2048)])(
  "renews a CA of $name $namedCurve, with the same bytes each time",
  async (algorithm) => {
    const old = await createOddCa({ algorithm, until: new Date(now.getTime() + 86_400_000) });
    const renewed = await renew(old);
    const certificate = new X509Certificate(renewed.crt);
    expect(new Date(certificate.validTo).getFullYear()).toBeGreaterThanOrEqual(now.getFullYear() + 9);
    expect(certificate.ca && certificate.verify(certificate.publicKey)).toBe(true);
    const leaf = new X509Certificate(
      (await issueClientCertificateAndKey({ authority: old, commonName: "a", organizations: [], now, hours: 1 })).crt,
    );
    expect(leaf.checkIssued(certificate) && leaf.verify(certificate.publicKey)).toBe(true);
    expect([(await renew(old)).crt, (await renew(renewed)).crt]).toEqual([renewed.crt, renewed.crt]);
  },
);

it("keeps a CA that another has signed", async () => {
  const intermediate = await createOddCa({ signedWith: ecdsa("P-256"), until: now });
  expect((await renew(intermediate)).crt).toBe(intermediate.crt);
});

it("an imported bundle still opens after its own certificates have expired", async () => {
  const [bundle, later] = [await getCachedSecretsBundle(new Date("2030-01-01")), new Date("2041-01-01")];
  const renewed = await renewBundleCas(bundle, "2039-01-01");
  const readings = [
    parseSecretsBundle(renderBundle(bundle), later),
    parseSecretsBundle(renderBundle(bundle), later, true),
    parseSecretsBundle(renderBundle(renewed), later),
  ];
  expect(readings.map((one) => "bundle" in one)).toEqual([false, true, true]);
});
