/** Proposes the suppressions that accept the findings of rendered Helm charts, and finds those that accept nothing. */
import { escapeControlCharacters } from "../../config/read/visible-text";
import { groupByKey } from "../../model/grouping";
import { identifyChartFindings } from "../../policy/kubernetes/chart-findings";
import { collectKubernetesObjects } from "../../policy/kubernetes/kubernetes-objects";
import type { StackView } from "../../policy/stack/stack";
import { matchesStarPattern } from "../../policy/stack/wildcard";
import {
  findChartSuppression,
  isFindingListed,
  isWrittenForStack,
  listChartSuppressions,
} from "../../policy/suppression-matching";
import { computeChartSuppressionDigest, SUPPRESSIONS_FILE, type Suppressions } from "../../policy/suppressions";
import { type EvaluationFinding, listBlockingFindings, type ProposedChartSuppression } from "./evaluation";

/**
 * Returns an entry for each chart that has a blocking finding which such an entry can accept. The entry leaves out the
 * findings that other kinds of suppressions accept. It includes those of policies that this environment lowers to
 * advisory, so that it fits other environments too.
 */
export function proposeChartSuppressions(
  stack: StackView,
  suppressions: Suppressions,
  findings: readonly EvaluationFinding[],
): readonly ProposedChartSuppression[] {
  const blocking = new Set(listBlockingFindings({ findings }));
  if (blocking.size === 0) return [];
  const candidates = findings.flatMap((finding) => {
    const hasOwnEntry = finding.suppression !== undefined && finding.suppression.chartDigest === undefined;
    const identified = finding.outcome === "fail" && !hasOwnEntry ? identifyChartFindings(stack, finding) : undefined;
    return identified === undefined ? [] : [{ finding, ...identified }];
  });
  return [...groupByKey(candidates, ({ chart }) => chart.urn).values()].flatMap((group) => {
    if (!group.some(({ finding }) => blocking.has(finding))) return [];
    const [{ chart }] = group;
    const linesById = new Map<string, string>();
    for (const { finding, findings: listed } of group) {
      for (const { id, description } of listed) {
        if (!linesById.has(id)) linesById.set(id, escapeControlCharacters(`${id} ${finding.id} ${description}`));
      }
    }
    const lines = [...linesById.values()];
    // Among several entries, the one that names the stack is replaced, because other stacks may need the others.
    const entries = listChartSuppressions(suppressions, chart.urn);
    const matching = entries.find(({ urn }) => urn === chart.urn) ?? entries[0];
    // A standby has a copy of its primary's entry, with another URN. The entry to replace is the one in the file.
    const ended = matching?.inherited ? suppressions.charts?.find(({ line }) => line === matching.line) : matching;
    const replaces = ended && {
      line: ended.line,
      newFindings: [...linesById].flatMap(([id, line]) => (isFindingListed(ended, id) ? [] : [line])),
    };
    const objects = collectKubernetesObjects(stack).objects.filter(({ resource }) => resource.parent === chart.urn);
    const urns = new Set([chart.urn, ...objects.map(({ resource }) => resource.urn)]);
    const remaining = [...blocking].filter((one) => urns.has(one.urn) && !group.some(({ finding }) => finding === one));
    const proposal: ProposedChartSuppression = {
      name: chart.name,
      urn: ended?.urn ?? chart.urn,
      digest: computeChartSuppressionDigest(lines),
      findings: lines,
      ...(replaces && { replaces }),
      remainingPolicies: [...new Set(remaining.map(({ policy }) => policy))],
    };
    return [proposal];
  });
}

/** Returns a warning for each chart's suppression that accepts none of the stack's findings. */
export function listUnusedChartSuppressionWarnings(
  stack: StackView,
  { charts = [] }: Suppressions,
  findings: readonly EvaluationFinding[],
): readonly string[] {
  const urns = stack.resources.map(({ urn }) => urn);
  return charts.flatMap((entry) => {
    const alone: Suppressions = { entries: [], charts: [entry], problems: [] };
    const isNeeded = (finding: EvaluationFinding): boolean =>
      // A chart that couldn't be rendered, for example because Helm is missing, may still have the listed findings.
      (finding.outcome === "inconclusive" && matchesStarPattern(entry.urn, finding.urn)) ||
      findChartSuppression(alone, finding, stack) !== undefined;
    if (!isWrittenForStack(entry, urns) || findings.some(isNeeded)) return [];
    return [`${SUPPRESSIONS_FILE}:${entry.line}: no chart has a finding that this entry lists; remove it`];
  });
}
