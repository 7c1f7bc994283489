/** Renders the section of the HTML report that shows every checklist item, its policies, and their findings. */

import { groupByKey } from "../../../model/grouping";
import type { ResourceCaveat } from "../../../policy/caveats";
import { LATEST_CIS_BENCHMARK, listCisControlNumbers, parseCisReference } from "../../../policy/checklist/cis-controls";
import { formatResourceLabel } from "../../../policy/resource-label";
import { describeContradiction } from "../../evaluate/evaluation";
import { groupCaveatsByReason } from "../../lib/render/caveats";
import { describeProblem, describeSuppressionDuration, formatCountWithNoun } from "../../lib/render/findings";
import type { ReportedFinding } from "../../review/report";
import { renderRequiredEvidence } from "./evidence-section";
import type { PolicyResultInComplianceReport, ReportedChecklistGroup, ReportedChecklistItem } from "./items";
import { type EscapedHtml, type HtmlContent, html } from "./markup";
import { type ReportSection, renderHtmlTable, renderResultBadge } from "./section";

/** The maximum number of findings that are shown for one policy. The others are only counted. */
const MAX_SHOWN_FINDINGS = 20;

/** The number of exempted resources with one reason above which their list is folded. */
const MAX_UNFOLDED_EXCEPTIONS = 5;

export function buildChecklistSection(groups: readonly ReportedChecklistGroup[]): ReportSection {
  return {
    id: "checklist",
    title: "Checklist",
    content: groups.map(
      ({ id, title, items }) => html`<div class="group" id="${id}">
${renderHtmlTable("checklist", title, ["Item", "What is required, and what was inspected", "Result"], [["", items.map(renderItemRow)]])}
</div>
`,
    ),
  };
}

function renderItemRow(item: ReportedChecklistItem): readonly HtmlContent[] {
  return [
    item.id,
    html`<p class="item-title">${item.title}</p>${renderStatement(item.statement)}${renderItemDetails(item)}`,
    renderResultBadge(item.result),
  ];
}

function renderStatement(statement: string | undefined): HtmlContent {
  return statement === undefined ? [] : html`<p class="statement">${statement}.</p>`;
}

/** Renders an item's policies and required evidence, or the reason why the item is not supported. */
function renderItemDetails({ rules, evidence, unsupported }: ReportedChecklistItem): HtmlContent {
  if (unsupported !== undefined) return html`<p class="rule">${unsupported}.</p>`;
  return [
    ...rules.map((policy) => renderPolicy(policy, rules.length > 1 || evidence !== undefined)),
    ...(evidence === undefined
      ? []
      : [
          html`<p class="rule">${renderRequiredEvidence(evidence)}, at most ${formatCountWithNoun(evidence.longestDays, "day")} old</p>`,
        ]),
  ];
}

/**
 * Renders one policy with its statement, references, findings, exceptions and assumptions.
 *
 * @param showsOwnResult Whether to show a badge with the policy's result if it didn't pass. This is needed if the
 * checklist item's result also depends on other policies or on evidence.
 */
function renderPolicy(reported: PolicyResultInComplianceReport, showsOwnResult: boolean): EscapedHtml {
  const { policy, statement, checked, result, findings, references, exceptions, assumptions } = reported;
  const checkedText = checked === 0 ? "nothing to check" : `${formatCountWithNoun(checked, "resource")} checked`;
  const ownResult = showsOwnResult && result !== "passed" ? html`: ${renderResultBadge(result)}` : "";
  const headline = html`<p class="rule"><code>${policy}</code> ${checkedText}${ownResult}${renderReferences(references)}</p>`;
  const details = [
    renderFindings(findings),
    describeContradiction(reported).map((text) => html`<p class="remedy">${text}</p>`),
  ];
  const assumed = assumptions.map((text) => html`<p class="remedy">Assumed: ${text}.</p>`);
  return html`${renderStatement(statement)}${headline}${details}${renderExceptions(exceptions)}${assumed}`;
}

/** Renders every built-in exception of a policy, grouped by reason. */
function renderExceptions(exceptions: readonly ResourceCaveat[] | undefined): HtmlContent {
  return groupCaveatsByReason(exceptions).map(({ reason, subjects }) => {
    const list = html`<ul>${subjects.map((subject) => html`<li>${subject}</li>`)}</ul>`;
    const folded = html`<details><summary>${subjects.length} exceptions</summary>${list}</details>`;
    return html`<div class="exception"><p><b>Exception:</b> ${reason}.</p>${subjects.length > MAX_UNFOLDED_EXCEPTIONS ? folded : list}</div>`;
  });
}

/**
 * Renders the controls of security standards that a policy corresponds to, grouped by standard, such as "AWS FSBP
 * EC2.9, EC2.15". CIS controls get their numbers in the latest CIS benchmark.
 */
function renderReferences(references: readonly string[]): HtmlContent {
  const controls = references.flatMap((reference): readonly (readonly [string, string])[] => {
    const named = parseCisReference(reference);
    if (named !== undefined) {
      return listCisControlNumbers(named, LATEST_CIS_BENCHMARK).map((number) => [
        `CIS ${LATEST_CIS_BENCHMARK}`,
        number,
      ]);
    }
    const [, catalog = reference, control = ""] = /^(.+?):? ([A-Za-z0-9]+\.\d+)$/.exec(reference) ?? [];
    return [[catalog, control]];
  });
  const texts = [...groupByKey(controls, ([catalog]) => catalog)].map(([catalog, own]) =>
    `${catalog} ${[...new Set(own.map(([, control]) => control))].join(", ")}`.trim(),
  );
  return texts.length === 0 ? [] : html` <span class="references">${texts.join("; ")}</span>`;
}

function renderFindings(findings: readonly ReportedFinding[]): HtmlContent {
  if (findings.length === 0) return [];
  const shown = findings.slice(0, MAX_SHOWN_FINDINGS);
  const entries = [...groupByKey(shown, toFindingGroupKey).values()].map((group) => {
    const resources = group.map(({ urn }, index) => html`${index === 0 ? "" : ", "}<b>${formatResourceLabel(urn)}</b>`);
    const [first] = group;
    const advice = html`<span class="remedy">${first.remediation} (<code>${first.policy}</code>)</span>`;
    return html`<li>${resources}: ${renderFindingMessage(first)}. ${advice}</li>`;
  });
  const remainder =
    findings.length > MAX_SHOWN_FINDINGS ? html`<li>and ${findings.length - MAX_SHOWN_FINDINGS} more</li>` : [];
  return html`<ul class="findings">${entries}${remainder}</ul>`;
}

/**
 * Returns the key by which findings are grouped. Findings with the same key are shown once, with all their resources.
 */
function toFindingGroupKey({ outcome, message, remediation, suppression }: ReportedFinding): string {
  return JSON.stringify([outcome, message, remediation, suppression]);
}

function renderFindingMessage({ outcome, message, suppression }: ReportedFinding): HtmlContent {
  const text = describeProblem({ outcome }, message);
  if (suppression === undefined) return text;
  const { digest, expires, owner, reason } = suppression;
  if (digest !== undefined)
    return html`${text}. Suppressed by ${owner} ${describeSuppressionDuration(suppression)}: ${reason}`;
  if (expires === undefined) return html`${text}. Declared public by ${owner}: ${reason}`;
  return html`${text}. Suppressed by ${owner} until <time datetime="${expires}">${expires}</time>: ${reason}`;
}
