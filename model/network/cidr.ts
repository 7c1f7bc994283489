/** IPv4 blocks as text. A block with host bits set counts as its network. */
import { type Cidr, contains, formatAddress, isPrivate, parseCidr } from "../../config/schema/cidr";

/** Number of addresses of a block, 1 to 2^32. */
export function cidrSize(cidr: string): number {
  return sizeOf(parse(cidr));
}

/** The block's canonical form, without host bits. */
export function canonicalCidr(cidr: string): string {
  return format(parse(cidr));
}

/** Sub-block number `index` (0-based, by address) of prefix length `prefix`. */
export function subCidr(cidr: string, prefix: number, index: number): string {
  const block = parse(cidr);
  const count = 2 ** (prefix - block.prefix);
  if (!Number.isInteger(prefix) || prefix < block.prefix || prefix > 32) {
    throw new RangeError(`${cidr} has no sub-block of prefix length ${prefix}`);
  }
  if (!Number.isInteger(index) || index < 0 || index >= count) {
    throw new RangeError(`${cidr} has ${count} sub-blocks of prefix length ${prefix}, none numbered ${index}`);
  }
  return format({ first: block.first + index * 2 ** (32 - prefix), prefix });
}

/** Address number `offset` (0 is the network address) of a block. */
export function addressAt(cidr: string, offset: number): string {
  const block = parse(cidr);
  if (!Number.isInteger(offset) || offset < 0 || offset >= sizeOf(block)) {
    throw new RangeError(`${cidr} has no address at offset ${offset}`);
  }
  return formatAddress(block.first + offset);
}

/** Whether every address of `inner` (a block or one address) is in `outer`. */
export function cidrContains(outer: string, inner: string): boolean {
  return contains(parse(outer), parse(inner));
}

export function isPrivateCidr(cidr: string): boolean {
  return isPrivate(parse(cidr));
}

/** The same addresses without overlaps, in address order. Neighbours aren't joined, so every entry is one of the given blocks. */
export function mergeCidrs(cidrs: readonly string[]): readonly string[] {
  const wideFirst = cidrs.map(parse).sort((a, b) => a.first - b.first || a.prefix - b.prefix);
  const kept: Cidr[] = [];
  for (const block of wideFirst) {
    const last = kept.at(-1);
    if (last === undefined || block.first > last.last) kept.push(block);
  }
  return kept.map(format);
}

/** The smallest block that contains all of them. */
export function coverCidrs(cidrs: readonly string[]): string {
  const blocks = cidrs.map(parse);
  const [first, last] = [Math.min(...blocks.map((one) => one.first)), Math.max(...blocks.map((one) => one.last))];
  const prefix = Math.clz32(first ^ last);
  return format({ first: first - (first % 2 ** (32 - prefix)), prefix });
}

/** A block as part of a logical name: "10.8.0.0/16" is "10-8-0-0-16". */
export function cidrKey(cidr: string): string {
  return canonicalCidr(cidr).replace(/[./]/g, "-");
}

/** A plan compares the same few blocks thousands of times, and parsing them again would take half of its time. */
const parsed = new Map<string, Cidr>();
const MOST_PARSED = 10_000;

/** Throws for anything but a block or a single address, which counts as a block of its own. */
function parse(text: string): Cidr {
  const known = parsed.get(text);
  if (known !== undefined) return known;
  const block = parseCidr(text.includes("/") ? text : `${text}/32`);
  if (block === undefined) throw new RangeError(`not an IPv4 block: ${text}`);
  if (parsed.size >= MOST_PARSED) parsed.clear();
  parsed.set(text, block);
  return block;
}

function sizeOf({ first, last }: Cidr): number {
  return last - first + 1;
}

function format({ first, prefix }: Pick<Cidr, "first" | "prefix">): string {
  return `${formatAddress(first)}/${prefix}`;
}
