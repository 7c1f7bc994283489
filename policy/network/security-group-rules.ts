/**
 * Reads security group rules into one form, whether they are inline, a SecurityGroupRule, or a SecurityGroupIngressRule
 * or SecurityGroupEgressRule.
 */

import type { Direction } from "../kubernetes/network-policies";
import { type Passage, passageOf } from "../reachability/traffic";
import { PREFIX_LIST, SECURITY_GROUP_TYPES, VPC_ENDPOINT } from "../stack/aws-types";
import { eachOf, oncePerStack, type Path, type ResourceView, type StackView, tagOf } from "../stack/stack";
import { at, elements, flag, isHidden, listOf, type Value } from "../stack/value";
import { type Block, blocksIn, parseBlock } from "./block";

const OLDER_RULE = "aws:ec2/securityGroupRule:SecurityGroupRule";
const INGRESS_RULE = "aws:vpc/securityGroupIngressRule:SecurityGroupIngressRule";
const EGRESS_RULE = "aws:vpc/securityGroupEgressRule:SecurityGroupEgressRule";
/** The resource types that declare one security group rule separately from its group. */
export const SEPARATE_RULE_TYPES: readonly string[] = [OLDER_RULE, INGRESS_RULE, EGRESS_RULE];

/** The source of an ingress rule or the destination of an egress rule. */
export type Peer =
  /** A security group in the stack. `self` is true if it is the group that the rule belongs to. */
  | { readonly kind: "group"; readonly group: ResourceView; readonly self: boolean }
  | { readonly kind: "external-group" }
  | { readonly kind: "block"; readonly block: Block }
  /**
   * A prefix list. `list` is the gateway endpoint whose service owns the list, or a managed prefix list in the stack,
   * or undefined if it is neither.
   */
  | { readonly kind: "prefix-list"; readonly list: ResourceView | undefined }
  | { readonly kind: "unknown" };

/** A security group rule in a form that is the same for inline rules and for all separate rule resources. */
export interface GroupRule {
  /** The resource that declares the rule: the security group for an inline rule, and otherwise the rule resource. */
  readonly resource: ResourceView;
  readonly direction: Direction;
  /** The security group that the rule belongs to, or undefined if that group is not in the stack or not known. */
  readonly group: ResourceView | undefined;
  readonly ports: Passage;
  /** The rule's sources or destinations. A rule with an empty list allows no traffic. */
  readonly peers: readonly Peer[];
}

/**
 * Returns the `palisade:role` tag of a resource, or undefined if it is missing or not known. On a security group, the
 * tag gives the role of the group's members.
 */
export function roleOf(group: ResourceView | undefined): string | undefined {
  const role = tagOf(group, "palisade:role");
  return typeof role === "string" ? role : undefined;
}

/** Returns all security group rules of a stack, both inline and separate. */
export const groupRules = oncePerStack((stack): readonly GroupRule[] => [
  ...stack.ofType(...SECURITY_GROUP_TYPES).flatMap((group) => inlineRules(stack, group)),
  ...stack.ofType(...SEPARATE_RULE_TYPES).map((resource) => {
    const { resources } = stack.refer(resource, ["securityGroupId"], ...SECURITY_GROUP_TYPES);
    const isEgress = resource.type === EGRESS_RULE || resource.props["type"] === "egress";
    const group = resources.length === 1 ? resources[0] : undefined;
    return ruleAt(stack, resource, [], isEgress ? "egress" : "ingress", group);
  }),
]);

function inlineRules(stack: StackView, group: ResourceView): readonly GroupRule[] {
  return (["ingress", "egress"] as const).flatMap((direction) =>
    eachOf(group, direction).map((path) => ruleAt(stack, group, path, direction, group)),
  );
}

/**
 * Parses the security group rule at `path` in a resource. The rule types use different property names, but no name has
 * two meanings, so all of them are tried.
 */
function ruleAt(
  stack: StackView,
  resource: ResourceView,
  path: Path,
  direction: Direction,
  group: ResourceView | undefined,
): GroupRule {
  const value = (name: string) => at(resource.props, ...path, name);
  const ports = passageOf(value("protocol") ?? value("ipProtocol"), value("fromPort"), value("toPort"));
  if (path.length > 0 && isHidden(at(resource.props, ...path)))
    return { resource, direction, group, ports, peers: [{ kind: "unknown" }] };
  const peers = [
    ...["cidrBlocks", "ipv6CidrBlocks", "cidrIpv4", "cidrIpv6"].flatMap((name) => blockPeers(value(name))),
    ...["prefixListIds", "prefixListId"].flatMap((name) =>
      // The prefix list of the public gateway's load balancer is not in the stack, so it counts as the worst case: the
      // entire internet.
      direction === "ingress" && roleOf(group) === "web-public-load-balancer" && typeof value(name) === "string"
        ? blockPeers("0.0.0.0/0")
        : listPeers(stack, resource, [...path, name]),
    ),
    ...["securityGroups", "sourceSecurityGroupId", "referencedSecurityGroupId"].flatMap((name) =>
      groupPeers(stack, resource, [...path, name], group),
    ),
    ...selfPeers(value("self"), group),
  ];
  return { resource, direction, group, ports, peers };
}

function selfPeers(value: Value | undefined, group: ResourceView | undefined): readonly Peer[] {
  const self = flag(value);
  if (isHidden(self) || (self === true && group === undefined)) return [{ kind: "unknown" }];
  return self === true && group !== undefined ? [{ kind: "group", group, self: true }] : [];
}

function blockPeers(value: Value | undefined): readonly Peer[] {
  return listOf(value).map((text): Peer => {
    const block = parseBlock(text);
    return block === undefined ? { kind: "unknown" } : { kind: "block", block };
  });
}

/** Maps the prefix list ID of each VPC endpoint to that endpoint. */
const endpointsByList = oncePerStack(
  (stack) => new Map(stack.ofType(VPC_ENDPOINT).map((endpoint) => [endpoint.props["prefixListId"], endpoint])),
);

function listPeers(stack: StackView, from: ResourceView, path: Path): readonly Peer[] {
  const { resources, externalIds, unknown } = stack.refer(from, path, VPC_ENDPOINT, PREFIX_LIST);
  const others = externalIds.map((id) => endpointsByList(stack).get(id));
  return [...resources, ...others, ...(unknown ? [undefined] : [])].map((list) => ({ kind: "prefix-list", list }));
}

function groupPeers(stack: StackView, from: ResourceView, path: Path, own: ResourceView | undefined): readonly Peer[] {
  const { resources, external, unknown } = stack.refer(from, path, ...SECURITY_GROUP_TYPES);
  return [
    ...resources.map((group): Peer => ({ kind: "group", group, self: group === own })),
    ...(external ? [{ kind: "external-group" } as const] : []),
    ...(unknown ? [{ kind: "unknown" } as const] : []),
  ];
}

const LIST_ENTRY = "aws:ec2/managedPrefixListEntry:ManagedPrefixListEntry";

/**
 * Returns the CIDR blocks of a managed prefix list. Returns undefined for a list of AWS or of another stack, and if not
 * all entries are known.
 */
export function listedBlocks(stack: StackView, list: ResourceView | undefined): readonly Block[] | undefined {
  if (list?.type !== PREFIX_LIST) return undefined;
  const inline = elements(at(list.props, "entries"));
  const separate = stack.referrers(list, LIST_ENTRY, "prefixListId");
  if (isHidden(inline) || separate.unknown) return undefined;
  const texts = [...inline.map((entry) => at(entry, "cidr")), ...separate.resources.map(({ props }) => props["cidr"])];
  return blocksIn(texts);
}
