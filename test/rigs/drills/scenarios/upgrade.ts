import assert from "node:assert/strict";
import { type Drill, UP } from "../drill";
import { LabTargetGroup } from "../target-group";

export const pulumi = {};

export async function run(drill: Drill): Promise<void> {
  const { site, project } = drill;
  const addresses = site.plan.controlPlane.nodes.map(({ address }) => address);
  const group = new LabTargetGroup(site.cluster.lab.folder, addresses);
  site.fault = (call) => group.answer(call);
  const waitForTargets = async (): Promise<void> => {
    await group.waitUntilHealthy(addresses);
    drill.say("cluster", "every control plane node is a healthy target");
  };
  await waitForTargets();

  const old = new Set(site.instances.values());
  project.configure({ "access.adminCidrs": [...site.plan.facts.adminCidrs, "10.200.77.0/24"] });
  drill.step("changes every machine configuration, and runs up");
  await drill.execute(UP);
  assert.ok(![...site.instances.values()].some((id) => old.has(id)), "a node was not replaced");
  await waitForTargets();
}
