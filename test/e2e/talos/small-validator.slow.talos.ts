/**
 * Checks machine configurations with the loader, validator and patcher of Talos 1.15. Its program needs a second Go
 * toolchain, so this file builds it, and only .ci/long runs this file.
 */
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { renderMachineConfig } from "../../../model/machine/documents";
import { listAllMachinePlans } from "../../../model/machine/plan";
import { setEtcdQuotaInConfiguration } from "../../../operations/reconcile/etcd-quota";
import type { SecretsBundle } from "../../../pki/bundle";
import { generateSecretsBundle } from "../../../pki/new-bundle";
import {
  createConfigWithClaim,
  createFullConfig,
  createMinimalConfig,
  planMachinesForConfig,
  type TalosMinorVersion,
} from "../../support/model/machine/clusters";
import { GOLDEN_FOLDER, listGoldenMachineConfigs } from "../../support/model/machine/goldens";
import { fillInSecrets } from "./golden-secrets";
import type { Answers, Request } from "./operations";
import { runValidatorProgram } from "./validator";

const PROGRAM = "talos-small-validator-1.15";
const BUILD_MILLISECONDS = 20 * 60_000;
const ACCEPTED = { error: null, warnings: [], complete: true };

let bundle: SecretsBundle;

beforeAll(async () => {
  execFileSync(process.execPath, [join(__dirname, "../../../dev/tools/build.mjs"), PROGRAM], { stdio: "inherit" });
  bundle = await generateSecretsBundle(new Date());
}, BUILD_MILLISECONDS);

const ask = <const One extends Request>(request: One): Answers<[One]>[0] =>
  runValidatorProgram<[One]>(PROGRAM, [request])[0];
const validate = (config: string) => ask({ op: "validate", config });

/** Returns the machine configurations of all nodes, those of the control plane first. */
function render(create: typeof createFullConfig): readonly string[] {
  const machines = planMachinesForConfig(create("1.15"));
  return listAllMachinePlans(machines).map((node) => renderMachineConfig(machines.cluster, node, bundle));
}

const renderControlPlane = (): string => render(createFullConfig)[0] ?? "";

it.each([
  ["the fewest settings", createMinimalConfig],
  ["every setting", createFullConfig],
  ["a required claim", (contract: TalosMinorVersion) => createConfigWithClaim(contract, "amr", ["mfa"])],
])("every node of a cluster with %s is accepted without a warning", (_, create) => {
  const answers = render(create).map(validate);
  expect(answers).toMatchObject(answers.map(() => ACCEPTED));
  expect(new Set(answers.map(({ machineType }) => machineType))).toEqual(new Set(["controlplane", "worker"]));
});

it.each(listGoldenMachineConfigs().map(({ file }) => file))("the golden file %s is accepted", (file) => {
  expect(validate(fillInSecrets(readFileSync(join(GOLDEN_FOLDER, file), "utf8"), bundle))).toMatchObject(ACCEPTED);
});

it("a configuration with a raised quota of etcd is accepted", () => {
  expect(validate(setEtcdQuotaInConfiguration(renderControlPlane(), 2 ** 32))).toMatchObject(ACCEPTED);
});

it("a patched configuration is accepted", () => {
  const patches = ["cluster: {etcd: {extraArgs: {heartbeat-interval: '150'}}}"];
  const { error, config } = ask({ op: "patch", config: renderControlPlane(), patches });
  expect([error, config.includes("heartbeat-interval")]).toEqual([null, true]);
  expect(validate(config)).toMatchObject(ACCEPTED);
});

it("a duplicate document is rejected", () => {
  const config = renderControlPlane();
  expect(validate(`${config}---\n${config.split(/^---\n/m).at(-1)}`).error).toContain("duplicate document");
});

it("the program has the documents of Talos 1.15, one of which can't be combined with Palisade's cluster.etcd", () => {
  const { error } = validate(`${renderControlPlane()}---\napiVersion: v1alpha1\nkind: EtcdMemberConfig\n`);
  expect(error).toContain("cluster.etcd");
});
