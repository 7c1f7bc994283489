/** A change of a key's value, and the conditions under which it has an effect. */
import { isDeepStrictEqual } from "node:util";

/** A key's value. `null`: not set. */
export type Setting = null | boolean | number | string | readonly Setting[] | { readonly [key: string]: Setting };

/** By key, such as "network.vpcCidr" or "workers[general].max". The value of a missing key is unknown. */
export type Settings = Readonly<Record<string, Setting>>;

export interface SettingChange {
  readonly key: string;
  readonly before: Setting;
  readonly after: Setting;
}

export interface Condition {
  readonly label: string;
  holds(change: SettingChange, after: Settings): boolean;
}

export const isEmpty = (value: Setting): boolean => value === null || (Array.isArray(value) && value.length === 0);
export const toList = (value: Setting): readonly Setting[] => (Array.isArray(value) ? value : []);

export const ALWAYS: Condition = { label: "", holds: () => true };
export const REMOVED: Condition = { label: "if removed", holds: ({ after }) => isEmpty(after) };
export const KEPT: Condition = { label: "", holds: ({ before, after }) => !isEmpty(before) && !isEmpty(after) };
export const FIRST: Condition = { label: "if added", holds: ({ before }) => isEmpty(before) };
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

export function becomes(value: Setting): Condition {
  return { label: `if \`${String(value)}\``, holds: ({ after }) => after === value };
}

export const OFF = becomes(false);

/** The condition, but only in an environment whose new settings pass `applies`. */
export function restrict(condition: Condition, applies: (after: Settings) => boolean): Condition {
  return { label: condition.label, holds: (change, after) => applies(after) && condition.holds(change, after) };
}
