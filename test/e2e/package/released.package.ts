/** Runs the projects of 0.9.0 and later, unedited, with the installed package. */
import { mkdtempSync, readFileSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { git } from "../../support/git";
import { copyReleasedProject, type ReleasedProject, SUPPORTED_COMMITS, SUPPORTED_STACKS } from "../released/projects";
import { done, pack, run } from "./team";

/** These examples need charts that their users download. */
const WITH_PUBLISHED_CHARTS = /-(?:external-secrets|monitoring)$/;
/** The samples belong to a checkout. projects.environment.ts runs them. */
const SAMPLES: readonly ReleasedProject[] = SUPPORTED_COMMITS;

const folder = mkdtempSync(join(tmpdir(), "palisade-released-"));

beforeAll(() => done(run(folder, ["npm", "install", "--prefix", ".", pack(folder)])));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

function createProject(name: ReleasedProject): string {
  const project = mkdtempSync(join(folder, `${name}-`));
  copyReleasedProject(name, project);
  symlinkSync(join(folder, "node_modules"), join(project, "node_modules"));
  return project;
}

it.each(SUPPORTED_STACKS.filter(([name]) => !SAMPLES.includes(name) && !WITH_PUBLISHED_CHARTS.test(name)))(
  "%s passes the preview of %s",
  (name, environment) => {
    expect(done(run(createProject(name), ["npx", "palisade", "preview", environment]))).toMatch(/^PASSED /m);
  },
);

it.each(SUPPORTED_COMMITS)("the project from init of %s passes the command of its gate workflow", (commit) => {
  const project = createProject(`${commit}-init`);
  git(project, "init");
  git(project, "add", "--", ".", ":!node_modules");
  for (const message of ["Base", "Change"]) git(project, "commit", "--allow-empty", "--message", message);
  const workflow = readFileSync(join(project, ".github/workflows/palisade-gate.yml"), "utf8");
  const [command = "false"] = /npx palisade gate .*/.exec(workflow) ?? [];
  const output = done(run(project, ["sh", "-c", command], { RUNNER_TEMP: folder }));
  for (const environment of ["dev", "prod", "prod2"]) expect(output).toMatch(new RegExp(`PASSED ${environment}\\b`));
});
