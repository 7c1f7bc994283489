import { certify, newClientKey, type Signer } from "../../pki/client-certificate";
import { fingerprintsOf } from "../../pki/issuer";
import { spellCommand, spellDocs } from "../../policy/spelling";
import type { Log } from "../log";
import { StepError } from "../step-error";
import { type Finding, type Inspection, inspect } from "./inspect";

/** The settings and dependencies of the daily certificate check. */
export interface DailyCheck extends Omit<Inspection, "client"> {
  /** The fingerprints of the pinned CAs, separated by commas. */
  readonly fingerprints: string;
  readonly signer: Signer;
  readonly log: Log;
}

/**
 * Runs the daily certificate check, and rejects if it finds any problem, which raises the Lambda function's alarm. The
 * check signs its own client certificate, so it also shows every day that the issuer works.
 */
export async function runDailyCheck({ fingerprints, signer, log, ...work }: DailyCheck): Promise<readonly Finding[]> {
  if (Object.values(fingerprintsOf(work.authorities)).join() !== fingerprints)
    throw new StepError(
      "target",
      undefined,
      "AUTHORITIES are not those of CA_FINGERPRINTS",
      `run ${spellCommand("up --refresh")}`,
    );
  const { publicKey, key } = newClientKey();
  const subject = { commonName: "palisade-monitor", organizations: ["os:reader"], now: new Date(), hours: 0.25 };
  const crt = await certify(publicKey, subject, signer);
  const findings = await inspect({ ...work, client: { crt: crt + signer.crt, key } });
  for (const { text, isFine } of findings) log({ step: "inspect", what: text, isFine });
  const problems = findings.filter(({ isFine }) => !isFine).map(({ text }) => text);
  if (problems.length > 0)
    throw new StepError(
      "inspect",
      undefined,
      problems.join("; "),
      `see ${spellDocs("docs/guides/troubleshooting.md#the-daily-certificate-check-fails")}`,
    );
  return findings;
}
