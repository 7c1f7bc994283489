/** What holds for every security group, and who is let in to the ports of Talos, Kubernetes and etcd. */
import { opens, opensEverything, ports, portsIn, type Traffic } from "../reachability/traffic";
import {
  type Change,
  type Check,
  eachRule,
  fail,
  type GivenFacts,
  inconclusive,
  judged,
  judgedIf,
  must,
  PASS,
  resourceRule,
  type StackRule,
  stackRule,
} from "../rule";
import { DEFAULT_SECURITY_GROUP, SECURITY_GROUP, SECURITY_GROUP_TYPES, VPC } from "../stack/aws-types";
import { type EnvironmentFacts, environmentFacts, policyFactsOf } from "../stack/environment";
import { oncePerStack, push, type ResourceView, type StackView } from "../stack/stack";
import { at, elements, isHidden, type Value } from "../stack/value";
import { type Block, blockContains, isPrivateBlock } from "./block";
import { groupRole, hasWorkers } from "./interfaces";
import { type GroupRule, groupRules, type Peer, roleOf, SEPARATE_RULE_TYPES } from "./security-group-rules";

export const listedPorts = stackRule({
  id: "INF-09",
  name: "ingress-must-list-its-ports",
  since: "0.2.0",
  statement: "No ingress rule admits every protocol or port from outside its own security group",
  severity: "high",
  references: ["AWS FSBP EC2.13", "AWS FSBP EC2.14", "AWS FSBP EC2.19"],
  remediation: "Replace the rule by one for each port that is needed.",
  judge: (stack) => ofDirection(stack, "ingress").flatMap((rule) => judged(rule.resource.urn, checkIngress(rule))),
});

function ofDirection(stack: StackView, wanted: GroupRule["direction"]): readonly GroupRule[] {
  return groupRules(stack).filter(({ direction }) => direction === wanted);
}

function checkIngress({ ports, peers }: GroupRule): readonly Check[] {
  const everything = opensEverything(ports);
  if (everything === false) return [PASS];
  if (everything === undefined) return [inconclusive("protocol or ports are not known")];
  return peers.map((peer) => {
    if (peer.kind === "unknown") return inconclusive("admits every protocol or port, and its source is not known");
    return must(
      peer.kind === "group" && peer.self,
      "admits every protocol or port from outside its own security group; list the ports that are needed",
    );
  });
}

/** Public blocks with a shorter prefix are parts of the internet, not a listed network. */
const WIDEST_PREFIX = { 4: 16, 6: 32 } as const;

/** A group without egress rules lets nothing out: the provider removes the rule for everything that AWS puts into a new group. */
export const outgoingTraffic = stackRule({
  id: "INF-10",
  name: "outgoing-traffic-must-be-listed",
  since: "0.2.0",
  statement: "Egress rules name their ports, and a single one for any address",
  severity: "medium",
  remediation: "Name each port that is needed; to any address a single port at a time, such as 443/tcp.",
  judge: (stack) => ofDirection(stack, "egress").flatMap((rule) => judged(rule.resource.urn, checkEgress(rule))),
});

function checkEgress({ ports, peers }: GroupRule): readonly Check[] {
  const everything = opensEverything(ports);
  if (everything === undefined) return [inconclusive("protocol or ports are not known")];
  // Protocols without ports count as several: tunnels are made of them, ICMP included.
  const isOnePort = portsIn(ports.maybe) === 1;
  const much = everything ? "every protocol or port" : "more than one port";
  return peers.map((peer) => {
    if (isOnePort || (peer.kind === "group" && (peer.self || !everything))) return PASS;
    if (peer.kind === "unknown") return inconclusive(`lets out ${much}, and its destination is not known`);
    if (everything) return fail("lets out every protocol or port; list the ports that are needed");
    return must(
      !(peer.kind === "block" && peer.block.prefix < WIDEST_PREFIX[peer.block.version] && !isPrivateBlock(peer.block)),
      "lets out more than one port to any address; name a single port of TCP or UDP",
    );
  });
}

