/**
 * Renders the compliance report as a single HTML page, without scripts or network requests. The page also works on
 * phones, in dark mode and on paper.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { PALISADE_ROOT } from "../../lib/root";
import { buildChecklistSection } from "./checklist-section";
import { buildEvidenceSection } from "./evidence-section";
import { buildChecklistResults } from "./items";
import { EscapedHtml, html } from "./markup";
import {
  buildAccessSection,
  buildHardeningSection,
  buildKubeBenchSection,
  buildNetworkSection,
  buildPortMatrixSection,
} from "./plan-sections";
import type { ComplianceReportInput } from "./section";
import { renderReportSummary } from "./summary";

export function renderReportPage(input: ComplianceReportInput): string {
  const { report, plan, access } = input;
  const groups = buildChecklistResults(report);
  const style = readFileSync(join(PALISADE_ROOT, "cli", "commands", "report", "page.css"), "utf8");
  const sections = [
    ...(access === undefined ? [] : [buildAccessSection(access)]),
    buildChecklistSection(groups),
    ...(plan === undefined
      ? []
      : [
          buildNetworkSection(plan),
          buildPortMatrixSection(plan),
          buildHardeningSection(plan),
          buildKubeBenchSection(plan),
        ]),
    buildEvidenceSection(groups),
  ];
  return html`<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">
<title>Palisade: report of ${report.stack}</title>
<style>
${new EscapedHtml(style)}</style>
</head>
<body>
${renderReportSummary(input, groups, sections)}
<main>
${sections.map(
  ({ id, title, content }) => html`<section id="${id}" aria-labelledby="${id}-title">
<h2 id="${id}-title">${title}</h2>
${content}
</section>
`,
)}</main>
</body>
</html>
`.text;
}
