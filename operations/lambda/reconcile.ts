/** The Lambda function. Its variable PALISADE_CLUSTER describes the planned cluster; docs/first-contact.md describes its requests. */

import {
  CLUSTER_TARGET_VARIABLE,
  type ClusterStatus,
  type ClusterTarget,
  ClusterTargetError,
  parseClusterTarget,
} from "../../model/cluster-target";
import type { NodeReport } from "../../model/single-node";
import { toStandardOutput } from "../log";
import { directly } from "../reach";
import { checkTargets } from "../reconcile/api-targets";
import { admitLateArrivals, awaitArrival } from "../reconcile/arrival";
import { AwsCloud } from "../reconcile/aws-cloud";
import { unseen } from "../reconcile/cluster-status";
import { advanceDrains, letGo } from "../reconcile/departure";
import { createEc2Repairs, heal } from "../reconcile/healing";
import { checkHealth, formatMetrics, type Health } from "../reconcile/health";
import { refuseWithVolumes } from "../reconcile/left-volumes";
import { takeRebuildStep } from "../reconcile/rebuild-step";
import { look, reconcile } from "../reconcile/reconcile";
import { releaseInstance } from "../reconcile/removal";
import { parseMemberRequest, parseRequest, type Request } from "../reconcile/request";
import type { Dependencies } from "../reconcile/session";
import { changeSingleNode } from "../reconcile/single-node";
import { StepError } from "../step-error";

/** For an event: as long as Lambda allows. */
const EVENT_SECONDS = 45;

/** A request gets the problem in its answer. An event fails with it, so that Lambda counts the failure and calls again. */
export async function handler(payload: unknown): Promise<ClusterStatus | Health | NodeReport | undefined> {
  const member = parseMemberRequest(payload);
  if (member !== undefined) {
    // Any answer lets Pulumi delete the instance, so every problem must fail the call.
    if (member.tf.action === "delete") await release(member.identity).catch(failEvent);
    return undefined;
  }
  try {
    const target = targetOfFunction();
    const request = parseRequest(payload, target.environment);
    const dependencies = { cloud: new AwsCloud(target), reach: directly, log: toStandardOutput };
    if (request.request === "departure" || request.request === "arrival") {
      const wait = request.request === "arrival" ? awaitArrival : letGo;
      await wait(request.instance, target, dependencies, EVENT_SECONDS).catch(failEvent);
      return undefined;
    }
    if (request.request === "single-node") return await changeSingleNode(request.step, target, dependencies);
    if (request.request === "health") {
      // The start, so that a slow check leaves no minute without a value.
      const time = new Date();
      const health = await checkHealth(target, dependencies);
      toStandardOutput(formatMetrics(target.environment, health, time));
      if (request.isScheduled) await heal(target, dependencies, createEc2Repairs(target));
      return health;
    }
    if (request.request === "drains") {
      await advanceDrains(target, dependencies, EVENT_SECONDS);
      return undefined;
    }
    if (request.request === "volumes") {
      if (request.isLast) await refuseWithVolumes(dependencies.cloud).catch(failEvent);
      return undefined;
    }
    const seen = await answer(request, target, dependencies);
    const status = await checkTargets(seen, target, dependencies, { register: request.request !== "look" });
    toStandardOutput({ step: "request", what: "answered", ...status });
    if (request.request === "event" && status.problem !== undefined) throw new Error(textOf(status.problem));
    return { ...status, guardsMembers: true };
  } catch (error) {
    if (error instanceof StepError) return unseen(error);
    throw error;
  }
}

async function release(identity: string): Promise<void> {
  const target = targetOfFunction();
  await releaseInstance(identity, target, { cloud: new AwsCloud(target), reach: directly, log: toStandardOutput });
}

function failEvent(error: unknown): never {
  throw error instanceof StepError ? new Error(textOf(error)) : error;
}

async function answer(
  request: Exclude<
    Request,
    { readonly request: "arrival" | "departure" | "drains" | "health" | "single-node" | "volumes" }
  >,
  target: ClusterTarget,
  dependencies: Dependencies,
): Promise<ClusterStatus> {
  if (request.request === "rebuild") return await takeRebuildStep(request.step, target, dependencies);
  if (request.request === "look") return await look(target, dependencies);
  if (request.request === "reconcile") return await reconcile(target, dependencies, request.seconds);
  const admitted = admitLateArrivals(target, dependencies).catch((error: Error) =>
    dependencies.log({ step: "admit", what: "failed", reason: error.message }),
  );
  const [status] = await Promise.all([reconcile(target, dependencies, EVENT_SECONDS), admitted]);
  return status;
}

function targetOfFunction(): ClusterTarget {
  try {
    return parseClusterTarget(process.env[CLUSTER_TARGET_VARIABLE]);
  } catch (error) {
    if (error instanceof ClusterTargetError) throw new StepError("target", undefined, error.message, "run pulumi up");
    throw error;
  }
}

function textOf({
  node,
  step,
  message,
  next,
}: Omit<NonNullable<ClusterStatus["problem"]>, "node"> & { readonly node?: string | undefined }): string {
  return `${node === undefined ? "" : `control plane ${node}: `}${step}: ${message}; ${next}`;
}
