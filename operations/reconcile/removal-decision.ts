/** Decides whether etcd can spare a control plane node's disk right now. Pure. */

import { spellCommand, spellDocs } from "../../policy/spelling";
import { findEtcdRunbook, listCorruptMembers, listEtcdAlarms } from "../talos/etcd-alarms";
import type { EtcdMember } from "../talos/machine-service";
import { addressOf, hasVotingMajority, isChanging, listVoters, type Observation } from "./observation";

export type RemovalDecision =
  | { readonly do: "refuse"; readonly reason: string; readonly next: string }
  /** The node is known not to be a member. */
  | { readonly do: "nothing" }
  /** `leave`: the member votes, and leaves by itself. `evict`: it doesn't, and the member at `via` removes it. */
  | { readonly do: "leave" | "evict"; readonly member: EtcdMember; readonly via: string };

const WAIT = `check the cluster with ${spellCommand("status")}, and try again when every member votes`;

export function decideRemoval(observation: Observation, address: string): RemovalDecision {
  const { nodes, members, hadMembers, start } = observation;
  const node = nodes.find(({ target }) => target.address === address);
  const instance = node?.instance ?? observation.unplanned?.find((one) => one.address === address);
  if (instance?.isIsolated === true)
    return refuse("it is isolated, and its disk is evidence", `first run ${spellCommand("isolate --end")}`);
  if (members === undefined) {
    if (!hadMembers && start === undefined && nodes.every(({ etcd }) => etcd === undefined)) return { do: "nothing" };
    return refuse(
      "etcd has no quorum, so its disk may have the newest data",
      `follow ${spellDocs("docs/runbooks/lost-quorum.md")}`,
    );
  }
  const member = members.find((one) => addressOf(one) === address);
  if (member !== undefined && members.length === 1)
    return refuse("it is the only member of etcd", "set controlPlane.count to 3, and try again when three vote");

  const voters = listVoters(observation, members);
  const others = voters.filter((one) => one !== address);
  const [via] = others;
  if (via === undefined || !hasVotingMajority(observation, members))
    return refuse(`only ${voters.length} of ${members.length} etcd members vote`, WAIT);
  if (member === undefined) return { do: "nothing" };
  // An alarm keeps every member but a corrupt one. NOSPACE doesn't keep one that is down: the rest have its data.
  const alarms = listEtcdAlarms(nodes).filter(({ type }) => type !== "NOSPACE" || voters.includes(address));
  if (alarms.length > 0 && !listCorruptMembers(nodes).includes(member.id)) {
    const types = [...new Set(alarms.map(({ type }) => type))].join(" and ");
    return refuse(`etcd has the alarm ${types}, which this removal would not fix`, `follow ${findEtcdRunbook(alarms)}`);
  }
  if (!voters.includes(address)) return { do: "evict", member, via };

  if (voters.length < members.length) return refuse("another etcd member does not vote", WAIT);
  if (isChanging(observation, members)) return refuse("another node has yet to join etcd", WAIT);
  // Counted, because a node that moves to another address still votes at the old one.
  if (voters.length < nodes.length) return refuse("another planned node is missing from etcd", WAIT);
  if (node?.apiRelease !== undefined && nodes.every((one) => one === node || one.apiRelease === undefined))
    return refuse("it has the only API server that is ready", WAIT);
  // The run may have taken this node for down from a single probe. A node that moves has no member at its new address.
  const unready = nodes.find(({ target, apiRelease }) => others.includes(target.address) && apiRelease === undefined);
  if (node?.apiRelease !== undefined && unready !== undefined)
    return refuse(
      `the API server of ${unready.target.identity} is not ready`,
      `check the cluster with ${spellCommand("status")}, and try again`,
    );
  return { do: "leave", member, via };
}

function refuse(reason: string, next: string): RemovalDecision {
  return { do: "refuse", reason, next };
}
