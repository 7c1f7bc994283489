/** A program whose transform sets `ignoreChanges` on every resource, Palisade's keys included. */
import { spawnSync } from "node:child_process";
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { copyExampleProject, PALISADE_NODE_ARGS } from "../../../dev/example-project";

const WARNING = /A transform removes "length" from ignoreChanges of 4 RandomBytes.*mergeOptions/;
const REPLACING = "({ props, opts }) => ({ props, opts: { ...opts, ignoreChanges: ['tags.cmdb'] } })";
const MERGING = "({ props, opts }) => ({ props, opts: pulumi.mergeOptions(opts, { ignoreChanges: ['tags.cmdb'] }) })";

let project: string;

function run(...args: readonly string[]): { readonly code: number | null; readonly text: string } {
  const env = { ...process.env, FORCE_COLOR: undefined };
  const { status, stdout } = spawnSync(process.execPath, [...PALISADE_NODE_ARGS, ...args], { cwd: project, env });
  return { code: status, text: String(stdout).replaceAll(/\s+/g, " ") };
}

function writeProgram(statement: string): void {
  writeFileSync(
    join(project, "index.ts"),
    `import * as pulumi from "@pulumi/pulumi";
import { deploy } from "palisade";

pulumi.runtime.${statement};

export = async () => (await deploy()).outputs;
`,
  );
}

beforeEach(() => {
  project = copyExampleProject("minimal");
});
afterEach(() => rmSync(project, { recursive: true }));

test.each(["registerStackTransformation", "registerResourceTransform"])(
  "the preview warns and passes with %s",
  (register) => {
    writeProgram(`${register}(${REPLACING})`);
    expect(run("preview", "dev")).toEqual({ code: 0, text: expect.stringMatching(WARNING) });
  },
);

test("the comment warns of a transform that doesn't merge, and no level makes that a finding", () => {
  const baseline = join(project, "base.json");
  mkdirSync(join(project, "policy", "config"), { recursive: true });
  writeFileSync(join(project, "policy", "config", "dev.json"), '{ "all": "mandatory" }');
  writeProgram(`registerStackTransformation(${MERGING})`);
  run("gate", "dev", "--format=json", `--out=${baseline}`);
  expect(readFileSync(baseline, "utf8")).not.toContain("A transform");

  writeProgram(`registerStackTransformation(${REPLACING})`);
  const { code, text } = run("gate", "dev", `--baseline=${baseline}`, "--format=markdown");
  expect([code, text.split("<details")[0]?.replaceAll("\\", "")]).toEqual([0, expect.stringMatching(WARNING)]);
});
