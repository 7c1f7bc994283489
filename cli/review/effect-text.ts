/**
 * Turns the effects of a change into text for the gate's summary: the changed stack file keys with their values, and
 * their consequences.
 */
import { isObject } from "../../config/read/schema-walk";
import type { SettingChange, SettingValue } from "../../config/schema/change-conditions";
import type { ChangeEffect } from "../../model/change/effect";
import { hasNestedSettingsWithChangeEffects, isDefaultSetting } from "../../model/change/key-effects";
import { isSecretSettingValue, removeDigestSuffix } from "../../model/change/settings";
import { groupByKey } from "../../model/grouping";
import { getResourceNameFromUrn, getResourceTypeFromUrn } from "../../model/state";
import { toShortTypeName } from "./resource-changes";
import type { ChangeEffectOnResource } from "./resource-effects";
import { isInputPathAtOrBelow } from "./values";

/** Formats names and text from the project for one output format, escaping them so that they are not read as markup. */
export interface MarkupEscaper {
  code(name: string): string;
  text(words: string): string;
}

/**
 * The maximum number of list entries that the gate's summary shows. Reviewers find the rest in the stack file's diff.
 */
const MAX_LIST_ENTRIES = 6;
/** The maximum number of characters that the gate's summary shows of a changed value. */
const MAX_VALUE_LENGTH = 240;

const PRODUCT_NAME_BY_KEY: Readonly<Record<string, string>> = {
  "talos.version": "Talos",
  "kubernetes.version": "Kubernetes",
};

/** Joins items with commas. If there are more than `most`, the list is cut short and ends with "and N more". */
export function formatTruncatedList(items: readonly string[], most = MAX_LIST_ENTRIES): string {
  if (items.length <= most) return items.join(", ");
  return [...items.slice(0, most - 1), `and ${items.length - most + 1} more`].join(", ");
}

function formatValue(value: SettingValue): string {
  if (Array.isArray(value)) return value.map(formatValue).join(" ");
  return isObject(value) ? listEntries(value).join("; ") : String(value ?? "unset");
}

/**
 * Flattens a stack file value into a list of texts. An object gives "path: value" for each nested field, a list gives
 * one text for each item, and any other value gives one text, or none if it is null.
 */
function listEntries(value: SettingValue, above = ""): readonly string[] {
  if (isObject(value)) return Object.entries(value).flatMap(([key, child]) => listEntries(child, `${above}${key}.`));
  if (above !== "") return [`${above.slice(0, -1)}: ${formatValue(value)}`];
  if (Array.isArray(value)) return value.map(formatValue);
  return value === null ? [] : [String(value)];
}

/** Formats a value for the gate's summary, as plain text or as code. Long values and image digests are cut short. */
function styleValue(full: string, style: MarkupEscaper): string {
  const value = full.replace(/(?<=@sha256:\w{12})\w+/, "...");
  const short = value.length > MAX_VALUE_LENGTH ? `${value.slice(0, MAX_VALUE_LENGTH)}...` : value;
  // A value that begins with www is formatted as code, because GitHub would turn it into a link.
  return /^(?!www)[\w./-]+$/.test(short) ? style.text(short) : style.code(short);
}

function describeSecretChange(before: SettingValue, after: SettingValue): string {
  if (before === null) return "added";
  return after === null ? "removed" : "set again";
}

/**
 * Describes the change of one stack file key: its old and new value, or the entries that the change edits, adds and
 * drops. The value of a secret is not shown.
 */
export function describeSettingChange({ key, before, after }: SettingChange, style: MarkupEscaper): string {
  const show = (value: string): string => styleValue(value, style);
  const name = PRODUCT_NAME_BY_KEY[key] ?? style.code(key);
  if (isSecretSettingValue(before ?? after)) {
    return `${name} (a secret) ${describeSecretChange(before, after)}`;
  }
  if (after === null && isObject(before)) return `${name} removed`;
  // A new section or list entry is shown whole, except for its defaults, because any of its keys may grant access.
  if (before === null && isObject(after) && hasNestedSettingsWithChangeEffects(key.replace(/\[[^\]]*\]$/, ""))) {
    const written = Object.entries(after).filter(([below, value]) => !isDefaultSetting(`${key}.${below}`, value));
    const entries = listEntries(Object.fromEntries(written)).map((entry) => show(removeDigestSuffix(entry)));
    if (entries.length > 0) return `${name} (adds ${entries.join(", ")})`;
  }
  if ([before, after].every((value) => typeof value !== "object" || value === null)) {
    return `${name} ${show(formatValue(before))} → ${show(formatValue(after))}`;
  }
  const old = listEntries(before);
  const now = listEntries(after);
  const former = new Set(old);
  const current = new Set(now);
  const added = now.filter((entry) => !former.has(entry));
  const removed = old.filter((entry) => !current.has(entry));
  if (added.length + removed.length === 0 || key.endsWith(".placement")) {
    return `${name} ${show(old.join(", "))} → ${show(now.join(", "))}`;
  }
  return `${name} (${describeEntryChanges(added, removed, style)})`;
}

