/** Renders the top of the HTML report: the gate's result, what was evaluated, and the checklist's results by group. */

import { describeNotEvaluated } from "../../evaluate/not-evaluated";
import { tallyOf } from "../../evaluate/verdict";
import { count } from "../../lib/render/findings";
import type { GateReport } from "../gate/report";
import { countsOf, type ItemResult, RESULTS, type ReportedGroup } from "./items";
import { html, type Markup } from "./markup";
import { COUNTED_NAMES, describePin, OWN_CHECKLIST, type ReportSubject, type Section } from "./section";

export function summary(
  { report, plan, made }: ReportSubject,
  groups: readonly ReportedGroup[],
  sections: readonly Section[],
): Markup {
  const items = groups.flatMap((group) => group.items);
  const { passed } = countsOf(items);
  const facts: readonly (readonly [string, string])[] = [
    ["Evaluated", `${report.from}, ${count(Object.keys(report.resources).length, "resource")}`],
    ["Created", `${made.toISOString().slice(0, 16).replace("T", " ")} UTC`],
    ...(plan === undefined
      ? []
      : ([
          ["Account", `${plan.account.id}, ${plan.account.region}`],
          ["Versions", `Talos ${plan.versions.talos}, Kubernetes ${plan.versions.kubernetes}`],
        ] as const)),
  ];
  const warnings = [
    ...report.warnings.map((text) => html`<p class="warning">Warning: ${text}</p>`),
    ...describeNotEvaluated(report.notEvaluated).map((text) => html`<p class="warning">Not evaluated: ${text}.</p>`),
  ];
  return html`<header>
<p class="product">Palisade</p>
<h1>${report.stack}</h1>
<p class="verdict ${report.passed ? "passed" : "failed"}"><strong>${report.passed ? "Gate passed" : "Gate failed"}</strong> ${ruleCounts(report)}</p>
<p class="lead"><strong>${passed} of ${items.length}</strong> items of the pre-production checklist have passed. ${
    passed === items.length ? "" : "The others say below what they lack."
  }</p>
<p>${OWN_CHECKLIST}</p>
<p>${describePin(report)}</p>
${warnings}
${plan?.facts.disposable ? html`<p class="warning">Disposable: nothing in this environment is protected from deletion.</p>` : ""}
<dl class="facts">${facts.map(([name, value]) => html`<div><dt>${name}</dt><dd>${value}</dd></div>`)}</dl>
<table role="table" class="groups">
<caption><h2>Checklist by group</h2></caption>
<thead role="rowgroup"><tr role="row"><th role="columnheader" scope="col">Group</th><th role="columnheader" scope="col">Passed</th><th role="columnheader" scope="col">Items</th></tr></thead>
<tbody role="rowgroup">
${groups.map(groupRow)}</tbody>
</table>
<nav aria-label="Sections"><ul>${sections.map(({ id, title }) => html`<li><a href="#${id}">${title}</a></li>`)}</ul></nav>
</header>`;
}

function ruleCounts(report: GateReport): string {
  const { failed, undecided, passed, withoutSubject, ...others } = tallyOf(report);
  const counts = { ...others, "no-subject": withoutSubject };
  const order = ["assumed", "open", "lowered", "deferred", "advice", "no-subject"] as const;
  const rest = order.filter((one) => counts[one] > 0).map((one) => `${counts[one]} ${COUNTED_NAMES[one]}`);
  return `Policies: ${[`${passed} passed`, `${failed} failed`, `${undecided} undecided`, ...rest].join(", ")}.`;
}

function groupRow({ id, title, items }: ReportedGroup): Markup {
  const counts = countsOf(items);
  const present = [...RESULTS].reverse().filter((result) => counts[result] > 0);
  const heading = html`<th role="rowheader" scope="row"><a href="#${id}">${title}</a></th>`;
  const share = html`<td role="cell" class="share">${counts.passed}<span class="of"> of ${items.length}</span></td>`;
  const barParts = present.map((result) => html`<i class="${result}" style="flex:${counts[result]}"></i>`);
  const bar = html`<span class="bar" aria-hidden="true">${barParts}</span>`;
  const labels = present.map((result, index) => part(result, counts[result], index));
  return html`<tr role="row">${heading}${share}<td role="cell">${bar}<span class="counts">${labels}</span></td></tr>
`;
}

function part(result: ItemResult, count: number, place: number): Markup {
  return html`${place === 0 ? "" : ", "}<span class="count ${result}">${count} ${COUNTED_NAMES[result]}</span>`;
}
