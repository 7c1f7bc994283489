/**
 * Finds the listeners of load balancers with their target groups, and checks what load balancers expose and how they
 * are protected.
 */

import { ports } from "../reachability/traffic";
import {
  type Check,
  fail,
  inconclusive,
  isTrue,
  judged,
  judgedIf,
  judgeEach,
  PASS,
  property,
  resourceRule,
  stackRule,
} from "../rule";
import {
  LISTENER,
  LISTENER_RULE,
  LOAD_BALANCER,
  SECURITY_GROUP_TYPES,
  SUBNET,
  TARGET,
  TARGET_GROUP,
} from "../stack/aws-types";
import { type EnvironmentFacts, environmentFacts, isProduction } from "../stack/environment";
import { oncePerStack, push, type Reference, type ResourceView, type StackView, tagOf } from "../stack/stack";
import { at, elements, flag, isHidden, type Value } from "../stack/value";
import { interfacesOf } from "./interfaces";
import { groupRules } from "./security-group-rules";
import { KUBERNETES_API_CALLERS, portChecks } from "./security-groups";

export interface Listener {
  readonly resource: ResourceView;
  readonly balancer: ResourceView | undefined;
  readonly port: Value;
  /** The target groups of the listener's default actions and of its listener rules, without duplicates. */
  readonly groups: readonly ResourceView[];
}

export const listenersOf = oncePerStack((stack): readonly Listener[] =>
  stack.ofType(LISTENER).map((resource) => {
    const { port, protocol } = resource.props;
    const rules = stack.referrers(resource, LISTENER_RULE, "listenerArn").resources;
    const groups = [
      ...groupsOfActions(stack, resource, "defaultActions"),
      ...rules.flatMap((rule) => groupsOfActions(stack, rule, "actions")),
    ];
    return {
      resource,
      balancer: stack.refer(resource, ["loadBalancerArn"], LOAD_BALANCER).resources[0],
      // An Application Load Balancer's listener without a port uses the default port of its protocol.
      port: port ?? (protocol === "HTTPS" ? 443 : 80),
      groups: [...new Set(groups)],
    };
  }),
);

/** Returns the target groups that the actions of a listener or listener rule forward to. */
function groupsOfActions(stack: StackView, from: ResourceView, property: string): readonly ResourceView[] {
  const actions = elements(at(from.props, property));
  if (isHidden(actions)) return stack.refer(from, [property], TARGET_GROUP).resources;
  return actions.flatMap((action, index) => {
    const listed = elements(at(action, "forward", "targetGroups"));
    const several = isHidden(listed) ? [] : listed.map((_, place) => ["forward", "targetGroups", place, "arn"]);
    return [["targetGroupArn"], ...several].flatMap(
      (path) => stack.refer(from, [property, index, ...path], TARGET_GROUP).resources,
    );
  });
}

const KUBERNETES_API = 6443;
/** The ports of etcd and Talos, which no load balancer may listen on or forward to. */
const GUARDED = [
  { name: "etcd", from: 2379, to: 2380 },
  { name: "the Talos API", from: 50000, to: 50000 },
  { name: "trustd", from: 50001, to: 50001 },
] as const;

function guardedAt(port: Value | undefined) {
  const number = Number(String(port));
  return GUARDED.find(({ from, to }) => number >= from && number <= to);
}

export const apiLoadBalancer = stackRule({
  id: "INF-13",
  name: "kubernetes-api-load-balancer-must-be-internal-or-limited",
  since: "0.2.0",
  statement: "A load balancer of the Kubernetes API is internal, or lets in listed networks only",
  severity: "high",
  remediation: "Set internal: true, or admit only networks of access.api.cidrs to its listener.",
  judge: (stack) => {
    const listeners = new Map<ResourceView, Listener[]>();
    for (const one of listenersOf(stack))
      if (one.balancer !== undefined && isOfApi(stack, one)) push(listeners, one.balancer, one);
    return [...listeners].flatMap(([balancer, own]) => judged(balancer.urn, checkClients(stack, balancer, own)));
  },
});

/** Returns whether a listener serves the Kubernetes API, because it, a target group or a target uses port 6443. */
function isOfApi(stack: StackView, { port, groups }: Listener): boolean {
  const targets = groups.flatMap((group) => stack.referrers(group, TARGET, "targetGroupArn").resources);
  const ports = [port, ...[...groups, ...targets].map(({ props }) => props["port"])];
  return ports.some((one) => Number(String(one)) === KUBERNETES_API);
}

/**
 * Checks that a load balancer of the Kubernetes API is internal, or that its security groups admit only allowed
 * sources.
 */
