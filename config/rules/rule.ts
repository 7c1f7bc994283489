/** Rules that compare keys with each other. They only get the valid parts of a configuration, and ignore the rest. */

import type { ValidPart } from "../read/valid-part";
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
