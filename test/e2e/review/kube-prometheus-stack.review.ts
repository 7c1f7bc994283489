/**
 * examples/monitoring with the real chart. PALISADE_CHARTS=<folder> takes it unpacked, with its subcharts, in place of a
 * download.
 */
import { execFileSync, spawnSync } from "node:child_process";
import { cpSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { parse, parseAllDocuments } from "yaml";
import { checkedEnvironment } from "../../../cli/lib/environment";
import { ROOT } from "../../../cli/lib/root";
import { readStackFile } from "../../../config/read/stack-file";
import { copyExample, PALISADE } from "../../../dev/example-project";
import { findPort } from "../../../model/network/ports";
import { at, listOf, type Value } from "../../../policy/stack/value";

const CHART = "kube-prometheus-stack";
const VERSION = "88.5.3";
const REPOSITORY = "https://prometheus-community.github.io/helm-charts";
const helm = process.env["PALISADE_HELM"] ?? join(ROOT, ".palisade", "tools", "helm");
const project = copyExample("monitoring");
const chart = join(project, "charts", CHART);
const options = {
  cwd: project,
  encoding: "utf8",
  maxBuffer: 2 ** 26,
  env: { ...process.env, PALISADE_HELM: helm },
} as const;
const { config } = checkedEnvironment(readStackFile(project, "dev"));

let objects: readonly Value[];

const listKind = (kind: string): readonly Value[] => objects.filter((object) => at(object, "kind") === kind);
const hasLabels = (object: Value, selector: Value | undefined): boolean =>
  Object.entries(at(selector, "matchLabels") ?? {}).every(
    ([key, value]) => at(object, "metadata", "labels", key) === value,
  );

/** The scheme, port and pods of each target that a ServiceMonitor has in kube-system. */
function listTargets(monitor: Value): readonly string[] {
  if (!listOf(at(monitor, "spec", "namespaceSelector", "matchNames")).includes("kube-system")) return [];
  const services = listKind("Service").filter(
    (service) =>
      at(service, "metadata", "namespace") === "kube-system" && hasLabels(service, at(monitor, "spec", "selector")),
  );
  return services.flatMap((service) =>
    listOf(at(monitor, "spec", "endpoints")).map((endpoint) => {
      const port = listOf(at(service, "spec", "ports")).find((one) => at(one, "name") === at(endpoint, "port"));
      const token = at(endpoint, "bearerTokenFile") === undefined ? "" : " with a token";
      const [pods] = Object.values(at(service, "spec", "selector") ?? {}).slice(-1);
      return `${String(at(endpoint, "scheme") ?? "http")} ${String(at(port, "targetPort"))} of ${pods}${token}`;
    }),
  );
}

beforeAll(() => {
  const unpacked = process.env["PALISADE_CHARTS"];
  const pull = ["pull", CHART, "--repo", REPOSITORY, "--version", VERSION, "--untar", "--untardir", "charts"];
  if (unpacked === undefined) execFileSync(helm, pull, options);
  else cpSync(resolve(unpacked, CHART), chart, { recursive: true });
  const flags = ["--namespace=monitoring", "--values=values.yaml", `--kube-version=${config.kubernetes.version}`];
  objects = parseAllDocuments(execFileSync(helm, ["template", "monitoring", chart, ...flags], options))
    .map((document) => document.toJSON() as Value)
    .flatMap((object) => (at(object, "kind") === "List" ? listOf(at(object, "items")) : [object]));
}, 300_000);
afterAll(() => rmSync(project, { recursive: true }));

test("the chart has the version that the example names", () => {
  expect(parse(readFileSync(join(chart, "Chart.yaml"), "utf8"))).toMatchObject({ version: VERSION });
  for (const file of ["index.ts", "values.yaml"]) expect(readFileSync(join(project, file), "utf8")).toContain(VERSION);
});

test("passes the gate without a suppression", () => {
  const { stdout, stderr } = spawnSync(process.execPath, [...PALISADE, "gate"], options);
  expect(stdout + stderr).toMatch(/^PASSED dev/m);
}, 600_000);

test("Prometheus is the scraper, and selects every monitor", () => {
  const [prometheus = null] = listKind("Prometheus");
  const { namespace, serviceAccount } = config.applications.scraper ?? {};
  expect(prometheus).toMatchObject({ metadata: { namespace }, spec: { serviceAccountName: serviceAccount } });
  for (const [kind, selector] of [
    ["ServiceMonitor", "serviceMonitorSelector"],
    ["PodMonitor", "podMonitorSelector"],
  ] as const) {
    for (const monitor of listKind(kind)) {
      expect(at(monitor, "metadata", "namespace")).toBe(namespace);
      expect(hasLabels(monitor, at(prometheus, "spec", selector))).toBe(true);
    }
  }
});

// Talos gives its static pods the label k8s-app, in 1.13 and 1.14.
test("the monitors lead to the ports that the port matrix opens", () => {
  expect(listKind("ServiceMonitor").flatMap(listTargets).toSorted()).toEqual([
    `http ${findPort("etcd-metrics")} of kube-controller-manager`,
    "http 9153 of kube-dns",
    `https ${findPort("controller-manager")} of kube-controller-manager with a token`,
    `https ${findPort("scheduler")} of kube-scheduler with a token`,
  ]);
  const selector = { matchLabels: { "app.kubernetes.io/part-of": "cilium" } };
  expect(listKind("PodMonitor")).toMatchObject([{ spec: { selector, podMetricsEndpoints: [{ port: "prometheus" }] } }]);
});

test("the node exporter needs only the suppression that the values name", () => {
  const file = join(project, "values.yaml");
  writeFileSync(file, readFileSync(file, "utf8").replace("nodeExporter: { enabled: false }", ""));
  const { stdout } = spawnSync(process.execPath, [...PALISADE, "preview", "dev", "--json"], options);
  const { findings } = JSON.parse(stdout) as { findings: readonly { policy: string; urn: string }[] };
  const ofChart = findings.filter(({ urn }) => urn.includes("helm.sh/v3:Release"));
  expect([...new Set(ofChart.map(({ policy, urn }) => `${policy} ${urn.split("/").at(-1)}`))]).toEqual([
    "workloads-must-meet-the-restricted-standard monitoring-prometheus-node-exporter",
  ]);
}, 600_000);
