/** The phases that replace every node under the running application. */
import assert from "node:assert/strict";
import { type Drill, UP } from "../drill";
import { adoptGeneratedSecrets } from "../stack-site";
import { measure } from "./setup";

export async function replaceNodes(drill: Drill): Promise<void> {
  const { site, project } = drill;
  project.configure({ "access.adminCidrs": [...site.plan.facts.adminCidrs, "10.200.77.0/24"] });
  drill.step("changes every machine configuration, and runs up");
  await measure(drill, "replacing all nodes", () => expectNewNodes(drill, () => drill.execute(UP)));
}

export async function rotateKeys(drill: Drill): Promise<void> {
  const { site, project } = drill;
  const old = site.secrets;
  adoptGeneratedSecrets(site, project.fleet);
  for (const stage of ["accept", "issue", "drop"]) {
    await measure(drill, `the stage ${stage}`, async () => {
      if (stage === "drop") drill.say("clock", "the hour in which pods renew their tokens is skipped");
      const fill = stage === "drop" ? { drill: "drill --skip-wait" } : {};
      await drill.follow("rotate-keys", "palisade rotate", { fill, show: /keys\.rotation|Secrets are/ });
      await expectNewNodes(drill, () => drill.follow("rotate-keys", "palisade up"));
      await drill.reconnect();
    });
  }
  assert.notEqual(site.secrets.certs.k8s.crt, old.certs.k8s.crt);
}

async function expectNewNodes({ site }: Drill, deploy: () => Promise<unknown>): Promise<void> {
  const old = new Set(site.instances.values());
  await deploy();
  assert.ok(![...site.instances.values()].some((id) => old.has(id)), "a node was not replaced");
}
