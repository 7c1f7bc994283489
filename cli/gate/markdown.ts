/** The report as a comment for a pull request: the impact of the change, a table of findings and changes, and details that the reader can open. */

import { resourceName, typeOf } from "../exported-state";
import { describeNotEvaluated } from "../not-evaluated";
import { alikeFindings, worstFirst } from "../render/findings";
import { grouped } from "../../model/grouped";
import { type Difference, knownText, loweredText, resourceCounts } from "./baseline";
import { describeImpact } from "./impact-text";
import { failing, type GateReport, type ReportedFinding, tallyOf, tallyText } from "./report";
import { resourceChangeNames } from "./resource-changes";

/** Entries of a list in the details. The others are only counted. */
const SHOWN = 20;
/** Entries of a list in a row of the table. */
const NAMED = 3;

export function markdownComment(report: GateReport, difference: Difference | undefined, passed: boolean): string {
  const against = worstFirst(
    difference === undefined ? failing(report) : [...difference.fresh, ...difference.worsened],
  );
  const lines = [
    `### Palisade: ${report.stack} ${passed ? "passed" : "**failed**"}${knownText(passed, difference)}`,
    "",
    ...(difference === undefined ? [] : impactLines(difference)),
    ...listWarnings(report),
    "| | |",
    "|---|---|",
    `| policies | ${tallyText(tallyOf(report)).join(", ")} |`,
    ...(difference === undefined
      ? [
          ...(against.length === 0 ? [] : [row("findings", policyNames(against), "")]),
          `| resources | ${Object.keys(report.resources).length} |`,
        ]
      : changedRows(difference)),
    ...describeNotEvaluated(report.notEvaluated).map((sentence) => `| not evaluated | ${text(sentence)} |`),
    "",
    ...folded(
      `${against.length} ${difference === undefined ? "findings" : "new or worse findings"}`,
      findingLines(against),
    ),
    ...(difference === undefined ? [] : changedLists(difference)),
  ];
  return `${lines.join("\n").trimEnd()}\n`;
}

/** Not folded: a warning may be the only sign that an input means something else than its author thinks. */
function listWarnings({ warnings }: GateReport): readonly string[] {
  return warnings.length === 0 ? [] : ["**Warnings**", ...shorten(warnings.map((one) => `- ${text(one)}`)), ""];
}

function impactLines({ impact }: Difference): readonly string[] {
  const { sections, otherwise } = describeImpact(impact, code);
  return [
    ...sections.flatMap(({ title, lines }) => [`**${title}**`, ...lines.map((line) => `- ${line}`), ""]),
    ...(otherwise === "" ? [] : [otherwise, ""]),
  ];
}

function changedRows(difference: Difference): readonly string[] {
  const { fresh, worsened, known, fixed, flows, machines } = difference;
  const conceded = concededNames(difference);
  return [
    `| findings | ${fresh.length} new, ${worsened.length} worse, ${known.length} known, ${fixed.length} fixed${some(policyNames(worstFirst([...fresh, ...worsened])))} |`,
    ...(conceded.length === 0 ? [] : [row("newly suppressed or less strict", conceded, "")]),
    `| resources | ${resourceCounts(difference, some(resourceChangeNames(difference.resources, code)))} |`,
    ...(flows === undefined ? [] : [`| reachability | ${countFlows(flows)} |`]),
    ...(machines === undefined ? [] : [row("machine configurations", machineNames(machines), "the same")]),
  ];
}

/** A row with the first names, or with `nothing` if there are none. */
function row(title: string, names: readonly string[], nothing: string): string {
  return `| ${title} | ${names.length === 0 ? nothing : firstOf(names)} |`;
}

/** The first names after a count. */
function some(names: readonly string[]): string {
  return names.length === 0 ? "" : `: ${firstOf(names)}`;
}

function firstOf(names: readonly string[]): string {
  const rest = names.length - NAMED;
  const shown = [...names.slice(0, NAMED), ...(rest > 0 ? [`and ${rest} more`] : [])].join(", ");
  // In a table, "|" ends a cell even inside code.
  return shown.replaceAll("|", "\\|");
}

/** "`keys-must-rotate` on 6 resources". */
function policyNames(findings: readonly ReportedFinding[], verb = "on"): readonly string[] {
  return [...grouped(findings, ({ policy }) => policy)].map(([policy, own]) => {
    const names = [...new Set(own.map(({ urn }) => resourceName(urn)))];
    return `${code(policy)} ${verb} ${names.length === 1 ? code(names[0] ?? "") : `${names.length} resources`}`;
  });
}

