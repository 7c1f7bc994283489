/**
 * Reads the current state of the control plane's instances, Talos nodes, etcd members and API servers. It changes
 * nothing.
 */

import type { ControlPlaneTarget } from "../../model/control-plane/cluster-target";
import { defined } from "../../model/defined";
import { readyRelease } from "../kubernetes/api";
import type { TalosClient } from "../talos/client";
import type { EtcdMember } from "../talos/machine-service";
import { hasLeader, isEtcdStopped } from "../talos/machine-service";
import type { Instance } from "./cloud";
import { addressOf, type ExtraMember, type NodeObservation, type Observation } from "./observation";
import type { Session } from "./session";

/** Collects the state of every planned control plane node and of etcd. A node that doesn't respond causes no error. */
export async function observe(session: Session): Promise<Observation> {
  const { controlPlanes } = session.target;
  const [instances, hadMembers] = await Promise.all([session.cloud.instances(), session.records.hadMembers()]);
  const nodes = await Promise.all(controlPlanes.map((node) => observeNode(session, node, newest(instances, node))));
  const members = await membersOf(session, nodes);
  const [extra, start] = await Promise.all([
    extraMembers(session, members ?? []),
    hadMembers || members !== undefined ? undefined : session.records.newest(),
  ]);
  return {
    now: new Date(),
    nodes,
    extra,
    unplanned: instances.filter(({ identity }) => !controlPlanes.some((node) => node.identity === identity)),
    hadMembers,
    authority: session.authority,
    ...defined({ members, start }),
  };
}

/** Returns the most recently launched instance of a node. A node may have two instances while it is being replaced. */
function newest(instances: readonly Instance[], { identity }: ControlPlaneTarget): Instance | undefined {
  return instances
    .filter((instance) => instance.identity === identity)
    .toSorted((a, b) => b.launched.getTime() - a.launched.getTime())[0];
}

async function observeNode(
  session: Session,
  target: ControlPlaneTarget,
  instance: Instance | undefined,
): Promise<NodeObservation> {
  const silent = { target, talos: "silent", isReadyForEtcd: false } as const;
  if (instance === undefined) return silent;
  // An isolated node isn't contacted, so that its responses are never trusted and it never gets a configuration.
  const peer = instance.isRunning && instance.isIsolated !== true ? await session.talosPeer(target.address) : undefined;
  if (peer === undefined) return { ...silent, instance };
  if (!peer.isOfCluster) return { ...silent, instance, talos: "waiting" };
  const [state, talosRelease] = await Promise.all([
    answered(session.withTalos(target.address, etcdState)),
    answered(session.withTalos(target.address, (talos) => talos.version())),
  ]);
  const apiRelease = hasLeader(state?.etcd)
    ? await answered(session.kubernetes(target.address).then(readyRelease))
    : undefined;
  return {
    target,
    instance,
    talos: "configured",
    isReadyForEtcd: false,
    ...state,
    ...defined({ talosRelease, apiRelease }),
  };
}

async function etcdState(talos: TalosClient): Promise<Pick<NodeObservation, "isReadyForEtcd" | "etcd">> {
  const services = await talos.services();
  const service = services.find(({ id }) => id === "etcd");
  // Talos puts the etcd service in "Preparing" once everything that etcd waits for is ready. The state lasts until the
  // node has joined a cluster or gets a Bootstrap call.
  if (service?.state !== "Running")
    return { isReadyForEtcd: service?.state === "Preparing" || isEtcdStopped(services) };
  const etcd = await answered(talos.etcdStatus());
  return { isReadyForEtcd: false, ...defined({ etcd }) };
}

/** Returns etcd's member list from the first responding node whose member votes and knows a leader. */
async function membersOf(
  session: Session,
  nodes: readonly NodeObservation[],
): Promise<readonly EtcdMember[] | undefined> {
  for (const { target } of nodes.filter(({ etcd }) => hasLeader(etcd))) {
    const members = await answered(session.withTalos(target.address, (talos) => talos.etcdMembers()));
    if (members !== undefined) return members;
  }
  return undefined;
}

async function extraMembers(session: Session, members: readonly EtcdMember[]): Promise<readonly ExtraMember[]> {
  const planned = session.target.controlPlanes.map(({ address }) => address);
  const extra = members.map((member) => ({ member, address: addressOf(member) }));
  return await Promise.all(
    extra
      .filter(({ address }) => !planned.includes(address))
      .map(async ({ member, address }) => {
        const status = await answered(session.withTalos(address, (talos) => talos.etcdStatus()));
        const votes = status?.memberId === member.id && hasLeader(status);
        return { member, address, votes, isGone: !votes && (await session.talosPeer(address)) === undefined };
      }),
  );
}

/**
 * Returns the result of a call to a node, or undefined if the call fails. Whatever doesn't respond counts as absent,
 * and the reason can be found on the node itself.
 */
async function answered<T>(question: Promise<T>): Promise<T | undefined> {
  try {
    return await question;
  } catch {
    return undefined;
  }
}
