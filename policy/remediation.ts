/**
 * Computes and applies the corrections of a policy at the enforcement level `remediate`, before a resource is created.
 * A policy names the properties to set. All other properties stay unchanged, including unknown values, secrets and
 * files.
 */
import { type Change, guarded, type Rule } from "./rule";
import { type ResourceView, StackView } from "./stack/stack";
import { at, isHidden, isObject, type Value } from "./stack/value";
import { type Suppressions, suppressionOf } from "./suppressions";

/** The key and value that mark an archive in a Pulumi state, and the field that marks an archive in the SDK. */
const SIGNATURE = "4dabf18193072939515e22adb298388d";
const ARCHIVE = "0def7320c3a5731c473e5ecbe6d01bc7";
const ARCHIVE_FIELD = "__pulumiArchive";

/**
 * Returns the changes that correct a resource which doesn't pass the policy. Returns none if the finding is suppressed,
 * or if the policy cannot correct it. If the policy's `remediate` throws, nothing changes, and the evaluation that
 * follows reports the problem.
 */
export function changesOf(rule: Rule, resource: ResourceView, suppressions: Suppressions): readonly Change[] {
  const changes = wantedOf(rule, resource).filter(({ path, value }) => {
    const way = path.slice(0, -1).map((_, index) => at(resource.props, ...path.slice(0, index + 1)));
    return !way.some(isHidden) && at(resource.props, ...path) !== value;
  });
  if (changes.length === 0 || holdsArchive(resource.props)) return [];
  const { id, name: policy } = rule;
  const results = guarded(resource.urn, () =>
    rule.scope === "stack" ? rule.judge(new StackView([resource])) : rule.judge(resource),
  );
  const hasOpenFinding = results.some(
    ({ urn, outcome }) => outcome !== "pass" && suppressionOf(suppressions, { id, policy, urn }) === undefined,
  );
  return hasOpenFinding ? changes : [];
}

/** Returns the changes that the policy proposes for a resource, whether or not the resource needs them. */
function wantedOf(rule: Rule, resource: ResourceView): readonly Change[] {
  if (rule.scope === "resource" && rule.types !== undefined && !rule.types.includes(resource.type)) return [];
  try {
    return rule.remediate?.(resource) ?? [];
  } catch {
    return [];
  }
}

/**
 * Returns whether a value contains an archive of individual assets. A resource with one is not remediated, because the
 * SDK would return the archive as a list of file names.
 */
function holdsArchive(value: Value): boolean {
  if (Array.isArray(value)) return (value as readonly Value[]).some(holdsArchive);
  if (!isObject(value)) return false;
  if ((value[ARCHIVE_FIELD] === true || value[SIGNATURE] === ARCHIVE) && "assets" in value) return true;
  return Object.values(value).some(holdsArchive);
}

/**
 * Writes changes into the properties that the SDK passes to a remediation. That object throws when an unknown value is
 * read, and keeps a secret property secret when it is written.
 */
export function writeChanges(props: Record<string, unknown>, changes: readonly Change[]): void {
  for (const { path, value } of changes) {
    let here = props;
    for (const key of path.slice(0, -1)) {
      const next = here[key];
      if (typeof next !== "object" || next === null) here[key] = {};
      here = here[key] as Record<string, unknown>;
    }
    here[String(path.at(-1))] = value;
  }
}
