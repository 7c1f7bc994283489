/** The reference of commands has everything that the package's help has. */
import { execFileSync } from "node:child_process";
import { PALISADE_ROOT } from "../../cli/lib/root";
import { readPage } from "./pages";

/** In a process of its own: Jest cannot load Commander, and the help is to have the package's spelling. */
const PRINT_HELPS = `
  globalThis.PALISADE_IS_PACKAGE = true;
  const list = (command, above) => command.commands.flatMap((below) => {
    const name = [...above, below.name()];
    let help = "";
    below.configureOutput({ writeOut: (part) => { help += part; } }).outputHelp();
    return [{ name: name.join(" "), options: below.options.filter(({ hidden }) => !hidden).map(({ flags }) => flags), help }, ...list(below, name)];
  });
  console.log(JSON.stringify(list(require("./cli/commands").createCommandLine(), [])));`;

const COMMANDS = JSON.parse(
  execFileSync(process.execPath, ["--require", "./cli/loader.cjs", "--eval", PRINT_HELPS], {
    cwd: PALISADE_ROOT,
    encoding: "utf8",
  }),
) as readonly { readonly name: string; readonly options: readonly string[]; readonly help: string }[];

const SECTIONS = readPage("docs/reference/commands.md").split(/^#+ /m);
const findSection = (name: string): string => SECTIONS.find((section) => section.startsWith(`${name}\n`)) ?? "";

it("has init, and the options that only recover's help explains", () => {
  expect(findSection("init")).toContain("npx palisade init [options] [environment]");
  expect(findSection("recover")).toMatch(/`--found <name=id>`.*`--absent <name>`/s);
});

describe.each(COMMANDS)("$name", ({ name, options, help }) => {
  it("has a section with every option and example", () => {
    const section = findSection(name).replaceAll("\\|", "|");
    const examples = help.match(/(?<=^ {2}).*npx palisade .*/gm) ?? [];
    expect(examples).not.toEqual([]);
    const expected = [...options.map((flags) => `| \`${flags}\` |`), ...examples];
    expect(expected.filter((part) => !section.includes(part))).toEqual([]);
  });

  it("has help in the package's spelling that fits 80 columns", () => {
    expect(help.split("\n").filter((line) => line.length > 80 || line.includes("npm run"))).toEqual([]);
  });
});
