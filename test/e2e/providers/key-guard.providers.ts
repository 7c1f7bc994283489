/** The guard of an environment's deployed keys, with the real TLS and random providers. AWS and the cluster are mocks. */
import type { EngineStack } from "../../rigs/engine/engine-stack";
import { changeStackFileSection } from "../../support/stack/changed-settings";
import { readTestStackFile } from "../../support/stack/test-environments";
import { expectKeptKeys, NO_POLICIES, STOP, TRANSFORM, writeProgram } from "../engine/deployed-keys";
import { onEngine, removeStacks, succeeded } from "../engine/engine-run";

const DEPLOY = 'return (await require("./program/deploy").deploy()).outputs;';

afterAll(removeStacks);

// The engine itself refuses to replace a protected key, before it runs a hook.
describe.each([
  ["protected", false, "marked for protection"],
  ["disposable", true, STOP],
])("a %s environment keeps every key", (_, disposable, refusal) => {
  let stack: EngineStack;

  beforeAll(async () => {
    const stackFile = changeStackFileSection(readTestStackFile("staging"), "protection", { disposable });
    ({ stack } = await onEngine(stackFile, { real: ["tls", "random"] }));
    succeeded(await stack.up(NO_POLICIES));
  });

  test("after --replace", () => expectKeptKeys(stack, refusal, { flags: { replace: ["**talos:Secrets$**"] } }));

  test("after a transform", async () => {
    writeProgram(stack, TRANSFORM + DEPLOY);
    await expectKeptKeys(stack, refusal);
  });

  test("after a changed parent", async () => {
    writeProgram(stack, DEPLOY);
    stack.edit({
      file: "program/deploy.ts",
      find: "providers: { aws: provider },",
      replace: 'parent: new pulumi.ComponentResource("shop:index:Cluster", "shop"), providers: { aws: provider },',
    });
    await expectKeptKeys(stack, STOP);
  });
});
