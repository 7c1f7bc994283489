/** Turns the effects of a change on resources into lines of the gate's summary: grants, changed fields and results. */
import type { SettingChange, SettingValue } from "../../config/schema/change-conditions";
import type { ChangeEffect } from "../../model/change/effect";
import { groupByKey } from "../../model/grouping";
import { getResourceNameFromUrn, getResourceTypeFromUrn } from "../../model/state";
import { type ChangeEffectOnResource, GRANTS_KEY } from "./effect-on-resource";
import { explainStrongestRole, mergeGrants, parseBindingGrant } from "./grants";
import { isRoutineField, REORDERED_PLACEHOLDER } from "./input-changes";
import { toShortTypeName } from "./resource-changes";
import { HIDDEN_VALUE_PLACEHOLDER, isInputPathAtOrBelow, UNKNOWN_VALUE_PLACEHOLDER } from "./values";

/** Formats names and text from the project for one output format, escaping them so that they are not read as markup. */
export interface MarkupEscaper {
  code(name: string): string;
  text(words: string): string;
}

/** The maximum number of list entries that the gate's summary shows. */
const MAX_LIST_ENTRIES = 6;
/** The maximum number of characters that the gate's summary shows of a changed value. */
const MAX_VALUE_LENGTH = 240;

/** The most fields that a line names, for a changed resource and for a new or removed one. It counts the rest. */
const MAX_CHANGED_FIELDS = 8;
const MAX_WHOLE_FIELDS = 6;
/** The most fields that a line names after the grants of a new or removed resource. */
const MAX_FIELDS_AFTER_GRANTS = 2;
/** The most grants that a line adds, and the most that it drops. */
const MAX_GRANTS = 8;
/** The maximum number of characters in which the details name what the summary only counts. */
const MAX_COUNTED_CHARACTERS = 12_000;

/** Joins items with commas. If there are more than `most`, the list is cut short and ends with "and N more". */
export function formatTruncatedList(items: readonly string[], most = MAX_LIST_ENTRIES): string {
  if (items.length <= most) return items.join(", ");
  return [...items.slice(0, most - 1), `and ${items.length - most + 1} more`].join(", ");
}

