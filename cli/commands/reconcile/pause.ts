/** Pauses and resumes automatic healing, for `reconcile --pause` and `reconcile --resume`. */
import { visible } from "../../../config/read/visible-text";
import type { ClusterStatus, ClusterTarget } from "../../../model/control-plane/cluster-target";
import { AwsCloud } from "../../../operations/reconcile/aws-cloud";
import { readJournal } from "../../../operations/reconcile/healing-journal";
import { findPause } from "../../../operations/reconcile/healing-pause";
import { messageOf } from "../../../operations/step-error";
import { spellCommand } from "../../../policy/spelling";
import { type EnvironmentSelection, loadForOperation } from "../../lib/environment";
import { ExpectedError } from "../../lib/exit";
import { withProgress } from "../../lib/terminal";
import { deployedTarget, invoke } from "../access/deployed";

/**
 * Asks the reconcile Lambda function to pause automatic healing, and prints the result. Zero minutes end every pause.
 * The command never writes the pause itself, because the Lambda function of an earlier release would end it too soon.
 */
export async function requestPause(selection: EnvironmentSelection, minutes: number): Promise<void> {
  const { plan } = loadForOperation(selection);
  const target = await deployedTarget(plan);
  if (target.autoHeal !== true) return void process.stdout.write("healing: off (controlPlane.autoHeal)\n");
  const request = { request: "pause", minutes, reason: "palisade reconcile" };
  const { name } = plan.reconcile;
  const { controlPlanes, problem } = (await withProgress(invoke(plan, name, request))) as ClusterStatus;
  if (controlPlanes.length === 0) {
    const next =
      problem?.step === "request"
        ? `run ${spellCommand("up", plan.environment)} to update the function`
        : problem?.next;
    throw new ExpectedError(`${name} did not confirm the change: ${problem?.message}; ${next}`);
  }
  process.stdout.write((await describePause(target)) || "healing: not paused\n");
}

/** Returns a line of output about the current pause of automatic healing, or "" if healing is not paused. */
export async function describePause(target: ClusterTarget): Promise<string> {
  if (target.autoHeal !== true) return "";
  try {
    const pause = findPause((await readJournal({ target, cloud: new AwsCloud(target) })).records, new Date());
    return pause === undefined ? "" : `healing: paused until ${pause.until.toISOString()} (${visible(pause.reason)})\n`;
  } catch (error) {
    return `healing: cannot read its records: ${visible(messageOf(error))}\n`;
  }
}
