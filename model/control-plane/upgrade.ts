/** When a running cluster may change, and when a control plane is back. */
import { listRejections } from "../change/compare";
import { defined } from "../defined";
import type { ClusterStatus } from "./cluster-target";

export interface Releases {
  readonly talos: string;
  readonly kubernetes: string;
}

/** Reasons why `pulumi up` must change nothing, each with what to do. */
export function refusalsOf(status: ClusterStatus, planned: Releases): readonly string[] {
  // The status has the oldest running versions, so a roll that stopped halfway can go on or be reverted.
  const running = defined({
    "talos.version": status.talos,
    "kubernetes.version": status.kubernetes?.replace(/^v/, ""),
  });
  const settings = { "talos.version": planned.talos, "kubernetes.version": planned.kubernetes };
  return [
    ...listRejections({ settings: running }, { settings }),
    ...status.controlPlanes
      .filter(({ isolated }) => isolated)
      .map(
        ({ identity }) =>
          `control plane node ${identity}: is isolated, and this run could connect it again; first run npx palisade isolate --end (docs/runbooks/compromised-node.md)`,
      ),
  ];
}

/** Whether the next control plane may go. The vote alone isn't enough: a wrong setting would take away every API server. */
export function isBack({ controlPlanes, settled }: ClusterStatus, identity: string): boolean {
  const node = controlPlanes.find((one) => one.identity === identity);
  return settled && node?.state === "voting" && node.apiDown !== true;
}

/**
 * The control plane nodes that a run doesn't wait for: they were down at its start, it has not replaced them, and the
 * cluster works without them. None while a member has to leave etcd, because the end of the run deletes its instance.
 */
export function listStillDown(before: ClusterStatus | undefined, now: ClusterStatus): readonly string[] {
  // A problem of the whole cluster, such as a full etcd.
  if (now.problem !== undefined && now.problem.node === undefined) return [];
  const down = now.controlPlanes.filter(({ state }) => state !== "voting");
  if (down.length >= now.controlPlanes.length / 2 || !now.apiReady || now.extraMembers.length > 0) return [];
  return down
    .filter(({ identity, state, instance }) => {
      const former = before?.controlPlanes.find((node) => node.identity === identity);
      // A node that has only just started has no problem yet, and the function configures one that waits.
      const isStuck = state === "absent" || (state !== "waiting" && now.problem !== undefined);
      return isStuck && former?.state === state && former.instance === instance;
    })
    .map(({ identity }) => identity);
}
