/** Finds the settings of AWS resources by their names, so that one policy covers every service. */
import { type Check, fail, inconclusive, judged, PASS } from "../rule";
import { oncePerStack, type Path, type ResourceView, type StackView } from "../stack/stack";
import { isHidden, type Value } from "../stack/value";

export interface Setting {
  /** For messages: "ebsBlockDevices.0.encrypted". */
  readonly path: Path;
  /** The path without indexes: "ebsBlockDevices.encrypted". */
  readonly name: string;
  readonly value: Value;
}

export interface AwsResource {
  readonly resource: ResourceView;
  /** "rds/instance". */
  readonly kind: string;
  /** Every value that is not a block or a list. */
  readonly settings: readonly Setting[];
}

/** Maps whose keys people choose. A tag named `encrypted` is not a setting. */
const FREE_FORM = /^(?:tags|tagsAll|\w*[vV]ariables|\w*[pP]roperties|metadata|dimensions|defaultArguments|triggers)$/;
/** WorkSpaces has real settings in blocks with such names. */
const NOT_FREE_FORM = /^workspace/;

export const listAwsResources = oncePerStack((stack): readonly AwsResource[] =>
  stack.resources.flatMap((resource) => {
    const kind = /^aws:([^:]+):/.exec(resource.type)?.[1];
    return kind === undefined ? [] : [{ resource, kind, settings: listSettings(resource.props, [], "") }];
  }),
);

function listSettings(value: Value, path: Path, name: string): readonly Setting[] {
  if (value === null) return [];
  if (typeof value !== "object") return [{ path, name, value }];
  if (Array.isArray(value)) return value.flatMap((item: Value, index) => listSettings(item, [...path, index], name));
  return Object.entries(value)
    .filter(([key]) => !FREE_FORM.test(key) || NOT_FREE_FORM.test(key))
    .flatMap(([key, child]) => listSettings(child, [...path, key], name === "" ? key : `${name}.${key}`));
}

/** The names of some settings, and their unsafe values as text. */
export type Unsafe = readonly [names: RegExp, values: RegExp];

/** One check for each setting that is in the table. `effect` completes "the value of <setting> …". */
export function checkSettings(
  settings: readonly Setting[],
  table: readonly Unsafe[],
  effect: string,
): readonly Check[] {
  return settings.flatMap(({ path, name, value }) => {
    const unsafe = table.find(([names]) => names.test(name))?.[1];
    if (unsafe === undefined) return [];
    if (isHidden(value)) return [inconclusive(`${path.join(".")} is not known`)];
    return [unsafe.test(String(value)) ? fail(`the value of ${path.join(".")} ${effect}`) : PASS];
  });
}

/** For a setting whose default is unsafe. `checkSettings` evaluates the value if there is one. */
export function requireSetting(settings: readonly Setting[], name: string, message: string): Check {
  if (settings.some((setting) => setting.name === name)) return PASS;
  const block = settings.find((setting) => isHidden(setting.value) && name.startsWith(`${setting.name}.`));
  return block === undefined ? fail(message) : inconclusive(`${block.path.join(".")} is not known`);
}

/** A resource without checks gets no result. */
export function judgeSettings(stack: StackView, check: (stack: StackView, one: AwsResource) => readonly Check[]) {
  return listAwsResources(stack).flatMap((one) => {
    const checks = check(stack, one);
    return checks.length === 0 ? [] : judged(one.resource.urn, checks);
  });
}
