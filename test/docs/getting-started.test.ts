/** What the pages tell people to type, and where they send them, is there. */
import { spawnSync } from "node:child_process";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { ROOT } from "../../cli/root";
import { configSchema, SECRET_KEYS } from "../../config/schema";
import { childOf } from "../../config/schema-walk";

/** Read one after the other, in one shell. */
const GUIDES = ["docs/guides/getting-started.md", "docs/guides/access.md", "docs/guides/upgrades.md"];
const PAGES = [
  "README.md",
  ...readdirSync(join(ROOT, "docs"), { recursive: true, encoding: "utf8" }).flatMap((name) =>
    /\.md$/.test(name) ? [`docs/${name}`] : [],
  ),
];

const textOf = (page: string): string => readFileSync(join(ROOT, page), "utf8");

/** Shell blocks, marked "sh" or not marked at all. */
const blocksOf = (page: string): readonly string[] =>
  [...textOf(page).matchAll(/^```([a-z]*)\n(.*?)^```/gms)].flatMap(([, language = "", block = ""]) =>
    ["", "sh"].includes(language) ? [block] : [],
  );

interface Call {
  /** "secrets new" for a command below another. */
  readonly command: string;
  readonly options: readonly string[];
}

const NPM = /npm (?:run (?:--silent )?([a-z][a-z-]*)|(test)\b)([^\n`;&)]*)/g;

/** Every call of an npm script in a page, in a block or between backticks. */
function callsOf(page: string, nested: readonly string[]): readonly Call[] {
  const text = textOf(page)
    .replaceAll("\\\n", " ")
    .replaceAll("\\|", "|")
    // What follows "--" or a pipe is another program's. A checkout has no script for init.
    .replaceAll(/npx palisade (?!init)([a-z][a-z-]*)(.*?)(?: -- | \| | --exec |`|$)/gm, "npm run $1 --$2`");
  return [...text.matchAll(NPM)].flatMap(([, name = "test", , rest = ""]) => {
    const [, given = ""] = / -- (.*?)(?:\s#.*)?$/.exec(rest) ?? [];
    const words = given.split(/\s+/).map((word) => word.replace(/=.*|[,.:]$/, ""));
    const options = words.filter((word) => /^--?[a-z]/.test(word));
    const below = (words[0] ?? "").split("|").map((word) => `${name} ${word}`);
    return (below.every((command) => nested.includes(command)) ? below : [name]).map((command) => ({
      command,
      options,
    }));
  });
}

/** In a process of its own: jest's loader cannot take the library, which has ES modules alone. */
const PRINT_OPTIONS = `
  const options = {};
  const visit = (command, above) => {
    const name = [...above, command.name()];
    options[name.join(" ")] = command.options.flatMap(({ short, long }) => [short, long]);
    for (const below of command.commands) visit(below, name);
  };
  for (const command of require("./dev/commands").allCommands().commands) visit(command, []);
  console.log(JSON.stringify(options));`;

const optionsOf = JSON.parse(
  spawnSync(process.execPath, ["--require", "./loader/typescript.cjs", "--eval", PRINT_OPTIONS], {
    cwd: ROOT,
    encoding: "utf8",
  }).stdout,
) as Readonly<Record<string, readonly string[]>>;

const { scripts } = JSON.parse(textOf("package.json")) as {
  readonly scripts: Readonly<Record<string, string>>;
};

/** `npm test -- -t`: all but --help goes to Jest. */
const JEST = ["test", "judge", "engine"];
const PASSED_TO_PULUMI = ["up --refresh", "up --replace", "up --diff"];

