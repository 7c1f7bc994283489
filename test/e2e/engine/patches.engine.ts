/** Patches as the Pulumi CLI hands them to the program. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { checkConfig } from "../../../config/read/check";
import { renderMachineConfig } from "../../../model/machine/documents";
import { listAllMachinePlans } from "../../../model/machine/plan";
import { PLACEHOLDER_SECRETS_BUNDLE } from "../../../model/machine/redaction";
import { buildPlan } from "../../../model/plan";
import { changeStackFileSection } from "../../support/stack/changed-settings";
import { onEngine, removeStacks, succeeded } from "./engine-run";

afterAll(removeStacks);

it("deploys the configurations that the offline preview shows, with patches inline and from a file", async () => {
  const { stack, loaded } = await onEngine("staging");
  const directory = join(stack.folder, "project");
  writeFileSync(join(directory, "sysctls.yaml"), "machine:\n  sysctls:\n    vm.max_map_count: 262144\n");
  const config = { maxPods: 200, serializeImagePulls: false, kubeReserved: { cpu: "1" } };
  const patches = ["@sysctls.yaml", { apiVersion: "v1alpha1", kind: "KubeletConfig", config }];
  const stackFile = changeStackFileSection(loaded.stackFile, "talos", { patches });
  await stack.configure(stackFile);
  succeeded(await stack.up({ policies: false }));

  const isSecret = (key: string): boolean => stackFile.secretKeys.includes(key);
  const { machines } = buildPlan(checkConfig({ ...stackFile, isSecret, directory }).config);
  const offline = listAllMachinePlans(machines).map(
    (node) => [node.name, renderMachineConfig(machines.cluster, node, PLACEHOLDER_SECRETS_BUNDLE)] as const,
  );
  const deployed = stack.exported().deployment.resources?.find(({ type }) => type === "palisade:talos:MachineConfigs");
  expect(deployed?.outputs?.["documents"]).toEqual(Object.fromEntries(offline));
  for (const [, text] of offline) expect(text).toMatch(/max_map_count: "262144".*maxPods: 200/s);
});
