/**
 * Stops a deployment that would encrypt its backups to the age recipients of the sample stack files, because nobody
 * could decrypt those backups.
 */
import { findSampleAgeRecipientProblem } from "../../model/backups/sample-recipients";
import type { Plan } from "../../model/plan";
import { PalisadeError } from "../palisade-error";

export function rejectSampleBackupRecipients(plan: Pick<Plan, "account" | "backups">): void {
  const problem = findSampleAgeRecipientProblem(plan);
  if (problem !== undefined) throw new PalisadeError(`${problem.summary}; ${problem.next}`);
}
