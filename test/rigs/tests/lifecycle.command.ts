/** `npm run test:lifecycle`: its help, and what it refuses before it looks for an engine. Run npm run test:lifecycle for the rehearsal itself. */
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { runCliCommand } from "../../support/cli/command";
import { locateReleasedSample } from "../../support/stack/released-samples";
import { getLifecycleTestFolder } from "../engine/stack-folder";

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "palisade-rehearse-"));
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

it("has help", async () => {
  const { code, stdout, stderr } = await runCliCommand("test:lifecycle", "--help");
  expect({ code, stderr }).toEqual({ code: 0, stderr: "" });
  for (const part of [
    "providers are simulated",
    "--keep",
    "--json",
    "--config <file>",
    "Exit codes:",
    ".palisade/rehearsals/<environment>/",
  ]) {
    expect(stdout.toLowerCase()).toContain(part.toLowerCase());
  }
});

const NONE = "test-none";

it.each<[string, () => readonly string[], string]>([
  ["an environment that does not exist", () => [NONE], NONE],
  ["a file that does not exist", () => [NONE, "--config", join(folder, "none.yaml")], "--config: the file"],
  ["a folder instead of a file", () => [NONE, "--config", folder], "--config: the file"],
  ["a file without a name", () => [NONE, "--config", ""], "option '--config <file>'"],
  ["an invalid name", () => ["../staging"], "../staging"],
  ["an unknown option", () => [NONE, "--kep"], "unknown option '--kep'"],
  ["an extra argument", () => [NONE, "prod"], "too many arguments"],
])("%s is rejected, and nothing is written", async (_, args, part) => {
  const { code, stdout, stderr } = await runCliCommand("test:lifecycle", ...args());
  expect({ code, stdout }).toEqual({ code: 2, stdout: "" });
  expect(stderr).toContain(part);
  expect(stderr).not.toMatch(/\n\s+at /);
  expect(existsSync(getLifecycleTestFolder(NONE))).toBe(false);
});

it("a stack file with mistakes is rejected with a list of them, and nothing is written", async () => {
  const file = join(folder, "Pulumi.wrong.yaml");
  const text = readFileSync(locateReleasedSample("staging"), "utf8");
  writeFileSync(file, text.replace(/^ {2}palisade:talos:/m, "  palisade:talks:"));
  const { code, stdout, stderr } = await runCliCommand("test:lifecycle", NONE, "--config", file);
  expect({ code, stdout }).toEqual({ code: 2, stdout: "" });
  expect(stderr).toContain("talks");
  expect(existsSync(getLifecycleTestFolder(NONE))).toBe(false);
});
