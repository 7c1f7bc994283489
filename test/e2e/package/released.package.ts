/** Teams' projects of earlier releases, with the installed package. Each has its own files, levels and suppressions. */
import { cpSync, globSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { renderProjectFiles } from "../../../cli/commands/init/template";
import { PALISADE_ROOT } from "../../../cli/lib/root";
import { STACKS_OF_TEAMS } from "../released/projects";
import { done, pack, run } from "./team";

const folder = mkdtempSync(join(tmpdir(), "palisade-released-"));
const formatDay = (days: number): string => new Date(Date.now() + days * 86_400_000).toISOString().slice(0, 10);

beforeAll(() => {
  done(run(PALISADE_ROOT, ["node", "dev/tools/build.mjs", "helm"]));
  done(run(folder, ["npm", "install", "--prefix", ".", pack(folder)]));
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

it.each(STACKS_OF_TEAMS)("%s passes the preview of %s", (name, environment) => {
  const project = join(folder, name);
  mkdirSync(join(project, "policy", "config"), { recursive: true });
  // test/e2e/released/types.environment.ts checks the types of all projects at once.
  const files = { ...renderProjectFiles("suppressions: []"), "tsconfig.json": '{"compilerOptions":{"noCheck":true}}' };
  for (const [file, text] of Object.entries(files)) writeFileSync(join(project, file), text);
  cpSync(join(__dirname, "..", "released", name), project, { recursive: true });
  const find = (pattern: string) => globSync(join(project, pattern));
  for (const file of find("*.ts.txt")) renameSync(file, join(project, basename(file, ".txt")));
  for (const file of find("levels.json")) renameSync(file, join(project, "policy", "config", `${environment}.json`));
  for (const file of find("suppressions.yaml")) {
    const renewed = readFileSync(file, "utf8")
      .replace(/created: \S+/g, `created: ${formatDay(-1)}`)
      .replace(/expires: \S+/g, `expires: ${formatDay(90)}`);
    writeFileSync(join(project, "policy", "suppressions.yaml"), renewed);
  }
  const PALISADE_HELM = join(PALISADE_ROOT, ".palisade", "tools", "helm");
  expect(done(run(project, ["npx", "palisade", "preview", environment], { PALISADE_HELM }))).toMatch(/^PASSED /m);
});
