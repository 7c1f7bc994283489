/**
 * The `reconcile` command invokes the reconcile Lambda function, or runs its code on this machine if that fails. The
 * planned control plane nodes come from the deployed Lambda function.
 */

import { visible } from "../../../config/read/visible-text";
import type { ClusterStatus, ClusterTarget } from "../../../model/control-plane/cluster-target";
import { describeUnready } from "../../../model/control-plane/roll";
import type { Plan } from "../../../model/plan";
import { openReach } from "../../../operations/access/reach";
import { API_PORT } from "../../../operations/access/routes";
import { type LogEntry, lineOf } from "../../../operations/log";
import { AwsCloud } from "../../../operations/reconcile/aws-cloud";
import { isAsPlanned } from "../../../operations/reconcile/cluster-status";
import { look, reconcile } from "../../../operations/reconcile/reconcile";
import { messageOf } from "../../../operations/step-error";
import { spellCommand } from "../../../policy/spelling";
import { type EnvironmentSelection, loadForOperation } from "../../lib/environment";
import { ExitCode, ExpectedError } from "../../lib/exit";
import { formatJson, table, tell, withProgress } from "../../lib/terminal";
import { deployedTarget, invoke } from "../access/deployed";
import { describePause } from "./pause";

/**
 * Joins control plane nodes to the cluster for up to `seconds`, prints the cluster's status, and returns the exit code.
 * If `seconds` is undefined, it only prints the status and changes nothing.
 */
export async function reconcileFromHere(
  selection: EnvironmentSelection,
  seconds?: number,
  json?: true,
): Promise<number> {
  const loaded = loadForOperation(selection);
  const target = await currentTarget(loaded.plan);
  const way = openReach(loaded);
  const dependencies = {
    cloud: new AwsCloud(target),
    reach: (address: string, port: number) => (port === API_PORT ? way.api() : way.reach(address, port)),
    log: (entry: LogEntry) => void process.stderr.write(`${lineOf(entry)}\n`),
  };
  try {
    const status = await withProgress(callFunction(loaded.plan, seconds)).catch((error: unknown) => {
      tell(
        `${messageOf(error)}. Continuing from this machine, which cannot tell nodes in maintenance mode from booting ones.`,
      );
      return seconds === undefined ? look(target, dependencies) : reconcile(target, dependencies, seconds);
    });
    process.stdout.write(json ? formatJson(status) : textOf(status, target) + (await describePause(target)));
    if (status.controlPlanes.length === 0) return ExitCode.notJudged;
    return isAsPlanned(status) ? ExitCode.passed : ExitCode.failed;
  } finally {
    await way.close();
  }
}

/**
 * Invokes the reconcile Lambda function until the cluster is as planned or the time is over. Throws if the Lambda
 * function can't see the cluster. It is tried first because only it reaches nodes in maintenance mode.
 */
async function callFunction(plan: Plan, seconds: number | undefined): Promise<ClusterStatus> {
  const end = Date.now() + (seconds ?? 0) * 1000;
  for (;;) {
    const request =
      seconds === undefined ? { request: "look" } : { request: "reconcile", seconds: Math.min(seconds, 10) };
    const status = (await invoke(plan, plan.reconcile.name, request)) as ClusterStatus;
    if (status.controlPlanes.length === 0)
      throw new ExpectedError(`${plan.reconcile.name}: ${status.problem?.message}`);
    if (isAsPlanned(status) || Date.now() >= end) return status;
    tell(status.controlPlanes.map(({ identity, state }) => `${identity} ${state}`).join(", "));
  }
}

/**
 * Returns the cluster as the last `pulumi up` planned it. Throws ExpectedError if its control plane nodes differ from
 * those of the current plan.
 */
async function currentTarget(plan: Plan): Promise<ClusterTarget> {
  const { name } = plan.reconcile;
  const target = await deployedTarget(plan);
  const planned = plan.reconcile.target.controlPlanes.map(({ identity, address }) => `${identity} ${address}`);
  const deployed = target.controlPlanes.map(({ identity, address }) => `${identity} ${address}`);
  if (planned.join() === deployed.join()) return target;
  throw new ExpectedError(
    `${name} has other control plane nodes (${deployed.join(", ")}) than this configuration (${planned.join(", ")}); run ${spellCommand("up", plan.environment)}, which updates it`,
  );
}

function textOf(status: ClusterStatus, { controlPlanes }: ClusterTarget): string {
  const { cluster, apiReady, extraMembers, problem } = status;
  const rows = status.controlPlanes.map(({ identity, state, instance = "-" }) => [
    identity,
    controlPlanes.find((node) => node.identity === identity)?.address ?? "-",
    instance,
    state,
  ]);
  const lines = [
    `etcd: ${cluster}; Kubernetes API: ${apiReady ? "ready" : "not ready"}`,
    ...(rows.length === 0 ? [] : table(COLUMNS, rows).split("\n")),
    ...status.controlPlanes.flatMap(describeUnready),
    ...(extraMembers.length === 0 ? [] : [`members that are not in the plan: ${extraMembers.join(", ")}`]),
    ...(problem === undefined
      ? []
      : [`${[problem.node, problem.step].filter(Boolean).join(" ")}: ${problem.message}`, `next: ${problem.next}`]),
  ];
  return `${lines.map(visible).join("\n")}\n`;
}

const COLUMNS = [
  { title: "CONTROL PLANE", width: 15 },
  { title: "ADDRESS", width: 17 },
  { title: "INSTANCE", width: 22 },
  { title: "STATE", width: 12 },
];
