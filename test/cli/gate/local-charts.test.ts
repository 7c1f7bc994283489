/**
 * What the gate says about edits of a local chart. A script stands in for Helm, and prints the chart's files as they
 * are. test/e2e/lab/local-charts.lab.ts compares the comment with what the real provider deploys.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { GateReport } from "../../../cli/review/report";
import { HELM_CHART_TYPE, HELM_RELEASE_TYPE } from "../../../policy/kubernetes/helm-render";
import type { FixtureProperties } from "../../support/policy/fixture";
import { EDITED_CHART, FIRST_CHART, type OwnChart, renderComment, SKIPPED_HEADLINE, writeOwnChart } from "./own-chart";
import { CLUSTER_PROVIDER, createClusterResource, reportOf, splitComment } from "./reports";

const folder = mkdtempSync(join(tmpdir(), "palisade-chart-"));
const chart = join(folder, "chart");
const HELM = `#!/bin/sh
cat >/dev/null
for chart; do :; done
if [ "$1" = show ]; then cat "$chart/Chart.yaml"; else cat "$chart/templates/all.yaml"; fi
`;

beforeAll(() => {
  writeFileSync(join(folder, "helm"), HELM, { mode: 0o755 });
  process.env["PALISADE_HELM"] = join(folder, "helm");
});

afterAll(() => {
  delete process.env["PALISADE_HELM"];
  rmSync(folder, { recursive: true });
});

function report(inputs: FixtureProperties = {}, options: object = {}, type = HELM_RELEASE_TYPE): GateReport {
  const release = createClusterResource(type, "shop", { chart, namespace: "shop", ...inputs }, options);
  return reportOf([CLUSTER_PROVIDER, release]);
}

function reportChart(files: OwnChart, ...rest: Parameters<typeof report>): GateReport {
  writeOwnChart(chart, files);
  return report(...rest);
}

const RAISED_CHART = { ...EDITED_CHART, version: "0.1.1" };

it("rejects an edit under the same version, and still lists the access that it would change", () => {
  const { shown } = splitComment(renderComment(reportChart(FIRST_CHART), reportChart(EDITED_CHART)));
  expect(shown).toContain(SKIPPED_HEADLINE);
  expect(shown).toMatch(/- Release `shop`: up won't deploy .* Raise version in Chart\.yaml/);
  expect(shown).toContain('acceptedChanges: { "shop": REASON }');
  expect(shown).toMatch(/^- RoleBinding .*removed/m);
  expect(shown).not.toMatch(/may fail|bootstrap|local files/);
});

it.each<[string, () => readonly [object, GateReport]]>([
  [
    "the input version, which the provider overwrites",
    () => [reportChart(FIRST_CHART, { version: "0.1.0" }), reportChart(EDITED_CHART, { version: "0.1.1" })],
  ],
  ["an option", () => [reportChart(FIRST_CHART), reportChart(EDITED_CHART, {}, { retainOnDelete: true })]],
  [
    "an ignored input",
    () => [reportChart(FIRST_CHART), reportChart(EDITED_CHART, { timeout: 9 }, { ignoreChanges: ["timeout"] })],
  ],
  [
    "a chart that is not rendered",
    () => [reportChart(FIRST_CHART, { postrender: "a" }), reportChart(EDITED_CHART, { postrender: "a" })],
  ],
])("still rejects it with %s", (_, create) => {
  expect(renderComment(...create())).toContain(SKIPPED_HEADLINE);
});

it.each<[string, () => readonly [object, GateReport]]>([
  ["a new version", () => [reportChart(FIRST_CHART), reportChart(RAISED_CHART)]],
  [
    "a new version, and a baseline that lacks the old one",
    () => [
      JSON.parse(JSON.stringify(reportChart(FIRST_CHART)).replace('"version":"0.1.0",', "")),
      reportChart(RAISED_CHART),
    ],
  ],
  ["new values", () => [reportChart(FIRST_CHART), reportChart(EDITED_CHART, { values: { a: 1 } })]],
  [
    "a Chart resource",
    () => [reportChart(FIRST_CHART, {}, {}, HELM_CHART_TYPE), reportChart(EDITED_CHART, {}, {}, HELM_CHART_TYPE)],
  ],
])("announces the edit, in the release's namespace, with %s", (_, create) => {
  const comment = renderComment(...create());
  expect(comment).toMatch(/^- RoleBinding .*removed.*Group contractors gets view in shop/m);
  expect(comment).not.toMatch(/won't deploy|cannot be deployed|in default/);
});

it("sees no change in other line endings", () => {
  const before = reportChart(FIRST_CHART);
  for (const file of [join(chart, "Chart.yaml"), join(chart, "templates", "all.yaml")]) {
    writeFileSync(file, readFileSync(file, "utf8").replaceAll("\n", "\r\n"));
  }
  expect(renderComment(before, report())).toContain("0 added, 0 changed, 0 removed");
});

it("sees no change if only the baseline lacks the chart's version", () => {
  const now = reportChart(FIRST_CHART);
  const older = JSON.stringify(now).replace('"version":"0.1.0",', "");
  expect(older).not.toContain("0.1.0");
  expect(renderComment(JSON.parse(older), now)).toContain("0 added, 0 changed, 0 removed");
});