/** What EC2 refuses in the description of a rule. */
const NOT_IN_DESCRIPTIONS = /[^a-zA-Z0-9 ._\-:/()#,@[\]+=&;{}!$*]/g;
const LONGEST_DESCRIPTION = 255;
/** What providers write where nothing is given: it says who made the rule, not why. */
const WRITTEN_BY_PROVIDERS = /^managed by (?:pulumi|terraform)$/i;

export const descriptions = resourceRule({
  id: "INF-11",
  name: "security-group-rules-must-have-a-description",
  since: "0.2.0",
  statement: "Every security group and every rule says what it is for",
  severity: "low",
  remediation: "Say in description what it is for. AWS replaces a group whose description changes.",
  types: [...SECURITY_GROUP_TYPES, ...SEPARATE_RULE_TYPES],
  check: (resource) =>
    describedParts(resource).map(([path, description]) => {
      if (isHidden(description)) return inconclusive(`${path} is not known`);
      const text = typeof description === "string" ? description.trim() : "";
      return must(!(text === "" || WRITTEN_BY_PROVIDERS.test(text)), `${path} must say what it is for`);
    }),
  remediate: named,
});

/** Only for separate rules: AWS replaces a group for a new description, and a rewritten inline rule drops traffic for a moment. */
function named({ type, name, props }: ResourceView): readonly Change[] {
  if (!SEPARATE_RULE_TYPES.includes(type) || isHidden(at(props, "description"))) return [];
  return [{ path: ["description"], value: name.replaceAll(NOT_IN_DESCRIPTIONS, " ").slice(0, LONGEST_DESCRIPTION) }];
}

/** Path and value of every description that a group or rule has. AWS writes that of a default group, and nobody can change it. */
function describedParts({ type, props }: ResourceView): readonly (readonly [string, Value | undefined])[] {
  const own = ["description", at(props, "description")] as const;
  if (SEPARATE_RULE_TYPES.includes(type)) return [own];
  const inline = ["ingress", "egress"].flatMap((direction): readonly (readonly [string, Value | undefined])[] => {
    const rules = elements(at(props, direction));
    if (isHidden(rules)) return [[direction, rules]];
    return rules.map((rule, index) => [`${direction}.${index}.description`, at(rule, "description")]);
  });
  return type === SECURITY_GROUP ? [own, ...inline] : inline;
}

export const defaultSecurityGroup = eachRule({
  id: "INF-12",
  name: "default-security-group-must-be-empty",
  since: "0.2.0",
  statement: "The default security group of each VPC is managed and has no rule",
  severity: "high",
  references: ["AWS FSBP EC2.2"],
  remediation: "Add an aws.ec2.DefaultSecurityGroup for the VPC with empty ingress and egress.",
  types: [VPC],
  check: (vpc, stack) => {
    const { resources, unknown } = stack.referrers(vpc, DEFAULT_SECURITY_GROUP, "vpcId");
    const [group] = resources;
    if (group !== undefined) return defaultRules(stack, group, vpc);
    return [
      unknown
        ? inconclusive("it is not known which VPC a default security group of the stack belongs to")
        : fail("its default security group is not managed, so it keeps the rules that AWS gave it"),
    ];
  },
});

/** Rules by the group that they are part of, or by the VPC whose `defaultSecurityGroupId` they name. */
const rulesByOwner = oncePerStack((stack) => {
  const rules = new Map<unknown, GroupRule[]>();
  for (const rule of groupRules(stack)) {
    const id = rule.resource.props["securityGroupId"];
    const named = typeof id === "string" ? id : stack.refer(rule.resource, ["securityGroupId"], VPC).resources[0];
    push(rules, rule.group ?? named, rule);
  }
  return rules;
});

function defaultRules(stack: StackView, group: ResourceView, vpc: ResourceView): readonly Check[] {
  const owners = [group, vpc, vpc.props["defaultSecurityGroupId"] ?? group.urn];
  return owners
    .flatMap((owner) => rulesByOwner(stack).get(owner) ?? [])
    .map(({ resource, direction }) =>
      resource === group && isHidden(at(group.props, direction))
        ? inconclusive(`it is not known whether its default security group has an ${direction} rule`)
        : fail(`its default security group has an ${direction} rule; leave it empty`),
    );
}

export interface GuardedPort {
  /** As messages name it: "50000/tcp (Talos API)". */
  readonly title: string;
  readonly traffic: Traffic;
  /** Who may reach it, for messages. */
  readonly allowed: string;
  /** Roles whose security groups may be the source. */
  readonly roles: readonly string[];
  /** Workers may be the source too if the stack file names a scraper. Network policies keep their other pods out. */
  readonly isScraped?: true;
  /** Role that the destination group must have; undefined: any. */
  readonly destination?: string;
  /** Address blocks that may be the source at this rule; absent: none. */
  readonly blocks?: (facts: EnvironmentFacts, rule: GroupRule) => readonly Block[];
}

/** Roles whose groups may reach the Kubernetes API. Control planes reach each other's through KubePrism, management functions watch them. */
export const KUBERNETES_API_CALLERS = [
  "admin",
  "api-load-balancer",
  "api-public-load-balancer",
  "control-plane",
  "management-function",
  "worker",
] as const;

/**
 * No listed network may be wider than this. The configuration refuses it too, but this rule does not trust the configuration: a public /16 is
 * more addresses than one organisation's way out has, a private one is a whole site.
 */
const WIDEST_LISTED = 16;

type PortFacts = Pick<GivenFacts, "id" | "name" | "since" | "severity" | "references">;

/** One judgement for each rule that opens the port to anybody. */
function portRule(facts: PortFacts & GuardedPort): StackRule {
  const { title, traffic, allowed, roles, isScraped, destination, blocks, ...own } = facts;
  const where = destination === undefined ? "" : `, on the group of role ${destination}`;
  return stackRule({
    ...own,
    statement: `Only ${allowed} may reach ${title}`,
    remediation: `Remove the rule, or make its source the security group of ${roles.join(" or ")}${where}${blocks === undefined ? "" : ", or a network that the configuration lists below access"}.`,
    judge: (stack) => groupRules(stack).flatMap((rule) => judgedIf(rule.resource, portChecks(stack, rule, facts))),
  });
}

export const talosApi = portRule({
  id: "INF-03",
  name: "talos-api-must-admit-administrators-only",
  since: "0.2.0",
  severity: "critical",
  references: ["AWS FSBP EC2.18"],
  title: "50000/tcp (Talos API)",
  traffic: ports("tcp", 50000, 50000),
  allowed: "administrators and management functions",
  roles: ["admin", "management-function"],
  blocks: ({ adminBlocks }) => adminBlocks,
});

export const kubernetesApi = portRule({
  id: "INF-04",
  name: "kubernetes-api-must-admit-the-cluster-and-administrators-only",
  since: "0.2.0",
  severity: "critical",
  references: ["AWS FSBP EC2.18"],
  title: "6443/tcp (Kubernetes API)",
  traffic: ports("tcp", 6443, 6443),
  allowed: "nodes, administrators, load balancers and listed networks",
  roles: KUBERNETES_API_CALLERS,
  // The allow-list is for the load balancer that faces the internet: behind it no client from the internet is a source.
  blocks: ({ adminBlocks, apiClientBlocks }, rule) =>
    roleOf(rule.group) === "api-public-load-balancer" ? apiClientBlocks : adminBlocks,
});

export const etcd = portRule({
  id: "INF-05",
  name: "etcd-must-admit-control-planes-only",
  since: "0.2.0",
  severity: "critical",
  references: ["NSA Kubernetes Hardening Guide: etcd"],
  title: "2379-2380/tcp (etcd)",
  traffic: ports("tcp", 2379, 2380),
  allowed: "control plane nodes",
  roles: ["control-plane"],
  destination: "control-plane",
});

export const kubelet = portRule({
  id: "INF-06",
  name: "kubelet-must-admit-control-planes-only",
  since: "0.2.0",
  severity: "high",
  title: "10250/tcp (kubelet)",
  traffic: ports("tcp", 10250, 10250),
  allowed: "control plane nodes",
  roles: ["control-plane"],
  isScraped: true,
});

/** It signs the certificates of nodes. */
export const trustd = portRule({
  id: "INF-07",
  name: "trustd-must-admit-nodes-only",
  since: "0.2.0",
  severity: "high",
  title: "50001/tcp (trustd)",
  traffic: ports("tcp", 50001, 50001),
  allowed: "nodes of the cluster",
  roles: ["control-plane", "worker"],
  destination: "control-plane",
});

/** A check for each peer that a rule lets in to the port; undefined for a rule that does not open it. */
export function portChecks(stack: StackView, rule: GroupRule, port: GuardedPort): readonly Check[] | undefined {
  const open = rule.direction === "ingress" && opens(rule.ports, port.traffic);
  if (open === false) return undefined;
  if (open === undefined) return [inconclusive(`protocol or ports are not known, so ${port.title} may be open`)];
  return rule.peers.map((peer) => checkPeer(stack, port, rule, peer));
}

function checkPeer(stack: StackView, port: GuardedPort, rule: GroupRule, peer: Peer): Check {
  const say = (outcome: typeof fail, who: string) =>
    outcome(`opens ${port.title} to ${who}; only ${port.allowed} may reach it`);
  switch (peer.kind) {
    case "unknown":
      return say(inconclusive, "a source that is not known");
    case "prefix-list":
      return say(fail, "a prefix list, whose networks change elsewhere");
    case "external-group":
      return say(inconclusive, "a security group that is not in the stack");
    case "group": {
      const role = groupRole(stack, peer.group);
      // The usual rule between control planes, in a stack whose groups say nothing of their role.
      const isOwn = peer.self && role === undefined && !hasWorkers(stack, peer.group);
      if (isOwn && port.roles.includes("control-plane")) return PASS;
      if (role === "worker" && port.isScraped && policyFactsOf(stack).hasScraper === true) return PASS;
      if (role === undefined || !port.roles.includes(role)) return say(fail, groupText(role));
      if (port.destination === undefined || groupRole(stack, rule.group) === port.destination) return PASS;
      return rule.group === undefined
        ? inconclusive(`opens ${port.title} on a security group that is not in the stack or not known`)
        : fail(`opens ${port.title} on ${groupText(groupRole(stack, rule.group))}, where nothing may listen to it`);
    }
    case "block": {
      const { block } = peer;
      if (block.prefix === 0) return say(fail, `every IPv${block.version} address`);
      const kind = `${isPrivateBlock(block) ? "a private" : "a public"} IPv${block.version} block`;
      if (block.version === 6) return say(fail, kind);
      if (block.prefix < WIDEST_LISTED) return say(fail, `${kind} wider than /${WIDEST_LISTED}`);
      if (port.blocks === undefined) return say(fail, kind);
      const facts = environmentFacts(stack);
      if (facts === undefined) return say(inconclusive, `${kind}, and the stack does not say which networks are meant`);
      return port.blocks(facts, rule).some((allowed) => blockContains(allowed, block))
        ? PASS
        : say(fail, `${kind} outside the listed networks`);
    }
  }
}

function groupText(role: string | undefined): string {
  return role === undefined ? "a security group without a role" : `the security group of role ${role}`;
}
