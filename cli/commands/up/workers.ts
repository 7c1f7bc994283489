/** Waits for the rollout of the workers, which Auto Scaling and the `reconcile` Lambda function run after Pulumi has ended. */
import { setTimeout as sleep } from "node:timers/promises";
import { AutoScalingClient } from "@aws-sdk/client-auto-scaling";
import {
  BLOCKED_DRAIN_RUNBOOK,
  FAILED_WORKERS_RUNBOOK,
  INSTANCE_REFRESH_RUNBOOK,
  OVERDUE_DRAIN_HOURS,
} from "../../../model/monitoring/health";
import type { Plan } from "../../../model/plan";
import { invokeLambdaFunction } from "../../../operations/access/deployed";
import { createClient, SLOW_CALL_OPTIONS, type TemporaryCredentials } from "../../../operations/aws-client";
import { toAwsError } from "../../../operations/aws-error";
import { abbreviateList } from "../../../operations/health-readings";
import { type RolloutReport, rolloutReportSchema } from "../../../operations/reconcile/rollout";
import { hasLasted } from "../../../operations/reconcile/rollout-decision";
import { listWorkerGroups } from "../../../operations/reconcile/worker-groups";
import { buildInstanceRefreshStatusRow, listInstanceRefreshes } from "../../../operations/status";
import { formatErrorMessage } from "../../../operations/step-error";
import { formatDocsPath } from "../../../policy/spelling";
import { ExitCode } from "../../lib/exit";
import { printNotice, withProgress } from "../../lib/terminal";
import { createRenewingCredentialProvider, type DeployRoleSession } from "../../session/role-session";

const UNHEALTHY_WORKERS_PAGE = formatDocsPath("docs/guides/monitoring.md#unhealthy-workers");
const POLL_INTERVAL_MILLISECONDS = 30_000;
/** How long a problem may last that can end by itself, or whose cause the user has just removed. */
const PATIENCE_MINUTES = 15;

export interface RolloutOptions {
  /** When the deployment began. */
  readonly startedAt: Date;
  /** Whether to look more than once. */
  readonly waits: boolean;
  /** Whether another command checks the new workers itself, as `failover` does. */
  readonly isStep?: boolean;
}

/** What one look at an unfinished rollout shows. */
interface RolloutState {
  readonly detail: string;
  /** The number of workers that don't match the stack file. */
  readonly outdated: number;
  readonly problem?: string | undefined;
  /** Whether the problem needs the user. */
  readonly hasStopped?: boolean;
}

/** Waits until the old workers have left and their successors are Ready, and returns the exit code. */
export async function waitForWorkerRollout(
  plan: Plan,
  session: DeployRoleSession | undefined,
  options: RolloutOptions,
): Promise<number> {
  // A replaced primary has no workers, so an instance refresh that failed in its outage no longer matters.
  if (plan.replacedBy !== undefined) return ExitCode.passed;
  const getCredentials = session && createRenewingCredentialProvider(session);
  const rolledGroups = new Set<string>();
  let last: RolloutState | undefined;
  let [changedAt, healthyAt] = [Date.now(), Date.now()];
  try {
    for (; ; await withProgress(sleep(POLL_INTERVAL_MILLISECONDS))) {
      const state = await readRolloutState(plan, await getCredentials?.(), options, rolledGroups);
      if (state === undefined) return ExitCode.passed;
      if (state.outdated !== last?.outdated) changedAt = Date.now();
      if (state.problem === undefined) healthyAt = Date.now();
      const failure = findFailure(state, changedAt, healthyAt);
      // The cure would first replace all workers, while production is down.
      if (failure !== undefined && options.isStep === true) {
        printNotice(`The workers are not all up to date, because ${failure}`, "Warning: ");
        return ExitCode.passed;
      }
      if (failure !== undefined) {
        printNotice(`the stack file is not fully deployed, because ${failure}`, "Failed: ");
        return ExitCode.failed;
      }
      if (state.detail !== last?.detail)
        printNotice(`${state.detail}. AWS continues even if you stop this command.`, "Replacing workers: ");
      if (state.problem !== undefined && state.problem !== last?.problem) printNotice(state.problem, "Warning: ");
      if (!options.waits) return ExitCode.passed;
      last = state;
    }
  } catch (error) {
    printNotice(`Pulumi has succeeded, but the workers' instance refreshes are unknown: ${formatErrorMessage(error)}`);
    return ExitCode.noResult;
  }
}

