/** The first `pulumi preview --policy-pack policy` in an empty account, with all four real providers. */
import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { checkedEnvironment } from "../../../cli/lib/environment";
import { ROOT } from "../../../cli/lib/root";
import { readStackFile, type StackFile } from "../../../config/read/stack-file";
import { CHARTS } from "../../../model/add-ons/pins";
import { chartFile } from "../../../model/add-ons/release";
import type { Moto } from "../../rigs/drills/moto";
import type { EngineRun, EngineStack } from "../../rigs/engine/engine-stack";
import { PROVIDERS } from "../../rigs/engine/stand-ins";
import { startAwsEmulator } from "../../rigs/providers/aws-emulator";
import { onEngine, removeStacks, succeeded } from "../engine/engine-run";
import { EVERY_FEATURE, TEAM_RESOURCES } from "./every-feature";
import { compareWithRecording } from "./provider-behavior";

let moto: Moto | undefined;
let team: string;

beforeEach(() => {
  team = mkdtempSync(join(tmpdir(), "palisade-team-"));
});

afterEach(() => {
  moto?.stop();
  removeStacks();
  rmSync(team, { recursive: true });
});

async function createStack(stackFile: StackFile): Promise<EngineStack> {
  moto = await startAwsEmulator(checkedEnvironment(stackFile).plan.account);
  const { stack } = await onEngine(stackFile, { real: PROVIDERS, awsEndpoint: moto.address });
  // The Kubernetes provider loads each chart, and tests download nothing. Helm takes a folder in place of an archive.
  for (const chart of CHARTS) {
    const text = `apiVersion: v2\nname: ${chart.name}\nversion: ${chart.version}\n`;
    write(join(stack.folder, "project", chartFile(chart), "Chart.yaml"), text);
  }
  return stack;
}

function write(file: string, text: string): void {
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, text);
}

/** A message has the policy's statement, the finding, and sometimes advice. */
function listViolations({ log }: EngineRun): readonly string[] {
  return log.violations
    .filter(({ level }) => level === "mandatory")
    .map(({ policy, urn, message }) => `${policy} ${urn.split("::").at(-1)}: ${message.trim().split("\n")[1]}`)
    .sort();
}

function expectPassed(run: EngineRun): void {
  expect(listViolations(run)).toEqual([]);
  expect(succeeded(run).log.policyPacks).toEqual(["palisade"]);
  // A default that no mock returns.
  expect(run.log.returned.find(({ type }) => type === "aws:ec2/vpc:Vpc")?.outputs["instanceTenancy"]).toBe("default");
}

test.each(["staging", "prod"])("the sample %s passes", async (environment) => {
  const stack = await createStack(readStackFile(ROOT, environment));
  expectPassed(await stack.preview());
});

test.each(["dev", "prod"])(
  "the project of init %s passes, with its own program, pack and levels",
  async (environment) => {
    write(join(team, "package.json"), "{}");
    const flags = ["--account", "123456789012", "--region", "eu-west-1", "--offline", "--yes"];
    // The entry point of the installed package: that of the checkout has no init.
    const main = ["--require", join(ROOT, "cli", "loader.cjs"), join(ROOT, "cli", "main.ts")];
    const env = { ...process.env, INIT_CWD: team };
    execFileSync(process.execPath, [...main, "init", environment, ...flags], { cwd: team, env });
    const stack = await createStack(readStackFile(team, environment));
    // The checkout takes the place of the installed package.
    const program = readFileSync(join(team, "index.ts"), "utf8").replace('"palisade"', '"./program/deploy"');
    write(join(stack.folder, "project", "index.ts"), program);
    mkdirSync(join(team, "node_modules", "palisade"), { recursive: true });
    symlinkSync(join(ROOT, "policy", "dist", "start.js"), join(team, "node_modules", "palisade", "policy.js"));
    symlinkSync(join(ROOT, "node_modules", "@pulumi"), join(team, "node_modules", "@pulumi"));
    expectPassed(await stack.preview({ policiesOf: team }));
  },
);

test("examples/shop passes", async () => {
  const example = join(ROOT, "examples", "shop");
  const stack = await createStack(readStackFile(example, "staging"));
  // The checkout takes the place of the installed package, and gives the project its name.
  const program = readFileSync(join(example, "index.ts"), "utf8")
    .replace('from "palisade"', 'from "./program/deploy"')
    .replace("Config()", 'Config("shop")');
  write(join(stack.folder, "project", "index.ts"), program);
  write(join(stack.folder, "project", "prometheus.yml"), readFileSync(join(example, "prometheus.yml"), "utf8"));
  const run = await stack.preview();
  expectPassed(run);
  // A default that no mock returns.
  const database = run.log.returned.find(({ type }) => type === "aws:rds/instance:Instance");
  expect(database?.outputs).toMatchObject({ publiclyAccessible: false, autoMinorVersionUpgrade: true });
});

test("every feature passes, and the providers behave as recorded", async () => {
  const stack = await createStack(EVERY_FEATURE);
  stack.edit(TEAM_RESOURCES);
  const run = await stack.preview();
  expectPassed(run);
  expect(run.log.asked.map(({ type }) => type.split(":").at(-1))).toEqual(
    expect.arrayContaining(["ApplicationNamespace", "PodRole", "ClusterIssuer", "Detector", "AuthorizationRule"]),
  );
  expect(compareWithRecording("preview", run.log.returned)).toEqual([]);
});

test("weakened values fail although the provider hides or defaults them", async () => {
  const stack = await createStack(readStackFile(ROOT, "staging"));
  stack.edit({
    file: "model/backups/backups.ts",
    find: 'TALOS_ROLE: "os:etcd:backup"',
    replace: 'TALOS_ROLE: "os:admin"',
  });
  stack.edit({ file: "model/talos-access.ts", find: "String(WARNING_DAYS)", replace: '"1"' });
  stack.edit({
    file: "components/bucket.ts",
    find: "expiredObjectDeleteMarker: true",
    replace: 'date: "2030-01-01T00:00:00Z"',
  });
  const run = await stack.preview();
  expect(listViolations(run)).toEqual([
    "authority-must-be-watched-before-its-end talos-access-monitor: WARNING_DAYS must be 30 or more",
    "backups-must-be-locked-and-kept-by-generation storage-backups: lifecycle rules for all objects must keep them for 365 days or more",
    "talosconfig-of-backups-must-be-for-backups-alone backups-etcd: its role in the Talos API must be os:etcd:backup alone",
  ]);
  expect(run.succeeded).toBe(false);
});
