/** A chart in the place of Falco's, whose pods print an error and exit. The real Falco would probe the host's kernel. */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { stringify } from "yaml";
import { FALCO_ADD_ON } from "../../../model/add-ons/falco";
import { PROBE } from "./add-on-images";

export const FALCO_ERROR = "Error: this mock of Falco never starts";

/** Writes the chart below `parent`, and returns its folder. The name, label and probe are as in Falco's chart. */
export function writeCrashingFalcoChart(parent: string): string {
  const { name, version } = FALCO_ADD_ON.chart;
  const labels = { "app.kubernetes.io/name": name };
  const container = {
    name,
    image: PROBE,
    command: ["/bin/sh", "-c", `echo '${FALCO_ERROR}' >&2; exit 1`],
    readinessProbe: { httpGet: { path: "/healthz", port: 8765 } },
  };
  const spec = { automountServiceAccountToken: false, tolerations: [{ operator: "Exists" }], containers: [container] };
  const daemonSet = {
    apiVersion: "apps/v1",
    kind: "DaemonSet",
    metadata: { name, namespace: "kube-system" },
    spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec } },
  };
  const folder = join(parent, name);
  mkdirSync(join(folder, "templates"), { recursive: true });
  writeFileSync(join(folder, "Chart.yaml"), stringify({ apiVersion: "v2", name, version }));
  writeFileSync(join(folder, "templates", "daemonset.yaml"), stringify(daemonSet, { aliasDuplicateObjects: false }));
  return folder;
}
