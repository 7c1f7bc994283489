/** Routes each request and event of the reconcile Lambda function to the code that handles it. */

import type { ClusterStatus, ClusterTarget } from "../../model/control-plane/cluster-target";
import { formatReconcileLambdaFailure } from "../../model/control-plane/rolling-update";
import type { SoleControlPlaneNodeStatus } from "../../model/control-plane/single-node";
import { omitUndefined } from "../../model/optional-properties";
import { formatErrorMessage, StepError } from "../step-error";
import { reconcileApiLoadBalancerTargets } from "./api-targets";
import { buildStatusForFailedObservation } from "./cluster-status";
import { reconcileDeadWorkers } from "./dead-workers";
import { createEc2RepairActions, runAutomaticHealing } from "./healing";
import { pauseHealing } from "./healing-journal";
import { checkHealth, type HealthCheckResult, toMetricsLogEntry } from "./health";
import {
  inspectKeyRotation,
  type KeyRotationReport,
  reencryptSecrets,
  type SecretReencryptionResult,
} from "./key-rotation";
import { rejectIfPvcVolumesRemain } from "./leftover-volumes";
import { runRebuildLambdaAction } from "./rebuild-step";
import { readClusterStatus, reconcile } from "./reconcile";
import { prepareInstanceDeletion } from "./removal";
import { parseEtcdMemberGuardRequest, parseReconcileRequest, type ReconcileLambdaRequest } from "./request";
import { type RolloutReport, reportRollout } from "./rollout";
import type { ReconcileDependencies } from "./session";
import { runSoleControlPlaneUpdateStep } from "./single-node";
import { completeLaunchHooksOfReadyWorkers, completeLaunchHookWhenReady } from "./worker-arrival";
import { drainSpotInstance, drainTerminatingWorkers } from "./worker-departure";
import { healWorkers, reportWorkerHealing } from "./worker-healing";

/** The response of the reconcile Lambda function, whose type depends on the request. */
export type ReconcileResponse =
  | ClusterStatus
  | HealthCheckResult
  | SoleControlPlaneNodeStatus
  | RolloutReport
  | KeyRotationReport
  | SecretReencryptionResult
  | undefined;
type Context = readonly [target: ClusterTarget, dependencies: ReconcileDependencies];

/**
 * How long the reconcile Lambda function works on one event. This is less than one minute, the interval of its most
 * frequent schedule, so that scheduled runs normally don't overlap.
 */
const EVENT_SECONDS = 45;

/**
 * Handles one invocation of the reconcile Lambda function. How a problem is reported depends on the request:
 *
 * - A request whose response is the cluster's status reports the problem inside that status.
 * - Most other requests and events throw, so that Lambda counts the invocation as failed, and retries it if it was an
 *   event.
 *
 * `connect` returns the planned cluster and the dependencies, and may throw a `StepError`.
 */
export async function dispatchInvocation(payload: unknown, connect: () => Context): Promise<ReconcileResponse> {
  const member = parseEtcdMemberGuardRequest(payload);
  try {
    if (member === undefined) {
      const [target, dependencies] = connect();
      return await route(parseReconcileRequest(payload, target.environment), target, dependencies);
    }
    if (member.tf.action === "delete") await prepareInstanceDeletion(member.identity, ...connect());
    return undefined;
  } catch (error) {
    // Before Pulumi deletes a control plane instance, it invokes this function with a "member" request. For that
    // request, every problem must fail the invocation, because any successful response would let Pulumi delete the
    // instance.
    return member === undefined && error instanceof StepError
      ? buildStatusForFailedObservation(error)
      : failInvocation(error);
  }
}

