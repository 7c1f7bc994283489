/** The first preview with real providers of the projects that a team starts from. */
import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { PALISADE_ROOT } from "../../../cli/lib/root";
import { readStackFile } from "../../../config/read/stack-file";
import { LOAD_PACK } from "../../rigs/engine/project";
import { fillInIssuerUrl } from "../../support/stack/changed-settings";
import { createStack, expectPassed, removeAccount, write } from "./first-preview";

let team: string;

beforeEach(() => {
  team = mkdtempSync(join(tmpdir(), "palisade-team-"));
});

afterEach(() => {
  removeAccount();
  rmSync(team, { recursive: true });
});

test.each(["staging", "prod"])("the sample %s passes with its issuer", async (environment) => {
  const stack = await createStack(fillInIssuerUrl(readStackFile(PALISADE_ROOT, environment)));
  expectPassed(await stack.preview());
});

test.each(["dev", "prod"])(
  "the project of init %s passes, with its own program, pack and levels",
  async (environment) => {
    write(join(team, "package.json"), "{}");
    const flags = ["--account", "123456789012", "--region", "eu-west-1", "--offline", "--yes"];
    // The entry point of the installed package: that of the checkout would add the environment to the checkout.
    const main = ["--require", join(PALISADE_ROOT, "cli", "loader.cjs"), join(PALISADE_ROOT, "cli", "main.ts")];
    const env = { ...process.env, INIT_CWD: team };
    execFileSync(process.execPath, [...main, "init", environment, ...flags], { cwd: team, env });
    const stack = await createStack(readStackFile(team, environment));
    // The checkout takes the place of the installed package.
    const program = readFileSync(join(team, "index.ts"), "utf8").replace('"palisade"', '"./program/deploy"');
    write(join(stack.folder, "project", "index.ts"), program);
    mkdirSync(join(team, "node_modules", "palisade"), { recursive: true });
    write(join(team, "node_modules", "palisade", "policy.js"), `module.exports = ${LOAD_PACK};`);
    symlinkSync(join(PALISADE_ROOT, "node_modules", "@pulumi"), join(team, "node_modules", "@pulumi"));
    expectPassed(await stack.preview({ policiesOf: team }));
  },
);

test("examples/shop passes", async () => {
  const example = join(PALISADE_ROOT, "examples", "shop");
  const stack = await createStack(readStackFile(example, "staging"));
  // The checkout takes the place of the installed package, and gives the project its name.
  const program = readFileSync(join(example, "index.ts"), "utf8")
    .replace('from "palisade"', 'from "./program/deploy"')
    .replace("Config()", 'Config("shop")');
  write(join(stack.folder, "project", "index.ts"), program);
  for (const name of ["data.ts", "prometheus.yml"])
    write(join(stack.folder, "project", name), readFileSync(join(example, name), "utf8"));
  const run = await stack.preview();
  expectPassed(run);
  // A default that no mock returns.
  const database = run.log.returned.find(({ type }) => type === "aws:rds/instance:Instance");
  expect(database?.outputs).toMatchObject({ publiclyAccessible: false, autoMinorVersionUpgrade: true });
});
