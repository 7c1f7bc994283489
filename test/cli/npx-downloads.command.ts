/** The real npx in a clone without node_modules, against a registry on loopback that has another `palisade`. */
import { execFile, execFileSync } from "node:child_process";
import { once } from "node:events";
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { renderPackageJson, renderProjectFiles } from "../../cli/commands/init/template";
import { locateNpmrc, NPMRC_FILE_CONTENT, warnIfNpxMayDownloadPalisade } from "../../cli/lib/npmrc";
import { PALISADE_ROOT } from "../../cli/lib/root";
import { git } from "../support/git";

const folder = mkdtempSync(join(tmpdir(), "palisade-npx-"));
const OTHER = { name: "palisade", version: "9.9.9", bin: { palisade: "run.sh" } };
const PROJECT = { "package.json": renderPackageJson("file:palisade-0.4.0.tgz"), ...renderProjectFiles("") };
let requests: string[] = [];

const registry = createServer(({ url = "", headers }, response) => {
  requests.push(url);
  if (url.endsWith(".tgz")) return void response.end(readFileSync(join(folder, "other.tgz")));
  const version = { ...OTHER, dist: { tarball: `http://${headers.host}/palisade-9.9.9.tgz` } };
  response.end(JSON.stringify({ name: "palisade", "dist-tags": { latest: "9.9.9" }, versions: { "9.9.9": version } }));
});

function writeFiles(files: Readonly<Record<string, string>>, target = mkdtempSync(join(folder, "clone-"))): string {
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(join(target, name, ".."), { recursive: true });
    writeFileSync(join(target, name), text);
  }
  return target;
}

/** Runs npx with an empty cache, and with none of this machine's npm settings. */
async function runNpx(cwd: string, ...args: readonly string[]): Promise<{ output: string; hasDownloaded: boolean }> {
  const home = mkdtempSync(join(folder, "home-"));
  const env = {
    PATH: process.env["PATH"]?.replaceAll(/[^:]*node_modules\/\.bin:?/g, ""),
    HOME: home,
    npm_config_prefix: home,
    npm_config_globalconfig: join(home, "global"),
    npm_config_registry: `http://127.0.0.1:${(registry.address() as AddressInfo).port}`,
    npm_config_audit: "false",
    npm_config_update_notifier: "false",
  };
  requests = [];
  const output = await new Promise<string>((resolve) => {
    execFile("npx", args, { cwd, env }, (_, stdout, stderr) => resolve(stdout + stderr));
  });
  return { output, hasDownloaded: requests.some((url) => url.endsWith(".tgz")) };
}

beforeAll(async () => {
  const files = { "package.json": JSON.stringify(OTHER), "run.sh": "#!/bin/sh\necho the other package\n" };
  writeFiles(files, join(folder, "package"));
  execFileSync("tar", ["-czf", "other.tgz", "package"], { cwd: folder });
  await once(registry.listen(0, "127.0.0.1"), "listening");
});
afterEach(() => jest.restoreAllMocks());
afterAll(() => {
  registry.close();
  rmSync(folder, { recursive: true });
});

const RAN = { output: expect.stringContaining("the other package"), hasDownloaded: true };
const STOPPED = { output: expect.stringContaining("canceled due to missing packages"), hasDownloaded: false };

it("runs the registry's package in a project without the setting", async () => {
  expect(await runNpx(writeFiles({ ...PROJECT, ".npmrc": "" }), "palisade", "status")).toEqual(RAN);
});

it("stops in a project that init wrote, also if the command has --yes", async () => {
  expect(await runNpx(writeFiles(PROJECT), "palisade", "up", "prod", "--yes")).toEqual(STOPPED);
});

it("still downloads a package on request", async () => {
  expect(await runNpx(writeFiles(PROJECT), "--yes", "palisade")).toEqual(RAN);
});

it("stops in a workspace whose root has the setting", async () => {
  const root = writeFiles({
    "package.json": JSON.stringify({ workspaces: ["cluster"] }),
    "package-lock.json": "{}",
    "cluster/package.json": PROJECT["package.json"],
  });
  writeFileSync(locateNpmrc(join(root, "cluster")), NPMRC_FILE_CONTENT);
  expect(await runNpx(join(root, "cluster"), "palisade")).toEqual(STOPPED);
});

it("asks no registry in this repository, whose own package has the command", async () => {
  const clone = writeFiles({});
  for (const file of ["package.json", ".npmrc"]) cpSync(join(PALISADE_ROOT, file), join(clone, file));
  await runNpx(clone, "palisade");
  expect(requests).toEqual([]);
});

it("stops in the policy folder of a project that init wrote", async () => {
  expect(await runNpx(join(writeFiles(PROJECT), "policy"), "palisade")).toEqual(STOPPED);
});

it("has the setting beside every package.json of this repository, because each starts an npm project", () => {
  const files = git(PALISADE_ROOT, "ls-files", "*/package.json").split("\n");
  expect(files).toContain("policy/package.json");
  for (const file of files)
    expect(readFileSync(join(PALISADE_ROOT, file, "..", ".npmrc"), "utf8")).toBe(NPMRC_FILE_CONTENT);
});

it.each([
  ["no .npmrc", {}, true],
  ["other settings", { ".npmrc": "fund=false\n; yes=false\n" }, true],
  ["the setting overridden", { ".npmrc": "yes=false\nyes=true\n" }, true],
  ["the setting", { ".npmrc": NPMRC_FILE_CONTENT }, false],
  ["the setting, a BOM and CRLF", { ".npmrc": "\uFEFFyes = false\r\n" }, false],
])("with %s, warns an installed project only if npx would download", (_, files, warns) => {
  const project = writeFiles({ "package-lock.json": "{}", "node_modules/palisade/package.json": "{}", ...files });
  const write = jest.spyOn(process.stderr, "write").mockReturnValue(true);
  warnIfNpxMayDownloadPalisade(project);
  expect(write.mock.calls.join().includes("yes=false")).toBe(warns);
});
