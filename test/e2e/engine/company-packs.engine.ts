/** A company's policy packs with the real Pulumi CLI: what the commands report, and that `pulumi up` agrees. */
import { type SpawnSyncReturns, spawnSync } from "node:child_process";
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { devNull, tmpdir } from "node:os";
import { join } from "node:path";
import { buildPackOptions } from "../../../cli/commands/up/pack-options";
import { readPackList } from "../../../cli/evaluate/packs/list";
import { runListedPacks } from "../../../cli/evaluate/packs/run";
import { PALISADE_ROOT } from "../../../cli/lib/root";
import type { GateReport } from "../../../cli/review/report";
import { engineVariables, forgetUsersSettings } from "../../rigs/engine/engine-variables";
import { findPulumi } from "../../rigs/engine/pulumi-command";
import { COST_CENTER_POLICY, writeCompanyPack, writePulumiPath } from "../../support/policy/company-pack";

const project = realpathSync(mkdtempSync(join(tmpdir(), "palisade-company-")));
const put = (name: string, text: string): void => writeFileSync(join(project, name), text);
const read = (name: string): string => readFileSync(join(project, name), "utf8");
const setPolicies = (policies: string): void => writeCompanyPack(join(project, "our, pack"), policies);
const definePolicy = (check: string, more = ""): string => `{ name: "rule", description: "Rule.",
  enforcementLevel: "mandatory", validateResource({ name, props }, report) { if (name === "invoices") { ${check} } }, ${more} }`;

const NO_AWS_CREDENTIALS = {
  ...Object.fromEntries(
    Object.keys(process.env).flatMap((name) => (name.startsWith("AWS_") ? [[name, undefined]] : [])),
  ),
  AWS_CONFIG_FILE: devNull,
  AWS_SHARED_CREDENTIALS_FILE: devNull,
  AWS_EC2_METADATA_DISABLED: "true",
};

function run(program: string, args: readonly string[], variables = {}): SpawnSyncReturns<string> {
  return spawnSync(program, args, { cwd: project, env: { ...process.env, ...variables }, encoding: "utf8" });
}

function runPalisade(command: string): SpawnSyncReturns<string> {
  const start = ["--require", join(PALISADE_ROOT, "cli/loader.cjs"), join(PALISADE_ROOT, "cli/main.ts")];
  return run(process.execPath, [...start, ...command.split(" ")], { INIT_CWD: project, ...NO_AWS_CREDENTIALS });
}

function runPulumi(...args: readonly string[]): SpawnSyncReturns<string> {
  return run("pulumi", [...args, "--non-interactive"], engineVariables(project));
}

beforeAll(async () => {
  forgetUsersSettings();
  await findPulumi("tools");
  Object.assign(process.env, { PATH: writePulumiPath(join(project, "bin")), PULUMI_HOME: join(project, "home") });
  symlinkSync(join(PALISADE_ROOT, "node_modules"), join(project, "node_modules"));
  put("Pulumi.yaml", "name: palisade\nmain: index.js\nruntime: {name: nodejs, options: {typescript: false}}\n");
  writeCompanyPack(join(project, "policy"), definePolicy(""), "palisade");
});
beforeEach(() => {
  put("policy/packs.yaml", 'packs: [{path: "our, pack", config: company.json}]');
  put("company.json", "{}");
});
afterAll(() => rmSync(project, { recursive: true }));

