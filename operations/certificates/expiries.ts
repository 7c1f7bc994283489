/**
 * Checks the expiry of the cluster's CAs and of the gateways' TLS certificates, as part of the health check that runs
 * every minute. It changes nothing.
 */
import type { HealthMetricReading } from "../../model/monitoring/health";
import { parseCertificate } from "../../pki/pem";
import { CERTIFICATE_WARNING_DAYS, findCertificateProblem, listGatewayNames } from "../kubernetes/add-ons";
import { findKubernetesObject, type KubernetesApiConnection } from "../kubernetes/api";

const DAY_MILLISECONDS = 86_400_000;
/**
 * The health check reports a CA that expires within this many days. The period is short, because CAs and gateway
 * certificates share one alarm: if a CA kept that alarm firing for a year, an expiring gateway certificate would go
 * unnoticed. The daily certificate check already warns about a CA a year ahead.
 */
const CA_ALARM_DAYS = 30;
const GATEWAY_SECRETS_PATH = "/api/v1/namespaces/gateway/secrets";

/** A certificate whose expiry the health check monitors. */
export interface MonitoredCertificate {
  readonly name: string;
  readonly pem: string;
  /** The warning period. The certificate counts as a problem when it expires in fewer than this many days. */
  readonly days: number;
}

/**
 * Checks the expiry of the cluster's CAs and the gateways' certificates, and returns the number of problems with a
 * description. `caCertificates` has the PEM certificate of each CA by name. Rejects if the Kubernetes API fails.
 */
export async function checkCertificateExpiries(
  api: KubernetesApiConnection,
  caCertificates: Readonly<Record<string, string>>,
  now: Date,
): Promise<HealthMetricReading> {
  const certificates = Object.entries(caCertificates).map(([name, pem]) => ({
    name: `the ${name} CA`,
    pem,
    days: CA_ALARM_DAYS,
  }));
  const problems: string[] = [];
  let neverIssued = 0;
  for (const name of await listGatewayNames(api)) {
    const [unissued, secret] = await Promise.all([
      findCertificateProblem(api, name, now),
      // The gateway's TLS Secret is read as well as its cert-manager Certificate, because there is no Certificate
      // object if users supply their own certificate.
      findKubernetesObject<{ readonly data?: Readonly<Record<string, string>> }>(
        api,
        `${GATEWAY_SECRETS_PATH}/${name}`,
      ),
    ]);
    if (unissued !== undefined && secret === undefined) neverIssued++;
    if (unissued !== undefined) problems.push(unissued);
    else if (secret !== undefined) {
      const pem = Buffer.from(secret.data?.["tls.crt"] ?? "", "base64").toString();
      certificates.push({ name: `the certificate in gateway/${name}`, pem, days: CERTIFICATE_WARNING_DAYS });
    }
  }
  const reading = summarizeExpiries(certificates, now, problems);
  return neverIssued > 0 && neverIssued === reading.value ? { ...reading, isUnderWay: true } : reading;
}

/**
 * Returns the value and the description of the health metric for certificates. The value counts the certificates that
 * are invalid or expire soon, plus the entries of `knownProblems`. If there is no problem, the description names the
 * certificate that expires next.
 */
export function summarizeExpiries(
  certificates: readonly MonitoredCertificate[],
  now: Date,
  knownProblems: readonly string[] = [],
): HealthMetricReading {
  const all = certificates
    .map(({ name, pem, days }) => {
      const validTo = parseCertificate(pem)?.validTo;
      if (validTo === undefined) return { left: 0, isDue: true, text: `${name} is not a PEM certificate` };
      const expiry = new Date(validTo);
      const millisecondsLeft = expiry.getTime() - now.getTime();
      const text = `${name} ${millisecondsLeft < 0 ? "expired" : "expires"} on ${expiry.toISOString().slice(0, 10)}`;
      return { left: millisecondsLeft, isDue: millisecondsLeft < days * DAY_MILLISECONDS, text };
    })
    .toSorted((a, b) => a.left - b.left);
  const problems = [...knownProblems, ...all.filter(({ isDue }) => isDue).map(({ text }) => text)];
  return { value: problems.length, detail: problems.join(", ") || `next, ${all[0]?.text}` };
}
