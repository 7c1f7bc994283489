/**
 * Defines the validation rules that compare keys of a stack file with each other. A rule receives only the valid parts
 * of a configuration, and ignores the rest.
 */

import type { ValidPart } from "../read/valid-part";
import { type Cidr, parseCidr } from "../schema/cidr";
import type { ConfigSections } from "../schema/schema";

/** The parts of a stack file's sections that have passed the schema. An invalid key is present, but undefined. */
export type Sections = ValidPart<ConfigSections>;

/** A violation of a validation rule: the path of the key, what is wrong with it, and how to fix it. */
export interface Finding {
  readonly path: readonly PropertyKey[];
  readonly wrong: string;
  readonly fix: string;
}

/** A validation rule that compares keys of the stack file, and returns the violations that it finds. */
export type Rule = (sections: Sections) => readonly Finding[];

/** Returns a list with one violation if the condition is true, and otherwise an empty list. */
export function when(condition: boolean, path: readonly PropertyKey[], wrong: string, fix: string): readonly Finding[] {
  return condition ? [{ path, wrong, fix }] : [];
}

/** A CIDR block with the path of the stack file key that sets it. */
export interface KeyBlock {
  readonly path: readonly PropertyKey[];
  readonly block: Cidr;
}

/**
 * Parses the CIDR block of a key. Returns a list with that block, or an empty list if the text is missing or invalid.
 */
export function readBlock(path: readonly PropertyKey[], text: string | undefined): readonly KeyBlock[] {
  const block = parseCidr(text);
  return block === undefined ? [] : [{ path, block }];
}

/**
 * Returns the CIDR blocks of the cluster's pods, services and VPN clients. Networks outside the cluster are compared
 * with each other in their own schema.
 */
export function listClusterBlocks({ network, access }: Sections): readonly KeyBlock[] {
  return [
    ...readBlock(["network", "podCidr"], network?.podCidr),
    ...readBlock(["network", "serviceCidr"], network?.serviceCidr),
    ...readBlock(["access", "clientVpn", "clientCidr"], access?.clientVpn?.clientCidr),
  ];
}

/** Parses a list of CIDR blocks, and skips the invalid ones. */
export function readBlocks(path: Finding["path"], texts: readonly (string | undefined)[] = []): readonly KeyBlock[] {
  return texts.flatMap((text, index) => readBlock([...path, index], text));
}
