/** Stops a deployment whose backups nobody could read. */
import { describeSampleRecipients } from "../../model/backups/sample-recipients";
import type { Plan } from "../../model/plan";
import { PalisadeError } from "../palisade-error";

export function refuseSampleRecipients(plan: Pick<Plan, "account" | "backups">): void {
  const problem = describeSampleRecipients(plan);
  if (problem !== undefined) throw new PalisadeError(problem);
}
