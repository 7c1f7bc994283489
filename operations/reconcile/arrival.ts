/** A group counts a new worker only when its node is Ready. Until then a refresh keeps the old one. */

import { setTimeout as sleep } from "node:timers/promises";
import type { ClusterTarget } from "../../model/control-plane/cluster-target";
import { ARRIVAL_SECONDS } from "../../model/control-plane/reconcile";
import { addressOfNode, allNodes, isReady } from "../kubernetes/api";
import { StepError } from "../step-error";
import type { Worker } from "./cloud";
import { reconcileIdentities } from "./identities";
import { type Dependencies, Session } from "./session";

const PAUSE_MILLISECONDS = 3_000;

/** Waits for one worker. Throws a StepError if it isn't Ready in time. */
export async function awaitArrival(
  instanceId: string,
  target: ClusterTarget,
  dependencies: Dependencies,
  seconds: number,
): Promise<void> {
  const end = Date.now() + seconds * 1000;
  const workers = await dependencies.cloud.workers(instanceId);
  if (workers.length === 0) return;
  const session = await Session.open(target, dependencies);
  while ((await admitReady(workers, session)) === 0) {
    if (Date.now() >= end) {
      throw new StepError(
        "admit",
        undefined,
        `${instanceId} is not Ready yet`,
        "that is normal at first, and later calls check again",
      );
    }
    await sleep(PAUSE_MILLISECONDS);
  }
}

/** For workers that took longer than the calls for their event. */
export async function admitLateArrivals(target: ClusterTarget, dependencies: Dependencies): Promise<void> {
  const since = Date.now() - ARRIVAL_SECONDS * 1000;
  const workers = (await dependencies.cloud.workers()).filter(({ launched }) => launched.getTime() > since);
  if (workers.length > 0) await admitReady(workers, await Session.open(target, dependencies));
}

/** Returns how many are Ready. */
async function admitReady(workers: readonly Worker[], session: Session): Promise<number> {
  const api = await session.readyKubernetes();
  if (api !== undefined) {
    await reconcileIdentities(session, api).catch(({ message }: StepError) =>
      session.log({ step: "admit", what: "failed", reason: message }),
    );
  }
  const nodes = api === undefined ? [] : await allNodes(api).catch(() => []);
  const addresses = new Set(nodes.filter(isReady).map(addressOfNode));
  const ready = workers.filter(({ address }) => addresses.has(address));
  for (const worker of ready) {
    await session.cloud.admit(worker);
    session.log({ step: "admit", what: "done", instance: worker.id });
  }
  return ready.length;
}
