/** `npm run test:lifecycle`: an environment on the real engine, step by step. */
import { relative } from "node:path";
import {
  type EnvironmentSelection,
  readSelectedStackFile,
  validateAndPlanEnvironment,
} from "../../../cli/lib/environment";
import { ExitCode } from "../../../cli/lib/exit";
import { toAbsolutePathFromUserCwd } from "../../../cli/lib/root";
import { cleanUpOnSignal } from "../../../cli/lib/run-command";
import { clearProgressLine, showProgressLine } from "../../../cli/lib/terminal";
import { omitUndefined } from "../../../model/optional-properties";
import { fillInIssuerUrl } from "../../support/stack/changed-settings";
import { installMoto } from "../drills/moto";
import { EngineStack } from "../engine/engine-stack";
import { findPulumi } from "../engine/pulumi-command";
import { getLifecycleTestFolder } from "../engine/stack-folder";
import { buildLab, rejectUnsupportedVersions } from "../lab/run";
import { applyLabVersions } from "../lab/versions";
import { LifecycleTest, type Watcher } from "./lifecycle-test";
import { NodesLifecycleTest } from "./nodes/nodes-lifecycle-test";
import type { StepResult } from "./step-result";
import { formatLifecycleHeader, formatLifecycleSummary, keptNote, renderStep } from "./table";

export async function runLifecycleTest(
  selection: EnvironmentSelection & {
    readonly keep: boolean;
    readonly json: boolean;
    readonly download: boolean;
    readonly nodes: boolean;
  },
): Promise<number> {
  const start = performance.now();
  const stackFile = fillInIssuerUrl(readSelectedStackFile(selection));
  const loaded = validateAndPlanEnvironment(selection.nodes ? applyLabVersions(stackFile) : stackFile);
  if (selection.nodes) prepareLab(loaded.plan.versions);
  const pulumi = await findPulumi("PATH", selection.download).finally(clearProgressLine);
  const folder = getLifecycleTestFolder(loaded.plan.environment);
  let stopped = false;
  // A step that a signal interrupted has no result.
  const say = (text: string) => process.stdout.write(selection.json || stopped ? "" : `${text}\n`);
  clearProgressLine();
  say(formatLifecycleHeader(loaded.plan.environment, pulumi));
  const stack = await EngineStack.create(folder, pulumi, loaded.stackFile);
  const lifecycleTest = new (selection.nodes ? NodesLifecycleTest : LifecycleTest)(stack, loaded, watcherOf(say));
  const takeBack = cleanUpOnSignal(async () => {
    stopped = true;
    clearProgressLine();
    // The engine waits for answers from nodes and functions, which stop here.
    await Promise.all([stack.stop(), lifecycleTest.stop()]);
    // The engine may start another node until it ends itself.
    await lifecycleTest.stop();
    if (!selection.keep) stack.remove();
  });
  try {
    const steps = await lifecycleTest.run();
    const passed = steps.every(({ findings }) => findings.length === 0);
    const seconds = (performance.now() - start) / 1000;
    if (selection.json)
      process.stdout.write(
        `${JSON.stringify(summaryOf(loaded.plan.environment, pulumi.version, steps, selection.keep ? folder : undefined), null, 2)}\n`,
      );
    else say(formatLifecycleSummary(loaded.plan.environment, steps, seconds));
    return passed ? ExitCode.passed : ExitCode.failed;
  } finally {
    await lifecycleTest.stop();
    takeBack();
    clearProgressLine();
    if (selection.keep) say(keptNote(relative(toAbsolutePathFromUserCwd("."), folder), loaded.plan.environment));
    else stack.remove();
  }
}

function prepareLab(versions: Parameters<typeof rejectUnsupportedVersions>[0]): void {
  rejectUnsupportedVersions(versions);
  buildLab(versions);
  installMoto();
}

function watcherOf(say: (text: string) => void): Watcher {
  let shown = "";
  return {
    began: (name, place, total) => {
      shown = `${place}/${total} ${name}`;
      showProgressLine(`${shown} ...`);
    },
    moved: (operations) => showProgressLine(`${shown}: ${operations} operations ...`),
    ended: (result) => {
      clearProgressLine();
      say(renderStep(result));
    },
  };
}

function summaryOf(environment: string, version: string, steps: readonly StepResult[], folder: string | undefined) {
  return {
    environment,
    pulumi: version,
    ...omitUndefined({ folder }),
    passed: steps.every(({ findings }) => findings.length === 0),
    steps,
  };
}
