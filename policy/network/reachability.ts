/**
 * Checks the network as a whole: it must allow exactly the flows of the port matrix, and the internet must not reach
 * the ports of Talos, etcd or the kubelet.
 */

import type { Network } from "../reachability/network";
import { type Difference, networkOf, type Proof, proofOf } from "../reachability/proof";
import {
  culprit,
  obstacle,
  openersOf,
  type Pair,
  pairsOf,
  type Step,
  stepsBetween,
  stepText,
} from "../reachability/survey";
import { overlaps, ports, type Traffic, trafficText } from "../reachability/traffic";
import { type Check, fail, inconclusive, type Judgement, judged, PASS, stackRule } from "../rule";
import { SECURITY_GROUP } from "../stack/aws-types";
import { push, type ResourceView } from "../stack/stack";
import { checkDatabaseSubnets, checkDestinations, checkSubnetGroups } from "./destinations";

export const reachability = stackRule({
  id: "INF-08",
  name: "reachability-must-equal-the-port-matrix",
  since: "0.2.0",
  statement: "The network allows exactly the flows of the port matrix",
  severity: "high",
  references: ["NSA Kubernetes Hardening Guide: Network separation and hardening"],
  remediation:
    "Remove what opens the flow, or repair what blocks it; declare what pods connect to in network.destinations.",
  judge: (stack) => {
    const proof = proofOf(stack);
    const { environment, matrix } = proof;
    // The policy doesn't apply to a stack without Palisade's component, which has no port matrix, or without network
    // interfaces.
    if (environment === undefined || proof.network.spots.length === 0) return [];
    if (matrix === undefined)
      return judged(environment.urn, [inconclusive("the environment does not say its port matrix, or not all of it")]);
    return [
      ...[environment, ...stack.ofType(SECURITY_GROUP)].map(({ urn }): Judgement => ({ urn, ...PASS })),
      ...checkSubnetGroups(stack),
      ...checkDatabaseSubnets(stack),
      ...checkDestinations(stack, matrix),
      ...proof.differences.map((difference) => judgeDifference(proof, environment, difference)),
    ];
  },
});

/**
 * Turns a difference between the network and the port matrix into a finding on the resource that opens or blocks the
 * flow. The message names the ports, because unlike other property values they are no secret.
 */
function judgeDifference({ network }: Proof, environment: ResourceView, difference: Difference): Judgement {
  const { kind, from, to, traffic, certain, pair, shown } = difference;
  const steps = stepsBetween(network, pair, shown, kind === "missing");
  const say = (check: Check, step: Step | undefined): Judgement => ({
    urn: (step?.by ?? step?.on ?? environment).urn,
    ...check,
  });
  const flow = `${to} on ${trafficText(traffic)}`;
  const stopped = obstacle(steps);
  const because = stopped === undefined ? "" : `, because of ${stepText(stopped)}`;
  if (kind === "missing") {
    const check = certain
      ? fail(`${from} does not reach ${flow}, which the port matrix has${because}`)
      : inconclusive(`it is not known whether ${from} reaches ${flow}, as the port matrix has it${because}`);
    return say(check, stopped);
  }
  if (!certain) {
    const why = stopped === undefined ? "" : `: ${stepText(stopped)}`;
    return say(inconclusive(`${from} may reach ${flow}, which the port matrix does not have${why}`), stopped);
  }
  const opened = openersOf(steps);
  const names = opened.map(({ by }) => by?.name).join(", ");
  return say(fail(`${from} reaches ${flow}, which the port matrix does not have, by ${names}`), culprit(opened));
}

/** The ports that the internet must never reach, each with its name for messages. */
const GUARDED: readonly (readonly [title: string, traffic: Traffic])[] = [
  ["50000/tcp (Talos API)", ports("tcp", 50000, 50000)],
  ["50001/tcp (trustd)", ports("tcp", 50001, 50001)],
  ["2379-2380/tcp (etcd)", ports("tcp", 2379, 2380)],
  ["10250/tcp (kubelet)", ports("tcp", 10250, 10250)],
];
/**
 * The prefix length from which a public CIDR block counts as deliberately allowed, and not as the internet. The
 * policies for the individual ports evaluate those blocks.
 */
const CHOSEN_PREFIX = 24;

/**
 * Requires that the internet cannot reach the Talos API, trustd, etcd or a kubelet. It needs no port matrix, so it
 * applies to every stack, whichever networks the stack file lists.
 */
export const internetReachability = stackRule({
  id: "INF-03",
  name: "guarded-ports-must-not-be-reachable-from-the-internet",
  since: "0.2.0",
  statement: "The internet cannot reach the Talos API, trustd, etcd or a kubelet",
  severity: "critical",
  references: ["AWS FSBP EC2.18", "AWS FSBP EC2.19"],
  remediation: "Remove the rule, route, public address or listener that the finding names.",
  judge: (stack) => {
    const network = networkOf(stack);
    const callers = network.outside.filter(
      ({ isPublic, far, address }) =>
        isPublic && far.service === undefined && (network.addresses.blockOf(address)?.prefix ?? 0) < CHOSEN_PREFIX,
    );
    const ways = new Map<ResourceView, Pair[]>();
    for (const pair of pairsOf(network, callers, network.spots))
      for (const owner of "place" in pair.to ? pair.to.place.owners : []) push(ways, owner, pair);
    const owners = new Set(network.spots.flatMap(({ place }) => place.owners));
    return [...owners].flatMap((owner) => {
      const own = ways.get(owner) ?? [];
      return judged(owner.urn, [PASS, ...GUARDED.map(([title, traffic]) => checkPort(network, own, title, traffic))]);
    });
  },
});

/** Checks that no path from the internet reaches a port. Only one path is reported, however many exist. */
function checkPort(network: Network, pairs: readonly Pair[], title: string, traffic: Traffic): Check {
  const open = pairs.find(({ outcome }) => overlaps(outcome.can.sure, traffic));
  if (open !== undefined) {
    const names = openersOf(stepsBetween(network, open, traffic)).map(({ by }) => by?.name);
    return fail(`the internet reaches ${title} by ${names.join(", ")}`);
  }
  const perhaps = pairs.find(({ outcome }) => overlaps(outcome.can.maybe, traffic));
  if (perhaps === undefined) return PASS;
  const unclearStep = obstacle(stepsBetween(network, perhaps, traffic));
  const explanation = unclearStep === undefined ? "" : `: ${stepText(unclearStep)}`;
  return inconclusive(`the internet may reach ${title}${explanation}`);
}
