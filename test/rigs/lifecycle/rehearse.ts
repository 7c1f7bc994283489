/** `npm run test:lifecycle`: an environment on the real engine, step by step. */
import { relative } from "node:path";
import { compilePolicyPack } from "../../../cli/commands/policy/policy-pack";
import { type EnvironmentSelection, loadEnvironment } from "../../../cli/lib/environment";
import { ExitCode } from "../../../cli/lib/exit";
import { callersPath } from "../../../cli/lib/root";
import { cleanUpOnSignal } from "../../../cli/lib/run-command";
import { progress, progressDone } from "../../../cli/lib/terminal";
import { defined } from "../../../model/defined";
import { installMoto } from "../drills/moto";
import { EngineStack } from "../engine/engine-stack";
import { findPulumi } from "../engine/pulumi-command";
import { rehearsalFolder } from "../engine/stack-folder";
import { buildLab, refuseOtherVersions } from "../lab/run";
import { NodesRehearsal } from "./nodes/nodes-rehearsal";
import { Rehearsal, type Watcher } from "./rehearsal";
import type { StepResult } from "./step";
import { keptNote, rehearsalHeader, rehearsalVerdict, renderStep } from "./table";

export async function rehearse(
  selection: EnvironmentSelection & {
    readonly keep: boolean;
    readonly json: boolean;
    readonly download: boolean;
    readonly nodes: boolean;
  },
): Promise<number> {
  const start = performance.now();
  const loaded = loadEnvironment(selection);
  if (selection.nodes) prepareLab(loaded.plan.versions);
  const pulumi = await findPulumi("PATH", selection.download).finally(progressDone);
  progress("compiling the policy pack ...");
  compilePolicyPack({ silent: true });
  const folder = rehearsalFolder(loaded.plan.environment);
  let stopped = false;
  // A step that a signal interrupted has no result.
  const say = (text: string) => process.stdout.write(selection.json || stopped ? "" : `${text}\n`);
  progressDone();
  say(rehearsalHeader(loaded.plan.environment, pulumi));
  const stack = await EngineStack.create(folder, pulumi, loaded.stackFile);
  const rehearsal = new (selection.nodes ? NodesRehearsal : Rehearsal)(stack, loaded, watcherOf(say));
  const takeBack = cleanUpOnSignal(async () => {
    stopped = true;
    progressDone();
    // The engine waits for answers from nodes and functions, which stop here.
    await Promise.all([stack.stop(), rehearsal.stop()]);
    // The engine may start another node until it ends itself.
    await rehearsal.stop();
    if (!selection.keep) stack.remove();
  });
  try {
    const steps = await rehearsal.run();
    const passed = steps.every(({ findings }) => findings.length === 0);
    const seconds = (performance.now() - start) / 1000;
    if (selection.json)
      process.stdout.write(
        `${JSON.stringify(summaryOf(loaded.plan.environment, pulumi.version, steps, selection.keep ? folder : undefined), null, 2)}\n`,
      );
    else say(rehearsalVerdict(loaded.plan.environment, steps, seconds));
    return passed ? ExitCode.passed : ExitCode.failed;
  } finally {
    await rehearsal.stop();
    takeBack();
    progressDone();
    if (selection.keep) say(keptNote(relative(callersPath("."), folder), loaded.plan.environment));
    else stack.remove();
  }
}

function prepareLab(versions: Parameters<typeof refuseOtherVersions>[0]): void {
  refuseOtherVersions(versions);
  buildLab(versions);
  installMoto();
}

function watcherOf(say: (text: string) => void): Watcher {
  let shown = "";
  return {
    began: (name, place, total) => {
      shown = `${place}/${total} ${name}`;
      progress(`${shown} ...`);
    },
    moved: (operations) => progress(`${shown}: ${operations} operations ...`),
    ended: (result) => {
      progressDone();
      say(renderStep(result));
    },
  };
}

function summaryOf(environment: string, version: string, steps: readonly StepResult[], folder: string | undefined) {
  return {
    environment,
    pulumi: version,
    ...defined({ folder }),
    passed: steps.every(({ findings }) => findings.length === 0),
    steps,
  };
}
