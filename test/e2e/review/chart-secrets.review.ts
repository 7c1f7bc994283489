/** Pulumi secrets that a team's chart, rendered by the real Helm, copies into objects whose content is logged. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { StateBackend } from "../../../cli/backend/backend";
import { selectNewFindings } from "../../../cli/commands/up/deployed-leaks";
import { listOfflineFindings } from "../../../cli/commands/up/offline-findings";
import type { PulumiStateForPolicies } from "../../../cli/evaluate/evaluator";
import { PALISADE_ROOT } from "../../../cli/lib/root";
import { PULUMI_SECRET_SIGNATURE, PULUMI_SIGNATURE_KEY, UNKNOWN_VALUE_MARKER } from "../../../cli/offline/deployment";
import { HELM_CHART_TYPE, HELM_RELEASE_TYPE } from "../../../policy/kubernetes/helm-render";

process.env["PALISADE_HELM"] ??= join(PALISADE_ROOT, ".palisade", "tools", "helm");

const folder = mkdtempSync(join(tmpdir(), "palisade-chart-secrets-"));
const chart = join(folder, "chart");
const TEMPLATE = `apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ .Values.name | default .Release.Name }}
  annotations: { checksum: {{ .Values.stored | default "" | sha256sum | quote }} }
spec:
  template:
    spec:
      containers:
        - name: worker
          image: postgres
          env:
            - { name: DSN, value: {{ .Values.dsn | default "none" | quote }} }
            - { name: URL, value: "https://{{ .Values.query | default "none" | urlquery }}" }
            - { name: ENCODED, value: {{ .Values.encoded | default "none" | b64enc | quote }} }
          args: {{ .Values.args | default list | toJson }}
{{- if and .Values.key (not (hasPrefix "made" .Values.key)) }}{{ fail "wrong key" }}{{ end }}
---
apiVersion: v1
kind: Secret
metadata: { name: worker }
stringData: { stored: {{ .Values.stored | default "" | quote }} }
`;
const PULUMI = `#!/bin/sh\nif [ "$1" = config ]; then echo {}; else cat ${folder}/state.json; fi\n`;

beforeAll(() => {
  mkdirSync(join(chart, "templates"), { recursive: true });
  writeFileSync(join(chart, "Chart.yaml"), "apiVersion: v2\nname: worker\nversion: 1.0.0\n");
  writeFileSync(join(chart, "templates", "all.yaml"), TEMPLATE);
  writeFileSync(join(folder, "pulumi"), PULUMI, { mode: 0o755 });
});
afterAll(() => rmSync(folder, { recursive: true }));

const mark = (value: unknown): object => ({ [PULUMI_SIGNATURE_KEY]: PULUMI_SECRET_SIGNATURE, value });
const SECRET = mark("made-up/value&");

function createResource(types: string, name: string, inputs: object, rest: object = {}): object {
  return { urn: `urn:pulumi:prod::p::${types}::${name}`, type: types.split("$").at(-1), inputs, outputs: {}, ...rest };
}

function createState(...resources: readonly object[]): PulumiStateForPolicies {
  const outputs = { disabledProtections: [] };
  const environment = createResource("palisade:index:Environment", "environment", {}, { outputs });
  return { deployment: { resources: [environment, ...resources] } } as PulumiStateForPolicies;
}

const createChart = (type: string, inputs: object, rest?: object): object =>
  createResource(type, "worker", { chart, namespace: "shop", ...inputs }, rest);

describe.each([HELM_RELEASE_TYPE, HELM_CHART_TYPE])("%s", (type) => {
  it.each<[string, object, readonly string[]]>([
    ["a secret in a variable", { values: { dsn: SECRET } }, ["env.0.value"]],
    ["a secret in an argument", { values: { args: ["--requirepass", SECRET] } }, ["args.1"]],
    ["encoded secrets", { values: { query: SECRET, encoded: SECRET } }, ["env.1.value", "env.2.value"]],
    ["an encrypted key", { values: { dsn: mark("[secret]") } }, ["env.0.value"]],
    ["an encrypted key that is read as a plain value", { values: { dsn: "a:[secret]@b" } }, ["env.0.value"]],
    ["a secret that is unknown", { values: { dsn: mark(UNKNOWN_VALUE_MARKER) } }, ["env.0.value"]],
    ["values that are one secret", { values: mark({ dsn: "made-up-value", args: ["-v"] }) }, ["env.0.value"]],
    ["a secret file", { valueYamlFiles: [mark({ text: "dsn: made-up-value" })] }, ["env.0.value"]],
    ["a secret name", { values: { name: mark("made-up-name") } }, ["metadata.name"]],
    ["a chart that rejects the stand-in", { values: { key: SECRET } }, ["other secret values"]],
    ["a secret in a Secret, with its checksum", { values: { stored: SECRET, dsn: "plain-text" } }, []],
    ["a secret that equals a plain text", { values: { stored: mark("postgres"), dsn: "postgres" } }, []],
    ["an unknown value beside a secret", { values: { stored: mark("[secret]"), dsn: UNKNOWN_VALUE_MARKER } }, []],
  ])("has the findings of %s, and shows no secret", (_, inputs, fields) => {
    const findings = listOfflineFindings("prod", createState(createChart(type, inputs)));
    expect(findings.map(({ message }) => message)).toEqual(fields.map((field) => expect.stringContaining(field)));
    expect(JSON.stringify(findings)).not.toContain("made-up");
  });
});

describe("up", () => {
  const DEPLOYED = { custom: true, created: "2027-01-05T00:00:00Z" };

  async function listNewFields(type: string, values: object, ...deployed: readonly object[]): Promise<unknown> {
    writeFileSync(join(folder, "state.json"), JSON.stringify({ version: 3, ...createState(...deployed) }));
    const findings = listOfflineFindings("prod", createState(createChart(type, { values })));
    const backend = { stack: "prod", buildEnv: async () => ({ PATH: `${folder}:${process.env["PATH"]}` }) };
    const program = { findings, chartSecrets: ["made-up/value&"], plainTexts: ["--requirepass"] };
    const fresh = await selectNewFindings("prod", program, backend as unknown as StateBackend);
    return fresh.map(({ message }) => /(?:env|args)\.\d/.exec(message)?.[0]);
  }

  it.each([
    ["1.0.0", ["env.0"]],
    ["0.9.0", ["env.0", "args.1"]],
  ])("knows the leaks of a Release only from the same chart, got version %s", async (version, fields) => {
    // The provider generates the name, and marks the whole list.
    const inputs = { name: "worker-0a1b2c3d", version, values: { args: mark(["--requirepass", "made-up-old"]) } };
    const values = { dsn: SECRET, args: ["--requirepass", SECRET] };
    const release = createChart(HELM_RELEASE_TYPE, inputs, DEPLOYED);
    expect(await listNewFields(HELM_RELEASE_TYPE, values, release)).toEqual(fields);
    expect(listOfflineFindings("prod", createState(release))).toEqual([]);
  });

  it("knows the leaks of a Chart from its objects, which have no marks", async () => {
    const containers = [{ name: "worker", env: [{ name: "DSN", value: "made-up/value&" }], args: ["-v"] }];
    const inputs = { metadata: { name: "worker", namespace: "shop" }, spec: { template: { spec: { containers } } } };
    const rest = { ...DEPLOYED, parent: `urn:pulumi:prod::p::${HELM_CHART_TYPE}::worker` };
    const child = createResource(
      `${HELM_CHART_TYPE}$kubernetes:apps/v1:Deployment`,
      "worker:shop/worker",
      inputs,
      rest,
    );
    const deployed = [createResource(HELM_CHART_TYPE, "worker", {}), child];
    expect(await listNewFields(HELM_CHART_TYPE, { dsn: SECRET, args: [SECRET] }, ...deployed)).toEqual(["args.0"]);
  });
});
