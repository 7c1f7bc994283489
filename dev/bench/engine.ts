/** Times previews of the project that `init` writes, with the installed package, on Pulumi's real engine and offline. */
import { execFileSync } from "node:child_process";
import {
  cpSync,
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { PALISADE_ROOT } from "../../cli/lib/root";
import { formatHeading, showProgressLine } from "../../cli/lib/terminal";
import { readStackFile } from "../../config/read/stack-file";
import { EngineStack, engineFailure } from "../../test/rigs/engine/engine-stack";
import { COMMANDS } from "../../test/rigs/engine/project";
import { findPulumi } from "../../test/rigs/engine/pulumi-command";
import { installPackage, START } from "./installed-package";
import { timeNodeProcess } from "./process-run";
import { renderTimingTable } from "./timing-table";

const INIT = "init dev --account 111122223333 --region eu-central-1 --offline --yes".split(" ");
const USAGE_HOOK = join(PALISADE_ROOT, "dev", "bench", "program-usage.cjs");
/** The variables of each kind of preview. Pulumi's ts-node checks types only in files that its cache lacks. */
const PREVIEWS = {
  "pulumi preview": {},
  "pulumi preview, first run": { TS_NODE_CACHE: "false" },
  "pulumi preview, PALISADE_DEBUG": { PALISADE_DEBUG: "1" },
} as const;

export async function benchmarkEngine(runs: number): Promise<string> {
  if (!existsSync(join(PALISADE_ROOT, ".palisade", "tools", "pulumi")))
    return "\nEngine: the Pulumi CLI is not built; npm run test:engine builds it.\n";
  const pulumi = await findPulumi("tools");
  const folder = mkdtempSync(join(tmpdir(), "palisade-bench-engine-"));
  try {
    const project = installPackage(folder);
    execFileSync(process.execPath, [START, ...INIT], { cwd: project, stdio: "pipe" });
    const stack = await EngineStack.create(mkdtempSync(join(folder, "stack-")), pulumi, readStackFile(project, "dev"));
    const rows = await measurePreviews(stack, project, runs).finally(() => stack.remove());
    const title = `Pulumi ${pulumi.version}, with the policy pack and simulated providers (ms)`;
    return `${formatHeading(title)}\n${renderTimingTable([...rows])}\nCPU: the CPU time of the program's process.\n`;
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

async function measurePreviews(stack: EngineStack, project: string, runs: number): Promise<Map<string, number[]>> {
  const rows = new Map<string, number[]>();
  const add = (title: string, value: number): unknown => rows.set(title, [...(rows.get(title) ?? []), value]);
  // The first run of each kind only fills caches, and isn't counted.
  for (let round = 0; round <= runs; round++) {
    const { milliseconds } = await timeNodeProcess([START, "preview", "dev", "--json"], {}, project);
    if (round > 0) add("palisade preview, offline", milliseconds);
  }
  replaceProgram(stack, project);
  const usage = join(stack.folder, "usage");
  const preview = async (own: Readonly<Record<string, string>>): Promise<number> => {
    const variables = { ...own, NODE_OPTIONS: `--require ${USAGE_HOOK}`, PALISADE_BENCH_USAGE: usage };
    const run = await stack.preview({ policiesOf: project, variables });
    if (!run.succeeded) throw engineFailure(run);
    return run.milliseconds;
  };
  await preview({});
  for (let round = 1; round <= runs; round++) {
    for (const [title, variables] of Object.entries(PREVIEWS)) {
      showProgressLine(`round ${round} of ${runs}: ${title} ...`);
      add(title, await preview(variables));
      add(`${title}: CPU`, Number(readFileSync(usage, "utf8")));
    }
  }
  return rows;
}

/** Replaces the rig's copy of the checkout, and its faster runtime. The package's commands no longer work afterwards. */
function replaceProgram(stack: EngineStack, project: string): void {
  const target = join(stack.folder, "project");
  for (const name of readdirSync(target).filter((entry) => !["Pulumi.dev.yaml", ".palisade"].includes(entry)))
    rmSync(join(target, name), { recursive: true });
  for (const name of ["Pulumi.yaml", "index.ts", "package.json"]) cpSync(join(project, name), join(target, name));
  symlinkSync(join(project, "node_modules"), join(target, "node_modules"));
  writeFileSync(join(project, START), COMMANDS);
}
