/** What every command says of itself. */
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { PALISADE_ROOT } from "../../cli/lib/root";
import { runCommandInChildProcess } from "../support/cli/command";

/** In a process of its own: jest's loader cannot take the library, which has ES modules alone. */
const PRINT_HELPS = `
  const { createCheckoutCommandLine: commands } = require("./dev/commands");
  const helps = {};
  const visit = (command, above) => {
    const name = [...above, command.name()];
    helps[name.join(" ")] = "";
    command.configureOutput({ writeOut: (part) => { helps[name.join(" ")] += part; } });
    command.outputHelp();
    for (const below of command.commands) visit(below, name);
  };
  visit(commands().setOptionValue("all", true), []);
  console.log(JSON.stringify(helps));`;

function allHelps(): Readonly<Record<string, string>> {
  const args = ["--require", "./cli/loader.cjs", "--eval", PRINT_HELPS];
  const { stdout } = spawnSync(process.execPath, args, { cwd: PALISADE_ROOT, encoding: "utf8" });
  return JSON.parse(stdout) as Readonly<Record<string, string>>;
}

const helps = allHelps();

/** Released names of the test suites. */
const ALIASES: Readonly<Record<string, string>> = {
  environments: "test:environments",
  commands: "test:commands",
  judge: "test:talos",
  engine: "test:engine",
  providers: "test:providers",
  review: "test:charts",
  "package-test": "test:package",
  "lab-test": "test:lab",
  rehearse: "test:lifecycle",
  drill: "test:drill",
};

it.each(Object.keys(helps))("help of %s fits 80 columns", (name) => {
  const lines = helps[name]?.split("\n") ?? [];
  expect(lines.filter((line) => line.length > 80)).toEqual([]);
  expect(lines.length).toBeGreaterThan(5);
});

it("lists every command under a task", () => {
  const help = helps["palisade"] ?? "";
  expect(help).not.toContain("Commands:");
  expect(help).toMatch(/^Set up and deploy:\n {2}init /m);
  expect(help).toMatch(/^Develop Palisade:\n {2}test:lifecycle /m);
});

it("prints the version of the package", () => {
  const { version } = JSON.parse(readFileSync(join(PALISADE_ROOT, "package.json"), "utf8")) as {
    readonly version: string;
  };
  expect(runCommandInChildProcess(["--version"])).toEqual({ code: 0, stdout: `${version}\n`, stderr: "" });
});

it("every npm script has a help", () => {
  const { scripts } = JSON.parse(readFileSync(join(PALISADE_ROOT, "package.json"), "utf8")) as {
    readonly scripts: Readonly<Record<string, string>>;
  };
  // npm itself runs `prepare`.
  const commands = Object.keys(scripts).filter((name) => name !== "prepare" && !(name in ALIASES));
  expect(Object.keys(helps)).toEqual(expect.arrayContaining(commands.map((name) => `palisade ${name}`)));
});

it.each(Object.entries(ALIASES))("npm run %s is an alias of %s", (alias, name) => {
  expect(readFileSync(join(PALISADE_ROOT, "package.json"), "utf8")).toContain(
    `"${alias}": "node cli/start.mjs ${alias}"`,
  );
  expect(helps[`palisade ${name}`]).toContain(`Usage: palisade ${name}|${alias} `);
});

it("starts the same processes for a suite and its alias", () => {
  const code = `const { suite } = await import("./dev/checkout.mjs");
    console.log(JSON.stringify(${JSON.stringify(Object.entries(ALIASES))}.map((names) => names.map((name) => suite(name, [])))));`;
  const { stdout } = spawnSync(process.execPath, ["--input-type=module", "--eval", code], {
    cwd: PALISADE_ROOT,
    encoding: "utf8",
  });
  const pairs = JSON.parse(stdout) as readonly (readonly [unknown, unknown])[];
  expect(pairs.filter(([, processes]) => processes !== null)).toHaveLength(8);
  for (const [alias, name] of pairs) expect(alias).toEqual(name);
});

it.each([
  ["test:talos", ["--help"], "Talos' own programs"],
  ["judge", ["guide", "-h"], "npm run test:talos -- guide"],
  ["test", ["--help"], "npm test -- test/pki"],
])("help of %s with %j is ours, not Jest's", async (command, args, part) => {
  const { code, stdout, stderr } = runCommandInChildProcess([command, ...args]);
  expect({ code, stderr }).toEqual({ code: 0, stderr: "" });
  expect(stdout).toContain(part);
  expect(stdout).toContain("Exit codes:");
});
