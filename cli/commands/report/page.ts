/**
 * Renders the compliance report as a single HTML page, without scripts or network requests. The page also works on
 * phones, in dark mode and on paper.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { ROOT } from "../../lib/root";
import { checklistSection } from "./checklist-section";
import { reportedGroups } from "./items";
import { html, Markup } from "./markup";
import { hardeningSection, kubeBenchSection, networkSection, portSection } from "./plan-sections";
import { proofSection } from "./proof-section";
import type { ReportSubject } from "./section";
import { summary } from "./summary";

export function reportPage(subject: ReportSubject): string {
  const { report, plan } = subject;
  const groups = reportedGroups(report);
  const style = readFileSync(join(ROOT, "cli", "commands", "report", "page.css"), "utf8");
  const sections = [
    checklistSection(groups),
    ...(plan === undefined
      ? []
      : [networkSection(plan), portSection(plan), hardeningSection(plan), kubeBenchSection(plan)]),
    proofSection(groups),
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
${new Markup(style)}</style>
</head>
<body>
${summary(subject, groups, sections)}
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
