/**
 * Merges a resource's inputs and outputs for stack policies. Providers don't echo their inputs: in a preview, one
 * unknown element hides a whole map or set, and unset attributes come back as unknown or as their type's zero value.
 *
 * A known output takes precedence, so that drift and real defaults are evaluated. An unknown or secret output is
 * replaced by the input. An unknown or zero value that the program did not set counts as not set.
 */
import {
  containsUnknownOrSecret,
  HIDDEN_SECRET,
  isObjectValue,
  isUnknownOrSecret,
  type ResourceProperties,
  type ResourceValue,
  UNKNOWN,
} from "./value";

/** Returns the properties that stack policies evaluate: the outputs, with the inputs in place of hidden ones. */
export function mergeInputsAndOutputs(
  type: string,
  inputs: ResourceProperties,
  outputs: ResourceProperties,
): ResourceProperties {
  // Only the inputs of a Kubernetes patch are evaluated, because its outputs are the whole object, which has another
  // owner.
  if (/^kubernetes:.+Patch$/.test(type) && Object.keys(inputs).length > 0) return inputs;
  // Zero values, such as "" or an empty list, are dropped from the outputs only for AWS, where Terraform's SDK fills
  // them in. In Kubernetes they have a meaning: `podSelector: {}` selects every pod. They are also kept for a resource
  // without inputs, because it was read from AWS, so all its outputs are real values.
  const hasZeroValues = type.startsWith("aws:") && Object.keys(inputs).length > 0;
  return { ...inputs, ...mergeObject(inputs, outputs, hasZeroValues) };
}

function merge(input: ResourceValue, output: ResourceValue, hasZeroValues: boolean): ResourceValue {
  if (input === output || output === UNKNOWN) return input;
  if (input === UNKNOWN && isZeroValue(output)) return input;
  if (output === HIDDEN_SECRET) return input === UNKNOWN ? output : input;
  if (Array.isArray(input) && Array.isArray(output)) return mergeList(input, output, hasZeroValues);
  return isObjectValue(input) && isObjectValue(output) ? mergeObject(input, output, hasZeroValues) : output;
}

function mergeObject(
  inputs: ResourceProperties,
  outputs: ResourceProperties,
  hasZeroValues: boolean,
): ResourceProperties {
  const merged: [string, ResourceValue][] = [];
  for (const [key, output] of Object.entries(outputs)) {
    const input = Object.hasOwn(inputs, key) ? (inputs[key] ?? null) : null;
    if (input !== null) merged.push([key, merge(input, output, hasZeroValues)]);
    else if (output !== UNKNOWN && !(hasZeroValues && isZeroValue(output))) merged.push([key, output]);
  }
  return Object.fromEntries(merged);
}

/**
 * Merges two lists. Elements are paired by content, because providers reorder sets. An output that matches no input is
 * kept as it is.
 */
function mergeList(
  inputs: readonly ResourceValue[],
  outputs: readonly ResourceValue[],
  hasZeroValues: boolean,
): readonly ResourceValue[] {
  const unpaired = [...inputs];
  const pair = (output: ResourceValue): ResourceValue => {
    const index = unpaired.findIndex((input) => matches(input, output));
    return index < 0 ? output : merge(unpaired.splice(index, 1)[0] ?? null, output, hasZeroValues);
  };
  // Known outputs are paired with an input first, then partly hidden ones, then fully hidden ones. A hidden output
  // matches more inputs, so it must not take one that a known output needs.
  const ranks = outputs.map((output) => Number(containsUnknownOrSecret(output)) + Number(isUnknownOrSecret(output)));
  const merged = [0, 1, 2].reduce(
    (list, rank) => list.map((output, index) => (ranks[index] === rank ? pair(output) : output)),
    outputs,
  );
  // An input that was not paired with any output is kept if a hidden output may correspond to it, because the pairing
  // is only a guess.
  const hidden = outputs.filter((_, index) => ranks[index] !== 0);
  return [...merged, ...unpaired.filter((input) => hidden.some((output) => matches(input, output)))];
}

/** Returns whether the output has everything that the input sets. A hidden output matches any input. */
function matches(input: ResourceValue, output: ResourceValue | undefined): boolean {
  if (input === output || input === null || isUnknownOrSecret(output)) return true;
  if (output === undefined || output === null) return input === false || isZeroValue(input);
  if (Array.isArray(input) && Array.isArray(output)) {
    return input.length === output.length && input.every((element) => output.some((other) => matches(element, other)));
  }
  return (
    isObjectValue(input) &&
    isObjectValue(output) &&
    Object.entries(input).every(([key, element]) => matches(element, output[key]))
  );
}

/**
 * Returns whether a value is an empty string, 0, null, or an empty list or object. `false` doesn't count, because it
 * may be drift that turns off a protection which is on by default.
 */
function isZeroValue(value: ResourceValue): boolean {
  return value === "" || value === 0 || (typeof value === "object" && Object.keys(value ?? {}).length === 0);
}
