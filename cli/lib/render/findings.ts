/** Groups and sorts policy findings for display, and formats counts and shortened lists. */

import { groupByKey } from "../../../model/grouping";
import { getResourceNameFromUrn } from "../../../model/state";
import { splitSubjectNameFromMessage } from "../../../policy/definition";
import { isFromStackFile } from "../../../policy/stack/origin";
import type { EvaluationFinding, FindingSuppression } from "../../evaluate/evaluation";
import { omitNeedFixes } from "./needs";

/** A group of findings that report the same problem for one or more resources. */
export interface FindingGroup<GroupedFinding extends EvaluationFinding = EvaluationFinding> {
  /** The first finding of the group. All findings in the group have its policy, outcome and remediation. */
  readonly first: GroupedFinding;
  readonly findings: readonly GroupedFinding[];
  /** The message that the findings share, without a leading location such as "control-plane-a: ". */
  readonly what: string;
  /**
   * The distinct names under which the affected resources are shown. If a finding's message begins with a location,
   * such as "control-plane-a: ", the name includes that location. A resource that holds a Talos machine configuration
   * is shown under the name of the nodes that use it, such as "pool general".
   */
  readonly names: readonly string[];
}

/**
 * Groups the findings that have the same policy, outcome, remediation and message. A location at the start of a
 * message, such as "control-plane-a: ", is ignored.
 */
export function groupIdenticalFindings<GroupedFinding extends EvaluationFinding>(
  findings: readonly GroupedFinding[],
): readonly FindingGroup<GroupedFinding>[] {
  const groups = groupByKey(findings, ({ policy, outcome, message, remediation }) =>
    JSON.stringify([policy, outcome, splitSubjectNameFromMessage(message).what, remediation]),
  );
  return [...groups.values()].map((group) => {
    const [first] = group;
    const names = [
      ...new Set(group.map(({ urn, message }) => nameAffectedResource(urn, splitSubjectNameFromMessage(message).part))),
    ];
    return { first, findings: group, what: splitSubjectNameFromMessage(omitNeedFixes(first)).what, names };
  });
}

/**
 * Returns the display name of the resource that a finding is about. A resource that holds a machine configuration is
 * named after its nodes, such as "control plane nodes" or "pool general", because users don't know the secrets and
 * launch templates in which the configurations are stored.
 */
function nameAffectedResource(urn: string, part: string | undefined): string {
  const resourceName = getResourceNameFromUrn(urn);
  const name = part === undefined ? resourceName : `${resourceName}: ${part}`;
  if (!isFromStackFile(urn)) return name;
  if (/^(?:node-secrets-machine-config-.: secretString|machine-configs: control-plane-.)$/.test(name)) {
    return "control plane nodes";
  }
  const [, templatePool, configPool] =
    /^(?:workers-(.+)-[^-]+: userData|machine-configs: worker-(.+))$/.exec(name) ?? [];
  const pool = configPool ?? templatePool;
  return pool === undefined ? name : `pool ${pool}`;
}

/** Joins the first few names and counts the rest, as in "a, b, c and 158 more". */
export function formatTruncatedNameList(names: readonly string[], shown = 3): string {
  const rest = names.length - shown;
  return rest > 0 ? `${names.slice(0, shown).join(", ")} and ${rest} more` : names.join(", ");
}

const SEVERITY_RANKS: Readonly<Record<EvaluationFinding["severity"], number>> = {
  critical: 1,
  high: 2,
  medium: 3,
  low: 4,
};

/**
 * Sorts findings with the most severe first, because long lists are truncated. Problems with the suppressions file
 * (checklist item CMP-04) come first of all, because an unreadable file suppresses nothing, and so may be the cause of
 * the other findings.
 */
export function sortFindingsBySeverity<GroupedFinding extends EvaluationFinding>(
  findings: readonly GroupedFinding[],
): readonly GroupedFinding[] {
  const rank = ({ id, severity }: EvaluationFinding) => (id === "CMP-04" ? 0 : SEVERITY_RANKS[severity]);
  return findings.toSorted((a, b) => rank(a) - rank(b));
}

/** Returns how long a suppression applies, such as "until 2027-01-31". */
export function describeSuppressionDuration(suppression: FindingSuppression | undefined): string {
  if (suppression?.expires !== undefined) return `until ${suppression.expires}`;
  if (suppression?.chartDigest !== undefined) return "until the chart has a new finding";
  return suppression?.digest === undefined ? "permanently" : "until the resource has a new finding";
}

/** Formats a number with the singular or plural form of a noun, as in "1 finding" and "2 findings". */
export function formatCountWithNoun(number: number, singular: string, plural = `${singular}s`): string {
  return `${number} ${number === 1 ? singular : plural}`;
}
