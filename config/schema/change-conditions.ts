/**
 * Defines the types that describe a changed value in the stack file, and conditions on such changes, such as "if
 * removed". A condition decides whether an effect of changing a key, such as replacing nodes, applies to a specific
 * change.
 */
import { isDeepStrictEqual } from "node:util";

/** The value of a stack file key in a comparison of two configurations. `null` means that the key is not set. */
export type SettingValue =
  null | boolean | number | string | readonly SettingValue[] | { readonly [key: string]: SettingValue };

/**
 * The values of a configuration, indexed by key path, such as "network.vpcCidr" or "workers[general].max". If a key is
 * missing from the record, its value is unknown.
 */
export type SettingsByKeyPath = Readonly<Record<string, SettingValue>>;

/** The old and the new value of a stack file key that has changed. */
export interface SettingChange {
  readonly key: string;
  readonly before: SettingValue;
  readonly after: SettingValue;
}

/**
 * A condition, such as "if removed", that decides whether a change of a stack file key causes a given effect on the
 * running environment.
 */
export interface ChangeCondition {
  /** The wording of the condition in the configuration reference, such as "if removed". It may be empty. */
  readonly label: string;
  /** Returns whether the change meets the condition. `after` has all settings of the new configuration. */
  isMet(change: SettingChange, after: SettingsByKeyPath): boolean;
}

/** Returns whether a setting is not set, or is an empty list. */
export const isSettingEmpty = (value: SettingValue): boolean =>
  value === null || (Array.isArray(value) && value.length === 0);
/** Returns a setting's entries if it is a list, and an empty list otherwise. */
export const toSettingList = (value: SettingValue): readonly SettingValue[] => (Array.isArray(value) ? value : []);

export const ON_ANY_CHANGE: ChangeCondition = { label: "", isMet: () => true };
export const IF_REMOVED: ChangeCondition = { label: "if removed", isMet: ({ after }) => isSettingEmpty(after) };
/** Matches a change of a key that is set both before and after the change. */
export const IF_SET_BEFORE_AND_AFTER: ChangeCondition = {
  label: "",
  isMet: ({ before, after }) => !isSettingEmpty(before) && !isSettingEmpty(after),
};
/** Matches a change of a key that was not set, or was an empty list, before the change. */
export const IF_NEWLY_SET: ChangeCondition = { label: "if added", isMet: ({ before }) => isSettingEmpty(before) };
/** Matches a change after which the key is set, whether or not it was set before. */
export const IF_SET_AFTER_CHANGE: ChangeCondition = { label: "if set", isMet: ({ after }) => !isSettingEmpty(after) };
export const IF_SET_BEFORE_CHANGE: ChangeCondition = {
  label: "if it was set",
  isMet: ({ before }) => !isSettingEmpty(before),
};
export const IF_LOWERED: ChangeCondition = {
  label: "if lower",
  isMet: ({ before, after }) => Number(after) < Number(before),
};
export const IF_RAISED: ChangeCondition = {
  label: "if higher",
  isMet: ({ before, after }) => Number(after) > Number(before),
};

/** Returns the entries that only the list `after` has. */
export function listAddedEntries(before: SettingValue, after: SettingValue): readonly SettingValue[] {
  return toSettingList(after).filter((entry) => !toSettingList(before).some((old) => isDeepStrictEqual(old, entry)));
}

export const IF_LIST_ELEMENT_REMOVED: ChangeCondition = {
  label: "if an entry is removed",
  isMet: ({ before, after }) => listAddedEntries(after, before).length > 0,
};
export const IF_LIST_ELEMENT_ADDED: ChangeCondition = {
  label: "",
  isMet: ({ before, after }) => listAddedEntries(before, after).length > 0,
};

/** Returns a condition that matches if the key's new value is `value`. */
export function ifChangedTo(value: SettingValue): ChangeCondition {
  return { label: `if \`${String(value)}\``, isMet: ({ after }) => after === value };
}

export const IF_TURNED_ON = ifChangedTo(true);
export const IF_TURNED_OFF = ifChangedTo(false);

/** Returns a narrower condition, which matches only if the new configuration's settings also pass `applies`. */
export function narrowChangeCondition(
  condition: ChangeCondition,
  applies: (after: SettingsByKeyPath) => boolean,
): ChangeCondition {
  return { label: condition.label, isMet: (change, after) => applies(after) && condition.isMet(change, after) };
}
