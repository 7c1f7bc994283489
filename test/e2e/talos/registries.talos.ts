/** The ECR credential provider and registry logins before Talos' own loader and validator. */
import { renderMachineConfig } from "../../../model/machine/documents";
import { listAllMachinePlans } from "../../../model/machine/plan";
import { buildPlan } from "../../../model/plan";
import { generateSecretsBundle } from "../../../pki/new-bundle";
import { createPrivateImagesConfig } from "../../support/model/private-images";
import { ask } from "./validator";

it.each([
  ["1.13", "v1.13.9", "credentialProviderConfig:"],
  ["1.14", "v1.14.1", "kind: KubeCredentialProviderConfig"],
] as const)("Talos %s accepts them", async (contract, version, form) => {
  const { machines } = buildPlan(createPrivateImagesConfig(version));
  const bundle = await generateSecretsBundle(new Date());
  for (const node of listAllMachinePlans(machines)) {
    const config = renderMachineConfig(machines.cluster, node, bundle);
    expect([config.includes(form), config.includes("RegistryAuthConfig")]).toEqual([node.role === "worker", true]);
    expect(ask(contract, { op: "validate", config })).toMatchObject({ error: null, warnings: [] });
  }
});
