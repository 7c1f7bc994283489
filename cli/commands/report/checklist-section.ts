/** Renders the section of the HTML report that shows every checklist item, its policies, and their findings. */

import { grouped } from "../../../model/grouped";
import { resourceName } from "../../../model/state";
import { describeAssumptions } from "../../../policy/assumptions";
import { cisNumbers, cisReference, LATEST_CIS_BENCHMARK } from "../../../policy/checklist/cis-controls";
import { count, firstNames } from "../../lib/render/findings";
import type { ReportedFinding } from "../gate/report";
import type { ReportedGroup, ReportedItem, ReportedRule } from "./items";
import { type Content, html, type Markup } from "./markup";
import { evidenceText } from "./proof-section";
import { badge, type Section, table } from "./section";

/** The maximum number of findings that are shown for one policy. The others are only counted. */
const SHOWN = 20;

export function checklistSection(groups: readonly ReportedGroup[]): Section {
  return {
    id: "checklist",
    title: "Checklist",
    content: groups.map(
      ({ id, title, items }) => html`<div class="group" id="${id}">
${table("checklist", title, ["Item", "What must hold, and what was looked at", "Result"], [["", items.map(row)]])}
</div>
`,
    ),
  };
}

function row(item: ReportedItem): readonly Content[] {
  return [item.id, html`<p class="statement">${item.statement}</p>${said(item)}`, badge(item.result)];
}

/** Renders an item's policies and required evidence, or the reason why the item is not supported. */
function said({ rules, evidence, unsupported }: ReportedItem): Content {
  if (unsupported !== undefined) return html`<p class="rule">${unsupported}.</p>`;
  return [
    ...rules.map((rule) => ruleText(rule, rules.length > 1 || evidence !== undefined)),
    ...(evidence === undefined
      ? []
      : [html`<p class="rule">${evidenceText(evidence)}, at most ${count(evidence.longestDays, "day")} old</p>`]),
  ];
}

/**
 * Renders one policy with its references, findings and assumptions.
 *
 * @param showsOwnResult Adds the policy's own result unless it passed, for an item that has other policies or evidence
 * too.
 */
function ruleText(
  { policy, checked, result, findings, references, assumptions }: ReportedRule,
  apart: boolean,
): Markup {
  const looked = checked === 0 ? "nothing to check" : `${count(checked, "resource")} checked`;
  const ownResult = apart && result !== "passed" ? html`: ${badge(result)}` : "";
  const headline = html`<p class="rule"><code>${policy}</code> ${looked}${ownResult}${referenceText(references)}</p>`;
  const details = result === "advice" ? adviceText(findings) : findingList(findings);
  const assumed = describeAssumptions(assumptions).map((text) => html`<p class="remedy">Assumed: ${text}.</p>`);
  return html`${headline}${details}${assumed}`;
}

/**
 * Renders a policy's references, grouped by catalogue, such as "CIS 1.12 1.2.6, 1.2.7; AWS FSBP EC2.9, EC2.15". CIS
 * controls get their numbers in the latest benchmark.
 */
function referenceText(references: readonly string[]): Content {
  const controls = references.flatMap((reference): readonly (readonly [string, string])[] => {
    const named = cisReference(reference);
    if (named !== undefined) {
      return cisNumbers(named, LATEST_CIS_BENCHMARK).map((number) => [`CIS ${LATEST_CIS_BENCHMARK}`, number]);
    }
    const [, catalogue = reference, control = ""] = /^(.+?):? ([A-Za-z0-9]+\.\d+)$/.exec(reference) ?? [];
    return [[catalogue, control]];
  });
  const texts = [...grouped(controls, ([catalogue]) => catalogue)].map(([catalogue, own]) =>
    `${catalogue} ${[...new Set(own.map(([, control]) => control))].join(", ")}`.trim(),
  );
  return texts.length === 0 ? [] : html` <span class="references">${texts.join("; ")}</span>`;
}

/** Renders the advice of an advisory policy once, followed by the resources that it applies to. */
function adviceText(findings: readonly ReportedFinding[]): Markup {
  const names = [...new Set(findings.map(({ urn }) => resourceName(urn)))];
  return html`<p class="remedy">${findings[0]?.remediation ?? ""} This applies to ${firstNames(names, SHOWN)}.</p>`;
}

function findingList(findings: readonly ReportedFinding[]): Content {
  if (findings.length === 0) return [];
  const shown = findings.slice(0, SHOWN);
  const remedies = [...new Set(findings.map(({ remediation }) => remediation))];
  const entries = [...grouped(shown, saidOf).values()].map((group) => {
    const resources = group.map(({ urn }, index) => html`${index === 0 ? "" : ", "}<b>${resourceName(urn)}</b>`);
    return html`<li>${resources}: ${messageOf(group[0])}</li>`;
  });
  const remainder = findings.length > SHOWN ? html`<li>and ${findings.length - SHOWN} more</li>` : [];
  return html`<ul class="findings">${entries}${remainder}</ul><p class="remedy">${remedies.join(" ")}</p>`;
}

/**
 * Returns the key by which findings are grouped. Findings with the same key are shown once, with all their resources.
 */
function saidOf({ outcome, message, suppression }: ReportedFinding): string {
  return JSON.stringify([outcome, message, suppression]);
}

function messageOf({ outcome, message, suppression }: ReportedFinding): Content {
  const text = outcome === "fail" ? message : `could not be decided: ${message}`;
  if (suppression === undefined) return text;
  const { expires, owner, reason } = suppression;
  if (expires === undefined) return html`${text}. Declared public by ${owner}: ${reason}`;
  return html`${text}. Suppressed by ${owner} until <time datetime="${expires}">${expires}</time>: ${reason}`;
}
