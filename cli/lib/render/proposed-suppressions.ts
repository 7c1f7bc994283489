/**
 * Formats the suppressions that would accept the findings of rendered Helm charts and the overrides of add-ons, so that
 * they can be pasted.
 */
import { escapeControlCharacters } from "../../../config/read/visible-text";
import { addOnValuesReviewedPolicy } from "../../../policy/kubernetes/add-on-values";
import { formatUtcDay, getLatestExpiryDay, SUPPRESSIONS_FILE } from "../../../policy/suppressions";
import {
  type EvaluationFinding,
  listBlockingFindings,
  type ProposedChartSuppression,
  type StackEvaluation,
} from "../../evaluate/evaluation";
import { OUTPUT_COLUMNS, renderBullet, terminalColors, wrapText } from "../terminal";
import { formatCountWithNoun } from "./findings";

/** Entries for the suppressions file, with the instructions for them. */
interface SuppressionProposal {
  readonly description: string;
  /** The findings that the entry which is to be replaced doesn't list. */
  readonly newFindings: readonly string[];
  /** The YAML, indented for the list under `suppressions:`. It isn't wrapped, so that it can be pasted. */
  readonly lines: readonly string[];
}

type EvaluationWithProposals = Pick<StackEvaluation, "findings" | "proposedSuppressions">;

/** Returns the sentences that say what to do with an entry. If it replaces one, the new findings must follow them. */
function describeProposedSuppression(proposal: ProposedChartSuppression): string {
  const { name, findings, replaces, remainingPolicies } = proposal;
  const remaining =
    remainingPolicies.length === 0 ? "" : ` It can't accept the chart's findings of ${remainingPolicies.join(", ")}.`;
  if (replaces === undefined) {
    const count = formatCountWithNoun(findings.length, "finding");
    return `To accept the chart ${name} with ${count}, review them and add this entry to ${SUPPRESSIONS_FILE}, with a reason and an owner.${remaining}`;
  }
  const count = formatCountWithNoun(replaces.newFindings.length, "finding is", "findings are");
  return `The entry for the chart ${name} (${SUPPRESSIONS_FILE}:${replaces.line}) has ended. After a review, replace it with the one below.${remaining} ${count} new or changed:`;
}

/** Returns the fields of every entry. `reason` and `owner` are empty, so it is invalid until somebody fills them in. */
function formatCommonFields(now: Date): readonly string[] {
  return ['    reason: ""', '    owner: ""', `    created: ${formatUtcDay(now)}`];
}

/** Returns the lines of a chart's entry. */
export function formatProposedSuppression(
  { urn, digest, findings }: ProposedChartSuppression,
  now: Date = new Date(),
): readonly string[] {
  return [
    `  - urn: ${JSON.stringify(urn)}`,
    ...formatCommonFields(now),
    `    digest: ${digest}`,
    "    findings:",
    ...findings.map((finding) => `      - ${JSON.stringify(finding)}`),
  ];
}

/**
 * Returns one proposal with an entry for each blocking finding about an override of an add-on's pin or Helm value, or
 * no proposal if there is none. The entries expire on the last day that is allowed.
 */
function proposeOverrideSuppressions(
  findings: readonly EvaluationFinding[],
  now: Date,
): readonly SuppressionProposal[] {
  const overrides = listBlockingFindings({ findings }).filter(
    ({ policy, digest }) => policy === addOnValuesReviewedPolicy.name && digest !== undefined,
  );
  if (overrides.length === 0) return [];
  const count = formatCountWithNoun(overrides.length, "override");
  const lines = overrides.flatMap(({ id, policy, urn, digest, message }) => [
    `  # ${message}`,
    `  - id: ${id}`,
    `    policy: ${policy}`,
    `    urn: ${JSON.stringify(urn)}`,
    ...formatCommonFields(now),
    `    expires: ${getLatestExpiryDay(now)}`,
    `    digest: ${digest}`,
  ]);
  const description = `To accept ${count} of the add-ons, review what changes, and add the following to ${SUPPRESSIONS_FILE}. Give each entry a reason and an owner.`;
  return [{ description, newFindings: [], lines }];
}

/** Lists the proposals for rendered Helm charts, followed by the one for the stack file's overrides of add-ons. */
export function listSuppressionProposals(
  { proposedSuppressions = [], findings }: EvaluationWithProposals,
  now: Date = new Date(),
): readonly SuppressionProposal[] {
  const charts = proposedSuppressions.map((proposal) => ({
    description: describeProposedSuppression(proposal),
    newFindings: proposal.replaces?.newFindings ?? [],
    lines: formatProposedSuppression(proposal, now),
  }));
  return [...charts, ...proposeOverrideSuppressions(findings, now)].map((proposal) => ({
    ...proposal,
    lines: proposal.lines.map(escapeControlCharacters),
  }));
}

/** Returns a block for the terminal for each proposal. */
export function renderProposedSuppressions(evaluation: EvaluationWithProposals): readonly string[] {
  return listSuppressionProposals(evaluation).map(({ description, newFindings, lines }) =>
    [
      ...wrapText(escapeControlCharacters(description), OUTPUT_COLUMNS).map((line) => terminalColors.yellow(line)),
      ...newFindings.flatMap((finding) => renderBullet(finding)),
      "",
      ...lines,
    ].join("\n"),
  );
}
