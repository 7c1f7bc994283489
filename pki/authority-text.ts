/** A CA as one text: its certificate, then its key, both as PEM. */

import { attempt } from "./attempt";
import type { CertificateAndKey } from "./bundle";
import { parseCertificate, readPem } from "./pem";
import { readPrivateKey } from "./private-key";

/** Undefined unless the text has a CA and its own key. */
export function readAuthority(text: string): CertificateAndKey | undefined {
  const blocks = text.replaceAll("\r", "").match(/-----BEGIN [A-Z0-9 ]+-----[^-]+-----END [A-Z0-9 ]+-----/g) ?? [];
  const [crt = "", key = ""] = blocks.map((block) => `${block}\n`);
  const pem = readPem(key);
  const privateKey = "fault" in pem ? pem : readPrivateKey(pem);
  if ("fault" in privateKey) return undefined;
  const certificate = parseCertificate(crt);
  return attempt(() => certificate?.ca && certificate.checkPrivateKey(privateKey)) ? { crt, key } : undefined;
}

/** A line for the text: the generation of keys in which `revoke` has replaced the CA. A later rotation supersedes it. */
export function formatGeneration(generation: number): string {
  return generation === 0 ? "" : `generation: ${generation}\n`;
}

export function parseGeneration(text: string): number {
  return Number(/^generation: (\d+)/m.exec(text)?.[1] ?? 0);
}