/** Formats a value for the gate's summary, as plain text or as code. Long values and image digests are cut short. */
export function styleValue(full: string, style: MarkupEscaper): string {
  const value = full.replace(/(?<=sha256:\w{12})\w+/, "...");
  const short = value.length > MAX_VALUE_LENGTH ? `${value.slice(0, MAX_VALUE_LENGTH)}...` : value;
  // A value that begins with www is formatted as code, because GitHub would turn it into a link.
  return /^(?!www)[\w./-]+$/.test(short) ? style.text(short) : style.code(short);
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

export function isOnResource(effect: ChangeEffect): effect is ChangeEffectOnResource {
  return "urn" in effect;
}

/** Returns a field's path without the start that all fields of a pod share. */
function shortenPath(path: string): string {
  return path.replace(/^spec\.(?:jobTemplate\.spec\.)?template\.spec\./, "");
}

function formatValue(value: SettingValue, style: MarkupEscaper): string {
  if (value === null) return "unset";
  if (value === HIDDEN_VALUE_PLACEHOLDER) return "a hidden value";
  if (value === UNKNOWN_VALUE_PLACEHOLDER) return "unknown until up";
  const [, output, source] = (typeof value === "string" && /^(the \w+ of) (.+)$/s.exec(value)) || [];
  if (output !== undefined && source !== undefined) return `${style.text(output)} ${style.code(source)}`;
  if (!Array.isArray(value)) return styleValue(value === "" ? '""' : String(value), style);
  const items = value.map((item) => formatValue(item, style));
  const rest = items.length - MAX_LIST_ENTRIES;
  return [...items.slice(0, MAX_LIST_ENTRIES), ...(rest > 0 ? [`${rest} more`] : [])].join(" and ") || "empty";
}

/** Formats a cause of a replacement, which is an input's path or a phrase such as "an output of orders". */
function formatReason(reason: string, { code, text }: MarkupEscaper): string {
  const [, words = "", name = ""] = /^(an output of |(?:a|the) .+)?(.*)/s.exec(reason) ?? [];
  return text(words) + (name && code(name));
}

/** Describes how the value of a field changes, such as "3 → 4", "adds PUT" or, if it is not shown, "changed". */
function describeValueChange({ before, after }: SettingChange, style: MarkupEscaper): string {
  if (after === REORDERED_PLACEHOLDER) return "reordered";
  if (before === null && after === HIDDEN_VALUE_PLACEHOLDER) return "added";
  if (after === null && before === HIDDEN_VALUE_PLACEHOLDER) return "removed";
  if (JSON.stringify(before) === JSON.stringify(after)) return "changed";
  if (Array.isArray(before) && Array.isArray(after) && Math.max(before.length, after.length) > 1) {
    const parts = listDifferences<SettingValue>(before, after).map(
      ([verb, items]) => `${verb} ${formatValue(items, style)}`,
    );
    if (parts.length > 0) return parts.join(" and ");
  }
  return `${formatValue(before, style)} → ${formatValue(after, style)}`;
}

/** Returns the items that a list gains and loses, each with its verb, if there are any. */
function listDifferences<Item>(
  before: readonly Item[],
  after: readonly Item[],
): readonly (readonly ["adds" | "drops", readonly Item[]])[] {
  const subtract = (items: readonly Item[], others: ReadonlySet<Item>) => items.filter((item) => !others.has(item));
  const differences = [
    ["adds", subtract(after, new Set(before))],
    ["drops", subtract(before, new Set(after))],
  ] as const;
  return differences.filter(([, items]) => items.length > 0);
}

/** The parts of an effect's line, as text. `counted` names what they only count. */
interface EffectParts {
  readonly grants: readonly string[];
  readonly fields: string;
  readonly counted: readonly string[];
}

/** Checks whether an effect lists the fields of a new or removed resource, in which no input counts as changed. */
function isAboutWholeResource({ verb, kind, inputs, causes }: ChangeEffectOnResource): boolean {
  return verb === "added" || verb === "removed" || (kind !== "access" && inputs.length === 0 && causes.length > 0);
}

function describeParts(effect: ChangeEffectOnResource, style: MarkupEscaper): EffectParts {
  const isGrants = ({ key, before, after }: SettingChange): boolean =>
    key === GRANTS_KEY && Array.isArray(before) && Array.isArray(after);
  const { before = [], after = [] } = effect.causes.find(isGrants) ?? {};
  const differences = listDifferences([before].flat().map(String), [after].flat().map(String));
  const grants = differences.map(([verb, lines]) => [verb, mergeGrants(lines).map(style.code)] as const);
  const roles = differences.flatMap(([, lines]) => lines.map((line) => parseBindingGrant(line).role));
  const isWhole = isAboutWholeResource(effect);
  // Of a container that is added, the line names only the image.
  const newContainers = effect.causes.flatMap(({ key, before }) =>
    before === null ? (/^.+ontainers\[[^\]]+\]\.(?=image$)/.exec(key) ?? []) : [],
  );
  const isTelling = (cause: SettingChange): boolean =>
    isWhole
      ? !isRoutineField(cause)
      : !newContainers.some((path) => cause.key.startsWith(path) && cause.key !== `${path}image`);
  const causes = effect.causes
    .filter((cause) => !isGrants(cause))
    .sort((a, b) => Number(isTelling(b)) - Number(isTelling(a)));
  const describe = (cause: SettingChange): string => {
    const name = style.code(shortenPath(cause.key));
    const value = cause.after ?? cause.before;
    const items = [value].flat();
    const isHidden = items.length > 0 && items.every((item) => item === HIDDEN_VALUE_PLACEHOLDER);
    if (isWhole) return `${name} ${isHidden ? HIDDEN_VALUE_PLACEHOLDER : formatValue(value, style)}`;
    return `${name} ${describeValueChange(cause, style)}`;
  };
  const limit = isWhole ? (grants.length > 0 ? MAX_FIELDS_AFTER_GRANTS : MAX_WHOLE_FIELDS) : MAX_CHANGED_FIELDS;
  // Only the details name the fields of a removed resource, unless they say what access ends.
  const isGone = effect.verb === "removed" && effect.kind !== "access";
  const shown = isGone ? 0 : Math.min(limit, Math.max(causes.filter(isTelling).length, 1));
  const rest = causes.slice(shown);
  // `follows` is set if this resource may change only because other resources are replaced. Its inputs are then not
  // listed, because the end of the line names those other resources.
  const inputs = effect.follows === undefined ? effect.inputs : [];
  const reasons = inputs.filter((input) => !causes.some(({ key }) => isInputPathAtOrBelow(key, input)));
  const count = rest.length > 0 && !isGone ? [`and ${rest.length} more ${rest.length === 1 ? "field" : "fields"}`] : [];
  return {
    grants: [
      ...grants.map(([verb, lines]) => `${isWhole ? "" : `${verb} `}${formatTruncatedList(lines, MAX_GRANTS)}`),
      ...explainStrongestRole(roles).map(style.text),
    ],
    fields: [
      ...reasons.map((reason) => formatReason(reason, style)),
      ...causes.slice(0, shown).map(describe),
      ...count,
    ].join(", "),
    counted: [
      ...grants.flatMap(([verb, lines]) =>
        lines.length > MAX_GRANTS ? lines.slice(MAX_GRANTS - 1).map((line) => `${verb} ${line}`) : [],
      ),
      ...rest.slice(0, MAX_COUNTED_CHARACTERS / 10).map(describe),
    ],
  };
}

