/** A team's own stack with every policy advisory, in the engine's own analysis and with a pack folder of the team. */
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { UntypedStateResource } from "../../../cli/evaluate/state-view";
import { PALISADE_ROOT } from "../../../cli/lib/root";
import { LOAD_PACK } from "../../rigs/engine/project";
import { createState, UNKNOWN_STRING } from "../../support/policy/fixture";
import { createNestedResource, createOwnStack, WEAKENING_PATCH } from "../../support/policy/own-stack";
import { EngineEvaluator } from "./engine-evaluator";

const RESOURCES = createOwnStack({
  machineConfigurationInput: UNKNOWN_STRING,
  configPatches: [WEAKENING_PATCH],
  machineConfiguration: UNKNOWN_STRING,
});

let project = "";
let engine: EngineEvaluator;

beforeEach(() => {
  project = mkdtempSync(join(tmpdir(), "palisade-own-"));
  mkdirSync(join(project, "policy", "config"), { recursive: true });
  symlinkSync(join(PALISADE_ROOT, "node_modules"), join(project, "node_modules"));
  for (const [name, text] of Object.entries({
    "PulumiPolicy.yaml": "runtime:\n  name: nodejs\n  options:\n    typescript: false\n",
    "package.json": '{"name": "policy", "version": "1.0.0"}',
    "index.js": `${LOAD_PACK}.startPolicyPack(__dirname);`,
    "config/test.json": '{"all": "advisory"}',
  }))
    writeFileSync(join(project, "policy", name), text);
});

afterEach(async () => {
  await engine.close();
  rmSync(project, { recursive: true, force: true });
});

function analyze(...resources: readonly UntypedStateResource[]) {
  engine = new EngineEvaluator(join(project, "policy", "config", "test.json"), join(project, "policy"));
  return engine.analyze(createState(...resources));
}

test("critical findings are shown once, and stop nothing", async () => {
  const { stops, violations } = await analyze(...RESOURCES);
  expect(stops).toBe(false);
  expect(violations.filter(({ severity }) => severity === "critical")).toMatchObject([
    { policy: "anonymous-requests-must-be-refused", level: "advisory" },
    { policy: "authorization-must-be-by-node-and-role", level: "advisory" },
  ]);
});

test("one component of Palisade stops the engine", async () => {
  await expect(analyze(...RESOURCES, createNestedResource("palisade:aws:Network"))).rejects.toThrow(
    "critical policies cannot be advisory",
  );
});

test("the pack doesn't start beside a stack file of Palisade", async () => {
  writeFileSync(join(project, "Pulumi.test.yaml"), "config:\n  palisade:account: {}\n");
  await expect(analyze(...RESOURCES)).rejects.toThrow("would lower critical policies");
});
