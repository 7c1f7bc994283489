/** The report as text for a terminal. */
import { resourceName } from "../exported-state";
import { renderVerdict, verdictLine } from "../render/verdict";
import { heading, WIDTH, wrapped } from "../terminal";
import type { Verdict } from "../verdict";
import { type Difference, knownText, loweredText, resourceCounts } from "./baseline";
import { describeImpact } from "./impact-text";
import type { GateReport } from "./report";
import { resourceChangeNames } from "./resource-changes";

export function gateText(
  report: GateReport,
  verdict: Verdict,
  {
    difference,
    disposable,
    passed,
  }: { readonly difference?: Difference | undefined; readonly disposable: boolean; readonly passed: boolean },
): string {
  return `${[
    heading(`Policies: ${report.stack} (${report.from}), ${Object.keys(report.resources).length} resources`),
    renderVerdict(verdict, "with-findings"),
    ...(difference === undefined ? [] : ["", differenceText(difference)]),
    "",
    verdictLine(`${report.stack}${knownText(passed, difference)}`, { ...verdict, passed }, disposable),
  ].join("\n")}\n`;
}

function differenceText(difference: Difference): string {
  const { fresh, worsened, known, fixed, accepted, lowered, flows, machines } = difference;
  const { sections, otherwise } = describeImpact(difference.impact, String);
  return [
    heading("Since the baseline"),
    ...sections.flatMap(({ title, lines }) => [
      `${title}:`,
      ...lines.map((line) => `  ${wrapped(line, WIDTH - 4).join("\n    ")}`),
    ]),
    ...wrapped(otherwise, WIDTH),
    `findings: ${fresh.length} new, ${worsened.length} worse, ${known.length} known, ${fixed.length} fixed`,
    `resources: ${resourceCounts(difference)}`,
    ...resourceChangeNames(difference.resources, String).map((name) => `  ${name}`),
    ...fresh.map(({ policy, urn }) => `  new    ${policy}: ${resourceName(urn)}`),
    ...worsened.map(({ policy, urn }) => `  worse  ${policy}: ${resourceName(urn)}`),
    ...fixed.map(({ policy, urn }) => `  fixed  ${policy}: ${resourceName(urn)}`),
    ...accepted.map(({ policy, urn }) => `  suppressed      ${policy}: ${resourceName(urn)}`),
    ...lowered.map((one) => `  less strict     ${one.policy}: ${loweredText(one)}`),
    ...(flows === undefined ? [] : [`reachability: ${flows.added.length} flows new, ${flows.removed.length} gone`]),
    ...(flows?.added ?? []).map((flow) => `  new    ${flow}`),
    ...(flows?.removed ?? []).map((flow) => `  gone   ${flow}`),
    ...(machines === undefined ? [] : [`machine configurations: ${machines.fields.length} fields differ`]),
    ...(machines?.added ?? []).map((node) => `  new    ${node}`),
    ...(machines?.removed ?? []).map((node) => `  gone   ${node}`),
    ...(machines?.fields ?? []).map(({ path, nodes }) => `  ${path} (${nodes.join(", ")})`),
  ].join("\n");
}