/**
 * Returns what follows a resource's name in its line. A consequence comes after the fields that cause it, and grants
 * come before all other fields.
 */
function describeEffect(effect: ChangeEffectOnResource, style: MarkupEscaper): string {
  const { grants, fields } = describeParts(effect, style);
  const { text, fix, verb, isRemark } = effect;
  const result = style.text(fix === undefined ? text : `${text}. ${fix.charAt(0).toUpperCase()}${fix.slice(1)}`);
  const changes = [...grants, fields].filter(Boolean).join("; ");
  if (changes === "") return `: ${result}`;
  if (verb === "added" || verb === "removed") return `: ${result}, with ${changes}`;
  if (isAboutWholeResource(effect)) return `: added, with ${changes}; ${result}`;
  if (text === verb) return `: ${changes}`;
  const isConsequence = grants.length === 0 && !isRemark;
  return isConsequence ? ` (${changes}): ${result}` : `: ${changes}; ${result}`;
}

/** Returns one line for each effect on a resource. Resources that have the same effect share a line. */
export function describeChangeEffects(effects: readonly ChangeEffect[], style: MarkupEscaper): readonly string[] {
  const described = effects.filter(isOnResource).map((effect) => ({
    ...effect,
    line: [describeEffect(effect, style), ...(effect.notes ?? []).map(style.text)].join("; "),
  }));
  const groups = groupByKey(described, ({ line, follows }) => JSON.stringify([line, follows]));
  return [...groups.values()].map((same) => {
    const [{ line, follows }] = same;
    const names = new Map(same.map(({ urn, name }) => [urn, name]));
    const findName = (urn: string): string => names.get(urn) ?? getResourceNameFromUrn(urn);
    const start = formatResourceNamesByType([...names.keys()], style, findName) + line;
    if (follows === undefined) return start;
    const sources = formatResourceNamesByType(follows, style);
    return `${start}, because ${names.size === 1 ? "it uses" : "they use"} an output of ${sources}`;
  });
}

/** Names the fields and grants that the lines of `describeChangeEffects` only count, as far as they fit in a comment. */
export function describeCountedFields(effects: readonly ChangeEffect[], style: MarkupEscaper): readonly string[] {
  let characters = 0;
  // The fields of changed resources come first, because the program's diff shows those of new ones side by side.
  const ordered = effects
    .filter(isOnResource)
    .toSorted((a, b) => Number(isAboutWholeResource(a)) - Number(isAboutWholeResource(b)));
  const lines = ordered.flatMap((effect) => {
    const { counted } = describeParts(effect, style);
    const fitting = counted.filter((part) => {
      characters += part.length;
      return characters <= MAX_COUNTED_CHARACTERS;
    });
    const rest = fitting.length < counted.length ? [`and ${counted.length - fitting.length} more`] : [];
    return fitting.length === 0
      ? []
      : `${formatResourceNamesByType([effect.urn], style)}: ${[...fitting, ...rest].join(", ")}`;
  });
  return [...new Set(lines)];
}
