/**
 * Keeps the `allow` entries of programs that were written for Palisade 0.1.0 (commit 27369fb) working. In that release,
 * every key in an entry's `from` and `to` was a pod label of the `ApplicationNamespace`. Now some keys have their own
 * meaning: `namespace`, for example, selects another namespace.
 */

import { isObject } from "../../config/read/schema-walk";
import { hasPodLabels, type TrafficAllowValidationContext, validateTrafficAllowEntry } from "../../config/schema/allow";

type Entry = Readonly<Record<string, unknown>>;

/**
 * The `allow` setting of a namespace, or one of its entries, after Palisade has decided which of its keys are pod
 * labels. The warnings tell the user about keys that could be read in two ways.
 */
export interface ValueWithWarnings<Value> {
  readonly value: Value;
  readonly warnings: readonly string[];
}

/**
 * Decides whether the keys in `from` and `to` of each `allow` entry are pod labels, as they were in Palisade 0.1.0. An
 * entry that is valid only if they are is rewritten to use `podLabels`, with a warning. An entry that is valid both
 * ways has the current meaning, and gets a warning if it has a `namespace` key. All other entries are left to
 * `validateTrafficAllowEntries`.
 */
export function resolveAmbiguousAllowEntries<Allow>(
  allow: Allow,
  context: TrafficAllowValidationContext,
): ValueWithWarnings<Allow> {
  if (!isObject(allow)) return { value: allow, warnings: [] };
  const entries = Object.entries(allow).map(([name, entry]) => ({ name, ...resolveEntry(entry, context) }));
  return {
    value: Object.fromEntries(entries.map(({ name, value }) => [name, value])) as Allow,
    warnings: entries.flatMap(({ name, warnings }) => warnings.map((warning) => `allow.${name}${warning}`)),
  };
}

function resolveEntry(entry: unknown, context: TrafficAllowValidationContext): ValueWithWarnings<unknown> {
  if (!isObject(entry) || usesLaterFeature(entry, context)) return { value: entry, warnings: [] };
  const sides = ["from", "to"].flatMap((side) => {
    const labels = entry[side];
    return isObject(labels) ? [{ side, labels }] : [];
  });
  const asLabels = { ...entry, ...Object.fromEntries(sides.map(({ side, labels }) => [side, { podLabels: labels }])) };
  if (validateTrafficAllowEntry(asLabels, context).length > 0) return { value: entry, warnings: [] };
  const [fault] = validateTrafficAllowEntry(entry, context);
  if (fault !== undefined) {
    const { at = [], wrong, fix } = fault;
    const faultPath = at.length === 0 ? "it" : at.join(".");
    const warning = ` is read as pod labels of this namespace; write ${JSON.stringify(asLabels)} if you mean that. Otherwise ${faultPath} ${wrong}; ${fix}`;
    return { value: asLabels, warnings: [warning] };
  }
  const warnings = sides.flatMap(({ side, labels }) => {
    const { namespace, ...podLabels } = labels;
    if (namespace === undefined) return [];
    return `.${side} selects pods in the namespace ${String(namespace)}, but Palisade 0.1.0 read "namespace" as a pod label; write ${JSON.stringify({ namespace, podLabels })} for the namespace, or ${JSON.stringify({ podLabels: labels })} for the label`;
  });
  return { value: entry, warnings };
}

/**
 * Returns whether an `allow` entry uses a feature that Palisade 0.1.0 didn't have, in which case its keys aren't
 * reinterpreted as that release's pod labels. The key `destination` counts as such a feature if the stack file has
 * destinations, so that a misspelled destination is an error instead of a pod label.
 */
function usesLaterFeature({ from, to }: Entry, { destinations = [] }: TrafficAllowValidationContext): boolean {
  const isDestination = destinations.length > 0 && [from, to].some((side) => isObject(side) && "destination" in side);
  return isDestination || to === "aws" || hasPodLabels(from) || hasPodLabels(to);
}
