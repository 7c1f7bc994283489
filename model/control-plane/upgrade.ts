/** When a running cluster may change, and when a control plane is back. */
import type { ClusterStatus } from "./cluster-target";

export interface Releases {
  readonly talos: string;
  readonly kubernetes: string;
}

/** Reasons why `pulumi up` must change nothing, each with what to do. */
export function refusalsOf(status: ClusterStatus, planned: Releases): readonly string[] {
  return [
    ...jump("talos", status.talos, planned.talos),
    ...jump("kubernetes", status.kubernetes, planned.kubernetes),
    ...status.controlPlanes
      .filter(({ isolated }) => isolated)
      .map(
        ({ identity }) =>
          `control plane node ${identity}: is isolated, and this run could connect it again; first run npx palisade isolate --end (docs/runbooks/compromised-node.md)`,
      ),
  ];
}

/**
 * Both projects support one minor release at a time, and etcd's data only goes forward. `running` is the oldest
 * release, so a roll that stopped halfway can go on or be taken back.
 */
function jump(name: keyof Releases, running: string | undefined, planned: string): readonly string[] {
  if (running === undefined) return [];
  const [from, to] = [minorOf(running), minorOf(planned)];
  const where = `palisade:${name}.version`;
  if (to > from + 1)
    return [`${where}: skips a minor release after the running ${running}, got ${planned}; go to 1.${from + 1} first`];
  if (to < from)
    return [
      `${where}: is an older minor release than the running ${running}, got ${planned}; stay on 1.${from}, or build a new environment`,
    ];
  return [];
}

export function minorOf(release: string): number {
  return Number(release.split(".")[1]);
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
