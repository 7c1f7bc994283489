/** .ci/long and its workflow, with mocks of the programs that the script starts. */
import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { z } from "zod";
import { PALISADE_ROOT } from "../../../cli/lib/root";
import { WORKFLOWS } from "../workflows/steps";

const SCRIPT = join(PALISADE_ROOT, ".ci", "long");
const folder = mkdtempSync(join(tmpdir(), "palisade-long-"));

beforeAll(() => {
  const npm = '#!/bin/sh\necho "seed $PALISADE_SEED: npm $*"\n[ "$2" != "$FAILING" ]\n';
  writeFileSync(join(folder, "npm"), npm, { mode: 0o755 });
  for (const name of ["node", "apt-get"]) writeFileSync(join(folder, name), "#!/bin/sh\n", { mode: 0o755 });
});
afterAll(() => rmSync(folder, { recursive: true }));

function runLong(parts: readonly string[], variables: Readonly<Record<string, string>> = {}) {
  const env = { PATH: `${folder}:/usr/bin:/bin`, ...variables };
  const { status, stdout, stderr } = spawnSync(SCRIPT, parts, { env, encoding: "utf8" });
  const calls = [...stdout.matchAll(/^seed (.*): (npm .*)$/gm)];
  const seeds = [...new Set(calls.map(([, seed]) => seed))];
  return { status, stdout, stderr, seeds, commands: calls.map(([, , command]) => command) };
}

it("runs every suite once, both without arguments and in the jobs of the scheduled workflow", () => {
  const { workflow } = WORKFLOWS.find(({ file }) => file === "long.yml") ?? {};
  expect(workflow?.on).toHaveProperty("schedule");
  const strategy = z.object({ matrix: z.strictObject({ part: z.array(z.string()) }) });
  const jobs = strategy.parse(workflow?.jobs["long"]?.["strategy"]).matrix.part.map((part) => runLong([part]));
  expect(jobs.filter(({ status, commands }) => status !== 0 || commands.length === 0)).toEqual([]);
  const written = readFileSync(SCRIPT, "utf8").match(/\bnpm (?:run|test) .*/g);
  expect(jobs.flatMap(({ commands }) => commands)).toEqual(written);
  expect(runLong([]).commands).toEqual(written);
});

it("uses a new seed in each run, and prints it", () => {
  // The workflow passes an empty variable.
  const runs = [runLong(["offline"]), runLong(["offline"], { PALISADE_SEED: "" })];
  for (const { seeds, stdout } of runs) {
    expect(seeds).toEqual([expect.stringMatching(/^\d+$/)]);
    expect(stdout).toContain(`PALISADE_SEED=${seeds[0]} .ci/long offline\n`);
  }
  expect(runs[0]?.seeds).not.toEqual(runs[1]?.seeds);
});

it("continues after a failure, and names the failed command with the given seed", () => {
  const parts = ["offline", "boot"];
  const { status, stdout, commands, seeds } = runLong(parts, { PALISADE_SEED: "7", FAILING: "test:commands" });
  expect({ status, seeds, commands }).toEqual({ status: 1, seeds: ["7"], commands: runLong(parts).commands });
  expect(stdout.match(/^FAILED.*/gm)).toEqual(["FAILED  PALISADE_SEED=7 npm run test:commands --silent"]);
});

it.each([
  ["there is no part labs", ["offline", "labs"], {}],
  ["must be an integer", ["offline"], { PALISADE_SEED: "new" }],
])("runs nothing, and says: %s", (message, parts, variables) => {
  expect(runLong(parts, variables)).toMatchObject({
    status: 2,
    commands: [],
    stderr: expect.stringContaining(message),
  });
});
