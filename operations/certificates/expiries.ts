/** The certificates that the health check can read every minute: the cluster's CAs and the gateway's. Only reads. */
import type { Reading } from "../../model/monitoring/health";
import { parseCertificate } from "../../pki/pem";
import { CERTIFICATE_DAYS, findCertificateProblem, listGatewayNames } from "../kubernetes/add-ons";
import { find, type KubernetesApi } from "../kubernetes/api";

const DAY = 86_400_000;
/** The daily check warns a year ahead. An alarm that fired for so long here would hide the gateway's certificate. */
const CA_DAYS = 30;
const SECRETS = "/api/v1/namespaces/gateway/secrets";

export interface Certificate {
  readonly name: string;
  readonly pem: string;
  /** It is a problem with fewer days left. */
  readonly days: number;
}

/** `authorities`: PEM by name. Rejects if the API fails. */
export async function readCertificates(
  api: KubernetesApi,
  authorities: Readonly<Record<string, string>>,
  now: Date,
): Promise<Reading> {
  const certificates = Object.entries(authorities).map(([name, pem]) => ({
    name: `the ${name} CA`,
    pem,
    days: CA_DAYS,
  }));
  const problems: string[] = [];
  for (const name of await listGatewayNames(api)) {
    const [unissued, secret] = await Promise.all([
      findCertificateProblem(api, name, now),
      // A team that brings its own certificate has only the Secret.
      find<{ readonly data?: Readonly<Record<string, string>> }>(api, `${SECRETS}/${name}`),
    ]);
    if (unissued !== undefined) problems.push(unissued);
    else if (secret !== undefined) {
      const pem = Buffer.from(secret.data?.["tls.crt"] ?? "", "base64").toString();
      certificates.push({ name: `the certificate in gateway/${name}`, pem, days: CERTIFICATE_DAYS });
    }
  }
  return evaluateExpiries(certificates, now, problems);
}

/** Counts the problems, including those that are `known` already. Without any, it names the next to expire. */
export function evaluateExpiries(
  certificates: readonly Certificate[],
  now: Date,
  known: readonly string[] = [],
): Reading {
  const all = certificates
    .map(({ name, pem, days }) => {
      const validTo = parseCertificate(pem)?.validTo;
      if (validTo === undefined) return { left: 0, isDue: true, text: `${name} is not a PEM certificate` };
      const end = new Date(validTo);
      const left = end.getTime() - now.getTime();
      const text = `${name} ${left < 0 ? "expired" : "expires"} on ${end.toISOString().slice(0, 10)}`;
      return { left, isDue: left < days * DAY, text };
    })
    .toSorted((a, b) => a.left - b.left);
  const problems = [...known, ...all.filter(({ isDue }) => isDue).map(({ text }) => text)];
  return { value: problems.length, detail: problems.join(", ") || `next, ${all[0]?.text}` };
}