function findFailure({ problem, hasStopped }: RolloutState, changedAt: number, healthyAt: number): string | undefined {
  if (hasStopped === true || hasLasted(healthyAt, PATIENCE_MINUTES)) return problem;
  return problem === undefined && hasLasted(changedAt, OVERDUE_DRAIN_HOURS * 60)
    ? `no old worker has left for ${OVERDUE_DRAIN_HOURS} hours; see ${BLOCKED_DRAIN_RUNBOOK} and ${INSTANCE_REFRESH_RUNBOOK}`
    : undefined;
}

/**
 * Returns undefined if no rollout is under way. A refresh can succeed before its workers have been drained, so its
 * status is not enough. A terminating worker that matches the stack file belongs to a scale-in, and isn't awaited.
 *
 * @param rolledGroups The names of the groups that have had a rollout during this command, to which this look adds.
 */
async function readRolloutState(
  plan: Plan,
  credentials: TemporaryCredentials | undefined,
  { startedAt, isStep }: RolloutOptions,
  rolledGroups: Set<string>,
): Promise<RolloutState | undefined> {
  const refreshes = await listInstanceRefreshes(plan, credentials);
  if (refreshes.length === 0) return undefined;
  const account = { ...plan.account, credentials };
  const client = createClient(AutoScalingClient, account, { ...SLOW_CALL_OPTIONS, explain: toAwsError });
  const groups = await listWorkerGroups(client, plan.environment);
  for (const { name, key } of plan.workers) {
    const refresh = refreshes.find(({ group }) => group === key);
    if (refresh === undefined) continue;
    const { departing = [], outdated = [] } = groups.find((group) => group.name === name) ?? {};
    const isOwn = (refresh.startedAt?.getTime() ?? 0) >= startedAt.getTime();
    if (isOwn || refresh.status !== "Successful" || departing.some((id) => outdated.includes(id)))
      rolledGroups.add(name);
  }
  if (rolledGroups.size === 0) return undefined;

  const outdated = groups.flatMap((group) => group.outdated).length;
  const report = await requestReport({ ...plan, account });
  const { departing, waitingSince = Infinity, stop, unready, error } = report;
  // A repeated command gets its own time, like a refresh that was started again.
  const isOverdue = hasLasted(Math.max(waitingSince, startedAt.getTime()), OVERDUE_DRAIN_HOURS * 60);
  const blockage =
    report.blockage ?? (isOverdue ? `a drain has not ended after ${OVERDUE_DRAIN_HOURS} hours` : undefined);
  const { state, detail } = buildInstanceRefreshStatusRow(refreshes);
  if (stop !== undefined) {
    const problem = `${stop}. Revert the change and run up again, or continue the rollout; see ${FAILED_WORKERS_RUNBOOK}`;
    return { detail, outdated, problem, hasStopped: true };
  }
  if (state === "failed") {
    const problem = `${blockage ?? "an instance refresh has stopped"}: ${detail}`;
    return { detail, outdated, problem, hasStopped: true };
  }
  const problem = error ?? (blockage && `${blockage}; see ${BLOCKED_DRAIN_RUNBOOK}`);
  if (refreshes.some(({ status }) => status !== "Successful")) return { detail, outdated, problem };
  if (departing > 0)
    return { detail: `${departing} old ${departing === 1 ? "worker is" : "workers are"} leaving`, outdated, problem };
  const failed = unready.filter(({ group }) => rolledGroups.has(group)).map(({ id }) => id);
  if ((failed.length === 0 && error === undefined) || isStep === true) return undefined;
  return {
    detail: "the instance refreshes have ended",
    outdated,
    problem:
      problem ??
      `these new workers are not Ready: ${abbreviateList(failed)}. Revert the change if it is the cause; see ${UNHEALTHY_WORKERS_PAGE}`,
  };
}

/** An error is part of the report, because the Kubernetes API may be away for a while without harm to the rollout. */
async function requestReport(plan: Plan): Promise<RolloutReport & { readonly error?: string }> {
  try {
    const answer = await invokeLambdaFunction(plan, plan.reconcile.name, { request: "rollout" }, printNotice);
    return rolloutReportSchema.parse(answer);
  } catch (error) {
    return { departing: 0, unready: [], error: `the workers can't be checked: ${formatErrorMessage(error)}` };
  }
}
