/** What network ACLs let in and out of subnets. They are stateless, so answers are judged like requests. */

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

interface Entry {
  readonly resource: ResourceView;
  readonly direction: Direction | undefined;
  /** Undefined: not known, so any other may come first. */
  readonly number: number | undefined;
  readonly allows: boolean | undefined;
  readonly passes: Passage;
  /** Undefined: not known. */
  readonly blocks: readonly Block[] | undefined;
}

/** "standard": the one that AWS makes with each VPC, which lets everything through; "assumed": an existing VPC's; undefined: not known. */
type Acl = ResourceView | "standard" | "assumed" | undefined;

export class NetworkAcls {
  private readonly stack: StackView;
  private readonly entries = new Map<ResourceView, Entry[]>();
  /** ACLs with rules that the stack does not show. */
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

  blocks(): readonly Block[] {
    return [...this.entries.values()].flat().flatMap(({ blocks }) => blocks ?? []);
  }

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
    // An association of its own is made after the list of an ACL.
    const [association] = associations.resources;
    if (association !== undefined)
      return this.stack.refer(association, ["networkAclId"], ACL, DEFAULT_ACL).resources[0];
    if (listed.resources.length > 0) return listed.resources[0];
    if (subnet.isExisting) return "assumed";
    const [vpc] = this.stack.refer(subnet, ["vpcId"], VPC).resources;
    if (associations.unknown || listed.unknown || vpc === undefined) return undefined;
    return this.stack.ofType(DEFAULT_ACL).find((acl) => this.isDefaultOf(acl, vpc)) ?? "standard";
  }

  /** The default ACL has its id among the VPC's outputs. */
  private isDefaultOf(acl: ResourceView, vpc: ResourceView): boolean {
    const id = acl.props["defaultNetworkAclId"];
    return typeof id === "string"
      ? id === vpc.props["defaultNetworkAclId"]
      : this.stack.refer(acl, ["defaultNetworkAclId"], VPC).resources.includes(vpc);
  }

  /** Packets between the subnet and a far address; ports are the destination's, in both directions. */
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
    // Ports that no earlier entry has decided, for certain and perhaps.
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
      openers.push({ resource: entry.resource, passes: own, ...(entry.allows === false ? { refuses: true } : {}) });
      left = { sure: difference(left.sure, own.maybe), maybe: difference(left.maybe, own.sure) };
    }
    return { what, resource: acl, passes: { sure, maybe }, openers, far };
  }
}

function isAbout(entry: Entry, direction: Direction, addresses: Addresses, far: Kind): boolean | undefined {
  if (entry.direction !== direction) return false;
  return entry.blocks?.some((block) => addresses.has(block, far));
}

function separate(rule: ResourceView): Entry {
  const egress = flag(rule.props["egress"]);
  const direction = isHidden(egress) ? undefined : egress === true ? "egress" : "ingress";
  return entryOf(rule, direction, rule.props["ruleNumber"], rule.props["ruleAction"], rule.props);
}

/** "Fragmentation needed" is about packets of another connection, and opens none. Other protocols ignore type and code. */
function isPathMtuRule(rule: Value): boolean {
  const [protocol, type, code] = ["protocol", "icmpType", "icmpCode"].map((key) => at(rule, key));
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
  const verb = typeof action === "string" ? action.toLowerCase() : undefined;
  return {
    resource,
    direction,
    number: typeof number === "number" || typeof number === "string" ? Number(number) : undefined,
    allows: verb === "allow" ? true : verb === "deny" ? false : undefined,
    passes: isPathMtuRule(rule) ? CLOSED : passageOf(at(rule, "protocol"), at(rule, "fromPort"), at(rule, "toPort")),
    blocks: blocksIn(texts),
  };
}
