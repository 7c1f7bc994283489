/** Parses IPv4 CIDR blocks into numeric ranges, and checks them for overlaps and for private or special addresses. */
import { IPv4 } from "ipaddr.js";

/** An IPv4 CIDR block, parsed into its range of addresses. */
export interface ParsedCidr {
  readonly text: string;
  /** The first address of the block, as an unsigned 32-bit number. */
  readonly first: number;
  readonly last: number;
  readonly prefix: number;
  /** Whether the text has no host bits set. For example, 10.0.0.1/16 is not canonical. */
  readonly canonical: boolean;
}

/**
 * Parses an IPv4 CIDR block. Returns undefined unless the text is `a.b.c.d/n` without leading zeros, which some
 * programs read as octal.
 */
export function parseCidr(text: string | undefined): ParsedCidr | undefined {
  if (text === undefined || !IPv4.isValidCIDRFourPartDecimal(text)) return undefined;
  const [{ octets }, prefix] = IPv4.parseCIDR(text);
  if (!text.endsWith(`/${prefix}`)) return undefined;
  const address = octets.reduce((number, octet) => number * 256 + octet, 0);
  const size = 2 ** (32 - prefix);
  const first = address - (address % size);
  return { text, first, last: first + size - 1, prefix, canonical: first === address };
}

/** Formats an unsigned 32-bit number as a dotted IPv4 address. */
export function formatIpv4Address(address: number): string {
  return [24, 16, 8, 0].map((shift) => Math.floor(address / 2 ** shift) % 256).join(".");
}

export function parsedCidrsOverlap(left: ParsedCidr, right: ParsedCidr): boolean {
  return left.first <= right.last && right.first <= left.last;
}

export function parsedCidrContains(outer: ParsedCidr, inner: ParsedCidr): boolean {
  return outer.first <= inner.first && inner.last <= outer.last;
}

function parseCidrs(...texts: readonly string[]): readonly ParsedCidr[] {
  return texts.map(parseCidr).filter((block) => block !== undefined);
}

/** The private address ranges of RFC 1918, and the shared address range of RFC 6598. */
const PRIVATE_RANGES = parseCidrs("10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "100.64.0.0/10");
/**
 * The special address ranges: "this" network, loopback, link-local (which has the metadata service), multicast and
 * reserved. The documentation ranges are left out, because examples use them.
 */
const SPECIAL_RANGES = parseCidrs("0.0.0.0/8", "127.0.0.0/8", "169.254.0.0/16", "224.0.0.0/3");

/** Returns whether the whole block is inside one private address range. */
export function hasOnlyPrivateAddresses(block: ParsedCidr): boolean {
  return PRIVATE_RANGES.some((range) => parsedCidrContains(range, block));
}

/**
 * Returns whether the block has an address that can't belong to another host, such as a loopback or multicast address.
 */
export function hasSpecialUseAddresses(block: ParsedCidr): boolean {
  return SPECIAL_RANGES.some((range) => parsedCidrsOverlap(range, block));
}

/** Returns whether any address of the block is private. */
export function hasPrivateAddresses(block: ParsedCidr): boolean {
  return PRIVATE_RANGES.some((range) => parsedCidrsOverlap(range, block));
}

/** Returns whether the block has neither private nor special addresses. */
export function hasOnlyPublicAddresses(block: ParsedCidr): boolean {
  return !hasPrivateAddresses(block) && !hasSpecialUseAddresses(block);
}
