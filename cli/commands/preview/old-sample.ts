/**
 * Keeps the README's first command working after the samples' versions have lost their support. Only `preview` makes
 * this exception, so `gate` and `report` still fail for a sample.
 */
import { SAMPLE_ACCOUNTS } from "../../../model/backups/sample-recipients";
import { listSupportProblems } from "../../../model/monitoring/support";
import type { Plan } from "../../../model/plan";
import type { EnvironmentSelection } from "../../lib/environment";
import { isCheckout, PROJECT_FOLDER } from "../../lib/root";
import { readSupportDate } from "../../lib/support-date";

/** A day on which no version has lost its support yet. */
const EARLIEST_DAY = new Date(0);

/**
 * Returns the day for which a preview evaluates support, with a warning if that leaves out an ended support. A sample
 * is a stack file of a checkout that has an example account ID, and so can't be deployed.
 */
export function chooseSupportDay(
  { file }: EnvironmentSelection,
  { account, versions }: Plan,
): { readonly day: Date; readonly warnings: readonly string[] } {
  const day = readSupportDate();
  const isSample = isCheckout(PROJECT_FOLDER) && file === undefined && SAMPLE_ACCOUNTS.includes(account.id);
  const ended = listSupportProblems(versions, day).filter(({ state }) => state !== "ending");
  if (!isSample || ended.length === 0) return { day, warnings: [] };
  return {
    day: EARLIEST_DAY,
    warnings: [
      "This sample's versions are old, and a project of yours would fail with them",
      ...ended.map(({ message }) => message),
    ],
  };
}
