/**
 * Combines a resource's inputs and outputs for stack rules. Providers do not echo inputs: in a preview one unknown
 * element hides a whole map or set, and unset attributes come back as unknown or as their type's zero value.
 *
 * A known output wins, so drift and real defaults are evaluated. A hidden output gives way to the input. An unknown or
 * zero value that the program did not state counts as not set.
 */
import { hasHidden, isHidden, isObject, type Properties, SECRET, UNKNOWN, type Value } from "./value";

export function mergeStated(type: string, inputs: Properties, outputs: Properties): Properties {
  // The outputs of a patch are the whole object, which belongs to somebody else.
  if (/^kubernetes:.+Patch$/.test(type) && Object.keys(inputs).length > 0) return inputs;
  // Zero values come from Terraform's SDK. In Kubernetes they have a meaning: `podSelector: {}` selects every pod.
  // A resource without inputs was read, so all its outputs are observations.
  const hasZeroValues = type.startsWith("aws:") && Object.keys(inputs).length > 0;
  return { ...inputs, ...mergeObject(inputs, outputs, hasZeroValues) };
}

function merge(input: Value, output: Value, hasZeroValues: boolean): Value {
  if (input === output || output === UNKNOWN) return input;
  if (input === UNKNOWN && isZero(output)) return input;
  if (output === SECRET) return input === UNKNOWN ? output : input;
  if (Array.isArray(input) && Array.isArray(output)) return mergeList(input, output, hasZeroValues);
  return isObject(input) && isObject(output) ? mergeObject(input, output, hasZeroValues) : output;
}

function mergeObject(inputs: Properties, outputs: Properties, hasZeroValues: boolean): Properties {
  const merged: [string, Value][] = [];
  for (const [key, output] of Object.entries(outputs)) {
    const input = Object.hasOwn(inputs, key) ? (inputs[key] ?? null) : null;
    if (input !== null) merged.push([key, merge(input, output, hasZeroValues)]);
    else if (output !== UNKNOWN && !(hasZeroValues && isZero(output))) merged.push([key, output]);
  }
  return Object.fromEntries(merged);
}

/** Providers reorder sets, so elements are paired by content. One that matches no input is evaluated as it is. */
function mergeList(inputs: readonly Value[], outputs: readonly Value[], hasZeroValues: boolean): readonly Value[] {
  const unpaired = [...inputs];
  const pair = (output: Value): Value => {
    const index = unpaired.findIndex((input) => matches(input, output));
    return index < 0 ? output : merge(unpaired.splice(index, 1)[0] ?? null, output, hasZeroValues);
  };
  // The less is known of an element, the more inputs it matches, so it gets one that is left over.
  const ranks = outputs.map((output) => Number(hasHidden(output)) + Number(isHidden(output)));
  const merged = [0, 1, 2].reduce(
    (list, rank) => list.map((output, index) => (ranks[index] === rank ? pair(output) : output)),
    outputs,
  );
  // Pairing is a guess, and must not lose an input that a hidden element may stand for.
  const hidden = outputs.filter((_, index) => ranks[index] !== 0);
  return [...merged, ...unpaired.filter((input) => hidden.some((output) => matches(input, output)))];
}

/** Whether the output has everything that the input states, as far as it is known. */
function matches(input: Value, output: Value | undefined): boolean {
  if (input === output || input === null || isHidden(output)) return true;
  if (output === undefined || output === null) return input === false || isZero(input);
  if (Array.isArray(input) && Array.isArray(output)) {
    return input.length === output.length && input.every((one) => output.some((other) => matches(one, other)));
  }
  return isObject(input) && isObject(output) && Object.entries(input).every(([key, one]) => matches(one, output[key]));
}

/** Without `false`, which is how drift switches off a protection that is on by default. */
function isZero(value: Value): boolean {
  return value === "" || value === 0 || (typeof value === "object" && Object.keys(value ?? {}).length === 0);
}
