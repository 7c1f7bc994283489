/** Defines a change of a stack file key's value, and the conditions under which a change has an effect. */
import { isDeepStrictEqual } from "node:util";

/** The value of a stack file key in a comparison of two configurations. `null` means that the key is not set. */
export type Setting = null | boolean | number | string | readonly Setting[] | { readonly [key: string]: Setting };

/**
 * The values of a configuration, indexed by key path, such as "network.vpcCidr" or "workers[general].max". If a key is
 * missing from the record, its value is unknown.
 */
export type Settings = Readonly<Record<string, Setting>>;

/** The old and the new value of a stack file key that has changed. */
export interface SettingChange {
  readonly key: string;
  readonly before: Setting;
  readonly after: Setting;
}

/** A condition that a change of a key must meet to have an effect. */
export interface Condition {
  /** The wording of the condition in the configuration reference, such as "if removed". It may be empty. */
  readonly label: string;
  /** Returns whether the change meets the condition. `after` has all settings of the new configuration. */
  holds(change: SettingChange, after: Settings): boolean;
}

/** Returns whether a setting is not set, or is an empty list. */
export const isEmpty = (value: Setting): boolean => value === null || (Array.isArray(value) && value.length === 0);
/** Returns a setting's entries if it is a list, and an empty list otherwise. */
export const toList = (value: Setting): readonly Setting[] => (Array.isArray(value) ? value : []);

export const ALWAYS: Condition = { label: "", holds: () => true };
export const REMOVED: Condition = { label: "if removed", holds: ({ after }) => isEmpty(after) };
/** Matches a change of a key that is set both before and after the change. */
export const KEPT: Condition = { label: "", holds: ({ before, after }) => !isEmpty(before) && !isEmpty(after) };
/** Matches a change of a key that was not set, or was an empty list, before the change. */
export const FIRST: Condition = { label: "if added", holds: ({ before }) => isEmpty(before) };
/** Matches a change after which the key is set, whether or not it was set before. */
export const SET: Condition = { label: "if set", holds: ({ after }) => !isEmpty(after) };
export const WAS_SET: Condition = { label: "if it was set", holds: ({ before }) => !isEmpty(before) };
export const LOWER: Condition = { label: "if lower", holds: ({ before, after }) => Number(after) < Number(before) };
export const HIGHER: Condition = { label: "if higher", holds: ({ before, after }) => Number(after) > Number(before) };
export const SHORTER: Condition = {
  label: "if an entry is removed",
  holds: ({ before, after }) =>
    toList(before).some((entry) => !toList(after).some((kept) => isDeepStrictEqual(kept, entry))),
};
export const LONGER: Condition = {
  label: "",
  holds: ({ key, before, after }, settings) => SHORTER.holds({ key, before: after, after: before }, settings),
};

/** Returns a condition that matches if the key's new value is `value`. */
export function becomes(value: Setting): Condition {
  return { label: `if \`${String(value)}\``, holds: ({ after }) => after === value };
}

export const OFF = becomes(false);

/** Returns a narrower condition, which matches only if the new configuration's settings also pass `applies`. */
export function restrict(condition: Condition, applies: (after: Settings) => boolean): Condition {
  return { label: condition.label, holds: (change, after) => applies(after) && condition.holds(change, after) };
}
