/**
 * Reads the current state of the control plane's instances, Talos nodes, etcd members and API servers. It changes
 * nothing.
 */

import type { DesiredControlPlaneNode } from "../../model/control-plane/cluster-target";
import { omitUndefined } from "../../model/optional-properties";
import { readApiServerVersionIfReady } from "../kubernetes/api";
import type { TalosClient } from "../talos/client";
import { readEtcdLifecycle } from "../talos/etcd-lifecycle";
import { type EtcdMember, isVoterWithLeader } from "../talos/machine-service";
import type { ControlPlaneInstance } from "./cloud";
import {
  type ControlPlaneObservation,
  getEtcdMemberAddress,
  type NodeObservation,
  type UnplannedEtcdMember,
} from "./observation";
import type { ClusterSession } from "./session";

/** Collects the state of every planned control plane node and of etcd. A node that doesn't respond causes no error. */
export async function observeControlPlane(session: ClusterSession): Promise<ControlPlaneObservation> {
  const { controlPlanes } = session.target;
  const [instances, hadMembers] = await Promise.all([session.cloud.instances(), session.records.hadMembers()]);
  const nodes = await Promise.all(
    controlPlanes.map((node) => observeNode(session, node, findNewestInstance(instances, node))),
  );
  const members = await readEtcdMembers(session, nodes);
  const [extra, start] = await Promise.all([
    observeUnplannedMembers(session, members ?? []),
    hadMembers || members !== undefined ? undefined : session.records.newest(),
  ]);
  return {
    now: new Date(),
    nodes,
    extra,
    unplanned: instances.filter(({ identity }) => !controlPlanes.some((node) => node.identity === identity)),
    hadMembers,
    authority: session.authority,
    ...omitUndefined({ members, start }),
  };
}

/** Returns the most recently launched instance of a node. A node may have two instances while it is being replaced. */
function findNewestInstance(
  instances: readonly ControlPlaneInstance[],
  { identity }: DesiredControlPlaneNode,
): ControlPlaneInstance | undefined {
  return instances
    .filter((instance) => instance.identity === identity)
    .toSorted((a, b) => b.launched.getTime() - a.launched.getTime())[0];
}

async function observeNode(
  session: ClusterSession,
  target: DesiredControlPlaneNode,
  instance: ControlPlaneInstance | undefined,
): Promise<NodeObservation> {
  const silent = { target, talos: "silent", isReadyForEtcd: false } as const;
  if (instance === undefined) return silent;
  // An isolated node isn't contacted here, so that its responses aren't trusted and it gets no configuration.
  const peer = instance.isRunning && instance.isIsolated !== true ? await session.talosPeer(target.address) : undefined;
  if (peer === undefined) return { ...silent, instance };
  if (!peer.isOfCluster) return { ...silent, instance, talos: "waiting" };
  const [state, talosRelease] = await Promise.all([
    ignoreFailure(session.withTalos(target.address, readEtcdState)),
    ignoreFailure(session.withTalos(target.address, (talos) => talos.version())),
  ]);
  const apiRelease = isVoterWithLeader(state?.etcd)
    ? await ignoreFailure(session.kubernetes(target.address).then(readApiServerVersionIfReady))
    : undefined;
  return {
    target,
    instance,
    talos: "configured",
    isReadyForEtcd: false,
    ...state,
    ...omitUndefined({ talosRelease, apiRelease }),
  };
}

async function readEtcdState(
  talos: TalosClient,
): Promise<Pick<NodeObservation, "isReadyForEtcd" | "hasEtcdVolume" | "etcd">> {
  const { stage } = await readEtcdLifecycle(talos);
  if (stage !== "running") {
    const isReadyForEtcd = stage === "preparing" || stage === "stopped" || stage === "joining";
    return { isReadyForEtcd, hasEtcdVolume: stage !== "unavailable" };
  }
  const etcd = await ignoreFailure(talos.etcdStatus());
  return { isReadyForEtcd: false, ...omitUndefined({ etcd }) };
}

/** Returns etcd's member list from the first responding node whose member votes and knows a leader. */
async function readEtcdMembers(
  session: ClusterSession,
  nodes: readonly NodeObservation[],
): Promise<readonly EtcdMember[] | undefined> {
  for (const { target } of nodes.filter(({ etcd }) => isVoterWithLeader(etcd))) {
    const members = await ignoreFailure(session.withTalos(target.address, (talos) => talos.etcdMembers()));
    if (members !== undefined) return members;
  }
  return undefined;
}

async function observeUnplannedMembers(
  session: ClusterSession,
  members: readonly EtcdMember[],
): Promise<readonly UnplannedEtcdMember[]> {
  const planned = session.target.controlPlanes.map(({ address }) => address);
  const extra = members.map((member) => ({ member, address: getEtcdMemberAddress(member) }));
  return await Promise.all(
    extra
      .filter(({ address }) => !planned.includes(address))
      .map(async ({ member, address }) => {
        const status = await ignoreFailure(session.withTalos(address, (talos) => talos.etcdStatus()));
        const votes = status?.memberId === member.id && isVoterWithLeader(status);
        return { member, address, votes, isGone: !votes && (await session.talosPeer(address)) === undefined };
      }),
  );
}

/**
 * Returns the result of a call to a node, or undefined if the call fails. The error is dropped, because the observation
 * only records what responds. The cause of a failure can be found on the node itself.
 */
async function ignoreFailure<T>(call: Promise<T>): Promise<T | undefined> {
  try {
    return await call;
  } catch {
    return undefined;
  }
}
