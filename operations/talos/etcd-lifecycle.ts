/**
 * Reads how far a node is with starting etcd. Up to Talos 1.14, the state of the etcd service shows that. From 1.15 on,
 * the service exists only after the node has joined a cluster or was bootstrapped, and a resource shows it.
 */
import { getMinorVersion } from "../../model/control-plane/cluster-target";
import type { TalosClient } from "./client";
import { isEtcdStopped } from "./machine-service";

/**
 * The stage of etcd on a node.
 *
 * - `unavailable`: the node is booting or shutting down, so etcd's volume may not be mounted.
 * - `preparing` (up to 1.14): the node waits to join a cluster, or is starting etcd.
 * - `stopped` (up to 1.14): etcd stays stopped until the next Bootstrap call.
 * - `joining` (from 1.15): the node has no data, and tries to join a cluster until it gets a Bootstrap call.
 * - `decided` (from 1.15): etcd doesn't run, but the node is or was a member, so it rejects a Bootstrap call.
 * - `running`: the etcd service runs.
 */
export type EtcdStage = "unavailable" | "preparing" | "stopped" | "joining" | "decided" | "running";

export interface EtcdLifecycle {
  readonly stage: EtcdStage;
  /** Why the last restore from a snapshot has failed. Only Talos 1.15 and later report it. */
  readonly restoreError?: string;
}

/** The resource EtcdMembershipStatus (pkg/machinery/resources/etcd/membership_status.go in Talos 1.15.0). */
interface MembershipStatus {
  readonly phase: "preparing" | "joining" | "learner" | "member" | "leaving" | "left";
  readonly memberID?: string;
  readonly error?: string;
}

/** Talos appends the error of its latest attempt to join, after "; " (controllers/etcd/membership.go in 1.15.0). */
const RESTORE_ERROR = /^failed to recover etcd from the snapshot[^;]*/;

/**
 * Returns whether a Talos release has the resource EtcdMembershipStatus. An older one denies a request for it, which
 * raises alert-talos-api.
 */
export function hasEtcdMembershipStatus(release: string | undefined): boolean {
  return getMinorVersion(release ?? "") >= 15;
}

/** Reads the stage of etcd on a node. Rejects if the node doesn't answer, or has no membership status yet. */
export async function readEtcdLifecycle(talos: TalosClient): Promise<EtcdLifecycle> {
  const services = await talos.services();
  const state = services.find(({ id }) => id === "etcd")?.state;
  if (state === "Running") return { stage: "running" };
  // The node itself is asked for its version, because the nodes of a cluster differ during an upgrade.
  if (hasEtcdMembershipStatus(await talos.version())) return await readMembership(talos);
  if (state === "Preparing") return { stage: "preparing" };
  return { stage: isEtcdStopped(services) ? "stopped" : "unavailable" };
}

async function readMembership(talos: TalosClient): Promise<EtcdLifecycle> {
  const spec = await talos.resource("etcd", "EtcdMembershipStatuses.etcd.talos.dev", "etcd");
  const { phase, memberID, error = "" } = spec as MembershipStatus;
  if (phase === "preparing") return { stage: "unavailable" };
  // A node that is joining and has a member ID still has the data of an interrupted learner.
  if (phase !== "joining" || memberID !== undefined) return { stage: "decided" };
  const restoreError = RESTORE_ERROR.exec(error)?.[0];
  return restoreError === undefined ? { stage: "joining" } : { stage: "joining", restoreError };
}
