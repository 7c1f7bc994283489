/** A checkout with a mock of npm, which prints its arguments. */
import { spawnSync } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { PALISADE_ROOT } from "../../../cli/lib/root";

const JEST = "node_modules/jest";
const LOCKED = { "": {}, [JEST]: { version: "2.0.0" }, "node_modules/fsevents": { version: "1.0.0", optional: true } };

test.each([
  ["accepts the user's own install", { [JEST]: LOCKED[JEST] }, ""],
  ["replaces an install of another lockfile", { [JEST]: { version: "1.0.0" } }, "ci\n"],
  ["completes an install that lacks a package", {}, "ci\n"],
  ["repeats an interrupted install", undefined, "ci\n"],
])("a checkout %s", (_, packages, expected) => {
  const cwd = mkdtempSync(join(tmpdir(), "palisade-checkout-"));
  const files = {
    "dev/checkout.mjs": readFileSync(join(PALISADE_ROOT, "dev", "checkout.mjs"), "utf8"),
    "cli/node-binary.mjs": "export const fail = console.log, npm = (args) => (console.log(...args), { status: 0 });",
    "package-lock.json": JSON.stringify({ packages: LOCKED }),
    ...(packages && { "node_modules/.package-lock.json": JSON.stringify({ packages }) }),
    ...Object.fromEntries(["esbuild", "commander", "jest"].map((name) => [`node_modules/${name}/package.json`, "{}"])),
  };
  for (const [file, text] of Object.entries(files)) {
    mkdirSync(dirname(join(cwd, file)), { recursive: true });
    writeFileSync(join(cwd, file), text);
  }
  const code = 'import("./dev/checkout.mjs").then(({ installOnce }) => installOnce("preview"))';
  const { status, stdout } = spawnSync(process.execPath, ["-e", code], { cwd, encoding: "utf8" });
  rmSync(cwd, { recursive: true });
  expect([status, stdout]).toEqual([0, expected]);
});

it("stops the tests of a download without Git, and says what to do", () => {
  const cwd = mkdtempSync(join(tmpdir(), "palisade-download-"));
  for (const file of ["dev/checkout.mjs", "cli/node-binary.mjs"]) cpSync(join(PALISADE_ROOT, file), join(cwd, file));
  writeFileSync(join(cwd, "package.json"), "{}");
  const code = 'import("./dev/checkout.mjs").then(({ suite }) => suite("test", []))';
  const start = () => spawnSync(process.execPath, ["-e", code], { cwd, encoding: "utf8" });
  const stopped = start();
  expect(stopped).toMatchObject({ status: 2, stderr: expect.stringContaining("git clone") });
  spawnSync("sh", ["-c", /run: (.*)/.exec(stopped.stderr)?.[1] ?? ""], { cwd });
  expect(start().status).toBe(0);
  rmSync(cwd, { recursive: true });
});
