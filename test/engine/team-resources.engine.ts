/** A team's database on the real engine: the pack stops a public one, and names what it did not evaluate. */
import { onEngine, removeStacks } from "./engine-run";

afterAll(removeStacks);

const DATABASE = `const { Instance } = require("@pulumi/aws/rds/instance");
  const settings = { engine: "postgres", instanceClass: "db.t4g.medium", publiclyAccessible: true };
  new Instance("orders", settings, { provider: cluster.aws, protect: true });
  return cluster.outputs;`;

test("a public, unencrypted database fails the preview, whose output names its type", async () => {
  const { stack } = await onEngine("staging");
  stack.edit({ file: "index.ts", find: "return cluster.outputs;", replace: DATABASE });
  const { succeeded, log, printed } = await stack.preview();
  const stopping = log.violations.filter(({ level }) => level === "mandatory").map(({ policy }) => policy);
  expect(stopping.toSorted()).toEqual(["data-must-be-encrypted-at-rest", "resources-must-not-be-public"]);
  expect(succeeded).toBe(false);
  expect(printed).toContain("Not evaluated by Palisade: Only general checks for aws:rds/instance:Instance. No costs");
});
