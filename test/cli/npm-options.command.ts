/** Options before which -- is missing, as the real npm treats them. */
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { PALISADE_ROOT } from "../../cli/lib/root";

const folder = mkdtempSync(join(tmpdir(), "palisade-npm-"));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

/** Runs npm with `settings` as the user's .npmrc, and nothing of the npm that runs the tests. */
function runNpm(
  line: string,
  settings = "",
  variables: NodeJS.ProcessEnv = {},
): { status: number | null; stdout: string; stderr: string } {
  const own = Object.fromEntries(Object.entries(process.env).filter(([name]) => !/^npm_|^INIT_CWD$/i.test(name)));
  const env = { ...own, ...variables, NPM_CONFIG_USERCONFIG: join(folder, "npmrc"), NPM_CONFIG_CACHE: folder };
  writeFileSync(env.NPM_CONFIG_USERCONFIG, settings);
  return spawnSync("npm", ["--silent", ...line.split(" ")], { cwd: PALISADE_ROOT, env, encoding: "utf8" });
}

/** A preview that ends as soon as it has started. */
const PREVIEW = "run preview no-such-environment";
const STARTED = { stderr: expect.stringMatching(/^[^\n]*no-such-environment/) };
const SWALLOWED_DRY_RUN = "exec palisade up no-such-environment --dry-run";

// npm links the checkout into its cache on the first run, which it wouldn't do with --dry-run.
beforeAll(() => runNpm("exec -- palisade --version"));

const ON_LINUX = [
  ["run preview --json", "--json"],
  ["run docs --check", "--check"],
];

it.each([
  [SWALLOWED_DRY_RUN, "--dry-run"],
  ["exec palisade reconcile no-such-environment --dryrun", "--dryrun"],
  // Other systems don't show npm's environment, so these get a note there.
  ...(process.platform === "linux" ? ON_LINUX : []),
])("npm %s is rejected", (line, kept) => {
  const { status, stderr } = runNpm(line);
  expect(status).toBe(2);
  expect(stderr).toContain(`npm kept ${kept} for itself; put -- before the options`);
});

it("doesn't mistake a setting in an .npmrc for an option", () => {
  expect(runNpm(PREVIEW, "json=true\n")).toMatchObject(STARTED);
});

it.each([{ npm_config_json: "true", npm_config_config: "elsewhere" }, { NPM_CONFIG_JSON: "true" }])(
  "doesn't mistake the variables %j for options",
  (variables) => {
    expect(runNpm(PREVIEW, "", variables)).toMatchObject(STARTED);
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
  expect(runNpm(`${PREVIEW} --json`, "", variables).stderr).toMatch(
    /^note: .*npm kept --json.*\n.*no-such-environment/,
  );
  expect(runNpm(SWALLOWED_DRY_RUN, "", variables).stderr).toMatch(/^npm kept --dry-run/);
});

it("accepts an option that also follows --", () => {
  expect(runNpm(`${PREVIEW} --json -- --json`)).toMatchObject(STARTED);
});
