/** Checks that no network policy, security group, network ACL or route blocks the traffic in a namespace's `allow`. */
import type { Block } from "../network/block";
import { roleOf } from "../network/security-group-rules";
import { networkOf } from "../reachability/proof";
import { destinations, type End, obstacle, stepsBetween, stepText } from "../reachability/survey";
import { NO_WAY, ports } from "../reachability/traffic";
import { type Check, fail, PASS, stackRule } from "../rule";
import { cached, type StackView } from "../stack/stack";
import { at, UNKNOWN } from "../stack/value";
import { judgeFound, listObjects } from "./kubernetes-judgement";
import { byNamespace, isKind, type KubernetesObject } from "./kubernetes-objects";
import { CILIUM_POLICIES, denies, type Flow, isPods, listFlows, mayAllow, NETWORK_POLICY } from "./network-policies";

export const blockedTraffic = stackRule({
  id: "INF-20",
  name: "allowed-traffic-must-not-be-blocked",
  since: "0.2.0",
  statement: "No security group, network ACL, route or other network policy blocks what a namespace allows",
  severity: "medium",
  remediation: "Open the hop that the message names, or remove the entry from allow.",
  judge: (stack) => {
    const policiesIn = byNamespace(listObjects(stack, NETWORK_POLICY, ...CILIUM_POLICIES));
    const traced = new Map<string, string | undefined>();
    const findBlocker = (flow: Flow): string | undefined => {
      const { peer, port, protocol, destination } = flow;
      const blockingPolicy = findPolicyHop(flow, policiesIn);
      if (blockingPolicy !== undefined) return blockingPolicy;
      if (isPods(peer) || peer === "kube-apiserver") return undefined;
      const key = `${namePeer(peer)} ${port} ${protocol} ${destination}`;
      return cached(traced, key, () => findNetworkHop(stack, peer, flow));
    };
    const check = (flow: Flow): Check => {
      const { peer, port, protocol, destination } = flow;
      const hop = findBlocker(flow);
      const way = `${flow.direction === "egress" ? "to" : "from"} ${destination ?? namePeer(peer)}`;
      return hop === undefined ? PASS : fail(`${port}/${protocol.toLowerCase()} ${way} is blocked by ${hop}`);
    };
    return judgeFound(stack, (object) => (isOurs(object, /^allow-/) ? listFlows(object).map(check) : []));
  },
});

/**
 * Returns whether an object is a network policy of Palisade with a matching name. Other network policies are not
 * traced, because those of Helm charts often allow traffic to peers that a cluster doesn't have.
 */
function isOurs(object: KubernetesObject, name: RegExp): boolean {
  return (
    name.test(String(object.name)) &&
    isKind(object, NETWORK_POLICY, ...CILIUM_POLICIES) &&
    at(object.body, "metadata", "labels", "app.kubernetes.io/managed-by") === "palisade"
  );
}

function namePeer(peer: Flow["peer"]): string {
  if (typeof peer === "string") return peer === "world" ? "the internet" : "the Kubernetes API";
  return isPods(peer) ? `the namespace ${peer.namespace}` : peer.text;
}

/** Describes the network policy that blocks a flow at either end, or returns undefined if none is sure to block it. */
function findPolicyHop(flow: Flow, policiesIn: ReturnType<typeof byNamespace>): string | undefined {
  const listPolicies = ({ own }: Flow): readonly KubernetesObject[] => [
    ...policiesIn(own.namespace),
    ...policiesIn(undefined),
  ];
  const findDenial = (side: Flow): string | undefined => {
    const denial = listPolicies(side).find((policy) => denies(policy, side));
    return denial === undefined
      ? undefined
      : `the ${side.direction}Deny rules of ${denial.kind} ${String(denial.name)}`;
  };
  const { own, peer, direction, port } = flow;
  if (!isPods(peer) || peer.namespace === own.namespace) return findDenial(flow);
  const other = { ...flow, own: peer, peer: own, direction: direction === "egress" ? "ingress" : "egress" } as const;
  // The peer's namespace counts as closed only if it has Palisade's default deny policy in this stack. Any other
  // namespace may be open, or get its network policies from elsewhere.
  const isClosed =
    policiesIn(peer.namespace).some((policy) => isOurs(policy, /^default-deny$/)) &&
    ![...listPolicies(other), ...policiesIn(UNKNOWN)].some((policy) => mayAllow(policy, other));
  const entry = `{ ${direction === "egress" ? "from" : "to"}: { namespace: "${own.namespace}", podLabels: {} }, ports: [${port}] }`;
  const missing = `the default deny of ${peer.namespace}: add ${entry} to its allow`;
  return findDenial(flow) ?? findDenial(other) ?? (isClosed ? missing : undefined);
}

/**
 * Describes the security group, network ACL or route that blocks a flow from workers, if there is one. Pods leave the
 * cluster with their node's address and may run in any workers' subnet, so each of these subnets needs one open path.
 */
function findNetworkHop(
  stack: StackView,
  peer: Block | "world",
  { port, protocol, destination }: Flow,
): string | undefined {
  const network = networkOf(stack);
  const traffic = ports(protocol === "UDP" ? "udp" : "tcp", port, port);
  // A peer of "any address" stands for public addresses and, on port 443, also for AWS services at the VPC's endpoints.
  const isAnywhere = peer === "world" || peer.prefix === 0;
  const isMeant = (end: End): boolean => {
    // Destinations in the VPC share their subnets, and differ in their security groups.
    /** Named destinations in the VPC share their subnets, so they are told apart by their security groups. */
    if (destination !== undefined && "place" in end) {
      return end.place.groups?.some((group) => roleOf(group) === `destination:${destination}`) === true;
    }
    if (!isAnywhere) return network.addresses.has(peer, end.address);
    return "place" in end ? end.place.role === "endpoint" && port === 443 : end.isPublic;
  };
  const ends = destinations(network).filter(isMeant);
  for (const from of network.spots.filter(({ place }) => place.role === "worker")) {
    const ways = ends.map((to) => stepsBetween(network, { from, to, outcome: NO_WAY }, traffic));
    if (ways.some((steps) => obstacle(steps)?.state !== "closed")) continue;
    const furthest = obstacle(ways.toSorted((a, b) => b.length - a.length)[0] ?? []);
    if (furthest !== undefined) return `the ${stepText(furthest)}`;
  }
  return undefined;
}