describe.each(PAGES)("%s", (page) => {
  const calls = callsOf(page, Object.keys(optionsOf));

  it("names npm scripts that exist", () => {
    const missing = calls.map(({ command }) => command.replace(/ .*/, "")).filter((name) => !(name in scripts));
    expect(missing).toEqual([]);
  });

  it("names options that exist", () => {
    const unknown = calls
      .filter(({ command }) => !JEST.includes(command))
      .flatMap(({ command, options }) =>
        options
          .filter((option) => option !== "--help" && optionsOf[command]?.includes(option) !== true)
          .map((option) => `${command} ${option}`)
          .filter((call) => !PASSED_TO_PULUMI.includes(call)),
      );
    expect(unknown).toEqual([]);
  });

  it("links to files and headings that exist", () => {
    const links = [...textOf(page).matchAll(/\]\((?!https?:)([^)#]*)(?:#([^)]*))?\)/g)];
    const broken = links.flatMap(([, path = "", anchor]) => {
      const target = path === "" ? page : relative(ROOT, join(ROOT, dirname(page), path));
      if (!existsSync(join(ROOT, target))) return [target];
      return anchor === undefined || anchorsOf(target).includes(anchor) ? [] : [`${target}#${anchor}`];
    });
    expect(broken).toEqual([]);
  });
});

/** Of headings outside of blocks, as GitHub makes them. */
function anchorsOf(page: string): readonly string[] {
  return [
    ...textOf(page)
      .replace(/^```.*?^```/gms, "")
      .matchAll(/^#+ (.*)$/gm),
  ].map(([, heading = ""]) =>
    heading
      .toLowerCase()
      .replaceAll(/[^\p{L}\p{N}\s_-]/gu, "")
      .replaceAll(" ", "-"),
  );
}

describe("the guide", () => {
  // Tags of AWS have the same prefix as keys of the stack file.
  const guide = GUIDES.map(textOf)
    .join("\n")
    .replace(/^```json.*?^```/gms, "");
  const blocks = GUIDES.flatMap(blocksOf);

  it("sets configuration that the schema knows", () => {
    const paths = [
      // The same prefix also starts the names of tags and RBAC groups.
      ...[...guide.matchAll(/(?:--path|--secret) palisade:([a-z][A-Za-z.]*)/g)].map(([, path = ""]) => path),
      // `account.id`, and not `package.json` or `Pulumi.staging.yaml`.
      ...[...guide.matchAll(/`([a-z][A-Za-z]*)((?:\.[a-z][A-Za-z]*)+)`/g)].flatMap(([, section = "", rest]) =>
        childOf(configSchema, section, undefined) === undefined ? [] : [section + rest],
      ),
    ];
    const known = (path: string) => {
      let schema: Parameters<typeof childOf>[0] | undefined = configSchema;
      for (const part of path.split(".")) schema = schema === undefined ? undefined : childOf(schema, part, undefined);
      return schema !== undefined || SECRET_KEYS.some((key) => key === path);
    };
    expect(paths.length).toBeGreaterThan(15);
    expect(paths.filter((path) => !known(path))).toEqual([]);
  });

  it.each(blocks.map((block) => [block.split("\n")[0] ?? "", block]))("is shell: %s", (_, block) => {
    const { status, stderr } = spawnSync("bash", ["-n"], { input: block, encoding: "utf8" });
    expect({ status, stderr }).toEqual({ status: 0, stderr: "" });
  });

  it("uses only variables that an earlier block sets", () => {
    const set = new Set(["PWD"]);
    const unset: string[] = [];
    for (const line of blocks.join("").split("\n")) {
      for (const [, name = ""] of line.matchAll(/(?:^|\s)([A-Za-z_]+)=/g)) set.add(name);
      for (const [, name = ""] of line.matchAll(/for ([a-z]+) in/g)) set.add(name);
      for (const [, name = ""] of line.matchAll(/\$\{?([A-Za-z_]+)/g)) if (!set.has(name)) unset.push(name);
    }
    expect(unset).toEqual([]);
  });

  it("asks for the versions that the program needs", () => {
    const node = /Node ([\d.]+) or newer/.exec(guide)?.[1]?.replace(".", ", ");
    expect(textOf("cli/node-binary.mjs")).toContain(`const [MAJOR, MINOR] = [${node}];`);
    expect(textOf("Pulumi.yaml")).toContain(
      `requiredPulumiVersion: ">=${/\) (3\.[\d]+) or newer/.exec(guide)?.[1]}.0"`,
    );
    expect(textOf("tools/pulumi/go.mod")).toContain(`pulumi/pkg/v3 v${/CLI \(([\d.]+)\)/.exec(guide)?.[1]}.0`);
  });
});
