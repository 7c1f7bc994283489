/**
 * Replaces workers that stay NotReady. It only reports such a worker to Auto Scaling as unhealthy. The lifecycle hooks
 * then drain it (worker-departure.ts) and admit its successor (worker-arrival.ts).
 */
import type { ClusterTarget } from "../../model/control-plane/cluster-target";
import { isRefreshRunning } from "../instance-refreshes";
import { listKubernetesNodes } from "../kubernetes/api";
import { formatErrorMessage } from "../step-error";
import { addHealingRecord, type HealingJournal, readHealingJournal } from "./healing-journal";
import { observeControlPlaneReadiness } from "./readiness";
import { ClusterSession, type ReconcileDependencies } from "./session";
import { createWorkerGroupsClient, type WorkerGroupsClient } from "./worker-groups";
import {
  decideWorkerHealing,
  listRecentReplacements,
  listUnhealthyWorkers,
  type WorkerHealingDecision,
  type WorkerObservation,
} from "./worker-healing-decision";

/** What the `status` command shows about the healing of workers. */
export type WorkerHealingReport =
  | {
      /** The workers that aren't Ready, each with the reason why it is or isn't replaced. */
      readonly unhealthy: readonly { readonly instance: string; readonly reason: string }[];
      /** The replacements that began in the last 24 hours, newest first. `at` is an ISO 8601 time. */
      readonly replaced: readonly { readonly instance: string; readonly at: string }[];
    }
  | { readonly error: string };

type HealingGroupsClient = Pick<WorkerGroupsClient, "list" | "readRefresh" | "markUnhealthy">;

/**
 * Takes the next step towards the replacement of an unhealthy worker, if any pool has `autoHeal`. A failure is not
 * thrown, because the next scheduled run follows within a minute.
 */
export async function healWorkers(
  target: ClusterTarget,
  dependencies: ReconcileDependencies,
  client?: HealingGroupsClient,
): Promise<void> {
  if (target.autoHealPools === undefined) return;
  const log = (what: string, details: object): void => dependencies.log({ step: "heal-worker", what, ...details });
  try {
    const groups = client ?? createWorkerGroupsClient(target);
    const { journal, decisions } = await assessWorkers(target, dependencies, groups);
    for (const { do: action, worker, reason } of decisions) {
      const { id: instance, group } = worker.instance;
      if (action === "wait") log("waits", { instance, reason });
      // The record is the lock: it can't be added if another invocation has added one, such as a pause, since the read.
      else if (await journal.append(action, { instance, group }, reason)) {
        try {
          if (action === "worker-replace") await groups.markUnhealthy(instance);
          log(action === "worker-replace" ? "replaces" : "gives notice", { instance, reason });
        } catch (error) {
          const failure = formatErrorMessage(error);
          log("failed", { instance, reason: failure });
          const store = { target, cloud: dependencies.cloud };
          await addHealingRecord(store, "worker-replace-failed", { instance, group }, failure);
        }
      }
    }
  } catch (error) {
    log("failed", { reason: formatErrorMessage(error) });
  }
}

/** Reports what `healWorkers` has done and why it waits, without changing anything. Returns undefined if it is off. */
export async function reportWorkerHealing(
  target: ClusterTarget,
  dependencies: ReconcileDependencies,
  client?: HealingGroupsClient,
): Promise<WorkerHealingReport | undefined> {
  if (target.autoHealPools === undefined) return undefined;
  try {
    const { journal, decisions } = await assessWorkers(
      target,
      dependencies,
      client ?? createWorkerGroupsClient(target),
    );
    return {
      unhealthy: decisions.map(({ worker, reason }) => ({ instance: worker.instance.id, reason })),
      replaced: listRecentReplacements(journal.records, new Date())
        .map(({ instance = "", at }) => ({ instance, at: at.toISOString() }))
        .toReversed(),
    };
  } catch (error) {
    return { error: formatErrorMessage(error) };
  }
}

async function assessWorkers(
  target: ClusterTarget,
  dependencies: ReconcileDependencies,
  client: HealingGroupsClient,
): Promise<{ readonly journal: HealingJournal; readonly decisions: readonly WorkerHealingDecision[] }> {
  const session = await ClusterSession.open(target, dependencies);
  const journal = await readHealingJournal(session);
  const first = await observeWorkers(session, client);
  if (listUnhealthyWorkers(first).length === 0) return { journal, decisions: [] };
  const controlPlane = await observeControlPlaneReadiness(session);
  const refreshing: string[] = [];
  for (const { name } of first.groups) if (isRefreshRunning(await client.readRefresh(name))) refreshing.push(name);
  // The workers are read again, because one may have recovered, or been cordoned or isolated, during the slow calls.
  const decisions = decideWorkerHealing({
    ...(await observeWorkers(session, client)),
    pools: target.autoHealPools ?? [],
    controlPlane,
    refreshing,
    rotation: session.keys.rotation,
    history: journal.records,
  });
  return { journal, decisions };
}

async function observeWorkers(session: ClusterSession, client: HealingGroupsClient): Promise<WorkerObservation> {
  const api = await session.readyKubernetes();
  if (api === undefined) throw new Error("no API server is ready, so no worker is replaced");
  const [groups, instances, nodes] = await Promise.all([
    client.list(),
    session.cloud.workers(),
    listKubernetesNodes(api),
  ]);
  return { groups, instances, nodes };
}
