/**
 * Computes which traffic network ACLs allow into and out of subnets. Network ACLs are stateless, so replies are
 * evaluated like requests.
 */

import type { Direction } from "../kubernetes/network-policies";
import { type Block, blocksIn } from "../network/block";
import { VPC } from "../stack/aws-types";
import { cached, push, type ResourceView, type StackView } from "../stack/stack";
import { at, elements, flag, isHidden, UNKNOWN, type Value } from "../stack/value";
import type { Addresses, Kind } from "./addresses";
import {
  ALL,
  assume,
  CLOSED,
  difference,
  fixed,
  type Gate,
  intersection,
  NONE,
  type Opener,
  type Passage,
  passageOf,
  type Traffic,
  union,
} from "./traffic";

export const ACL = "aws:ec2/networkAcl:NetworkAcl";
const DEFAULT_ACL = "aws:ec2/defaultNetworkAcl:DefaultNetworkAcl";
export const ACL_RULE = "aws:ec2/networkAclRule:NetworkAclRule";
const ASSOCIATION = "aws:ec2/networkAclAssociation:NetworkAclAssociation";

/** One rule of a network ACL, inline or separate. A field is undefined if its value is not known. */
interface Entry {
  readonly resource: ResourceView;
  readonly direction: Direction | undefined;
  /** The rule number, or undefined if it is not known, in which case any other rule may come first. */
  readonly number: number | undefined;
  readonly allows: boolean | undefined;
  readonly passes: Passage;
  /** The CIDR blocks that the rule applies to, or undefined if they are not known. */
  readonly blocks: readonly Block[] | undefined;
}

/**
 * The network ACL of a subnet. "standard" is the default ACL that AWS creates with each VPC, which allows everything.
 * "assumed" is an existing VPC's ACL that has not been read. Undefined means that the ACL is not known.
 */
type Acl = ResourceView | "standard" | "assumed" | undefined;

/** The network ACLs of a stack, indexed to answer which traffic may enter or leave a subnet. */
export class NetworkAcls {
  private readonly stack: StackView;
  private readonly entries = new Map<ResourceView, Entry[]>();
  /** The network ACLs that may have rules that the stack does not show. */
  private readonly hidden = new Set<ResourceView>();
  private readonly bySubnet = new Map<ResourceView, Acl>();
  private readonly gates = new Map<string, Gate>();

  constructor(stack: StackView) {
    this.stack = stack;
    const acls = stack.ofType(ACL, DEFAULT_ACL);
    for (const acl of acls) this.entries.set(acl, this.inline(acl));
    for (const rule of stack.ofType(ACL_RULE)) {
      const { resources, unknown } = stack.refer(rule, ["networkAclId"], ACL, DEFAULT_ACL);
      for (const acl of resources) push(this.entries, acl, separate(rule));
      if (unknown) for (const acl of acls) this.hidden.add(acl);
    }
    for (const entries of this.entries.values()) entries.sort((a, b) => (a.number ?? 0) - (b.number ?? 0));
  }

  /** Returns the known CIDR blocks of all network ACL rules. */
  blocks(): readonly Block[] {
    return [...this.entries.values()].flat().flatMap(({ blocks }) => blocks ?? []);
  }

  /** Returns the inline rules of a network ACL, and marks the ACL as incomplete if a list of rules is not known. */
  private inline(acl: ResourceView): Entry[] {
    return (["ingress", "egress"] as const).flatMap((direction) => {
      const rules = elements(at(acl.props, direction));
      if (!isHidden(rules))
        return rules.map((rule) => entryOf(acl, direction, at(rule, "ruleNo"), at(rule, "action"), rule));
      this.hidden.add(acl);
      return [];
    });
  }

  private find(subnet: ResourceView): Acl {
    const associations = this.stack.referrers(subnet, ASSOCIATION, "subnetId");
    const listed = this.stack.referrers(subnet, ACL, "subnetIds");
    // A separate association takes precedence over an ACL's `subnetIds`, because it is created later.
    const [association] = associations.resources;
    if (association !== undefined)
      return this.stack.refer(association, ["networkAclId"], ACL, DEFAULT_ACL).resources[0];
    if (listed.resources.length > 0) return listed.resources[0];
    if (subnet.isExisting) return "assumed";
    const [vpc] = this.stack.refer(subnet, ["vpcId"], VPC).resources;
    if (associations.unknown || listed.unknown || vpc === undefined) return undefined;
    return this.stack.ofType(DEFAULT_ACL).find((acl) => this.isDefaultOf(acl, vpc)) ?? "standard";
  }

