/**
 * What a rule corrects at the level `remediate`, before a resource is made. A rule names the properties that get a value; everything else stays what it
 * was, unknown values, secrets and files included.
 */
import { type Change, guarded, type Rule } from "./rule";
import { type ResourceView, StackView } from "./stack/stack";
import { at, isHidden, isObject, type Value } from "./stack/value";
import { type Suppressions, suppressionOf } from "./suppressions";

/** Signature of archives in a state, and the field by which the SDK knows them. */
const SIGNATURE = "4dabf18193072939515e22adb298388d";
const ARCHIVE = "0def7320c3a5731c473e5ecbe6d01bc7";
const ARCHIVE_FIELD = "__pulumiArchive";

/**
 * Corrections for a resource that fails the rule. None if the finding is accepted or the rule cannot correct it. After an error inside nothing
 * changes, and the judgement that follows reports the problem.
 */
export function changesOf(rule: Rule, resource: ResourceView, suppressions: Suppressions): readonly Change[] {
  const changes = wantedOf(rule, resource).filter(({ path, value }) => {
    const way = path.slice(0, -1).map((_, index) => at(resource.props, ...path.slice(0, index + 1)));
    return !way.some(isHidden) && at(resource.props, ...path) !== value;
  });
  if (changes.length === 0 || holdsArchive(resource.props)) return [];
  const { id, name: policy } = rule;
  const isWrong = guarded(resource.urn, () =>
    rule.scope === "stack" ? rule.judge(new StackView([resource])) : rule.judge(resource),
  ).some(({ urn, outcome }) => outcome !== "pass" && suppressionOf(suppressions, { id, policy, urn }) === undefined);
  return isWrong ? changes : [];
}

function wantedOf(rule: Rule, resource: ResourceView): readonly Change[] {
  if (rule.scope === "resource" && rule.types !== undefined && !rule.types.includes(resource.type)) return [];
  try {
    return rule.remediate?.(resource) ?? [];
  } catch {
    return [];
  }
}

/** The SDK gives an archive of single files back as a list of their names: such a resource is left alone. */
function holdsArchive(value: Value): boolean {
  if (Array.isArray(value)) return (value as readonly Value[]).some(holdsArchive);
  if (!isObject(value)) return false;
  if ((value[ARCHIVE_FIELD] === true || value[SIGNATURE] === ARCHIVE) && "assets" in value) return true;
  return Object.values(value).some(holdsArchive);
}

/** Changes what the SDK hands to a remediation, which throws where an unknown value is read and keeps a secret one where it is written. */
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
