/** Names the resources that a pull request adds, changes and removes. Counts alone would hide a weakened setting from the reviewer. */
import { createHash } from "node:crypto";
import { grouped } from "../../../model/grouped";
import { resourceName, typeOf } from "../../../model/state";

/** Digests by URN, then by the name of an input. */
export type Properties = Readonly<Record<string, Readonly<Record<string, string>>>>;

export interface ResourceDifference {
  readonly added: readonly string[];
  readonly changed: readonly string[];
  readonly removed: readonly string[];
  /** Names of the inputs and options that differ, by the URN of each changed resource. Empty if the baseline doesn't have them. */
  readonly properties: Readonly<Record<string, readonly string[]>>;
}

/** Hexadecimal digits of an input's digest: enough to see a change, but too few to guess a short value by trying all. */
const DIGITS = 4;

/** SHA-256 of a value as JSON, shortened to this many hexadecimal digits. */
export function digest(value: unknown, digits: number): string {
  return createHash("sha256").update(JSON.stringify(value)).digest("hex").slice(0, digits);
}

/** Leave out inputs that differ in every run, or each comparison reports them. */
export function propertyDigests(inputs: Readonly<Record<string, unknown>>): Readonly<Record<string, string>> {
  return Object.fromEntries(Object.entries(inputs).map(([name, value]) => [name, digest(value, DIGITS)]));
}

export interface Resources {
  readonly resources: Readonly<Record<string, string>>;
  readonly properties?: Properties | undefined;
}

export function resourceDifference(now: Resources, before: Resources): ResourceDifference {
  const urns = Object.keys(now.resources);
  const kept = urns.filter((urn) => before.resources[urn] !== undefined);
  const properties = new Map(kept.map((urn) => [urn, listDiffering(now.properties?.[urn], before.properties?.[urn])]));
  const changed = kept.filter(
    (urn) => before.resources[urn] !== now.resources[urn] || (properties.get(urn) ?? []).length > 0,
  );
  return {
    added: urns.filter((urn) => before.resources[urn] === undefined),
    changed,
    removed: Object.keys(before.resources).filter((urn) => now.resources[urn] === undefined),
    properties: Object.fromEntries(changed.map((urn) => [urn, properties.get(urn) ?? []] as const)),
  };
}

export function listDiffering(
  now: Readonly<Record<string, unknown>> | undefined,
  before: Readonly<Record<string, unknown>> | undefined,
): readonly string[] {
  if (now === undefined || before === undefined) return [];
  return [...new Set([...Object.keys(now), ...Object.keys(before)])].filter((name) => now[name] !== before[name]);
}

/** "retentionInDays of 3 LogGroup resources", "gone Trail trail", "new 5 Route resources". New ones come last, because the diff of the program already shows them. */
export function resourceChangeNames({ added, changed, removed, properties }: ResourceDifference): readonly string[] {
  const named = (urns: readonly string[]) =>
    urns.length === 1
      ? `${shortType(urns[0] ?? "")} ${resourceName(urns[0] ?? "")}`
      : `${urns.length} ${shortType(urns[0] ?? "")} resources`;
  const byType = (urns: readonly string[]) => [...grouped(urns, typeOf).values()].map(named);
  const edits = changed.flatMap((urn) => {
    const names = properties[urn] ?? [];
    return (names.length === 0 ? [""] : names).map((name) => ({ urn, name }));
  });
  return [
    ...[...grouped(edits, ({ urn, name }) => `${name} ${typeOf(urn)}`).values()].map((same) => {
      const what = named(same.map(({ urn }) => urn));
      const name = same[0]?.name ?? "";
      return name === "" ? `changed ${what}` : `${name} of ${what}`;
    }),
    ...byType(removed).map((what) => `gone ${what}`),
    ...byType(added).map((what) => `new ${what}`),
  ];
}

/** "LogGroup" for a resource of type "aws:cloudwatch/logGroup:LogGroup". */
export function shortType(urn: string): string {
  return typeOf(urn).split(":").at(-1) ?? "";
}
