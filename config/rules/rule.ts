/** Rules that compare keys with each other. They only get the valid parts of a configuration, and ignore the rest. */

import type { ValidPart } from "../read/valid-part";
import { type Cidr, parseCidr } from "../schema/cidr";
import type { ConfigSections } from "../schema/schema";

export type Sections = ValidPart<ConfigSections>;

export interface Finding {
  readonly path: readonly PropertyKey[];
  readonly wrong: string;
  readonly fix: string;
}

export type Rule = (sections: Sections) => readonly Finding[];

/** One finding if the condition is true, otherwise none. */
export function when(condition: boolean, path: readonly PropertyKey[], wrong: string, fix: string): readonly Finding[] {
  return condition ? [{ path, wrong, fix }] : [];
}

export interface KeyBlock {
  readonly path: readonly PropertyKey[];
  readonly block: Cidr;
}

export function readBlock(path: readonly PropertyKey[], text: string | undefined): readonly KeyBlock[] {
  const block = parseCidr(text);
  return block === undefined ? [] : [{ path, block }];
}

/** The networks of the cluster itself. Networks outside are compared with each other in their schema. */
export function listClusterBlocks({ network, access }: Sections): readonly KeyBlock[] {
  return [
    ...readBlock(["network", "podCidr"], network?.podCidr),
    ...readBlock(["network", "serviceCidr"], network?.serviceCidr),
    ...readBlock(["access", "clientVpn", "clientCidr"], access?.clientVpn?.clientCidr),
  ];
}

export function readBlocks(path: Finding["path"], texts: readonly (string | undefined)[] = []): readonly KeyBlock[] {
  return texts.flatMap((text, index) => readBlock([...path, index], text));
}
