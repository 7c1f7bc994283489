/**
 * Finds the network connections that a change makes possible. Networks outside the VPC are compared by their addresses,
 * because their names can change.
 */
import { grouped } from "../../../model/grouped";
import { type Block, EVERY_ADDRESS, parseBlock } from "../../../policy/network/block";
import { Addresses, type Kind } from "../../../policy/reachability/addresses";

interface Flow {
  readonly text: string;
  readonly from: string;
  readonly to: string;
  /** The flow's protocol, and the gateways and load balancers that it passes through. */
  readonly way: string;
  readonly ports: readonly [first: number, last: number];
  /**
   * The CIDR blocks of the end outside the VPC. The narrowest block that contains an address decides whether it is
   * included.
   */
  readonly blocks: readonly { readonly block: Block; readonly isExcluded: boolean }[];
  /**
   * The ID of a prefix list, whose addresses are not known. It covers only itself, and may contain any public address.
   */
  readonly prefixList: string | undefined;
}

/**
 * Returns the added flows that open something new, with those through the internet gateway first. An added flow may
 * have been possible before: it may only have lost ports or addresses, or its outside end may have a new name.
 */
export function findOpened(added: readonly string[], before: readonly string[]): readonly string[] {
  const [flows, former] = [added.map(parseFlow), before.map(parseFlow)];
  const all = [...flows, ...former];
  const addresses = new Addresses(all.flatMap(({ blocks }) => blocks.map(({ block }) => block)));
  const inside = new Set(all.filter((flow) => !hasOutsideEnd(flow)).flatMap(({ from, to }) => [from, to]));
  /** Returns which end of a flow is outside the VPC, or undefined if neither is or if that can't be determined. */
  const findOutsideEnd = (flow: Flow): "from" | "to" | undefined =>
    hasOutsideEnd(flow) && inside.has(flow.from) !== inside.has(flow.to)
      ? inside.has(flow.to)
        ? "from"
        : "to"
      : undefined;
  const nameOutsideEnd = (flow: Flow): string => flow[findOutsideEnd(flow) ?? "from"];
  const describePath = (flow: Flow): string => {
    const outside = findOutsideEnd(flow);
    return `${outside === "from" ? "" : flow.from} to ${outside === "to" ? "" : flow.to}: ${flow.way}`;
  };
  const formerByPath = grouped(former, describePath);
  const named = former.filter((flow) => findOutsideEnd(flow) !== undefined);

  const findNarrowest = ({ blocks }: Flow, kind: Kind) =>
    blocks.filter(({ block }) => addresses.has(block, kind)).toSorted((a, b) => b.block.prefix - a.block.prefix)[0];
  const includes = (flow: Flow, kind: Kind): boolean => findNarrowest(flow, kind)?.isExcluded === false;
  // The internet's "0.0.0.0/0" doesn't include the addresses of networks that have their own name.
  const hadOtherName = (old: Flow, kind: Kind): boolean =>
    findOutsideEnd(old) !== undefined &&
    named.some(
      (other) =>
        nameOutsideEnd(other) !== nameOutsideEnd(old) &&
        (findNarrowest(other, kind)?.block.prefix ?? 0) > (findNarrowest(old, kind)?.block.prefix ?? 0),
    );
  const wasPossible = (flow: Flow): boolean => {
    const wider = (formerByPath.get(describePath(flow)) ?? []).filter(
      ({ ports }) => ports[0] <= flow.ports[0] && ports[1] >= flow.ports[1],
    );
    if (!hasOutsideEnd(flow)) return wider.some((old) => !hasOutsideEnd(old));
    if (flow.prefixList !== undefined) {
      const isEverybody = ({ blocks }: Flow): boolean =>
        blocks.some(({ block }) => block.text === EVERY_ADDRESS.text) && blocks.every(({ isExcluded }) => !isExcluded);
      return wider.some((old) => old.prefixList === flow.prefixList || isEverybody(old));
    }
    const hasSameEnds = (old: Flow): boolean => old.from === flow.from && old.to === flow.to;
    return flow.blocks
      .flatMap(({ block }) => addresses.in(block))
      .filter((kind) => includes(flow, kind))
      .every((kind) => wider.some((old) => includes(old, kind) && (hasSameEnds(old) || !hadOtherName(old, kind))));
  };
  const isFromInternet = (text: string): number => Number(text.includes("internet gateway"));
  return flows
    .filter((flow) => !wasPossible(flow))
    .map(({ text }) => text)
    .toSorted((a, b) => isFromInternet(b) - isFromInternet(a));
}

function hasOutsideEnd({ blocks, prefixList }: Flow): boolean {
  return blocks.length > 0 || prefixList !== undefined;
}

/** Parses a flow from the text that `formatFlow` writes. The reports of all releases store flows in this format. */
function parseFlow(text: string): Flow {
  const doubt = text.endsWith(", perhaps") ? ", perhaps" : "";
  const certain = text.slice(0, text.length - doubt.length);
  const [, path = certain, listed = ""] = /^(.+) for (.+)$/.exec(certain) ?? [];
  const [, from = path, to = "", way = ""] = /^(.+?) to (.+?): (.+)$/.exec(path) ?? [];
  const [range = "", first = "0", last = first] = /(?<=^(?:tcp|udp)) (\d+)(?:-(\d+))?/.exec(way) ?? [];
  const entries = listed.split(", ");
  return {
    text,
    from,
    to,
    way: way.replace(range, "") + doubt,
    ports: [Number(first), Number(last)],
    blocks: entries.flatMap((entry) => {
      const block = parseBlock(entry.replace(/^not /, ""));
      return block === undefined ? [] : { block, isExcluded: entry.startsWith("not ") };
    }),
    prefixList: entries.find((entry) => entry.startsWith("pl-")),
  };
}