function checkClients(stack: StackView, balancer: ResourceView, listeners: readonly Listener[]): readonly Check[] {
  const internal = flag(at(balancer.props, "internal"));
  if (internal === true) return [PASS];
  if (isHidden(internal)) return [inconclusive("internal is not known")];
  const { resources, external, unknown } = stack.refer(balancer, ["securityGroups"], ...SECURITY_GROUP_TYPES);
  if (resources.length === 0 && !external && !unknown) {
    return [fail("faces the internet and has no security group, so everybody may call the Kubernetes API")];
  }
  return [
    ...(external || unknown
      ? [inconclusive("faces the internet, and a security group of it is not in the stack or not known")]
      : []),
    ...listeners.flatMap(({ port }) => checkPort(stack, resources, Number(String(port)))),
  ];
}

function checkPort(stack: StackView, groups: readonly ResourceView[], port: number): readonly Check[] {
  if (!Number.isInteger(port)) return [inconclusive("faces the internet, and the port of a listener is not known")];
  const api = {
    title: `${port}/tcp (Kubernetes API)`,
    traffic: ports("tcp", port, port),
    allowed: "listed networks",
    roles: KUBERNETES_API_CALLERS,
    blocks: ({ apiClientBlocks }: EnvironmentFacts) => apiClientBlocks,
  };
  return groupRules(stack)
    .filter(({ group }) => group !== undefined && groups.includes(group))
    .flatMap((rule) => portChecks(stack, rule, api) ?? [])
    .map(({ outcome, message }) => (outcome === "pass" ? PASS : { outcome, message: `its security group ${message}` }));
}

export const balancedPorts = resourceRule({
  id: "INF-13",
  name: "load-balancer-must-not-lead-to-etcd-or-talos",
  since: "0.2.0",
  statement: "No load balancer listens on, or forwards to, a port of etcd or Talos",
  severity: "high",
  remediation: "Remove the listener or target: clients of etcd and Talos use the address of the node itself.",
  types: [LISTENER, TARGET_GROUP, TARGET],
  check: (resource) => {
    const found = guardedAt(resource.props["port"]);
    return [property(resource, "port", () => found === undefined, `not be a port of ${found?.name}`)];
  },
});

export const loadBalancerProtection = stackRule({
  id: "INF-14",
  name: "load-balancer-must-be-protected",
  since: "0.2.0",
  statement: "Load balancers span several zones, and are protected from deletion",
  severity: "medium",
  references: ["AWS FSBP ELB.6", "AWS FSBP ELB.13"],
  remediation:
    "Give it a subnet in each zone of the cluster, enableCrossZoneLoadBalancing: true and enableDeletionProtection: true; leave loadBalancingCrossZoneEnabled out of its target groups.",
  judge: (stack) => {
    // Deletion protection is required unless the environment is disposable or turns that protection off.
    const deletable = environmentFacts(stack)?.deletable === true;
    const balancers = interfacesOf(stack).filter(({ kind }) => kind === "balancer");
    return [
      ...balancers.flatMap(({ resources: [balancer], subnets }) =>
        judgedIf(balancer, balancer && checkBalancerProtection(stack, balancer, subnets, deletable)),
      ),
      ...judgeEach(stack.ofType(TARGET_GROUP), (group) => {
        const isNotOff = (across: Value | undefined) => !/^false$/.test(String(across));
        return [property(group, "loadBalancingCrossZoneEnabled", isNotOff, "not be false")];
      }),
    ];
  },
});

/** Checks that a load balancer spans several zones, balances across them, and is protected from deletion. */
function checkBalancerProtection(
  stack: StackView,
  balancer: ResourceView,
  subnets: Reference,
  deletable: boolean,
): readonly Check[] {
  const isApplicationBalancer = (at(balancer.props, "loadBalancerType") ?? "application") === "application";
  return [
    checkZones(stack, balancer, subnets),
    // Cross-zone balancing is not checked on an Application Load Balancer, where it is always on.
    isApplicationBalancer ? PASS : property(balancer, "enableCrossZoneLoadBalancing", isTrue, "be true"),
    deletable ? PASS : property(balancer, "enableDeletionProtection", isTrue, "be true"),
  ];
}

/**
 * Checks that a load balancer spans at least two zones. Counting its subnets is enough, because AWS accepts only one
 * for each zone. A single-zone environment outside production passes, because it is lost with its zone anyway.
 */
function checkZones(stack: StackView, { urn }: ResourceView, subnets: Reference): Check {
  // Database subnets are ignored, because they span two zones even in a single-zone environment.
  const own = stack.ofType(SUBNET).filter((subnet) => tagOf(subnet, "palisade:segment") !== "database");
  const hasOneZone = new Set(own.map(({ props }) => at(props, "availabilityZone"))).size === 1;
  if (subnets.resources.length + subnets.externalIds.length > 1 || (hasOneZone && !isProduction(urn))) return PASS;
  return subnets.unknown ? inconclusive("its subnets are not known") : fail("must have subnets in two zones or more");
}
