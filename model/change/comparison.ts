/** Pairs the configurations before and after a change with the keys that differ between them. */

import type { SettingChange } from "../../config/schema/change";
import type { Subject } from "../../config/schema/effects";
import type { Configuration } from "./configuration";
import { findKeyEffects } from "./key-effects";
import { listChanges } from "./settings";

/** The configurations before and after a change, and the keys that differ between them. */
export interface Comparison {
  readonly before: Configuration;
  readonly after: Configuration;
  readonly changes: readonly SettingChange[];
  /**
   * Returns the changed keys that declare an effect on a part of the environment, such as the control plane. If `pools`
   * is given, the keys of other worker pools are left out.
   */
  findCauses(subject: Subject, pools?: readonly string[]): readonly SettingChange[];
  /** Returns a list with the change of one key, or an empty list if the key doesn't change. */
  findChange(key: string): readonly SettingChange[];
}

export function createComparison(before: Configuration, after: Configuration): Comparison {
  const changes = listChanges(before.settings, after.settings);
  return {
    before,
    after,
    changes,
    findCauses: (subject, pools) =>
      changes.filter(({ key }) => {
        const pool = /^workers\[(.+?)\]/.exec(key)?.[1];
        if (pool !== undefined && pools?.includes(pool) === false) return false;
        return findKeyEffects(key)?.some((effect) => effect.subject === subject);
      }),
    findChange: (key) => changes.filter((change) => change.key === key),
  };
}