async function route(request: ReconcileLambdaRequest, ...context: Context): Promise<ReconcileResponse> {
  const [target, dependencies] = context;
  const register = request.request !== "look" && request.request !== "pause";
  const report = async (observedStatus: ClusterStatus): Promise<ClusterStatus> => {
    const status = await reconcileApiLoadBalancerTargets(observedStatus, ...context, { register });
    dependencies.log({ step: "request", what: "answered", ...status });
    if (request.request === "event" && status.problem !== undefined)
      throw new Error(formatReconcileLambdaFailure(status.problem));
    return { ...status, guardsMembers: true };
  };
  switch (request.request) {
    case "look":
      return await report(await readClusterStatus(...context));
    case "pause":
      await pauseHealing({ target, ...dependencies }, request.reason, request.minutes);
      return await report(await readClusterStatus(...context));
    case "reconcile":
      return await report(await reconcile(...context, request.seconds, request.scaleDown));
    case "rebuild":
      return await report(await runRebuildLambdaAction(request.step, ...context));
    case "single-node":
      return await runSoleControlPlaneUpdateStep(request.step, ...context);
    case "rollout":
      return await reportRollout(...context).catch(failInvocation);
    case "inspect-keys":
      return await inspectKeyRotation(...context).catch(failInvocation);
    case "rewrite-secrets":
      return await reencryptSecrets(request.from, ...context).catch(failInvocation);
    case "event": {
      if (await shouldSkipEvent(request.instance, dependencies).catch(failInvocation)) return undefined;
      const admitted = completeLaunchHooksOfReadyWorkers(...context).catch((error: unknown) =>
        dependencies.log({ step: "admit", what: "failed", reason: formatErrorMessage(error) }),
      );
      const [status] = await Promise.all([reconcile(...context, EVENT_SECONDS), admitted]);
      return await report(status);
    }
    case "health": {
      // The metrics are timestamped with the start of the health check instead of its end. Otherwise a slow check could
      // report into the next minute, and leave a minute without a data point.
      const time = new Date();
      const health = await checkHealth(...context, !request.isScheduled);
      dependencies.log(toMetricsLogEntry(target.environment, health, time));
      if (!request.isScheduled)
        return { ...health, ...omitUndefined({ workerHealing: await reportWorkerHealing(...context) }) };
      await runAutomaticHealing(...context, createEc2RepairActions(target));
      await Promise.all([healWorkers(...context), reconcileDeadWorkers(...context)]);
      return health;
    }
    case "arrival":
      await completeLaunchHookWhenReady(request.instance, ...context, EVENT_SECONDS).catch(failInvocation);
      return undefined;
    case "departure":
      await drainSpotInstance(request.instance, ...context, EVENT_SECONDS).catch(failInvocation);
      return undefined;
    case "drains":
      await drainTerminatingWorkers(...context, EVENT_SECONDS);
      return undefined;
    case "expired":
      dependencies.log({ step: "request", what: "skipped", reason: `it was scheduled for ${request.time}` });
      return undefined;
    case "volumes":
      if (request.isLast) await rejectIfPvcVolumesRemain(dependencies.cloud).catch(failInvocation);
      return undefined;
  }
}

/**
 * Returns whether an event is ignored, because a rebuild is wiping the disks or the event is about an instance that
 * isn't a control plane node.
 */
async function shouldSkipEvent(instance: string | undefined, { cloud }: ReconcileDependencies): Promise<boolean> {
  const instances = await cloud.instances();
  // Events are ignored while a rebuild wipes the disks. Handling one would configure the first wiped node, which would
  // then rejoin the old etcd while the other nodes still have a quorum.
  if (instances.some(({ isWiping }) => isWiping)) return true;
  // Events about instances that aren't control plane nodes are skipped. EC2 sends events for every instance in the
  // region, and while the cluster is degraded, each would keep one of the function's concurrent invocations busy.
  return instance !== undefined && !instances.some(({ id }) => id === instance);
}

/** Rethrows a `StepError` as a plain error, so that it fails the Lambda invocation instead of becoming a response. */
function failInvocation(error: unknown): never {
  throw error instanceof StepError ? new Error(formatReconcileLambdaFailure(error)) : error;
}
