/** Decides which control planes a run must leave as they are, from the cluster's status at its start. */
import type { ClusterStatus, ControlPlaneState } from "./cluster-target";

export interface ReplacementGuard {
  /** Whether there is, or was, a cluster. If so, each control plane changes only after the previous one votes. */
  readonly clusterExists: boolean;
  /** Identities of control planes that aren't replaced or stopped in this run. */
  readonly held: ReadonlySet<string>;
  /** Whether workers keep their image and configuration too, so that none becomes newer than a control plane that couldn't change. */
  readonly holdsWorkers: boolean;
  /** Why they're held, and what to do. */
  readonly reason?: string;
}

export const NOTHING_HELD: ReplacementGuard = { clusterExists: false, held: new Set(), holdsWorkers: false };

const CONFIGURED: ReadonlySet<ControlPlaneState> = new Set(["configured", "learning", "voting"]);

/** `planned` has identities. A control plane that is missing from the status is held. */
export function guardOf(status: ClusterStatus, planned: readonly string[]): ReplacementGuard {
  const { cluster, controlPlanes, extraMembers, settled } = status;
  // A configured node may have data of a cluster that people started themselves.
  if (cluster === "none" && controlPlanes.every(({ state }) => !CONFIGURED.has(state))) return NOTHING_HELD;
  const stateOf = (identity: string) => controlPlanes.find((node) => node.identity === identity)?.state;
  const voting = planned.filter((identity) => stateOf(identity) === "voting");
  if (settled && cluster !== "none") {
    const votes = voting.length + extraMembers.length;
    if (votes > 2) return { clusterExists: true, held: new Set(), holdsWorkers: false };
    return votes === 2 ? oneOfTwo(voting) : onlyOne(voting);
  }
  // A node that doesn't answer may be replaced only if the others have a majority without it. Otherwise it may have data that they lack.
  const isMajority = voting.length > (planned.length + extraMembers.length) / 2;
  // `waiting` is no proof of an empty disk: a member with a certificate of another CA looks the same.
  const held = isMajority ? voting : planned.filter((identity) => stateOf(identity) !== "absent");
  return {
    clusterExists: true,
    held: new Set(held),
    holdsWorkers: true,
    reason: `${troubleOf(status)}. Run npx palisade up again when every member votes`,
  };
}

/** Nothing is known about the cluster. */
export function holdAll(planned: readonly string[], reason: string): ReplacementGuard {
  return { clusterExists: true, held: new Set(planned), holdsWorkers: true, reason };
}

/** Two members can't decide anything while one is away. Losing one also loses everything that it hasn't replicated yet. */
function oneOfTwo(held: readonly string[]): ReplacementGuard {
  return {
    clusterExists: true,
    held: new Set(held),
    holdsWorkers: true,
    reason: "etcd has two members, and stops while one of them is away. Run npx palisade up again when three vote",
  };
}

function onlyOne(held: readonly string[]): ReplacementGuard {
  return {
    clusterExists: true,
    held: new Set(held),
    // This may stay the only member for good.
    holdsWorkers: false,
    reason:
      "it is the only member of etcd, and its data would be lost with it. Set controlPlane.count to 3, and change it when three vote",
  };
}

function troubleOf({ controlPlanes, problem }: ClusterStatus): string {
  if (problem !== undefined) return problemText(problem);
  const others = controlPlanes.filter(({ state }) => state !== "voting");
  const told = others.map(({ identity, state }) => `${identity} is ${state}`).join(", ");
  return `not every member of etcd votes${told === "" ? "" : ` (${told})`}`;
}

export function problemText({ node, step, message, next }: NonNullable<ClusterStatus["problem"]>): string {
  return `${node === undefined ? "" : `control plane node ${node}: `}${step}: ${message}; ${next}`;
}
