/**
 * Renders the section of the HTML report about what users still have to prove: assumptions about the network, evidence
 * with its age limit, suppressed findings, and undecided items.
 */
import { describeAssumptions } from "../../../policy/assumptions";
import type { Evidence } from "../../../policy/checklist/evidence";
import { count } from "../../lib/render/findings";
import { type ReportedGroup, type ReportedItem, suppressionsOf } from "./items";
import { type Content, html, type Markup } from "./markup";
import { badge, type Section, table } from "./section";

export function proofSection(groups: readonly ReportedGroup[]): Section {
  const items = groups.flatMap((group) => group.items);
  return {
    id: "proof",
    title: "Evidence to provide",
    content: [listAssumed(items), evidenceTable(items), openTable(items), undecidedText(items)],
  };
}

function listAssumed(items: readonly ReportedItem[]): Content {
  const rows = items.flatMap(({ id, rules }) =>
    describeAssumptions(rules.flatMap(({ assumptions }) => assumptions)).map((text) => [id, text, badge("assumed")]),
  );
  if (rows.length === 0) return [];
  return table("checklist", "Assumptions about the network", ["Item", "Assumption", "Result"], [["", rows]]);
}

function evidenceTable(items: readonly ReportedItem[]): Content {
  const rows = items.flatMap(({ id, evidence }): readonly (readonly Content[])[] =>
    evidence === undefined ? [] : [[id, evidenceText(evidence), `within ${count(evidence.longestDays, "day")}`]],
  );
  return table("checklist", "Evidence that a stack does not have", ["Item", "Evidence", "Dated"], [["", rows]]);
}

function openTable(items: readonly ReportedItem[]): Content {
  const rows = items.flatMap(({ id, rules }) =>
    suppressionsOf(rules.flatMap(({ findings }) => findings)).map(({ reason, owner, expires }) => [
      id,
      `${reason} (${owner})`,
      expires ?? "permanent: declared public",
    ]),
  );
  if (rows.length === 0) return [];
  return table("checklist", "Suppressed findings", ["Item", "Reason", "Until"], [["", rows]]);
}

function undecidedText(items: readonly ReportedItem[]): Content {
  const undecided = items.filter(({ result }) => result === "undecided" || result === "no-rule");
  if (undecided.length === 0) return [];
  return html`<p>Undecided, or without a rule yet. Check these yourself: ${undecided.map(({ id }) => id).join(", ")}.</p>`;
}

/**
 * Renders a piece of required evidence, such as "Document: report on the last drill". The caller adds its age limit.
 */
export function evidenceText({ kind, what, command }: Evidence): Markup {
  const name = kind === "document" ? "Document" : "Run";
  return html`${name}: ${what}${command === undefined ? "" : html` (<code>${command}</code>)`}`;
}
