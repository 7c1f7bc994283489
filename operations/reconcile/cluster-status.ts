/** Converts an observation of the cluster to the `ClusterStatus` with which the reconcile Lambda function responds. */

import type { ClusterState, ClusterStatus, ControlPlaneState } from "../../model/control-plane/cluster-target";
import { byRelease } from "../../model/control-plane/cluster-target";
import { defined } from "../../model/defined";
import type { StepError } from "../step-error";
import { hasEtcdAlarm } from "../talos/etcd-alarms";
import {
  hasVotingMajority,
  isChanging,
  isVoting,
  memberOf,
  type NodeObservation,
  type Observation,
} from "./observation";

/** Builds the cluster's status from an observation, and includes the problem if one is given. */
export function clusterStatusOf(observation: Observation, problem?: StepError): ClusterStatus {
  const { nodes, extra, authority, members = [] } = observation;
  // Only etcd members count for the oldest version, because etcd moves to the new version when the last old member
  // leaves, even if that node still responds.
  const counted = nodes.filter((node) => members.length === 0 || memberOf(node, members) !== undefined);
  const oldest = (key: "apiRelease" | "talosRelease") =>
    counted.flatMap((node) => node[key] ?? []).toSorted(byRelease)[0];
  const kubernetes = oldest("apiRelease");
  return {
    version: 1,
    cluster: clusterState(observation),
    settled: isSettled(observation),
    apiReady: kubernetes !== undefined,
    authority,
    ...defined({ kubernetes, talos: oldest("talosRelease") }),
    controlPlanes: nodes.map((node) => ({
      identity: node.target.identity,
      state: nodeState(node, observation),
      ...defined({ instance: node.instance?.id, configuration: node.instance?.configuration, unready: node.unready }),
      ...(isVoting(node, members) && node.apiRelease === undefined ? { apiDown: true } : {}),
      ...(node.instance?.isIsolated === true ? { isolated: true } : {}),
      ...(!isVoting(node, members) && hasVotingMajority(observation, members) ? { dispensable: true } : {}),
    })),
    extraMembers: extra.map(({ member, address }) => member.hostname || address),
    ...problemOf(problem),
  };
}

/**
 * Returns the status to report when the cluster couldn't be observed. The state is `degraded`, so that no caller
 * assumes that the cluster never existed.
 */
export function unseen(problem: StepError): ClusterStatus {
  return {
    version: 1,
    cluster: "degraded",
    settled: false,
    apiReady: false,
    controlPlanes: [],
    extraMembers: [],
    ...problemOf(problem),
  };
}

/** Returns whether etcd is healthy with exactly the planned members, and an API server is ready. */
export function isAsPlanned({ cluster, apiReady }: ClusterStatus): boolean {
  return cluster === "whole" && apiReady;
}

function problemOf(problem: StepError | undefined): Pick<ClusterStatus, "problem"> {
  if (problem === undefined) return {};
  const { node, step, message, next } = problem;
  return { problem: { ...defined({ node }), step, message, next } };
}

function clusterState({ nodes, extra, members, hadMembers, start }: Observation): ClusterState {
  if (members === undefined && !hadMembers) return start === undefined ? "none" : "forming";
  if (hasEtcdAlarm(nodes)) return "degraded";
  const allNodesVote = members !== undefined && nodes.every((node) => isVoting(node, members));
  return allNodesVote && extra.length === 0 ? "whole" : "degraded";
}

/**
 * Returns whether etcd's membership is at rest: every member votes, no node is about to join, and there is no alarm. A
 * cluster whose etcd was never started also counts as settled.
 */
function isSettled(observation: Observation): boolean {
  const { nodes, extra, members } = observation;
  if (members === undefined) return clusterState(observation) === "none";
  // An etcd alarm blocks all writes, so a new node couldn't register with Kubernetes.
  if (hasEtcdAlarm(nodes)) return false;
  const voters = nodes.filter((node) => isVoting(node, members)).length + extra.filter(({ votes }) => votes).length;
  return voters === members.length && !isChanging(observation, members);
}

function nodeState(node: NodeObservation, { members = [] }: Observation): ControlPlaneState {
  if (node.instance === undefined) return "absent";
  if (node.talos === "silent") return "booting";
  if (node.talos === "waiting") return "waiting";
  if (isVoting(node, members)) return "voting";
  return memberOf(node, members)?.isLearner === true || node.etcd !== undefined ? "learning" : "configured";
}
