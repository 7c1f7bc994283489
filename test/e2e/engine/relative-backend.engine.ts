/** A relative `file://` backend, with the real Pulumi CLI and Git. */
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { delimiter, dirname, join } from "node:path";
import { StateBackend } from "../../../cli/backend/backend";
import { findBackendConflict } from "../../../cli/backend/backend-settings";
import { loadEnvironment } from "../../../cli/lib/environment";
import { PROJECT_FOLDER } from "../../../cli/lib/root";
import { inspectStateBackend } from "../../../cli/setup/backend-status";
import { StackFileText } from "../../../cli/stack-file/stack-text";
import { findPulumi } from "../../rigs/engine/pulumi-command";

jest.mock("../../../cli/lib/root", () => ({
  ...jest.requireActual("../../../cli/lib/root"),
  PROJECT_FOLDER: require("node:fs").mkdtempSync(`${require("node:os").tmpdir()}/palisade relative-`),
}));
// This check asks IAM whether the environment is deployed.
jest.mock("../../../cli/backend/missing-state");

const SETTINGS = readFileSync("test/support/stack/files/Pulumi.staging.yaml", "utf8");
const CREDENTIALS = {
  accessKeyId: "unused",
  secretAccessKey: "unused",
  sessionToken: "unused",
  expiration: new Date(0),
};
const at = (path: string): string => join(PROJECT_FOLDER, path);
const git = (...args: string[]): string => execFileSync("git", args, { cwd: PROJECT_FOLDER, encoding: "utf8" });
const listUntracked = (): string => git("ls-files", "--others", "--exclude-standard", ":!Pulumi.*", ":!home");

function open(url: string) {
  const text = SETTINGS.replace("palisade:account:", `$&\n    backend: { url: "${url}" }`);
  writeFileSync(at("Pulumi.staging.yaml"), `${text}secretsprovider: passphrase\n`);
  const loaded = loadEnvironment({ environment: "staging" });
  const backend = new StateBackend(loaded.config, CREDENTIALS);
  const plan = async () => (await inspectStateBackend(loaded, backend, new StackFileText("staging"))).steps;
  return { config: loaded.config, backend, plan };
}

let cliFolder: string;
beforeAll(async () => {
  cliFolder = dirname((await findPulumi("tools")).command.command);
});
beforeEach(() => {
  for (const name of readdirSync(PROJECT_FOLDER)) rmSync(at(name), { recursive: true });
  writeFileSync(at("Pulumi.yaml"), "name: palisade\nruntime: nodejs\n");
  git("init", "--quiet");
  jest.replaceProperty(process, "env", {
    PATH: cliFolder + delimiter + process.env["PATH"],
    PULUMI_HOME: at("home"),
    PULUMI_CONFIG_PASSPHRASE: "test",
    PULUMI_SKIP_UPDATE_CHECK: "true",
    AWS_EC2_METADATA_DISABLED: "true",
  });
});
afterEach(() => jest.restoreAllMocks());
afterAll(() => rmSync(PROJECT_FOLDER, { recursive: true }));

it.each([
  ["file://./state", "state/.pulumi"],
  ["file://a/b?metadata=skip", "a/b/.pulumi"],
  ["file://.", ".pulumi"],
  ["file://./docs", "docs/.pulumi"],
])("creates %s, hides only the state from Git, and finds it from another folder", async (url, folder) => {
  mkdirSync(at("docs"));
  writeFileSync(at("docs/notes.txt"), "");
  const { backend, plan } = open(url);
  const steps = await plan();
  expect(steps[0]?.text).toBe(`Create the folder ${folder}, which Git ignores`);
  expect(existsSync(at(folder))).toBe(false);
  for (const { run } of steps) await run();

  expect(existsSync(at(`${folder}/stacks/palisade/staging.json`))).toBe(true);
  expect(statSync(at(folder)).mode & 0o777).toBe(0o700);
  expect(listUntracked()).toBe("docs/notes.txt\n");
  expect(await plan()).toEqual([]);
  const options = { cwd: at("docs"), env: await backend.buildEnv(), encoding: "utf8" } as const;
  expect(execFileSync("pulumi", ["stack", "ls"], options)).toContain("staging");
});

it("leaves a folder that already has a stack to the team", async () => {
  mkdirSync(at("state"));
  execFileSync("pulumi", ["stack", "init", "other"], {
    cwd: PROJECT_FOLDER,
    env: { ...process.env, PULUMI_BACKEND_URL: "file://./state" },
  });
  const steps = await open("file://./state").plan();
  expect(steps.map(({ text }) => text)).toEqual(["Initialize the Pulumi stack staging in file://./state"]);
  for (const { run } of steps) await run();
  expect(listUntracked()).toContain("state/.pulumi/stacks/palisade/staging.json");
});

it("doesn't create the folder of an absolute URL", async () => {
  await expect(open(`file://${at("share")}`).plan()).rejects.toThrow("no such file or directory");
});

it("accepts the relative and the absolute URL in PULUMI_BACKEND_URL, but no other", () => {
  const { config, backend } = open("file://./state");
  const conflicts = ["file://state", backend.location.url, "file://./other"].map((url) => {
    process.env["PULUMI_BACKEND_URL"] = url;
    return findBackendConflict(config) !== undefined;
  });
  expect(conflicts).toEqual([false, false, true]);
});
