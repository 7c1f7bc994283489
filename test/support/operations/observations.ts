/** Builds observations of a cluster for table tests, from one word for each control plane node. */
import type { ControlPlaneObservation, NodeObservation } from "../../../operations/reconcile/observation";
import type { EtcdMember } from "../../../operations/talos/machine-service";

/**
 * Creates an observation from words that are separated by spaces, one for each of the nodes a, b, c and so on. A word
 * is `voter`, `learner`, `survivor` (etcd answers without a leader), `restarted` (etcd does not answer), `ready` (for
 * etcd), `empty`, `new` (empty, and never a member), `silent`, `stopped`, `isolated` or `absent`. A Raft index may
 * follow, as in `survivor:38`.
 */
export function createObservation(text: string, more: Partial<ControlPlaneObservation> = {}): ControlPlaneObservation {
  const words = text.split(" ");
  const nodes = words.map(createNode);
  const members = words.flatMap((word, index) => (word === "new" ? [] : createEtcdMember(index, word === "learner")));
  return {
    now: new Date(),
    nodes,
    extra: [],
    hadMembers: true,
    authority: "",
    ...(text.includes("voter") ? { members } : {}),
    ...more,
  };
}

export function createEtcdMember(index: number, isLearner = false): EtcdMember {
  return {
    id: `${index}`,
    hostname: "abcde".charAt(index),
    peerUrls: [`https://127.0.0.${index + 1}:2380`],
    isLearner,
  } as EtcdMember;
}

function createNode(word: string, index: number): NodeObservation {
  const [state = "", raftAppliedIndex = "1"] = word.split(":");
  const identity = "abcde".charAt(index);
  const instance = {
    id: `i-${identity}`,
    identity,
    launched: new Date(0),
    isRunning: state !== "stopped",
    isIsolated: state === "isolated",
  };
  const etcd = {
    memberId: `${index}`,
    isLearner: state === "learner",
    leader: state === "survivor" ? "0" : "1",
    raftAppliedIndex,
    dbSize: "0",
    errors: [] as readonly string[],
  };
  const answer = ["empty", "new"].includes(state) ? "waiting" : "configured";
  return {
    target: { identity, address: `127.0.0.${index + 1}` },
    talos: ["silent", "stopped", "isolated", "absent"].includes(state) ? "silent" : answer,
    isReadyForEtcd: state === "ready",
    ...(state === "absent" ? {} : { instance }),
    ...(["voter", "learner", "survivor"].includes(state) ? { etcd } : {}),
  } as NodeObservation;
}
