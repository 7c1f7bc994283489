/** Reads the versions and the instance refreshes of a running environment, without changing anything. */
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

/** What the `upgrade` command could find out about the running cluster. */
export interface Observation {
  readonly isSignedIn: boolean;
  readonly status?: ClusterStatus;
  /** The reason why the cluster's status is unknown, if `status` is missing. */
  readonly reason?: string;
  readonly refreshes: readonly Refresh[];
}

/** The observation of a run with `--offline`, which doesn't call AWS. */
export const OFFLINE: Observation = { isSignedIn: false, reason: "--offline", refreshes: [] };
/** The observation of an environment that has not been deployed yet. */
export const NO_CLUSTER: Observation = { isSignedIn: true, reason: "the cluster does not exist yet", refreshes: [] };

/**
 * Reads the cluster's status and the workers' instance refreshes. If there are no credentials or AWS is unreachable, it
 * returns an offline observation. Throws if a cluster may exist, but gives no answer to these credentials.
 */
export async function observeCluster(plan: Plan): Promise<Observation> {
  try {
    await requireCaller(plan.account);
  } catch (error) {
    if (!isFailure(error, "credentials", "unreachable")) throw error;
    return { ...OFFLINE, reason: error.message };
  }
  try {
    const status = parseClusterStatus(JSON.stringify(await invoke(plan, plan.reconcile.name, { request: "look" })));
    // Without etcd the result is a copy of `NO_CLUSTER_OBSERVATION`, so the environment doesn't count as new. Its nodes
    // may exist, and `up` still compares the stack file with them.
    if (status.cluster === "none") return { ...NO_CLUSTER, reason: "etcd does not exist yet" };
    return { isSignedIn: true, status, refreshes: await listRefreshes(plan) };
  } catch (error) {
    if (!(error instanceof ExpectedError || error instanceof ClusterTargetError)) throw error;
    if (error.message.endsWith(NOT_DEPLOYED)) return NO_CLUSTER;
    throw new ExpectedError(`${error.message}\nTo start from the stack file alone, add --offline.`);
  }
}
