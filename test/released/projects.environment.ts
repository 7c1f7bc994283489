/** Released programs and stack files on the current code. test/engine/released.engine.ts updates their state. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { transformSync } from "@swc/core";
import { judge } from "../../cli/judge";
import { ROOT } from "../../cli/root";
import type { Verdict } from "../../cli/verdict";
import type { StackFile } from "../../config/stack-file";
import { RULES } from "../../policy/catalogue";
import { readSuppressions } from "../../policy/suppressions";
import type { Deployment } from "../../sandbox/deployment";
import { KeptKeys } from "../stack/kept-keys";
import { addBackups, readReleasedProgram, readReleasedStack } from "./projects";

const keys = new KeptKeys();

async function runProgram(source: string, { environment, values, secretKeys }: StackFile): Promise<Deployment> {
  jest.resetModules();
  const { record } = require("../../sandbox/recorder") as typeof import("../../sandbox/recorder");
  const { code } = transformSync(source, {
    jsc: { parser: { syntax: "typescript" }, target: "es2024" },
    module: { type: "commonjs" },
  });
  const load = (name: string): unknown => require(name.startsWith(".") ? join(ROOT, name) : name);
  const { judged } = await record(
    { project: "palisade", stack: environment, config: values, secretKeys, ids: "recorded", keys },
    () => {
      const program = { exports: {} };
      new Function("module", "exports", "require", code)(program, program.exports, load);
      return program.exports;
    },
  );
  return judged;
}

function listFailures({ findings }: Verdict): readonly string[] {
  const failures = findings.filter(({ level, suppression }) => level === "mandatory" && suppression === undefined);
  return [...new Set(failures.map(({ id }) => id))].sort();
}

const OUTPUTS = [
  "alarmTopicArn",
  "apiEndpoint",
  "apiLoadBalancers",
  "controlPlaneAddresses",
  "machineConfigs",
  "vpcId",
  "waysIn",
];

// CMP-04: the gate asks to delete suppressions whose findings are gone. The engine does not.
test.each([
  ["27aa7bf", "staging", ["CMP-04"]],
  ["27aa7bf", "prod", ["CMP-04", "K8S-20"]],
  ["27369fb", "staging", []],
  ["27369fb", "prod", []],
  ["27369fb-init", "dev", []],
] as const)("%s runs %s unchanged, and fails only %j", async (project, environment, failures) => {
  const state = await runProgram(readReleasedProgram(project), readReleasedStack(project, environment));
  const { resources } = state.deployment;
  expect(resources.filter(({ urn }) => urn.endsWith("aws:lambda/function:Function::reconcile"))).toHaveLength(1);
  const suppressions = project === "27aa7bf" ? readFileSync(join(__dirname, project, "suppressions.yaml"), "utf8") : "";
  expect(listFailures(judge(state, RULES, readSuppressions(suppressions, RULES, "2027-01-01")))).toEqual(failures);
  const outputs = resources.find(({ type }) => type === "pulumi:pulumi:Stack")?.outputs ?? {};
  expect(Object.keys(outputs)).toEqual(expect.arrayContaining(OUTPUTS));
});

describe("production of 27aa7bf after the steps of the changelog", () => {
  const stackFile = addBackups(readReleasedStack("27aa7bf", "prod"));
  let state: Deployment;
  beforeAll(async () => {
    const output = "export const caFingerprints = environment.caFingerprints;";
    state = await runProgram(readReleasedProgram("27aa7bf") + output, stackFile);
  });

  it("passes", () => {
    const entry = {
      id: "K8S-20",
      policy: "talos-release-must-not-have-known-bugs",
      urn: "urn:pulumi:*::palisade::palisade:index:Environment::environment",
      reason: "Talos is upgraded in the next maintenance window",
      owner: "platform",
      created: "2027-01-01",
      expires: "2027-02-01",
    };
    const suppressions = readSuppressions(JSON.stringify({ suppressions: [entry] }), RULES, entry.created);
    expect(listFailures(judge(state, RULES, suppressions))).toEqual([]);
  });

  it("has the resources that deploy() creates, with the same dependencies of the destroy guard", async () => {
    const summarize = ({ deployment: { resources } }: Deployment) => ({
      urns: resources.flatMap(({ custom, urn }) => (custom ? [urn] : [])).sort(),
      guarded: resources
        .filter(({ type }) => type.endsWith(":DestroyGuard"))
        .flatMap(({ dependencies }) => dependencies)
        .sort(),
    });
    expect(summarize(state).guarded).toContainEqual(expect.stringMatching(/Instance::control-plane-a$/));
    expect(summarize(state)).toEqual(summarize(await runProgram(readReleasedProgram("27369fb"), stackFile)));
  });
});

test("the package exports the component classes of 27aa7bf", () => {
  const released =
    `Alarms ApiLoadBalancer BackupReplica Bastion Bucket ClientVpn Component ControlPlane DestroyGuard Dns
    Environment InterfaceEndpoints Keys KubernetesAccess LogGroups MachineConfigs Machines Network NetworkAcls
    NodeSecrets Roles SecurityGroups Storage TalosSecrets Trail Workers`.split(/\s+/);
  expect(Object.keys(require("../../program/components"))).toEqual(expect.arrayContaining(released));
});
