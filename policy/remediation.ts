/**
 * Computes and applies the corrections of a policy at the enforcement level `remediate`, before a resource is created
 * or updated. A policy names the properties to set. All other properties stay unchanged, including unknown values,
 * secrets and files.
 */
import { listLastingSuppressions } from "./acceptance/lasting-suppressions";
import { evaluateSafely, type PolicyDefinition, type RemediationPropertyChange } from "./definition";
import { type ResourceView, StackView } from "./stack/stack";
import { getAtPath, isObjectValue, isUnknownOrSecret, type ResourceValue } from "./stack/value";
import { findSuppression } from "./suppression-matching";
import type { Suppressions } from "./suppressions";

/**
 * These three constants identify a Pulumi archive. In a state, the key `SIGNATURE_KEY` has the value
 * `ARCHIVE_SIGNATURE`. In the SDK, the object has the field `ARCHIVE_FIELD`.
 */
const SIGNATURE_KEY = "4dabf18193072939515e22adb298388d";
const ARCHIVE_SIGNATURE = "0def7320c3a5731c473e5ecbe6d01bc7";
const ARCHIVE_FIELD = "__pulumiArchive";

/**
 * Returns the changes that correct a resource which doesn't pass the policy. Returns none if the finding is suppressed,
 * if the policy cannot correct it, or if the policy's `remediate` throws. In the last two cases, the evaluation that
 * follows reports the finding.
 */
export function findRemediationChanges(
  definition: PolicyDefinition,
  resource: ResourceView,
  suppressions: Suppressions,
): readonly RemediationPropertyChange[] {
  const changes = proposeChanges(definition, resource).filter(({ path, value }) => {
    const parents = path.slice(0, -1).map((_, index) => getAtPath(resource.props, ...path.slice(0, index + 1)));
    return !parents.some(isUnknownOrSecret) && getAtPath(resource.props, ...path) !== value;
  });
  if (changes.length === 0 || containsAssetArchive(resource.props)) return [];
  const { id, name: policy } = definition;
  const stack = new StackView([resource]);
  const results = evaluateSafely(resource.urn, () =>
    definition.scope === "stack" ? definition.evaluate(stack) : definition.evaluate(resource),
  );
  const hasOpenFinding = results.some(
    (result) =>
      result.outcome !== "pass" &&
      findSuppression(suppressions, { id, policy, urn: result.urn }) === undefined &&
      listLastingSuppressions(suppressions, definition, result, stack).length === 0,
  );
  return hasOpenFinding ? changes : [];
}

/** Returns the changes that the policy proposes for a resource, whether or not the resource needs them. */
function proposeChanges(definition: PolicyDefinition, resource: ResourceView): readonly RemediationPropertyChange[] {
  if (definition.scope === "resource" && definition.types !== undefined && !definition.types.includes(resource.type))
    return [];
  try {
    return definition.remediate?.(resource) ?? [];
  } catch {
    return [];
  }
}

/**
 * Returns whether a value contains a Pulumi `AssetArchive`. A resource with such an archive is not remediated, because
 * the policy SDK would turn the archive into a list of file names when it returns the corrected properties.
 */
function containsAssetArchive(value: ResourceValue): boolean {
  if (Array.isArray(value)) return (value as readonly ResourceValue[]).some(containsAssetArchive);
  if (!isObjectValue(value)) return false;
  if ((value[ARCHIVE_FIELD] === true || value[SIGNATURE_KEY] === ARCHIVE_SIGNATURE) && "assets" in value) return true;
  return Object.values(value).some(containsAssetArchive);
}

/**
 * Writes changes into the properties object that the policy SDK passes to a remediation. The object is changed in place
 * instead of being copied, for two reasons:
 * - Copying would read every property, and the SDK throws when an unknown value is read.
 * - The SDK's object keeps a secret property secret when a new value is written to it.
 */
export function writePropertyChanges(
  props: Record<string, unknown>,
  changes: readonly RemediationPropertyChange[],
): void {
  for (const { path, value } of changes) {
    let current = props;
    for (const key of path.slice(0, -1)) {
      const next = current[key];
      if (typeof next !== "object" || next === null) current[key] = {};
      current = current[key] as Record<string, unknown>;
    }
    current[String(path.at(-1))] = value;
  }
}
