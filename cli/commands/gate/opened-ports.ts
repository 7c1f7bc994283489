/** Finds the connections that a change makes possible. Outside the VPC it compares addresses, because their names can change. */
import { grouped } from "../../../model/grouped";
import { type Block, EVERY_ADDRESS, parseBlock } from "../../../policy/network/block";
import { Addresses, type Kind } from "../../../policy/reachability/addresses";

interface Flow {
  readonly text: string;
  readonly from: string;
  readonly to: string;
  /** The protocol, and what the flow passes through. */
  readonly way: string;
  readonly ports: readonly [first: number, last: number];
  /** Of the end outside the VPC. For each address, the narrowest block that contains it decides. */
  readonly blocks: readonly { readonly block: Block; readonly isExcluded: boolean }[];
  /** A prefix list, whose addresses are not known. It covers only itself, and may have any public address. */
  readonly prefixList: string | undefined;
}

/** Some added flows were possible before: one that lost ports or addresses, or one whose outside end has a new name. */
export function findOpened(added: readonly string[], before: readonly string[]): readonly string[] {
  const [flows, former] = [added.map(parseFlow), before.map(parseFlow)];
  const all = [...flows, ...former];
  const addresses = new Addresses(all.flatMap(({ blocks }) => blocks.map(({ block }) => block)));
  const inside = new Set(all.filter((flow) => !hasOutsideEnd(flow)).flatMap(({ from, to }) => [from, to]));
  /** Undefined if the flow has none, or if it is not known which of the two it is. */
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
  // The "0.0.0.0/0" of the internet leaves out every network that has its own name.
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

/** Reads the text that contents.ts writes, which is how reports of every release have a flow. */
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
