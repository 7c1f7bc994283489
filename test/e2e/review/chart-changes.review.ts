/** What the gate says about a change of a team's chart, which the real Helm renders. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { differenceOf, readBaseline } from "../../../cli/commands/gate/baseline";
import { markdownComment } from "../../../cli/commands/gate/markdown";
import type { GateReport } from "../../../cli/commands/gate/report";
import { ROOT } from "../../../cli/lib/root";
import { SECRET_SIGNATURE, SIGNATURE_KEY } from "../../../cli/offline/deployment";
import { HELM_RELEASE } from "../../../policy/kubernetes/helm-render";
import { reportOf } from "../../cli/gate/reports";
import { type Inputs, resource } from "../../support/policy/fixture";

process.env["PALISADE_HELM"] ??= join(ROOT, ".palisade", "tools", "helm");

const chart = mkdtempSync(join(tmpdir(), "palisade-chart-"));
afterAll(() => rmSync(chart, { recursive: true }));

const claim = (metadata: string, spec = "") =>
  `apiVersion: v1\nkind: PersistentVolumeClaim\nmetadata: { ${metadata} }\nspec: { ${spec} }`;
const WEB = "apiVersion: apps/v1\nkind: Deployment\nmetadata: { name: web }\nspec: { replicas: {{ .Values.n }} }";

function render(template: string, inputs: Inputs = {}): GateReport {
  mkdirSync(join(chart, "templates"), { recursive: true });
  writeFileSync(join(chart, "Chart.yaml"), "apiVersion: v2\nname: shop\nversion: 1.0.0\n");
  writeFileSync(join(chart, "templates", "all.yaml"), template);
  return reportOf([{ ...resource(HELM_RELEASE, "shop", { chart, ...inputs }), custom: true }]);
}

function comment(before: object, now: GateReport): string {
  const baseline = readBaseline(JSON.stringify(before), "test");
  if ("wrong" in baseline) throw new Error(baseline.wrong);
  return markdownComment(now, differenceOf(now, baseline), true);
}

it("a renamed PVC is deleted, unless Helm keeps it", () => {
  const now = render(claim("name: b"));
  expect(comment(render(claim("name: a")), now)).toContain(
    "**Data**\n- PersistentVolumeClaim `shop:default/a`: deleted",
  );
  const kept = render(claim("name: a, annotations: { helm.sh/resource-policy: keep }"));
  expect(comment(kept, now)).toContain("the data stays");
});

it("an immutable field may fail the upgrade", () => {
  const using = (name: string) => render(claim("name: a", `storageClassName: ${name}`));
  expect(comment(using("a"), using("b"))).toContain("a → b): Helm doesn't replace objects");
});

it("new values show as what they change", () => {
  const text = comment(render(WEB, { values: { n: 2 } }), render(WEB, { values: { n: 3 } }));
  expect(text).toContain("`spec.replicas` 2 → 3");
  expect(text).not.toContain("**Data**");
});

it("a secret that a template copies stays out of the report", () => {
  const report = render(`${WEB}\n---\n${claim("name: a{{ .Values.n }}")}`, {
    values: { n: { [SIGNATURE_KEY]: SECRET_SIGNATURE, plaintext: '"987654321"' } },
  });
  expect(JSON.stringify(report.charts)).toContain("default/web");
  expect(JSON.stringify(report)).not.toContain("987654321");
});

it("random values of an unchanged chart are no change", () => {
  const template = claim("name: a", "volumeName: {{ randAlpha 16 }}");
  expect(comment(render(template), render(template))).toContain("0 added, 0 changed, 0 removed");
});

it("a chart that one side has not rendered may hold data", () => {
  const before = render(claim("name: a"));
  expect(comment(before, render('{{ fail "no" }}'))).toMatch(/may hold data[\s\S]*0 added, 1 changed, 0 removed/);
  expect(comment({ ...before, charts: undefined }, before)).toMatch(/files of shop[\s\S]*0 added, 0 changed/);
});

it("a generated Secret, a version label and a new API version raise no alarm", () => {
  const release = (n: number) =>
    render(
      [
        "apiVersion: v1\nkind: Secret\nmetadata: { name: a }\ndata: { a: {{ randAlpha 16 }} }",
        `apiVersion: rbac.authorization.k8s.io/v1\nkind: Role\nmetadata: { name: a, labels: { helm.sh/chart: a-${n} } }`,
        `apiVersion: example.com/v${n}\nkind: Store\nmetadata: { name: a }`,
      ].join("\n---\n"),
    );
  expect(comment(release(1), release(2))).not.toMatch(/\*\*(?:Data|Access)/);
});

it("a version label in an immutable field may fail the upgrade", () => {
  const release = (n: number) =>
    render(WEB.replace(/replicas.*/, `selector: { matchLabels: { helm.sh/chart: a-${n} } } }`));
  expect(comment(release(1), release(2))).toContain("Helm doesn't replace objects");
});

it("the namespace of createNamespace is not deleted with the option", () => {
  const release = (createNamespace: boolean) => render(claim("name: a"), { namespace: "shop", createNamespace });
  expect(comment(release(true), release(false))).not.toContain("**Data**");
});
