/** Asks a running environment for its versions and rollouts. It changes nothing. */
import {
  type ClusterStatus,
  ClusterTargetError,
  parseClusterStatus,
} from "../../../model/control-plane/cluster-target";
import type { Plan } from "../../../model/plan";
import { isFailure } from "../../../operations/aws-error";
import { NOT_DEPLOYED, requireCaller } from "../../../operations/aws-identity";
import { listRefreshes, type Refresh } from "../../../operations/status";
import { ExpectedError } from "../../lib/exit";
import { invoke } from "../access/deployed";

export interface Observation {
  readonly isSignedIn: boolean;
  readonly status?: ClusterStatus;
  /** Why there is no status. */
  readonly reason?: string;
  readonly refreshes: readonly Refresh[];
}

export const OFFLINE: Observation = { isSignedIn: false, reason: "--offline", refreshes: [] };
export const NO_CLUSTER: Observation = { isSignedIn: true, reason: "the cluster does not exist yet", refreshes: [] };

/** Rejects if a cluster may exist, and the credentials don't get an answer from it. */
export async function observeCluster(plan: Plan): Promise<Observation> {
  try {
    await requireCaller(plan.account);
  } catch (error) {
    if (!isFailure(error, "credentials", "unreachable")) throw error;
    return { ...OFFLINE, reason: error.message };
  }
  try {
    const status = parseClusterStatus(JSON.stringify(await invoke(plan, plan.reconcile.name, { request: "look" })));
    // The nodes may exist, so `up` still compares with them.
    if (status.cluster === "none") return { ...NO_CLUSTER, reason: "etcd does not exist yet" };
    return { isSignedIn: true, status, refreshes: await listRefreshes(plan) };
  } catch (error) {
    if (!(error instanceof ExpectedError || error instanceof ClusterTargetError)) throw error;
    if (error.message.endsWith(NOT_DEPLOYED)) return NO_CLUSTER;
    throw new ExpectedError(`${error.message}\nTo start from the stack file alone, add --offline.`);
  }
}
