/** Parts that several sections of the report share. */
import type { Plan } from "../../../model/plan";
import type { GateReport } from "../gate/report";
import type { ItemResult } from "./items";
import { type Content, html, type Markup } from "./markup";

/** The stack that the report is about. */
export interface ReportSubject {
  readonly report: GateReport;
  /** Missing for an exported state. Then the report has no network, port matrix or machine configurations. */
  readonly plan?: Plan;
  readonly made: Date;
}

export interface Section {
  readonly id: string;
  readonly title: string;
  readonly content: Content;
}

export const OWN_CHECKLIST =
  "The checklist is Palisade's own. It is not an industry standard or a certification. Policies evaluate the resources of this stack, not the running system or anything outside the stack.";

export function describePin({ requirements }: Pick<GateReport, "requirements">): string {
  return `The stack enforces Palisade's requirements of ${requirements}. This report attests none of a later version.`;
}

export const RESULT_NAMES: Readonly<Record<ItemResult, string>> = {
  failed: "failed",
  undecided: "undecided",
  open: "suppressed",
  lowered: "lowered",
  deferred: "not enforced",
  advice: "advice",
  unsupported: "not supported",
  "no-rule": "no rule yet",
  "no-subject": "not applicable",
  assumed: "assumed",
  evidence: "needs evidence",
  passed: "passed",
};

/** The same after a number, as in "2 with advice". */
export const COUNTED_NAMES: Readonly<Record<ItemResult, string>> = {
  ...RESULT_NAMES,
  lowered: "lowered in this environment",
  deferred: "newer than the pin",
  advice: "with advice",
  "no-rule": "without a rule yet",
  evidence: "waiting for evidence",
};

export function badge(result: ItemResult): Markup {
  return html`<span class="badge ${result}">${RESULT_NAMES[result]}</span>`;
}

/**
 * A table that a phone shows row by row. It needs explicit ARIA roles, because browsers stop treating it as a table when CSS changes its layout.
 *
 * @param groups Each group of rows has a heading, unless that is empty.
 */
export function table(
  kind: "checklist" | "reference",
  caption: string,
  heads: readonly string[],
  groups: readonly (readonly [heading: string, rows: readonly (readonly Content[])[]])[],
): Markup {
  return html`<table role="table" class="${kind}">
<caption><h3>${caption}</h3></caption>
<thead role="rowgroup"><tr role="row">${heads.map((head) => html`<th role="columnheader" scope="col">${head}</th>`)}</tr></thead>
${groups.map(
  ([heading, rows]) => html`<tbody role="rowgroup">
${
  heading === ""
    ? []
    : html`<tr role="row" class="heading"><th role="rowheader" scope="rowgroup" colspan="${heads.length}">${heading}</th></tr>
`
}${rows.map(
  (cells) => html`<tr role="row">${cells.map((cell, place) =>
    place === 0
      ? html`<th role="rowheader" scope="row">${cell}</th>`
      : html`<td role="cell" data-head="${heads[place] ?? ""}">${cell}</td>`,
  )}</tr>
`,
)}</tbody>
`,
)}</table>`;
}
