/** Renders the gate's report as text for a terminal. */

import { visible } from "../../../config/read/visible-text";
import { resourceName } from "../../../model/state";
import type { Verdict } from "../../evaluate/verdict";
import { count } from "../../lib/render/findings";
import { renderVerdict, verdictLine } from "../../lib/render/verdict";
import { heading, paint, WIDTH, wrapped } from "../../lib/terminal";
import { type Difference, resourceCounts } from "./baseline";
import type { Style } from "./effect-text";
import type { GateReport } from "./report";
import { resourceChangeNames } from "./resource-changes";
import { type Summary, summarize } from "./summary";

const STYLE: Style = { code: visible, text: visible };

export function gateText(
  report: GateReport,
  verdict: Verdict,
  difference: Difference | undefined,
  disposable: boolean,
): string {
  const known =
    verdict.passed && difference?.known.length ? ` with ${count(difference.known.length, "known finding")}` : "";
  const rejected = difference?.impact.rejected.length ? " (the change cannot be deployed)" : "";
  return `${[
    heading(`Policies: ${report.stack} (${report.from}), ${Object.keys(report.resources).length} resources`),
    renderVerdict(verdict, "with-findings"),
    ...(difference === undefined ? [] : ["", differenceText(report, difference)]),
    "",
    verdictLine(`${report.stack}${known}${rejected}`, verdict, disposable),
  ].join("\n")}\n`;
}

/**
 * Renders the summary of a change for `preview --against`: the pull request comment without its collapsed details.
 * `against` is the name of the baseline.
 */
export function renderChange(
  report: GateReport,
  difference: Difference | undefined,
  passed: boolean,
  against: string,
): string {
  const summary = summarize(report, difference, STYLE);
  const [first = "", ...rest] = wrapped(
    `${passed ? "PASSED" : "FAILED"} ${report.stack} against ${visible(against)}${summary.remarks}`,
    WIDTH,
  );
  const headline = first.replace(/^\w+/, (word) => paint.bold((passed ? paint.green : paint.red)(word)));
  return `${[headline, ...rest, ...renderSummary(summary)].join("\n")}\n`;
}

function renderSummary({ sections, allClear }: Summary): readonly string[] {
  return [
    ...sections.flatMap(({ title, lines }) => [
      heading(title),
      ...lines.map((line) => `- ${wrapped(line, WIDTH - 2).join("\n  ")}`),
    ]),
    ...(allClear === "" ? [] : ["", ...wrapped(allClear, WIDTH)]),
  ];
}

function differenceText(report: GateReport, difference: Difference): string {
  const { fresh, worsened, known, fixed, flows, machines } = difference;
  const summary = summarize(report, difference, STYLE);
  return [
    heading(wrapped(`Since the baseline${summary.remarks}`, WIDTH).join("\n")),
    ...renderSummary(summary),
    "",
    `findings: ${fresh.length} new, ${worsened.length} worse, ${known.length} known, ${fixed.length} fixed`,
    ...fixed.map(({ policy, urn }) => `  fixed  ${policy}: ${resourceName(urn)}`),
    `resources: ${resourceCounts(difference)}`,
    ...resourceChangeNames(difference.resources).map((name) => `  ${name}`),
    ...(flows === undefined ? [] : [`reachability: ${flows.added.length} flows new, ${flows.removed.length} gone`]),
    ...(flows?.added ?? []).map((flow) => `  new    ${flow}`),
    ...(flows?.removed ?? []).map((flow) => `  gone   ${flow}`),
    ...(machines === undefined ? [] : [`machine configurations: ${machines.fields.length} fields differ`]),
    ...(machines?.added ?? []).map((node) => `  new    ${node}`),
    ...(machines?.removed ?? []).map((node) => `  gone   ${node}`),
    ...(machines?.fields ?? []).map(({ path, nodes }) => `  ${path} (${nodes.join(", ")})`),
  ].join("\n");
}
