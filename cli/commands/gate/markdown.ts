/** Renders the gate's report as a Markdown comment for a pull request: the summary, followed by collapsed details. */
import { grouped } from "../../../model/grouped";
import { resourceName, typeOf } from "../../../model/state";
import { describeAssumptions } from "../../../policy/assumptions";
import { describeNotEvaluated } from "../../evaluate/not-evaluated";
import { tallyOf, tallyText } from "../../evaluate/verdict";
import { type Difference, resourceCounts } from "./baseline";
import { listFirst, type Style } from "./effect-text";
import type { GateReport } from "./report";
import { describeFindings, type Section, summarize } from "./summary";

/** The most lines that the summary shows of a section. The collapsed details continue it. */
const MAX_SUMMARY_LINES = 10;
/** The most lines that the collapsed details show of a section. Further lines are only counted. */
const MAX_DETAIL_LINES = 40;

const STYLE: Style = { code, text };

export function markdownComment(report: GateReport, difference: Difference | undefined, passed: boolean): string {
  const { remarks, sections, allClear } = summarize(report, difference, STYLE);
  const overflow = sections.map(({ title, lines }) => ({
    title: `${title}, continued`,
    lines: lines.slice(MAX_SUMMARY_LINES),
  }));
  const details = [
    ...overflow,
    ...(difference === undefined ? [] : listDetails(report, difference)),
    { title: "Assumed", lines: describeAssumptions(report.assumptions).map(text) },
    { title: "Not evaluated", lines: describeNotEvaluated(report.notEvaluated).map(text) },
  ];
  const resources = difference === undefined ? Object.keys(report.resources).length : resourceCounts(difference);
  return `${[
    renderHeading(report.stack, `${passed ? "passed" : "**failed**"}${remarks}`, report.commit),
    "",
    ...sections.flatMap((section) => renderSection(section, MAX_SUMMARY_LINES)),
    ...(allClear === "" ? [] : [allClear, ""]),
    `<details><summary>${tallyText(tallyOf(report)).join(", ")}. Resources: ${resources}</summary>`,
    "",
    ...details.flatMap((section) => renderSection(section, MAX_DETAIL_LINES)),
    "</details>",
  ].join("\n")}\n`;
}

/** Renders the comment for a run in which the stack file, the program or the baseline could not be read. */
export function renderFailure(stack: string, message: string, commit: string | undefined): string {
  const block = message.split(/\r\n?|\n/).map((line) => `    ${line}`);
  return `${[renderHeading(stack, "**could not be evaluated**", commit), "", ...block].join("\n")}\n`;
}

/** Renders the comment's heading. The CI workflow finds its earlier comment by the heading's first words. */
function renderHeading(stack: string, result: string, commit: string | undefined): string {
  return `### Palisade: ${text(stack)} ${result}${commit === undefined ? "" : ` (${commit})`}`;
}

function renderSection({ title, lines }: Section, most: number): readonly string[] {
  if (lines.length === 0) return [];
  if (title === "Cost") return [`**${title}:** ${lines.join("; ")}`, ""];
  const rest = lines.length > most ? [`and ${lines.length - most} more`] : [];
  return [`**${title}**`, ...[...lines.slice(0, most), ...rest].map((line) => `- ${line}`), ""];
}

function listDetails(report: GateReport, difference: Difference): readonly Section[] {
  const { known, fixed, resources, flows, machines, warnings } = difference;
  return [
    { title: "Known findings", lines: describeFindings(known, STYLE) },
    { title: "Known warnings", lines: report.warnings.filter((one) => !warnings.includes(one)).map(text) },
    { title: "Fixed", lines: fixed.map(({ policy, urn }) => `${code(policy)} ${code(resourceName(urn))}`) },
    { title: "Flows", lines: flows === undefined ? [] : flowNames(flows) },
    { title: "Machine configurations", lines: machines === undefined ? [] : machineNames(machines) },
    { title: "Resources", lines: changedLines(resources) },
  ];
}

/**
 * Lists the new and removed flows. If only a flow's outside addresses changed, one line shows the new and the old ones.
 */
function flowNames({ added, removed }: NonNullable<Difference["flows"]>): readonly string[] {
  const former = grouped(removed, (flow) => wayOf(flow).way);
  const current = grouped(added, (flow) => wayOf(flow).way);
  const isMoved = (flow: string) => [former, current].every((flows) => flows.get(wayOf(flow).way)?.length === 1);
  return [
    ...added.map((flow) => {
      if (!isMoved(flow)) return `new ${code(flow)}`;
      const { way, addresses } = wayOf(flow);
      const formerAddresses = wayOf(former.get(way)?.[0] ?? "").addresses;
      return `${code(way)} for ${code(addresses)} instead of ${code(formerAddresses)}`;
    }),
    ...removed.filter((flow) => !isMoved(flow)).map((flow) => `gone ${code(flow)}`),
  ];
}

/** Splits the text of a flow into its route and its addresses outside the VPC. */
function wayOf(flow: string): { readonly way: string; readonly addresses: string } {
  const [, way = flow, addresses = ""] = /^(.+) for (.+)$/.exec(flow) ?? [];
  return { way, addresses };
}

function machineNames({ added, removed, fields }: NonNullable<Difference["machines"]>): readonly string[] {
  return [
    ...added.map((node) => `new ${code(node)}`),
    ...removed.map((node) => `gone ${code(node)}`),
    ...fields.map(({ path, nodes }) => `${code(path)} on ${nodes.length === 1 ? nodes[0] : `${nodes.length} nodes`}`),
  ];
}

function changedLines({ added, changed, removed, properties }: Difference["resources"]): readonly string[] {
  const lines = (sign: string, urns: readonly string[]) =>
    urns.map((urn) => {
      const names = listFirst((properties[urn] ?? []).map(code));
      return `${sign} ${code(resourceName(urn))} (${code(typeOf(urn))})${names === "" ? "" : `: ${names}`}`;
    });
  return [...lines("removed", removed), ...lines("changed", changed), ...lines("added", added)];
}

/**
 * Formats a value as inline code, because names in a stack may contain characters that are special in Markdown or HTML.
 */
function code(value: string): string {
  return `\`${value.replaceAll("`", "'").replaceAll(/[\r\n]/g, " ")}\``;
}

/** Escapes a value so that GitHub shows it as plain text on one line. */
function text(value: string): string {
  return (
    value
      .replace(/[\\`*_[\]<>|#~&$]/g, "\\$&")
      .replaceAll(/[\r\n]/g, " ")
      // A zero-width space breaks up mentions, issue references and URLs, which GitHub detects even after it has
      // decoded escapes.
      .replace(/@|#(?=\d)|:(?=\/\/)|www(?=\.)/g, "$&&#8203;")
  );
}
