/** What the installed package tells users exists in their project, and the examples work with it. */
import { cpSync, existsSync, mkdtempSync, readdirSync, readFileSync, realpathSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import ts from "typescript";
import { PALISADE_ROOT } from "../../../cli/lib/root";
import { done, pack, run } from "./team";

const EXAMPLES = join(PALISADE_ROOT, "examples");
const team = realpathSync(mkdtempSync(join(tmpdir(), "palisade-contents-")));
const dist = join(team, "node_modules", "palisade", "dist");
let tarball = "";

beforeAll(() => {
  tarball = pack(team);
  done(run(team, ["npm", "install", "--prefix", ".", tarball]));
});
afterAll(() => rmSync(team, { recursive: true, force: true }));

/** Every string of the package's own code, and the files that `init` copies. */
function listTexts(): readonly { readonly file: string; readonly text: string }[] {
  const files = readdirSync(dist, { recursive: true, encoding: "utf8" });
  return files.flatMap((file) => {
    if (!/\.(?:[cm]?js|ya?ml)$/.test(file) || file.endsWith(".bundle.js")) return [];
    const source = readFileSync(join(dist, file), "utf8");
    if (!file.endsWith("js")) return [{ file, text: source }];
    // esbuild names each module in a comment above its code.
    const modules = [...source.matchAll(/^\/\/ (\S+\.[cm]?[jt]s)$/gm)];
    const texts: { file: string; text: string }[] = [];
    const visit = (node: ts.Node): void => {
      if (ts.isStringLiteral(node) || ts.isTemplateLiteralToken(node)) {
        texts.push({ file: modules.findLast(({ index }) => index < node.end)?.[1] ?? file, text: node.text });
      }
      node.forEachChild(visit);
    };
    visit(ts.createSourceFile(file, source, ts.ScriptTarget.Latest));
    return texts.filter((text) => !text.file.includes("node_modules/"));
  });
}

describe("messages", () => {
  let texts: ReturnType<typeof listTexts> = [];
  let commands: readonly string[] = [];
  const findAll = (pattern: RegExp) =>
    texts.flatMap(({ file, text }) => [...text.matchAll(pattern)].map(([found]) => ({ file, found })));

  beforeAll(() => {
    texts = listTexts();
    commands = done(run(team, ["npx", "palisade", "--help", "--all"])).match(/(?<=^ {2})[a-z-]+(?= {2})/gm) ?? [];
  });

  it("name pages by their path in the project", () => {
    const pages = findAll(/(?<![\w/])docs\/[\w/-]+\.md/g);
    expect(pages.length).toBeGreaterThan(50);
    expect(pages.filter(({ found }) => !existsSync(join(dist, "..", found)))).toEqual([]);
    expect(done(run(team, ["npx", "palisade", "--help"]))).toContain("node_modules/palisade/docs/");
  });

  it("advise only commands that the package has", () => {
    const advised = readdirSync(dist, { recursive: true, encoding: "utf8" })
      .filter((file) => file.endsWith(".js"))
      .flatMap((file) => readFileSync(join(dist, file), "utf8").match(/(?<=format\w*CliCommand\(")[a-z-]+/g) ?? []);
    expect(advised.length).toBeGreaterThan(50);
    expect(advised.filter((name) => !commands.includes(name))).toEqual([]);
    expect(done(run(team, ["npx", "palisade", "up", "--help"]))).toContain("npx palisade up ");
    for (const file of ["palisade.js", "operations/functions.bundle.js"]) {
      expect(readFileSync(join(dist, file), "utf8")).not.toContain("PALISADE_IS_PACKAGE");
    }
    // The checklist cites Palisade's own tests as evidence, and the report says that they run in a checkout.
    const scripts = findAll(/npm (?:run [a-z]|test --)/g).filter(({ file }) => !file.endsWith("evidence.ts"));
    expect(scripts).toEqual([]);
  });

  it("send nobody to a source file", () => {
    const sources = /(?<=\b(?:to|in|see) )(?:cli|components|config|model|operations|policy|sandbox)\/[\w/-]+\.ts/g;
    expect(findAll(sources)).toEqual([]);
  });

  it("fit 80 columns in --help, with the longer paths", () => {
    const helps = commands
      .filter((command) => command !== "help")
      .map((command) => done(run(team, ["node", join(dist, "cli/main.js"), command, "--help"])));
    expect(helps.flatMap((help) => help.split("\n")).filter((line) => line.length > 80)).toEqual([]);
  });

  it("include the version", () => {
    expect(`palisade-${done(run(team, ["npx", "palisade", "--version"])).trim()}.tgz`).toBe(basename(tarball));
  });
});

it("lets an ES module import by name from each entry point", () => {
  const program = `
    import { deploy, PodRole } from "palisade";
    import { Environment, Network } from "palisade/components";
    import { startPolicyPack } from "palisade/policy";
    console.log([deploy, PodRole, Environment, Network, startPolicyPack].map((one) => one.name).join());`;
  expect(done(run(team, ["node", "--input-type=module", "--eval", program])).trim()).toBe(
    "deploy,PodRole,Environment,Network,startPolicyPack",
  );
});

const examples = readdirSync(EXAMPLES).filter((name) => existsSync(join(EXAMPLES, name, "Pulumi.yaml")));

it.each(examples)("the example %s compiles, passes the gate, and pays for no unusable disk speed", (name) => {
  const project = join(team, "examples", name);
  cpSync(join(dist, "..", "examples", name), project, { recursive: true });
  expect(readFileSync(join(project, "package.json"), "utf8")).toContain(`"file:../../${basename(tarball)}"`);
  const bin = (program: string) => join(team, "node_modules", ".bin", program);
  done(run(project, [bin("tsc"), "--noEmit", "--strict", "--skipLibCheck", "--module", "nodenext", "index.ts"]));
  // These need a chart, so `npm run test:charts` and `npm run test:providers -- migration` run their gates.
  if (name === "monitoring" || name === "external-secrets") return;
  // This one has no stack file, so components.package.ts runs the pack on it.
  if (name === "components") return;
  expect(done(run(project, [bin("palisade"), "gate"]))).toMatch(/^PASSED /m);
  expect(done(run(project, [bin("palisade"), "preview"]))).not.toMatch(/are\s+faster\s+than/);
});
