/** Computes which traffic security groups allow in and out. Security groups are stateful, so replies need no rule. */

import type { Direction } from "../kubernetes/network-policies";
import type { Block } from "../network/block";
import { type GroupRule, groupRules, listedBlocks, type Peer } from "../network/security-group-rules";
import { SECURITY_GROUP_TYPES, VPC_ENDPOINT } from "../stack/aws-types";
import { cached, push, type ResourceView, type StackView } from "../stack/stack";
import type { Addresses, Kind } from "./addresses";
import { type Gate, OPEN, type Opener, type Passage, summed, UNDECIDED, uncertain } from "./traffic";

/**
 * The other end of a connection, described by what a security group rule can match: its security groups and its
 * address.
 */
export interface Far {
  /**
   * The URNs of the remote host's security groups. For an AWS service behind a gateway endpoint it has the endpoint's
   * URN, because rules name the endpoint's prefix list.
   */
  readonly groups: ReadonlySet<string>;
  /** True if the remote host may have more security groups, which the stack does not show. */
  readonly moreGroups: boolean;
  readonly address: Kind;
  /** The gateway endpoint, if the remote host is the AWS service behind one. */
  readonly service?: ResourceView;
}

/** The security groups of a network interface, whose rules filter its traffic. */
export interface Guarded {
  /** The attached security groups. Undefined for a load balancer without any, which lets all traffic through. */
  readonly groups: readonly ResourceView[] | undefined;
  /** True if the interface may have more security groups, which the stack does not show. */
  readonly moreGroups: boolean;
}

/** Tests whether a security group rule applies to a remote host. It returns undefined if that is not known. */
type Test = (far: Far) => boolean | undefined;

interface Rule {
  /** The rule's position among the stack's security group rules. Matching rules are reported in this order. */
  readonly order: number;
  readonly resource: ResourceView;
  readonly passes: Passage;
  readonly tests: readonly Test[];
}

/**
 * The rules of one security group and direction, indexed by the groups and addresses that they name, because most rules
 * don't apply to a given remote host.
 */
class RuleIndex {
  private readonly all: Rule[] = [];
  private readonly byGroup = new Map<string, Rule[]>();
  private readonly byAddress = new Map<Kind, Rule[]>();
  private readonly others: Rule[] = [];

  add(rule: Rule, peers: readonly Peer[], blocksOf: (peer: Peer) => readonly Block[] | undefined, all: Addresses) {
    this.all.push(rule);
    for (const peer of peers) {
      const blocks = blocksOf(peer);
      const named = namedBy(peer);
      if (named !== undefined) push(this.byGroup, named, rule);
      else if (blocks === undefined) this.others.push(rule);
      for (const block of blocks ?? []) {
        for (const kind of all.in(block)) push(this.byAddress, kind, rule);
      }
    }
  }

  /** Returns whether any rule may apply to a remote host, without building the list of those rules. */
  concerns({ groups, moreGroups, address }: Far): boolean {
    if (moreGroups || this.others.length > 0 || this.byAddress.has(address)) return true;
    for (const group of groups) if (this.byGroup.has(group)) return true;
    return false;
  }

  /** Returns the rules that may apply to a remote host, in the order of the stack. */
  about({ groups, moreGroups, address }: Far): readonly Rule[] {
    if (moreGroups) return this.all;
    const named = [...groups].flatMap((group) => this.byGroup.get(group) ?? []);
    const found = new Set([...this.others, ...(this.byAddress.get(address) ?? []), ...named]);
    return [...found].sort((a, b) => a.order - b.order);
  }
}

/** The security group rules of a stack, indexed to answer which traffic may enter or leave a network interface. */
export class SecurityGroups {
  private readonly stack: StackView;
  private readonly found: readonly GroupRule[];
  /** The index of each security group's rules, by direction and then by the group's URN. */
  private readonly rules: Record<Direction, Map<string, RuleIndex>> = { ingress: new Map(), egress: new Map() };
  /** The rules whose security group is not known, so that they may be part of any group. */
  private readonly anywhere: Record<Direction, Rule[]> = { ingress: [], egress: [] };
  private readonly gates: Record<Direction, Map<Guarded, Map<Far, Gate>>> = { ingress: new Map(), egress: new Map() };

