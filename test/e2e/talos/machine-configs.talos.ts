/** Palisade's configurations before Talos' own loader and validator: every golden, and every node of generated environments. */

import { readFileSync } from "node:fs";
import { join } from "node:path";
import fc from "fast-check";
import { checkConfig } from "../../../config/read/check";
import { buildMachineConfigDocuments, renderMachineConfig } from "../../../model/machine/documents";
import {
  type ControlPlaneOrWorkerMachinePlan,
  listAllMachinePlans,
  type MachinePlan,
} from "../../../model/machine/plan";
import { buildPlan, planProblems } from "../../../model/plan";
import { renderCanonicalDocuments, renderYamlDocuments } from "../../../model/user-data";
import type { SecretsBundle } from "../../../pki/bundle";
import { generateSecretsBundle } from "../../../pki/new-bundle";
import { environmentNameArbitrary, toFlatConfigMap, validConfigArbitrary } from "../../support/config/arbitrary";
import {
  createConfigWithClaim,
  createMinimalConfig,
  planMachinesForConfig,
} from "../../support/model/machine/clusters";
import { GOLDEN_FOLDER, type GoldenMachineConfig, listGoldenMachineConfigs } from "../../support/model/machine/goldens";
import { fillInSecrets } from "./golden-secrets";
import { CONTRACTS, type Contract, RUNS, runValidatorBatch, talosctl } from "./validator";

const ENVIRONMENTS = 100 * RUNS;

let bundle: SecretsBundle;

beforeAll(async () => {
  bundle = await generateSecretsBundle(new Date());
});

function contractOf({ cluster }: MachinePlan): Contract {
  return cluster.contract;
}

const machineType = (node: ControlPlaneOrWorkerMachinePlan) => (node.role === "worker" ? "worker" : "controlplane");
const VALID_ANSWER = { error: null, warnings: [], complete: true };

describe("goldens", () => {
  const all = listGoldenMachineConfigs();

  it.each(all.map((golden) => [golden.file, golden] as const))(
    "%s is accepted, strictly, for a cloud",
    (file, golden) => {
      const text = fillInSecrets(readFileSync(join(GOLDEN_FOLDER, file), "utf8"), bundle);
      expect(text === renderMachineConfig(golden.machines.cluster, golden.node, bundle)).toBe(true);
      const [answer] = runValidatorBatch(contractOf(golden.machines), [{ op: "validate", config: text }]);
      expect(answer).toEqual({ ...VALID_ANSWER, machineType: machineType(golden.node) });
    },
  );

  it.each(
    all.filter(({ machines }) => contractOf(machines) === "1.13").map((golden) => [golden.file, golden] as const),
  )("%s is accepted by talosctl validate --strict -m cloud", (_, { machines, node }: GoldenMachineConfig) => {
    const input = renderMachineConfig(machines.cluster, node, bundle);
    const { code, stdout } = talosctl(["validate", "--strict", "-m", "cloud", "-c", "/dev/stdin"], { input });
    expect({ code, stdout }).toEqual({ code: 0, stdout: expect.stringContaining("is valid for cloud mode") });
    const invalid = `${input}---\napiVersion: v1alpha1\nkind: HostnameConfig\nauto: stable\n`;
    expect(talosctl(["validate", "--strict", "-m", "cloud", "-c", "/dev/stdin"], { input: invalid }).code).toBe(1);
  });

  it.each(all.filter(({ node }) => node.role === "worker"))("$file is accepted as user data", ({ machines, node }) => {
    const config = renderCanonicalDocuments(buildMachineConfigDocuments(machines.cluster, node, bundle));
    expect(runValidatorBatch(contractOf(machines), [{ op: "validate", config }])).toEqual([
      { ...VALID_ANSWER, machineType: "worker" },
    ]);
  });

  it("are rejected after a change that makes them invalid", () => {
    const [golden] = all;
    if (golden === undefined) throw new Error("no golden");
    const documents = buildMachineConfigDocuments(golden.machines.cluster, golden.node, bundle);
    const config = renderYamlDocuments([
      ...documents,
      { apiVersion: "v1alpha1", kind: "HostnameConfig", auto: "stable" },
    ]);
    const [answer] = runValidatorBatch(contractOf(golden.machines), [{ op: "validate", config }]);
    expect(answer.error).not.toBeNull();
  });
});

it.each(CONTRACTS)("a control plane with a required claim is accepted by Talos %s", (contract) => {
  const { cluster, controlPlanes } = planMachinesForConfig(createConfigWithClaim(contract, "amr", ["mfa", 'a"\\b']));
  const requests = controlPlanes.map((node) => ({
    op: "validate" as const,
    config: renderMachineConfig(cluster, node, bundle),
  }));
  expect(requests[0]?.config).toContain("claimValidationRules");
  expect(runValidatorBatch(contract, requests)).toEqual(
    requests.map(() => ({ ...VALID_ANSWER, machineType: "controlplane" })),
  );
});

it.each(CONTRACTS)("Talos %s accepts kubernetes.adminKubeconfigHours, which workers don't get", (contract) => {
  const plan = planMachinesForConfig(createMinimalConfig(contract));
  for (const node of listAllMachinePlans(plan)) {
    const config = renderMachineConfig(plan.cluster, node, bundle);
    expect(config.includes("certLifetime: 1h")).toBe(node.role === "control-plane");
    expect(runValidatorBatch(contract, [{ op: "validate", config }])).toMatchObject([VALID_ANSWER]);
  }
});

describe(`${ENVIRONMENTS} generated environments`, () => {
  const rendered: { readonly contract: Contract; readonly config: string; readonly type: string }[] = [];

  beforeAll(() => {
    for (const [environment, input] of fc.sample(
      fc.tuple(environmentNameArbitrary, validConfigArbitrary),
      ENVIRONMENTS,
    )) {
      const { config } = checkConfig(
        { environment, values: toFlatConfigMap(input), isSecret: () => false },
        planProblems,
      );
      const { machines } = buildPlan(config);
      for (const node of listAllMachinePlans(machines)) {
        const text = renderMachineConfig(machines.cluster, node, bundle);
        rendered.push({ contract: contractOf(machines), config: text, type: machineType(node) });
      }
    }
  });

  it.each(CONTRACTS)("every configuration is accepted by loader and validator of %s", (contract) => {
    const own = rendered.filter((one) => one.contract === contract);
    const requests = own.map(({ config }) => ({ op: "validate" as const, config }));
    expect(requests.length).toBeGreaterThan(ENVIRONMENTS);
    const answers = runValidatorBatch(contract, requests);
    const refused = answers.filter(
      ({ error, warnings, complete }) => error !== null || warnings.length > 0 || !complete,
    );
    // Words of the validator may quote what it read: only their number is told.
    expect(refused.length).toBe(0);
    expect(answers.map((answer) => answer.machineType)).toEqual(own.map(({ type }) => type));
  });
});