describe("an environment", () => {
  const POLICY = "company/buckets-need-a-cost-center";
  const STATE = "--state .palisade/staging/state.json";

  beforeAll(() => {
    cpSync(join(PALISADE_ROOT, "test/support/stack/files/Pulumi.staging.yaml"), join(project, "Pulumi.staging.yaml"));
    put(
      "index.js",
      `module.exports = async () => {
        const cluster = await require(${JSON.stringify(join(PALISADE_ROOT, "program/deploy.ts"))}).deploy();
        new (require("@pulumi/pulumi").ComponentResource)("shop:index:Store", "invoices");
        return cluster.outputs;
      };`,
    );
  });
  beforeEach(() => setPolicies(`${COST_CENTER_POLICY}, ${definePolicy("report('Ask @team')", "severity: 'high'")}`));

  it("fails the gate in every format", () => {
    expect(runPalisade("gate staging --reports out")).toMatchObject({
      status: 1,
      stdout: expect.stringContaining(POLICY),
    });
    for (const extension of ["md", "xml", "json", "sarif"]) expect(read(`out/staging.${extension}`)).toContain(POLICY);
    expect(read("out/staging.md")).toMatch(/`invoices`: Rule\. Ask @&#8203;team \(index\.js:3\).*`company\/rule`\)$/m);
    const { results } = JSON.parse(read("out/staging.sarif")).runs[0];
    expect(results.find(({ ruleId }: { ruleId: string }) => ruleId === "company/rule")).toMatchObject({
      level: "error",
      locations: [{ physicalLocation: { artifactLocation: { uri: "index.js" }, region: { startLine: 3 } } }],
    });
  });

  it("fails the preview and the report", () => {
    expect(runPalisade("preview staging")).toMatchObject({ status: 1, stdout: expect.stringContaining(POLICY) });
    expect(runPalisade(`report ${STATE} --out report.html`).status).toBe(1);
    expect(read("report.html")).toContain(POLICY);
  });

  it.each([
    ["company.json", "{}", 1, /failed.*This stops up/s],
    [
      "company.json",
      '{"all": "disabled"}',
      0,
      /1 removed or changed policy pack.*sets all from its default to disabled/s,
    ],
    ["policy/packs.yaml", "packs: []", 0, /1 removed or changed policy pack.*is no longer listed/s],
    ["our, pack/index.js", 'throw new Error("canary")', 1, /does not start.*policy-packs-must-run/],
  ])("compares %s as %s with the baseline", (file, text, status, comment) => {
    put(file, text);
    const ran = runPalisade("gate staging --baseline out/staging.json --format markdown");
    expect(ran).toMatchObject({ status, stdout: expect.stringMatching(comment) });
    expect(ran.stdout).not.toMatch(/Fixed|is gone|canary/);
  });

  // In `up`, Pulumi's own language host provides these values. The mock doesn't, so only the gate is tested.
  it("tells a pack the stack's name and configuration", () => {
    setPolicies(
      definePolicy(`const { Config, getStack } = require("@pulumi/pulumi");
        report(getStack() + " in " + new Config().requireObject("account").id)`),
    );
    expect(runPalisade(`gate ${STATE}`).stdout).toContain("Rule. staging in 111122223333");
  });

  it.each([
    [
      "rejects the last stage",
      definePolicy(`report(new (require("@pulumi/pulumi").Config)().requireObject("standby").stage)`),
      /nothing was changed:\s+company\/rule: invoices: Rule. active/,
    ],
    ["doesn't start", "undefinedName", /nothing was changed:\s+our, pack does not start/],
    ["crashes offline", definePolicy("throw new Error('no credentials')"), /Warning: A policy pack may.*Inspecting/s],
  ])("tells before a failover that a pack %s", (_, policy, message) => {
    setPolicies(policy);
    const text = `${read("Pulumi.staging.yaml")}  palisade:standby: { stage: waiting }\nsecretsprovider: passphrase\n`;
    put("Pulumi.spare.yaml", text);
    expect(runPalisade("failover spare --file snapshot --only-volumes").stderr).toMatch(message);
    expect(read("Pulumi.spare.yaml")).toBe(text);
  });
});

describe("a deployed stack", () => {
  const URN = "urn:pulumi:dev::palisade::shop:index:Store::invoices";
  const REMEDIATION =
    "remediateResource: ({ name, props }) => name === 'invoices' ? Object.assign(props, { size: 2 }) : undefined";
  const EXCEPTION = {
    version: 2,
    exceptions: { "E-1": { reason: "Old", match: [{ policies: ["rule"], targets: [URN] }] } },
  };

  beforeAll(() => {
    put(
      "index.js",
      `const pulumi = require("@pulumi/pulumi");
      new pulumi.ComponentResource("shop:index:Store", "invoices", { size: 1, pin: pulumi.secret("canary") });`,
    );
    put("passphrase", "test");
    mkdirSync(join(project, "backend"));
    runPulumi("stack", "init", "dev");
    expect(runPulumi("up", "--yes", "--skip-preview")).toMatchObject({ status: 0 });
    put("state.json", runPulumi("stack", "export", "--show-secrets").stdout);
    expect(read("state.json")).toContain("canary");
  });

  it.each([
    ["a mandatory policy", definePolicy("report()"), {}, "mandatory fail", true],
    [
      "a lowered policy that prints",
      definePolicy("console.log('{'); report()"),
      { rule: "advisory" },
      "advisory fail",
      false,
    ],
    ["an exception", definePolicy("report()"), EXCEPTION, "mandatory suppressed", false],
    [
      "a remediation",
      definePolicy("if (props.size < 2) report()", REMEDIATION),
      { rule: "remediate" },
      "mandatory pass",
      false,
    ],
    ["a policy that quotes a secret", definePolicy("report(props.pin)"), {}, "advisory inconclusive", true],
  ])("gives the gate and up %s", (_, policy, config, result, stops) => {
    setPolicies(policy);
    put("company.json", JSON.stringify(config));
    const { stdout } = runPalisade("gate --state state.json --format json");
    const { rules } = JSON.parse(stdout) as GateReport;
    expect(rules.flatMap(({ pack, level, outcome }) => (pack ? `${level} ${outcome}` : []))).toEqual([result]);
    expect(stdout).not.toContain("canary");
    const up = runPulumi("up", "--yes", "--skip-preview", ...buildPackOptions([], undefined, project).packArgs);
    expect(up.stdout).toContain("company@v1.0.0");
    expect(up.status !== 0).toBe(stops);
  });

  it.each([
    ["crashes after a violation", "validateStack() { throw new Error('bug'); }", 120, "has crashed"],
    ["hangs", "validateStack() { for (;;); }", 20, "has not finished"],
  ])("is no pass for a pack that %s", async (_, check, timeLimitSeconds, failure) => {
    setPolicies(`${definePolicy("report()")}, { name: "last", description: "Last", ${check} }`);
    const { resources } = JSON.parse(read("state.json")).deployment;
    const [result] = await runListedPacks({ resources, timeLimitSeconds }, readPackList(project));
    expect(result?.analysis).toMatchObject({ failure: expect.stringContaining(failure) });
  });
});