/** Describes the entries that a change of a list edits, adds and drops, such as "adds a, b; drops c". */
function describeEntryChanges(added: readonly string[], removed: readonly string[], style: MarkupEscaper): string {
  // Entries for Talos patches and certificates have the form "name (digest)". The digest is stripped, so that an entry
  // whose name is both added and removed can be reported as edited.
  const removedNames = removed.map(removeDigestSuffix);
  const edited = added.map(removeDigestSuffix).filter((entry) => removedNames.includes(entry));
  const list = (verb: string, entries: readonly string[]): readonly string[] =>
    entries.length === 0 ? [] : [`${verb} ${formatTruncatedList(entries.map((entry) => styleValue(entry, style)))}`];
  const others = (entries: readonly string[]): readonly string[] =>
    entries.map(removeDigestSuffix).filter((entry) => !edited.includes(entry));
  const parts = [...list("edits", edited), ...list("adds", others(added)), ...list("drops", others(removed))];
  return parts.join("; ");
}

/** Returns a resource's type as a program writes it, such as "rds.Instance". */
function formatProgramType(urn: string): string {
  const module = /^aws:(\w+)\//.exec(getResourceTypeFromUrn(urn))?.[1];
  return module === undefined ? toShortTypeName(urn) : `${module}.${toShortTypeName(urn)}`;
}

/** Lists the names of resources, grouped by their type. */
export function formatResourceNamesByType(
  urns: readonly string[],
  { code, text }: MarkupEscaper,
  name = getResourceNameFromUrn,
): string {
  const show = (urn: string): string => code(name(urn));
  return formatTruncatedList(
    [...groupByKey(urns, formatProgramType)].map(
      ([type, all]) => `${text(type)} ${formatTruncatedList(all.map(show), 4)}`,
    ),
  );
}

function isAboutResource(effect: ChangeEffect): effect is ChangeEffectOnResource {
  return "urn" in effect;
}

/**
 * Returns lines of text that describe the effects of a change. Effects that are caused by the same stack file keys are
 * combined in one line. Resources that have the same effect are also combined in one line.
 *
 * @param shown The changed stack file keys whose values are already shown elsewhere. The lines name these keys without
 * repeating their old and new values.
 */
export function describeChangeEffects(
  effects: readonly ChangeEffect[],
  style: MarkupEscaper,
  shown: ReadonlySet<SettingChange> = new Set(),
): readonly string[] {
  const describeCauses = ({ causes }: ChangeEffect): readonly string[] =>
    causes.map((cause) => (shown.has(cause) ? style.code(cause.key) : describeSettingChange(cause, style)));
  const withFix = ({ text, fix }: ChangeEffect): string =>
    style.text(fix === undefined ? text : `${text}. ${fix.charAt(0).toUpperCase()}${fix.slice(1)}`);
  const effectsByKeys = groupByKey(
    effects.filter((effect) => !isAboutResource(effect)),
    (effect) => formatTruncatedList(describeCauses(effect)),
  );
  const describeResourceEffect = (effect: ChangeEffectOnResource): string => {
    // `deletedWith` is set if this resource may be deleted because other resources are replaced. Its inputs are then
    // not listed as causes, because the end of the line names those other resources.
    const inputs = effect.deletedWith === undefined ? effect.inputs : [];
    const others = inputs.filter((input) => !effect.causes.some(({ key }) => isInputPathAtOrBelow(key, input)));
    const causes = [...describeCauses(effect), ...others.map(style.code)];
    return `${causes.length === 0 ? "" : ` (${formatTruncatedList(causes)})`}: ${withFix(effect)}`;
  };
  const equalResourceEffects = groupByKey(effects.filter(isAboutResource), (effect) =>
    JSON.stringify([describeResourceEffect(effect), effect.deletedWith]),
  );
  return [
    ...[...effectsByKeys].map(([causes, same]) => {
      const text = [...new Set(same.map(withFix))].join("; ");
      if (causes === "") return `${text.charAt(0).toUpperCase()}${text.slice(1)}`;
      return text === "" ? causes : `${causes}: ${text}`;
    }),
    ...[...equalResourceEffects.values()].map((same) => {
      const [first] = same;
      const names = new Map(same.map(({ urn, name }) => [urn, name]));
      const findName = (urn: string): string => names.get(urn) ?? getResourceNameFromUrn(urn);
      const line = formatResourceNamesByType([...names.keys()], style, findName) + describeResourceEffect(first);
      if (first.deletedWith === undefined) return line;
      const sources = formatResourceNamesByType(first.deletedWith, style);
      return `${line}, because ${names.size === 1 ? "it uses" : "they use"} an output of ${sources}`;
    }),
  ];
}
