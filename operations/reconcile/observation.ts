/**
 * Defines the observed state of the control plane as plain data, on which the reconcile Lambda function bases its
 * decisions.
 */
import type { DesiredControlPlaneNode } from "../../model/control-plane/cluster-target";
import { type EtcdMember, type EtcdMemberStatus, isVoterWithLeader } from "../talos/machine-service";
import type { ControlPlaneInstance } from "./cloud";

/**
 * The state of the Talos API at a node's address.
 *
 * - `silent`: nothing responds, or the node isn't contacted because it is isolated or has no running instance.
 * - `waiting`: the server's certificate isn't from the cluster's CA, as on a new control plane node in maintenance
 *   mode.
 * - `configured`: the node has a certificate from the cluster's CA.
 */
export type TalosApiState = "silent" | "waiting" | "configured";

/** The observed state of one planned control plane node. */
export interface NodeObservation {
  readonly target: DesiredControlPlaneNode;
  /** The newest EC2 instance of this control plane node, if it has one. */
  readonly instance?: ControlPlaneInstance;
  readonly talos: TalosApiState;
  /** Whether Talos would start etcd after a Bootstrap call. */
  readonly isReadyForEtcd: boolean;
  /** Whether etcd's volume is known to be mounted although etcd doesn't run. */
  readonly hasEtcdVolume?: boolean;
  /** The Talos version that the node reports. */
  readonly talosRelease?: string;
  /** The Kubernetes version of the node's API server. It is present only if the API server is ready. */
  readonly apiRelease?: string;
  /**
   * The node's control plane components whose pods aren't ready, such as "kube-scheduler". The list can also contain
   * "Node" if the node's Node object isn't Ready, or "status unreadable". Only `observeControlPlaneReadiness` sets this
   * field.
   */
  readonly unready?: readonly string[];
  /** The status of the node's own etcd member, if the member is running and responds. */
  readonly etcd?: EtcdMemberStatus;
}

/** A record in S3 that allows one instance to bootstrap etcd. */
export interface EtcdBootstrapRecord {
  readonly node: string;
  readonly instance: string;
  readonly at: Date;
  /** The number of the bootstrap attempt, starting at 1. */
  readonly attempt: number;
}

/** The observed state of the control plane nodes and of etcd at one moment. */
export interface ControlPlaneObservation {
  readonly now: Date;
  /** The planned control plane nodes, in the order of the plan. */
  readonly nodes: readonly NodeObservation[];
  /** The members of etcd. The list is absent if no voting member that knows a leader responds. */
  readonly members?: readonly EtcdMember[];
  /** The etcd members whose address isn't that of a planned node. */
  readonly extra: readonly UnplannedEtcdMember[];
  /** The instances of control plane nodes that are no longer in the plan, for example after a scale-down. */
  readonly unplanned?: readonly ControlPlaneInstance[];
  /** Whether S3 has the marker that an etcd member was seen before, which means that the cluster has or had data. */
  readonly hadMembers: boolean;
  /**
   * The latest S3 record that allows an instance to bootstrap etcd. It is absent once the cluster has had an etcd
   * member.
   */
  readonly start?: EtcdBootstrapRecord;
  /** The SHA-256 fingerprint of the Talos CA. */
  readonly authority: string;
}

/** An etcd member whose address isn't that of a planned control plane node. */
export interface UnplannedEtcdMember {
  readonly member: EtcdMember;
  readonly address: string;
  readonly votes: boolean;
  /** Whether nothing responds at the member's address. */
  readonly isGone: boolean;
}

/** Returns the address at which the other etcd members reach a member. Palisade's members have only one peer URL. */
export function getEtcdMemberAddress({ peerUrls: [url = ""] }: EtcdMember): string {
  return URL.parse(url)?.hostname ?? "";
}

/** Returns the etcd member that has the node's planned address, or undefined if there is none. */
export function findEtcdMember({ target }: NodeObservation, members: readonly EtcdMember[]): EtcdMember | undefined {
  return members.find((member) => getEtcdMemberAddress(member) === target.address);
}

/** Returns whether a node is a voting etcd member, according to both its own status and the cluster's member list. */
export function isVotingMember(node: NodeObservation, members: readonly EtcdMember[]): boolean {
  return node.etcd?.isLearner === false && findEtcdMember(node, members)?.isLearner === false;
}

/** Returns the addresses of the etcd members that vote and know a leader, whether they are planned or not. */
export function listVoterAddresses(
  { nodes, extra }: ControlPlaneObservation,
  members: readonly EtcdMember[],
): readonly string[] {
  return [
    ...nodes
      .filter((node) => isVotingMember(node, members) && isVoterWithLeader(node.etcd))
      .map(({ target }) => target.address),
    ...extra.filter(({ votes }) => votes).map(({ address }) => address),
  ];
}

/**
 * Returns whether a majority of etcd's voting members responds and knows a leader. Asking a single member would not be
 * enough, because a member still reports its leader for a moment after the quorum is lost.
 */
export function hasVotingMajority(observation: ControlPlaneObservation, members: readonly EtcdMember[]): boolean {
  return listVoterAddresses(observation, members).length > members.filter(({ isLearner }) => !isLearner).length / 2;
}

/**
 * Returns whether etcd's membership is changing, because a member is a learner or a configured node is about to join.
 */
export function isMembershipChanging(
  { nodes }: Pick<ControlPlaneObservation, "nodes">,
  members: readonly EtcdMember[],
): boolean {
  return (
    members.some(({ isLearner }) => isLearner) ||
    nodes.some((node) => node.talos === "configured" && findEtcdMember(node, members) === undefined)
  );
}
