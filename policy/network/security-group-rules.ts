/** Rules of security groups in one form, whether they are inline, a SecurityGroupRule or a vpc.SecurityGroup*Rule. */

import type { Direction } from "../kubernetes/network-policies";
import { type Passage, passageOf } from "../reachability/traffic";
import { PREFIX_LIST, SECURITY_GROUP_TYPES, VPC_ENDPOINT } from "../stack/aws-types";
import { eachOf, oncePerStack, type Path, type ResourceView, type StackView, tagOf } from "../stack/stack";
import { at, elements, flag, isHidden, listOf, type Value } from "../stack/value";
import { type Block, blocksIn, parseBlock } from "./block";

const OLDER_RULE = "aws:ec2/securityGroupRule:SecurityGroupRule";
const INGRESS_RULE = "aws:vpc/securityGroupIngressRule:SecurityGroupIngressRule";
const EGRESS_RULE = "aws:vpc/securityGroupEgressRule:SecurityGroupEgressRule";
/** Rules that are resources of their own. */
export const SEPARATE_RULE_TYPES: readonly string[] = [OLDER_RULE, INGRESS_RULE, EGRESS_RULE];

export type Peer =
  /** A group of the stack, and whether it is the rule's own. */
  | { readonly kind: "group"; readonly group: ResourceView; readonly self: boolean }
  | { readonly kind: "external-group" }
  | { readonly kind: "block"; readonly block: Block }
  /** A gateway endpoint, whose service has a list of addresses, or a list of the stack; undefined: neither. */
  | { readonly kind: "prefix-list"; readonly list: ResourceView | undefined }
  | { readonly kind: "unknown" };

export interface GroupRule {
  /** The resource that holds the rule. */
  readonly resource: ResourceView;
  readonly direction: Direction;
  /** The group that the rule is part of; undefined where it is not in the stack, or not known. */
  readonly group: ResourceView | undefined;
  readonly ports: Passage;
  /** Empty: the rule admits nobody. */
  readonly peers: readonly Peer[];
}

/** Role of whatever has the group, by its tag. */
export function roleOf(group: ResourceView | undefined): string | undefined {
  const role = tagOf(group, "palisade:role");
  return typeof role === "string" ? role : undefined;
}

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

/** The names of properties differ from one spelling to the next, and none means two things. */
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
      // The public gateway's prefix list is not in the stack, so it counts as the worst that it can be.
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

/** Blocks of a prefix list. Undefined: a list of another stack or of AWS, or one whose entries are not all known. */
export function listedBlocks(stack: StackView, list: ResourceView | undefined): readonly Block[] | undefined {
  if (list?.type !== PREFIX_LIST) return undefined;
  const inline = elements(at(list.props, "entries"));
  const separate = stack.referrers(list, LIST_ENTRY, "prefixListId");
  if (isHidden(inline) || separate.unknown) return undefined;
  const texts = [...inline.map((entry) => at(entry, "cidr")), ...separate.resources.map(({ props }) => props["cidr"])];
  return blocksIn(texts);
}
