/** What a program learns from the Pulumi CLI: its configuration, and whether a policy pack and a preview run. */
import { spawnSync } from "node:child_process";
import { appendFileSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { PALISADE_ROOT } from "../../../cli/lib/root";
import { listSettingsFromEsc } from "../../../components/run/esc-settings";
import { readStackFile } from "../../../config/read/stack-file";
import { engineVariables, forgetUsersSettings } from "../../rigs/engine/engine-variables";
import { writeMockPlugins } from "../../rigs/engine/mock-plugins";
import { findPulumi } from "../../rigs/engine/pulumi-command";

const locate = (path: string): string => JSON.stringify(join(PALISADE_ROOT, path));
const PROGRAM = `
  require(${locate("cli/loader.cjs")});
  const pulumi = require("@pulumi/pulumi");
  pulumi.log.info("config=" + JSON.stringify(pulumi.runtime.allConfig()));
  const { listUncheckedRunErrors } = require(${locate("components/run/policy-pack-check.ts")});
  module.exports = async () => {
    const errors = await listUncheckedRunErrors("dev");
    if (errors.length > 0) throw new pulumi.RunError(errors.join(" "));
  };`;
const PACK = `new (require("@pulumi/policy").PolicyPack)("empty", {
  policies: [{ name: "nothing", description: "Passes", validateResource() {} }] });`;
const RUNTIME = "runtime: {name: nodejs, options: {typescript: false}}\n";

let cli: string;
let folder: string;

beforeAll(async () => {
  forgetUsersSettings();
  cli = (await findPulumi("tools")).command.command;
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

/** Returns the project's folder. */
function createProject(files: Readonly<Record<string, string>>): string {
  folder = mkdtempSync(join(tmpdir(), "palisade-configuration-"));
  writeMockPlugins(join(folder, "bin"), cli);
  writeFileSync(join(folder, "passphrase"), "test");
  for (const name of ["backend", "project"]) mkdirSync(join(folder, name));
  for (const [name, text] of Object.entries({ "index.js": PROGRAM, ...files })) {
    mkdirSync(dirname(join(folder, "project", name)), { recursive: true });
    writeFileSync(join(folder, "project", name), text);
  }
  runPulumi("stack init dev");
  return join(folder, "project");
}

function runPulumi(command: string, variables: NodeJS.ProcessEnv = {}): string {
  const own = { PULUMI_HOME: join(folder, "home"), NODE_PATH: join(PALISADE_ROOT, "node_modules") };
  const { status, stdout, stderr } = spawnSync(cli, [...command.split(" "), "--non-interactive"], {
    cwd: join(folder, "project"),
    env: { ...process.env, ...engineVariables(folder), ...own, ...variables },
    encoding: "utf8",
  });
  if (status !== 0) throw new Error(`pulumi ${command} failed:\n${stdout}${stderr}`);
  return stdout;
}

/** Go writes the keys of a map in another order. */
function parseValues(values: Readonly<Record<string, string>>): unknown {
  return Object.fromEntries(
    Object.entries(values).map(([key, text]) => [key, /^[[{]/.test(text) ? JSON.parse(text) : text]),
  );
}

function readProgramsValues(): Readonly<Record<string, string>> {
  return JSON.parse(/^\s*config=(.*)$/m.exec(runPulumi("preview -s dev"))?.[1] ?? "{}");
}

function readProgramsConfig(): unknown {
  return parseValues(readProgramsValues());
}

const STACK = `config:
  palisade:logs: {retentionDays: 30, alarmEmails: [a@example.com]}
  palisade:workers: [{name: general, max: 6}]
  palisade:text: plain
  palisade:empty: ""
  own: stack
`;

const SETTINGS = `config:
  palisade:encryption: {value: {wireGuard: true}}
  palisade:logs: {value: {retentionDays: 400, threatDetection: own}}
  palisade:logs.retentionDays: 1
  palisade:logs.trail.mode: existing
  palisade:logs.alarmEmails[1]: b@example.com
  palisade:workers[0].max: 9
  palisade:workers[0].min: "2"
  palisade:text.below: "true"
  palisade:empty: filled
  palisade:tags: {value: {owner: platform}}
  palisade:tags["a.b"]: "007"
  palisade:config:old: spelling
  palisade:new.list[1]: {value: {a: -1}}
  aws:region: eu-central-1
  aws:ignoreTags: {value: {keyPrefixes: ["org:"]}}
  own: project
  list: [1, two]
  flag: false
  count: {type: integer, default: 0}
  ratio: {value: 0.5}
  base: {default: &base {a: 1}}
  merged: {value: {<<: *base, b: 2}}
`;

it.each(["palisade", "shop"])("the offline commands read the configuration that the project %s gets", (name) => {
  // The strict reader of Palisade's own keys rejects a merge key.
  const settings = name === "palisade" ? SETTINGS.replace(/^ {2}merged.*\n/m, "") : SETTINGS;
  const project = createProject({ "Pulumi.yaml": `name: ${name}\n${RUNTIME}${settings}`, "Pulumi.dev.yaml": STACK });
  const { values, secretKeys } = readStackFile(project, "dev");
  expect(readProgramsConfig()).toEqual(parseValues(values));
  expect(values["palisade:encryption"]).toBe('{"wireGuard":true}');
  expect(secretKeys).toEqual([]);
});

it("no value of the files is taken for one from ESC, which a self-managed backend can't open", () => {
  const odd = '  palisade:odd: {a: null, b: [null, 0.5, 12345678901], c: {}, d: [], e: "1", f: yes, g: "<é>"}\n';
  const directory = createProject({
    "Pulumi.yaml": `name: shop\n${RUNTIME}${SETTINGS}`,
    "Pulumi.dev.yaml": STACK + odd,
  });
  const values = readProgramsValues();
  appendFileSync(join(directory, "Pulumi.dev.yaml"), "environment: [aws/login]\n");
  const source = { environment: "dev", directory, values };
  expect(listSettingsFromEsc(source)).toEqual([]);
  expect(listSettingsFromEsc({ ...source, values: { ...values, "palisade:more": "1" } })).toHaveLength(2);
  expect(() => runPulumi("preview -s dev")).toThrow("does not support environments");
});

const HEAD = `name: palisade\n${RUNTIME}`;
const OTHER = '{"config": {"palisade:from": "other"}}';
const JSON_PROJECT = '{"name": "palisade", "runtime": {"name": "nodejs", "options": {"typescript": false}}}';

it.each([
  ["stackConfigDir", { "Pulumi.yaml": `${HEAD}stackConfigDir: stacks\n`, "stacks/Pulumi.dev.yaml": OTHER }],
  ["stackConfigDir", { "Pulumi.yaml": `${HEAD}config: stacks\n`, "stacks/Pulumi.dev.yaml": OTHER }],
  ["Pulumi.yml", { "Pulumi.yml": HEAD, "Pulumi.dev.yml": OTHER }],
  ["Pulumi.json", { "Pulumi.yaml": HEAD, "Pulumi.json": JSON_PROJECT, "Pulumi.dev.json": OTHER }],
])("%s makes Pulumi read another stack file, and is rejected by name", (name, files) => {
  const project = createProject({ "Pulumi.dev.yaml": STACK, ...files });
  expect(readProgramsConfig()).toEqual({ "palisade:from": "other" });
  expect(() => readStackFile(project, "dev")).toThrow(`${name}: makes Pulumi read`);
});

const WITH_PACK = {
  "Pulumi.yaml": HEAD,
  "pack/PulumiPolicy.yaml": RUNTIME,
  "pack/package.json": '{"name": "empty", "version": "1.0.0"}',
  "pack/index.js": PACK,
};

it("stops a deployment without a policy pack, and no other run", () => {
  createProject(WITH_PACK);
  const warning = /No policy is evaluated.*npx palisade up dev/s;
  expect(() => runPulumi("up --yes", { PULUMI_STACK: "dev" })).toThrow(warning);
  expect(runPulumi("up -s dev --yes", { PALISADE_ACCEPT_CHANGES: "policies" })).toMatch(warning);
  for (const printed of [
    runPulumi("up --stack dev --policy-pack pack --yes"),
    runPulumi("up -s dev --yes", { PULUMI_OPTION_POLICY_PACK: "pack" }),
  ]) {
    expect(printed).toContain("empty@v1.0.0");
    expect(printed).not.toMatch(warning);
  }
  expect(runPulumi("preview -s dev")).not.toMatch(warning);
});

const NO_PREVIEW = /Pulumi skips the preview.*PALISADE_ACCEPT_CHANGES=skip-preview/s;

it("stops a deployment without a preview, also without ps, and each word accepts only its own stop", () => {
  createProject(WITH_PACK);
  // A ps that fails hides the real one.
  writeFileSync(join(folder, "bin", "ps"), "#!/bin/sh\nexit 127\n", { mode: 0o755 });
  const up = "up -s dev --yes --policy-pack pack";
  const accepted = { PALISADE_ACCEPT_CHANGES: "skip-preview" };
  expect(() => runPulumi(`${up} -rf`, { PALISADE_ACCEPT_CHANGES: "policies" })).toThrow(NO_PREVIEW);
  expect(() => runPulumi(up, { PULUMI_OPTION_SKIP_PREVIEW: "true" })).toThrow(NO_PREVIEW);
  expect(() => runPulumi("up -s dev --yes --skip-preview", accepted)).toThrow("No policy is evaluated");
  expect(runPulumi(`${up} --skip-preview`, accepted)).toContain("Pulumi skips the preview");
  for (const command of ["refresh", "destroy"])
    expect(runPulumi(`${command} -s dev --yes --skip-preview --run-program`)).not.toContain("Pulumi skips");
});

it.each(["local", "inline"])(
  "stops the Automation API's up of a program that is %s, until that is accepted",
  (kind) => {
    const script = `
    const { LocalWorkspace } = require("@pulumi/pulumi/automation");
    const program = () => require("./index.js")();
    const options = { policyPacks: ["pack"] };
    (async () => {
      const stack = await (${kind === "inline"}
        ? LocalWorkspace.selectStack({ stackName: "dev", projectName: "palisade", program }, { workDir: "." })
        : LocalWorkspace.selectStack({ stackName: "dev", workDir: "." }));
      await stack.preview(options);
      console.log(await stack.up(options).then(() => "deployed unchecked", ({ message }) => message));
      process.env.PALISADE_ACCEPT_CHANGES = "skip-preview";
      console.log("accepted:", (await stack.up(options)).summary.result);
    })();`;
    const cwd = createProject({ ...WITH_PACK, "automation.js": script });
    symlinkSync(cli, join(folder, "bin", "pulumi"));
    const own = { NODE_PATH: join(PALISADE_ROOT, "node_modules"), PULUMI_HOME: join(folder, "home") };
    const env = { ...process.env, ...engineVariables(folder), ...own };
    const { stdout, stderr } = spawnSync(process.execPath, ["automation.js"], { cwd, env, encoding: "utf8" });
    expect(stdout + stderr).toMatch(new RegExp(`${NO_PREVIEW.source}.*accepted: succeeded`, "s"));
  },
);
