/** Options before which -- is missing, as the real npm treats them. */
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { PALISADE_ROOT } from "../../cli/lib/root";

const folder = mkdtempSync(join(tmpdir(), "palisade-npm-"));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

/** Runs a script with `settings` as the user's .npmrc, and nothing of the npm that runs the tests. */
function runScript(
  line: string,
  settings = "",
  variables: NodeJS.ProcessEnv = {},
): { status: number | null; stdout: string; stderr: string } {
  const own = Object.fromEntries(Object.entries(process.env).filter(([name]) => !/^npm_|^INIT_CWD$/i.test(name)));
  const env = { ...own, ...variables, NPM_CONFIG_USERCONFIG: join(folder, "npmrc") };
  writeFileSync(env.NPM_CONFIG_USERCONFIG, settings);
  return spawnSync("npm", ["run", "--silent", ...line.split(" ")], { cwd: PALISADE_ROOT, env, encoding: "utf8" });
}

const ON_LINUX = [
  ["preview --json", "--json"],
  ["secrets new --plain-text -o x.yaml", "-o and --plain-text"],
  ["bootstrap no-such-environment --yes", "--yes"],
];

it.each([
  ["up no-such-environment --dry-run", "--dry-run"],
  // Other systems don't show npm's environment, so these get a note there.
  ...(process.platform === "linux" ? ON_LINUX : []),
])("npm run %s is rejected", (line, kept) => {
  const { status, stderr } = runScript(line);
  expect(status).toBe(2);
  expect(stderr).toContain(`npm kept ${kept} for itself; put -- before the options`);
});

it("doesn't mistake a setting in an .npmrc for an option", () => {
  expect(runScript("images", "json=true\n").stdout).toMatch(/^staging: Talos /);
});

it.each([{ npm_config_json: "true", npm_config_config: "elsewhere" }, { NPM_CONFIG_JSON: "true" }])(
  "doesn't mistake the variables %j for options",
  (variables) => {
    expect(runScript("images", "", variables)).toMatchObject({
      status: 0,
      stdout: expect.stringMatching(/^staging: Talos /),
    });
  },
);

it("only prints a note where npm's environment cannot be read", () => {
  const hook = join(folder, "hook.cjs");
  writeFileSync(
    hook,
    `const fs = require("node:fs");
    const read = fs.readFileSync;
    fs.readFileSync = (path, ...rest) => read(String(path).startsWith("/proc/") ? "/no/proc" : path, ...rest);`,
  );
  const variables = { NODE_OPTIONS: `--require ${hook}` };
  const { status, stderr } = runScript("images --json", "", variables);
  expect({ status, stderr }).toEqual({ status: 0, stderr: expect.stringMatching(/^note: .*npm kept --json/) });
  expect(runScript("up no-such-environment --dry-run", "", variables).stderr).toMatch(/^npm kept --dry-run/);
});

it("runs a command that asks, although npm_config_yes is set", () => {
  const { stderr } = runScript("bootstrap no-such-environment", "", { npm_config_yes: "true" });
  expect(stderr).toContain("no-such-environment");
  expect(stderr).not.toContain("npm kept");
});

it("passes on an option after --", () => {
  expect(JSON.parse(runScript("images --json -- --json").stdout)).toBeInstanceOf(Array);
});
