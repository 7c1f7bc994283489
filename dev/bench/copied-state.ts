/**
 * Builds a large Pulumi state from a recorded state, by copying its buckets, keys, roles, secrets, Lambda functions and
 * alarms many times.
 */
import type { PulumiStateForPolicies } from "../../cli/evaluate/evaluator";
import type { UntypedStateResource } from "../../cli/evaluate/state-view";

/**
 * Matches the resource types that aren't copied, because a stack has only one environment, network and set of nodes.
 */
const UNCOPIED_TYPES = /^(?:pulumi:|palisade:|talos:|aws:(?:autoscaling|cloudtrail|ec2\w*|lb|route53|vpc)\/)/;
/** The outputs by which other resources refer to a resource. Each copy gets its own values. */
const IDENTIFYING_OUTPUTS = ["id", "arn", "name", "keyId", "bucket"];

/** Returns the state with renamed copies of its resources added, until it has `count` resources. */
export function enlargeStateWithCopies(
  { deployment: { resources } }: PulumiStateForPolicies,
  count: number,
): PulumiStateForPolicies {
  const copied = resources.filter(({ type }) => !UNCOPIED_TYPES.test(type));
  const identities = new Set(
    copied.flatMap(({ id, urn, outputs }) => [urn, id, ...IDENTIFYING_OUTPUTS.map((name) => outputs[name])]),
  );
  const renameForCopy = (value: unknown, copy: number): unknown => {
    if (typeof value === "string") return identities.has(value) ? `${value}-${copy}` : value;
    if (Array.isArray(value)) return value.map((item) => renameForCopy(item, copy));
    if (typeof value !== "object" || value === null) return value;
    return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, renameForCopy(item, copy)]));
  };
  const all = [...resources];
  for (let copy = 2; all.length < count; copy++) {
    const more = copied.map((resource) => renameForCopy(resource, copy) as UntypedStateResource);
    all.push(...more.slice(0, count - all.length));
  }
  return { deployment: { resources: all } };
}
