/** Routes each request and event of the reconcile Lambda function to the code that handles it. */

import type { ClusterStatus, ClusterTarget } from "../../model/control-plane/cluster-target";
import { problemText } from "../../model/control-plane/roll";
import type { NodeReport } from "../../model/control-plane/single-node";
import { messageOf, StepError } from "../step-error";
import { checkTargets } from "./api-targets";
import { admitLateArrivals, awaitArrival } from "./arrival";
import { unseen } from "./cluster-status";
import { advanceDrains, letGo } from "./departure";
import { createEc2Repairs, heal } from "./healing";
import { pauseHealing } from "./healing-journal";
import { checkHealth, formatMetrics, type Health } from "./health";
import { inspectKeys, type KeyReport, type Rewritten, rewriteSecrets } from "./key-rotation";
import { refuseWithVolumes } from "./left-volumes";
import { takeRebuildStep } from "./rebuild-step";
import { look, reconcile } from "./reconcile";
import { releaseInstance } from "./removal";
import { parseMemberRequest, parseRequest, type Request } from "./request";
import type { Dependencies } from "./session";
import { changeSingleNode } from "./single-node";

/** The response of the reconcile Lambda function, whose type depends on the request. */
export type Answer = ClusterStatus | Health | NodeReport | KeyReport | Rewritten | undefined;
type Context = readonly [target: ClusterTarget, dependencies: Dependencies];

/**
 * How long the Lambda function works on one event. This is less than the shortest schedule's interval of one minute.
 */
const EVENT_SECONDS = 45;

/**
 * Handles one invocation of the reconcile Lambda function. A direct request gets a problem as part of its response. An
 * event fails with the problem instead, so that Lambda counts the failure and retries. `connect` may also throw a
 * `StepError`.
 */
export async function dispatch(payload: unknown, connect: () => Context): Promise<Answer> {
  const member = parseMemberRequest(payload);
  try {
    if (member === undefined) {
      const [target, dependencies] = connect();
      return await route(parseRequest(payload, target.environment), target, dependencies);
    }
    if (member.tf.action === "delete") await releaseInstance(member.identity, ...connect());
    return undefined;
  } catch (error) {
    // Every problem must fail a member guard's request, because any response lets Pulumi delete the member's instance.
    return member === undefined && error instanceof StepError ? unseen(error) : failEvent(error);
  }
}

async function route(request: Request, ...context: Context): Promise<Answer> {
  const [target, dependencies] = context;
  const register = request.request !== "look" && request.request !== "pause";
  const report = async (seen: ClusterStatus): Promise<ClusterStatus> => {
    const status = await checkTargets(seen, ...context, { register });
    dependencies.log({ step: "request", what: "answered", ...status });
    if (request.request === "event" && status.problem !== undefined) throw new Error(problemText(status.problem));
    return { ...status, guardsMembers: true };
  };
  switch (request.request) {
    case "look":
      return await report(await look(...context));
    case "pause":
      await pauseHealing({ target, ...dependencies }, request.reason, request.minutes);
      return await report(await look(...context));
    case "reconcile":
      return await report(await reconcile(...context, request.seconds, request.scaleDown));
    case "rebuild":
      return await report(await takeRebuildStep(request.step, ...context));
    case "single-node":
      return await changeSingleNode(request.step, ...context);
    case "inspect-keys":
      return await inspectKeys(...context).catch(failEvent);
    case "rewrite-secrets":
      return await rewriteSecrets(request.from, ...context).catch(failEvent);
    case "event": {
      if (await skipsEvent(request.instance, dependencies).catch(failEvent)) return undefined;
      const admitted = admitLateArrivals(...context).catch((error: unknown) =>
        dependencies.log({ step: "admit", what: "failed", reason: messageOf(error) }),
      );
      const [status] = await Promise.all([reconcile(...context, EVENT_SECONDS), admitted]);
      return await report(status);
    }
    case "health": {
      // The metrics get the time at which the check starts, so that a slow check leaves no minute without a value.
      const time = new Date();
      const health = await checkHealth(...context);
      dependencies.log(formatMetrics(target.environment, health, time));
      if (request.isScheduled) await heal(...context, createEc2Repairs(target));
      return health;
    }
    case "arrival":
      await awaitArrival(request.instance, ...context, EVENT_SECONDS).catch(failEvent);
      return undefined;
    case "departure":
      await letGo(request.instance, ...context, EVENT_SECONDS).catch(failEvent);
      return undefined;
    case "drains":
      await advanceDrains(...context, EVENT_SECONDS);
      return undefined;
    case "expired":
      dependencies.log({ step: "request", what: "skipped", reason: `it was scheduled for ${request.time}` });
      return undefined;
    case "volumes":
      if (request.isLast) await refuseWithVolumes(dependencies.cloud).catch(failEvent);
      return undefined;
  }
}

/**
 * Returns whether an event is ignored, because a rebuild is wiping the disks or the event is about an instance that
 * isn't a control plane node.
 */
async function skipsEvent(instance: string | undefined, { cloud }: Dependencies): Promise<boolean> {
  const instances = await cloud.instances();
  // No node is configured while a rebuild wipes the disks, because the first node with an empty disk would rejoin the
  // old etcd while the other nodes still have a quorum.
  if (instances.some(({ isWiping }) => isWiping)) return true;
  // Events of other instances are skipped, because EC2 reports every instance in the region, and while the cluster is
  // degraded each event would occupy a concurrent invocation.
  return instance !== undefined && !instances.some(({ id }) => id === instance);
}

/** Rethrows a `StepError` as a plain error, so that it fails the Lambda invocation instead of becoming a response. */
function failEvent(error: unknown): never {
  throw error instanceof StepError ? new Error(problemText(error)) : error;
}