  constructor(stack: StackView) {
    this.stack = stack;
    this.found = groupRules(stack);
  }

  private blocksOf(peer: Peer): readonly Block[] | undefined {
    if (peer.kind === "block") return [peer.block];
    return peer.kind === "prefix-list" ? listedBlocks(this.stack, peer.list) : undefined;
  }

  /** Returns the known CIDR blocks of all security group rules, including those in prefix lists. */
  blocks(): readonly Block[] {
    return this.found.flatMap(({ peers }) => peers.flatMap((peer) => this.blocksOf(peer) ?? []));
  }

  /**
   * Indexes the rules by address class. This is separate from the constructor, because the classes exist only after
   * every CIDR block of the stack has been collected.
   */
  bind(addresses: Addresses): void {
    const blocksOf = (peer: Peer) => this.blocksOf(peer);
    for (const [order, { resource, direction, group, ports, peers }] of this.found.entries()) {
      const tests = peers.map((peer) => testOf(peer, blocksOf(peer), addresses));
      const rule = { order, resource, passes: ports, tests };
      if (group !== undefined) {
        cached(this.rules[direction], group.urn, () => new RuleIndex()).add(rule, peers, blocksOf, addresses);
      } else if (this.stack.refer(resource, ["securityGroupId"], ...SECURITY_GROUP_TYPES).unknown) {
        this.anywhere[direction].push(rule);
      }
    }
  }

  /**
   * Returns false if no rule of an interface's security groups can apply to a remote host. It is a cheap test to run
   * before computing the allowed ports.
   */
  mayPass({ groups, moreGroups }: Guarded, direction: Direction, far: Far): boolean {
    if (groups === undefined || moreGroups || this.anywhere[direction].length > 0) return true;
    return groups.some(({ urn }) => this.rules[direction].get(urn)?.concerns(far) === true);
  }

  /** Returns the filter that an interface's security groups apply to traffic from or to a remote host. */
  gate(near: Guarded, direction: Direction, far: Far): Gate {
    const known = cached(this.gates[direction], near, () => new Map());
    return cached(known, far, () => this.judge(near, direction, far));
  }

  private judge({ groups, moreGroups }: Guarded, direction: Direction, far: Far): Gate {
    if (groups === undefined) return { what: "no security group", resource: undefined, passes: OPEN, openers: [] };
    const own = groups.flatMap((group) => this.rules[direction].get(group.urn)?.about(far) ?? []);
    const openers = [
      ...own.flatMap((rule) => openerOf(rule, far, true)),
      ...this.anywhere[direction].flatMap((rule) => openerOf(rule, far, false)),
    ];
    const gate = summed(`${direction} rules of security group`, groups[0], openers);
    if (!moreGroups) return gate;
    const reason = "it has a security group whose rules the stack does not show";
    return { ...gate, passes: { ...UNDECIDED, sure: gate.passes.sure }, reason };
  }
}

/**
 * Returns what a rule allows for a remote host, as a list that is empty if the rule doesn't apply. `isGroupKnown` is
 * false for a rule that may belong to a different security group.
 */
function openerOf({ resource, passes, tests }: Rule, far: Far, isSure: boolean): readonly Opener[] {
  const answers = tests.map((test) => test(far));
  if (answers.includes(true)) return [{ resource, passes: isSure ? passes : uncertain(passes) }];
  return answers.includes(undefined) ? [{ resource, passes: uncertain(passes) }] : [];
}

/** Returns the URN of the security group or gateway endpoint that a rule names, or undefined for any other peer. */
function namedBy(peer: Peer): string | undefined {
  if (peer.kind === "group") return peer.group.urn;
  return peer.kind === "prefix-list" && peer.list?.type === VPC_ENDPOINT ? peer.list.urn : undefined;
}

function testOf(peer: Peer, blocks: readonly Block[] | undefined, addresses: Addresses): Test {
  const named = namedBy(peer);
  if (named !== undefined)
    return ({ groups, moreGroups }) => groups.has(named) || (moreGroups && peer.kind === "group" ? undefined : false);
  if (peer.kind === "external-group") return ({ moreGroups }) => (moreGroups ? undefined : false);
  if (blocks === undefined) return () => undefined;
  return ({ address }) => blocks.some((block) => addresses.has(block, address));
}
