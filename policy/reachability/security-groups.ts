/** What security groups let in and out. They are stateful, so answers need no rule. */

import type { Direction } from "../kubernetes/network-policies";
import type { Block } from "../network/block";
import { type GroupRule, groupRules, listedBlocks, type Peer } from "../network/security-group-rules";
import { SECURITY_GROUP_TYPES, VPC_ENDPOINT } from "../stack/aws-types";
import { cached, push, type ResourceView, type StackView } from "../stack/stack";
import type { Addresses, Kind } from "./addresses";
import { type Gate, OPEN, type Opener, type Passage, summed, UNDECIDED, uncertain } from "./traffic";

/** The far end of a packet, as a security group sees it. */
export interface Far {
  /** URNs of its security groups; of the service behind a gateway endpoint that of the endpoint, whose prefix list rules name. */
  readonly groups: ReadonlySet<string>;
  /** It may have others, which the stack does not show. */
  readonly moreGroups: boolean;
  readonly address: Kind;
  readonly service?: ResourceView;
}

/** The near end, whose groups decide. */
export interface Guarded {
  /** Undefined: a load balancer without any group, which lets everything through. */
  readonly groups: readonly ResourceView[] | undefined;
  readonly moreGroups: boolean;
}

/** Whether a rule is about the far end; undefined: not known. */
type Test = (far: Far) => boolean | undefined;

interface Rule {
  /** Place in the stack: openers are reported in that order. */
  readonly order: number;
  readonly resource: ResourceView;
  readonly passes: Passage;
  readonly tests: readonly Test[];
}

/** The rules of one group and direction, by whom they may be about: most are about nobody who asks. */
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
      for (const block of blocks ?? []) for (const kind of all.in(block)) push(this.byAddress, kind, rule);
    }
  }

  /** Whether `about` would have any. */
  concerns({ groups, moreGroups, address }: Far): boolean {
    if (moreGroups || this.others.length > 0 || this.byAddress.has(address)) return true;
    for (const group of groups) if (this.byGroup.has(group)) return true;
    return false;
  }

  about({ groups, moreGroups, address }: Far): readonly Rule[] {
    if (moreGroups) return this.all;
    const named = [...groups].flatMap((group) => this.byGroup.get(group) ?? []);
    const found = new Set([...this.others, ...(this.byAddress.get(address) ?? []), ...named]);
    return [...found].sort((a, b) => a.order - b.order);
  }
}

export class SecurityGroups {
  private readonly stack: StackView;
  private readonly found: readonly GroupRule[];
  /** By URN of the group. */
  private readonly rules: Record<Direction, Map<string, RuleIndex>> = { ingress: new Map(), egress: new Map() };
  /** Rules whose group is not known: they may be part of any. */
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

  blocks(): readonly Block[] {
    return this.found.flatMap(({ peers }) => peers.flatMap((peer) => this.blocksOf(peer) ?? []));
  }

  /** Gives the rules their addresses, which are known when every block of the stack is. */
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

  /** False where no rule can be about the far end: asked first, because it costs next to nothing. */
  mayPass({ groups, moreGroups }: Guarded, direction: Direction, far: Far): boolean {
    if (groups === undefined || moreGroups || this.anywhere[direction].length > 0) return true;
    return groups.some(({ urn }) => this.rules[direction].get(urn)?.concerns(far) === true);
  }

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

function openerOf({ resource, passes, tests }: Rule, far: Far, isSure: boolean): readonly Opener[] {
  const answers = tests.map((test) => test(far));
  if (answers.includes(true)) return [{ resource, passes: isSure ? passes : uncertain(passes) }];
  return answers.includes(undefined) ? [{ resource, passes: uncertain(passes) }] : [];
}

/** URN of the group or gateway endpoint that a rule names. */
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
