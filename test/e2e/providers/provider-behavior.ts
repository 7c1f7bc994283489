/** Records what real providers add to inputs and hide of them, and replays it on the resources of the mocks. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { parse, stringify } from "yaml";
import type { PulumiStateForPolicies } from "../../../cli/evaluate/evaluator";
import type { UntypedStateResource } from "../../../cli/evaluate/state-view";
import { UNKNOWN_VALUE_MARKER } from "../../../cli/offline/deployment";
import { getOrCompute } from "../../../policy/stack/stack";

export type Phase = "preview" | "create";

/** An unset attribute that the provider computes. */
export const COMPUTED = "(unknown)";
/** A stated map or set that is unknown as a whole when one element is. */
const HIDDEN = "(hidden)";

type Fields = Readonly<Record<string, unknown>>;
type Resource = Pick<UntypedStateResource, "type" | "inputs" | "outputs">;

/** By type and attribute path, without list indexes: COMPUTED, HIDDEN, or the default of an unset attribute. */
export type Behavior = Readonly<Record<string, Fields>>;

const locate = (phase: Phase): string => join(__dirname, "../../golden", `provider-${phase}.yaml`);

const recordings = new Map<Phase, Behavior>();

export function readBehavior(phase: Phase): Behavior {
  return getOrCompute(recordings, phase, () => parse(readFileSync(locate(phase), "utf8")) as Behavior);
}

/**
 * Lists the types that the recording lacks and the entries that the resources contradict. New attributes are no
 * difference, because Pulumi's plugins wrap later providers than the bridge. UPDATE_GOLDEN=1 records first.
 */
export function compareWithRecording(phase: Phase, resources: readonly Resource[]): readonly string[] {
  const observed = observeBehavior(phase, resources);
  if (process.env["UPDATE_GOLDEN"] === "1" && process.env["CI"] === undefined) {
    const header = `# Written by UPDATE_GOLDEN=1 npm run test:providers -- ${phase}\n`;
    writeFileSync(locate(phase), header + stringify(observed, { sortMapEntries: true, aliasDuplicateObjects: false }));
  }
  const recorded = readBehavior(phase);
  return Object.entries(observed).flatMap(([type, paths]) => {
    const known = recorded[type];
    if (known === undefined) return [`${type}: is not recorded; run again with UPDATE_GOLDEN=1`];
    const changed = Object.keys(paths).filter((path) => path in known && !isDeepStrictEqual(paths[path], known[path]));
    return changed.map((path) => `${type} ${path}: differs from the recording`);
  });
}

/** Keeps what holds for all resources of a type. After a create only zero values: the others are moto's or secret. */
function observeBehavior(phase: Phase, resources: readonly Resource[]): Behavior {
  const bridged = resources.filter(({ type }) => /^(?:aws|tls|random):/.test(type));
  const types = [...new Set(bridged.map(({ type }) => type))].map((type) => {
    const ofType = bridged.filter((resource) => resource.type === type);
    const entries = ofType.flatMap(({ inputs, outputs }) => listDifferences(inputs, outputs, []));
    const kept = entries.filter(
      ([path, value]) =>
        !/^(?:__|(?:id|region|tagsAll)$)/.test(path) &&
        (/^(?:""|0|false|\[\]|\{\})$/.test(JSON.stringify(value)) ||
          (phase === "preview" && typeof value !== "object")) &&
        entries.every(([other, its]) => other !== path || isDeepStrictEqual(its, value)),
    );
    return [type, Object.fromEntries(kept)];
  });
  return Object.fromEntries(types);
}

function listDifferences(input: unknown, output: unknown, path: readonly string[]): readonly [string, unknown][] {
  if (input === undefined) return [[path.join("."), output === UNKNOWN_VALUE_MARKER ? COMPUTED : output]];
  if (output === UNKNOWN_VALUE_MARKER) return containsUnknown(input) ? [[path.join("."), HIDDEN]] : [];
  if (Array.isArray(input) && Array.isArray(output)) {
    return input.filter(isFields).flatMap((element) => {
      const scalars = Object.entries(element).filter(([, value]) => typeof value !== "object");
      const same = output.filter(isFields).filter((other) => scalars.every(([key, value]) => other[key] === value));
      return same.length === 1 ? listDifferences(element, same[0], path) : [];
    });
  }
  if (!isFields(input) || !isFields(output)) return [];
  return Object.entries(output).flatMap(([key, value]) => listDifferences(input[key], value, [...path, key]));
}

/** Returns the state with the outputs that real providers would return. */
export function replayBehavior({ deployment }: PulumiStateForPolicies, behavior: Behavior): PulumiStateForPolicies {
  const resources = deployment.resources.map((resource) => {
    const entries = Object.entries(behavior[resource.type] ?? {});
    const outputs = entries.reduce<unknown>(
      (all, [path, entry]) => applyEntry(all, path.split("."), entry),
      resource.outputs,
    );
    return { ...resource, outputs: outputs as Fields };
  });
  return { deployment: { resources } };
}

function applyEntry(value: unknown, path: readonly string[], entry: unknown): unknown {
  const [key, ...rest] = path;
  if (key === undefined && entry === HIDDEN) return containsUnknown(value) ? UNKNOWN_VALUE_MARKER : value;
  if (key === undefined) return value ?? (entry === COMPUTED ? UNKNOWN_VALUE_MARKER : entry);
  if (Array.isArray(value)) return value.map((element) => applyEntry(element, path, entry));
  if (!isFields(value)) return value;
  const child = applyEntry(value[key], rest, entry);
  return child === value[key] ? value : { ...value, [key]: child };
}

function containsUnknown(value: unknown): boolean {
  return typeof value === "object" && JSON.stringify(value).includes(UNKNOWN_VALUE_MARKER);
}

function isFields(value: unknown): value is Fields {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}