/** What only passes because this change accepts it, lowers a policy or hides resources from one. */
function concededNames({ accepted, lowered }: Difference): readonly string[] {
  return [
    ...lowered.map((one) => `${code(one.policy)} ${loweredText(one)}`),
    ...policyNames(accepted, "suppressed on"),
  ];
}

function countFlows({ added, removed }: NonNullable<Difference["flows"]>): string {
  return added.length + removed.length === 0
    ? "the same flows"
    : `${added.length} flows added, ${removed.length} removed`;
}

function flowNames({ added, removed }: NonNullable<Difference["flows"]>): readonly string[] {
  const [former, current] = [removed, added].map((flows) => grouped(flows, (flow) => wayOf(flow).way));
  const isMoved = (flow: string) => [former, current].every((flows) => flows?.get(wayOf(flow).way)?.length === 1);
  return [
    ...added.map((flow) => {
      if (!isMoved(flow)) return `new ${code(flow)}`;
      const { way, addresses } = wayOf(flow);
      return `${code(way)} for ${code(addresses)} instead of ${code(wayOf(former?.get(way)?.[0] ?? "").addresses)}`;
    }),
    ...removed.filter((flow) => !isMoved(flow)).map((flow) => `gone ${code(flow)}`),
  ];
}

/** Separates a flow from its outside addresses. If only these differ, the comment shows the old and the new ones together. */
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

function changedLists(difference: Difference): readonly string[] {
  const { known, fixed, accepted, resources, flows, machines } = difference;
  const list = (names: readonly string[]) => (names.length <= NAMED ? [] : names.map((name) => `- ${name}`));
  return [
    ...folded("Newly suppressed findings and less strict policies", list(concededNames(difference))),
    ...folded(`${accepted.length} newly suppressed findings`, findingLines(accepted)),
    ...folded(`${known.length} known findings`, findingLines(known)),
    ...folded(
      `${fixed.length} fixed`,
      fixed.map(({ policy, urn }) => `- ${code(policy)} ${code(resourceName(urn))}`),
    ),
    ...folded("Flows that change", flows === undefined ? [] : flowNames(flows).map((name) => `- ${name}`)),
    ...folded("Machine configurations that change", list(machines === undefined ? [] : machineNames(machines))),
    ...folded("Resources that change", changedLines(resources)),
  ];
}

function changedLines({ added, changed, removed, properties }: Difference["resources"]): readonly string[] {
  const lines = (sign: string, urns: readonly string[]) =>
    urns.map((urn) => {
      const names = (properties[urn] ?? []).map(code).join(", ");
      return `- ${sign} ${code(resourceName(urn))} (${code(typeOf(urn))})${names === "" ? "" : `: ${names}`}`;
    });
  return [...lines("+", added), ...lines("~", changed), ...lines("-", removed)];
}

/** One line for all resources with the same finding. */
function findingLines(findings: readonly ReportedFinding[]): readonly string[] {
  return alikeFindings(findings).map(({ first, findings: group, what, names }) => {
    const { id, policy, outcome, remediation } = first;
    const rest = names.length > SHOWN ? ` and ${names.length - SHOWN} more` : "";
    const verb = outcome === "fail" ? "" : "could not be decided: ";
    const places = [...new Set(group.flatMap(({ source }) => (source ? [`${source.file}:${source.line}`] : [])))];
    const made =
      places.length === 0 ? "" : ` (${places.slice(0, NAMED).join(", ")}${places.length > NAMED ? ", ..." : ""})`;
    return `- **${id}** ${code(policy)} ${names.slice(0, SHOWN).map(code).join(", ")}${rest}: ${verb}${text(what)}${text(made)}. ${text(remediation)}`;
  });
}

function folded(title: string, lines: readonly string[]): readonly string[] {
  if (lines.length === 0) return [];
  return [`<details><summary>${title}</summary>`, "", ...shorten(lines), "", "</details>"];
}

function shorten(lines: readonly string[]): readonly string[] {
  const rest = lines.length - SHOWN;
  return rest > 0 ? [...lines.slice(0, SHOWN), `- and ${rest} more`] : lines;
}

/** Names in a stack may have characters that are special in Markdown or HTML. */
function code(value: string): string {
  return `\`${value.replaceAll("`", "'").replaceAll("\n", " ")}\``;
}

function text(value: string): string {
  return value
    .replace(/[\\`*_[\]<>|#]/g, "\\$&")
    .replaceAll("\n", " ")
    .replaceAll("@", "&#64;");
}