  /** Returns whether a DefaultNetworkAcl resource belongs to a VPC, whose outputs have the ID of its default ACL. */
  private isDefaultOf(acl: ResourceView, vpc: ResourceView): boolean {
    const id = acl.props["defaultNetworkAclId"];
    return typeof id === "string"
      ? id === vpc.props["defaultNetworkAclId"]
      : this.stack.refer(acl, ["defaultNetworkAclId"], VPC).resources.includes(vpc);
  }

  /**
   * Returns the filter that a subnet's network ACL applies to packets from or to a remote address. In both directions,
   * its ports are the packets' destination ports.
   */
  gate(subnet: ResourceView | undefined, direction: Direction, addresses: Addresses, far: Kind): Gate {
    const key = `${direction} ${far} ${subnet?.urn}`;
    return cached(this.gates, key, () => this.judge(subnet, direction, addresses, far));
  }

  private judge(subnet: ResourceView | undefined, direction: Direction, addresses: Addresses, far: Kind): Gate {
    const what = `${direction} rules of network ACL`;
    const acl = subnet === undefined ? undefined : cached(this.bySubnet, subnet, () => this.find(subnet));
    if (acl === "standard") return fixed("network ACL that AWS made with the VPC", undefined, true, "");
    if (acl === "assumed") return assume(`${what} of subnet`, subnet);
    if (acl === undefined || this.hidden.has(acl)) {
      const reason = "the stack does not show which network ACL the subnet has, or all of its rules";
      return fixed(what, subnet, UNKNOWN, reason);
    }
    const openers: Opener[] = [];
    let sure: Traffic = NONE;
    let maybe: Traffic = NONE;
    // Track the ports that no earlier ACL rule has matched: `sure` those that certainly remain, and `maybe` those that
    // may.
    let left: Passage = { sure: ALL, maybe: ALL };
    for (const entry of this.entries.get(acl) ?? []) {
      const meets = entry.direction === undefined ? undefined : isAbout(entry, direction, addresses, far);
      if (meets === false) continue;
      const surely = meets === true && entry.number !== undefined && entry.allows !== undefined;
      const own = surely ? entry.passes : { sure: NONE, maybe: entry.passes.maybe };
      if (entry.allows !== false) {
        sure = union(sure, intersection(left.sure, own.sure));
        maybe = union(maybe, intersection(left.maybe, own.maybe));
      }
      const filterRule: Opener = { resource: entry.resource, passes: own };
      openers.push(entry.allows === false ? { ...filterRule, refuses: true } : filterRule);
      left = { sure: difference(left.sure, own.maybe), maybe: difference(left.maybe, own.sure) };
    }
    return { what, resource: acl, passes: { sure, maybe }, openers, far };
  }
}

/**
 * Returns whether a network ACL rule applies to a direction and a remote address, or undefined if its CIDR blocks are
 * not known.
 */
function isAbout(entry: Entry, direction: Direction, addresses: Addresses, far: Kind): boolean | undefined {
  if (entry.direction !== direction) return false;
  return entry.blocks?.some((block) => addresses.has(block, far));
}

function separate(rule: ResourceView): Entry {
  return entryOf(rule, readRuleDirection(rule), rule.props["ruleNumber"], rule.props["ruleAction"], rule.props);
}

/** Returns the direction of a separate network ACL rule, or undefined if it is not known. */
function readRuleDirection({ props }: ResourceView): Direction | undefined {
  const egress = flag(props["egress"]);
  if (isHidden(egress)) return undefined;
  return egress === true ? "egress" : "ingress";
}

/** Returns true for the network ACL action "allow", false for "deny", and undefined for any other value. */
function parseRuleAction(action: Value | undefined): boolean | undefined {
  const verb = typeof action === "string" ? action.toLowerCase() : undefined;
  if (verb === "allow") return true;
  if (verb === "deny") return false;
  return undefined;
}

/**
 * Returns whether a network ACL rule is for the ICMP message "fragmentation needed", which concerns an existing
 * connection and opens no new one. The protocol is checked too, because other protocols ignore the type and code.
 */
function isPathMtuRule(rule: Value): boolean {
  const protocol = at(rule, "protocol");
  const type = at(rule, "icmpType");
  const code = at(rule, "icmpCode");
  return (protocol === "icmp" || protocol === "1") && type === 3 && code === 4;
}

function entryOf(
  resource: ResourceView,
  direction: Direction | undefined,
  number: Value | undefined,
  action: Value | undefined,
  rule: Value,
): Entry {
  const texts = ["cidrBlock", "ipv6CidrBlock"].map((key) => at(rule, key)).filter((text) => (text ?? "") !== "");
  return {
    resource,
    direction,
    number: typeof number === "number" || typeof number === "string" ? Number(number) : undefined,
    allows: parseRuleAction(action),
    passes: isPathMtuRule(rule) ? CLOSED : passageOf(at(rule, "protocol"), at(rule, "fromPort"), at(rule, "toPort")),
    blocks: blocksIn(texts),
  };
}
