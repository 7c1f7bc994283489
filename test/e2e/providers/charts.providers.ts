/** A team's chart on the real engine, with the real Kubernetes provider and Helm. */
import { execFileSync } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { PALISADE_ROOT } from "../../../cli/lib/root";
import { LOAD_PACK } from "../../rigs/engine/project";
import { createPodSpec } from "../../support/policy/kubernetes-fixture";
import { onEngine, removeStacks } from "../engine/engine-run";

/** No helm.v4.Chart: the provider that dev/tools/ builds has no components. */
const PROGRAM = `import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
const args = { chart: "./chart", namespace: "shop", valueYamlFiles: [new pulumi.asset.FileAsset("values.yaml")] };
const unreachable = new k8s.Provider("unreachable", { kubeconfig: "{}" });
new k8s.helm.v3.Release("release", args, { provider: unreachable });
`;

afterAll(removeStacks);

test("the pack renders a Release from the project's folder, with its values files", async () => {
  execFileSync(process.execPath, [join(PALISADE_ROOT, "dev", "tools", "build.mjs"), "helm"]);
  const helm = join(PALISADE_ROOT, ".palisade", "tools", "helm");
  const { stack } = await onEngine("staging", { real: ["kubernetes"] });
  const project = join(stack.folder, "project");
  const pod = { apiVersion: "v1", kind: "Pod", metadata: { name: "agent" }, spec: createPodSpec({ hostPID: true }) };
  const files = {
    "index.ts": PROGRAM,
    "values.yaml": "agent: true\n",
    "chart/Chart.yaml": "apiVersion: v2\nname: shop\nversion: 1.0.0\n",
    "chart/templates/pod.yaml": `{{ if .Values.agent }}\n${JSON.stringify(pod)}\n{{ end }}`,
    "policy/PulumiPolicy.yaml": "runtime:\n  name: nodejs\n  options:\n    typescript: false\n",
    "policy/package.json": '{"name":"policy","version":"1.0.0","main":"index.js"}',
    "policy/index.js": `${LOAD_PACK}.startPolicyPack(__dirname);`,
  };
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(project, name)), { recursive: true });
    writeFileSync(join(project, name), text);
  }
  const { log, printed } = await stack.preview({ policiesOf: project, variables: { PALISADE_HELM: helm } });

  expect(printed).toContain("Pod/agent.spec.hostPID must be false");
  expect(log.violations.filter(({ level }) => level === "mandatory")).toHaveLength(1);
});
