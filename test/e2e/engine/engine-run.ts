/** A stack on the real engine for a file of tests: in a folder of its own, gone afterwards. */
import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type LoadedEnvironment, validateAndPlanEnvironment } from "../../../cli/lib/environment";
import type { StackFile } from "../../../config/read/stack-file";
import type { SecretsBundle } from "../../../pki/bundle";
import { type EngineRun, EngineStack } from "../../rigs/engine/engine-stack";
import { reportsHeldChanges } from "../../rigs/engine/operations";
import { findPulumi, turnOffCliLog } from "../../rigs/engine/pulumi-command";
import type { ProviderChoice } from "../../rigs/providers/plugins";
import type { TestEnvironmentName } from "../../support/stack/recorded-environment";
import { readTestStackFile } from "../../support/stack/test-environments";
import { readBundleInCloud } from "./secret-search";

export interface OnEngine {
  readonly stack: EngineStack;
  readonly loaded: LoadedEnvironment;
}

const createdStacks: EngineStack[] = [];

export async function onEngine(
  environment: TestEnvironmentName | StackFile,
  providers?: ProviderChoice,
): Promise<OnEngine> {
  const stackFile = typeof environment === "string" ? readTestStackFile(environment) : environment;
  const stack = await EngineStack.create(
    mkdtempSync(join(tmpdir(), `palisade-${stackFile.environment}-`)),
    await findPulumi("tools"),
    stackFile,
    providers,
  );
  createdStacks.push(stack);
  turnOffCliLog(join(stack.folder, "home"));
  return { stack, loaded: validateAndPlanEnvironment(stackFile) };
}

export function removeStacks(): void {
  for (const stack of createdStacks.splice(0)) stack.remove();
}

/** Returns the secrets bundle that the mock of Secrets Manager holds. */
export function readStoredBundle(stack: EngineStack): SecretsBundle {
  return readBundleInCloud(stack.cloud());
}

/** Fails with what the engine said. */
export function succeeded(run: EngineRun): EngineRun {
  if (!run.succeeded) throw new Error(`the engine failed:\n${run.log.errors.join("\n")}\n${run.printed.slice(-4000)}`);
  return run;
}

/** Whether the run has failed because it held changes back. */
export function isHeldBack({ log, succeeded }: EngineRun): boolean {
  return !succeeded && log.errors.some(reportsHeldChanges);
}

export function expectHeldBack(run: EngineRun): EngineRun {
  if (!isHeldBack(run)) throw new Error(`the run held nothing back:\n${run.printed.slice(-4000)}`);
  return run;
}

/** The run has named exactly these keys, and has changed nothing. */
export function expectRejection({ log, succeeded }: EngineRun, keys: readonly string[]): void {
  const errors = log.errors.join("\n");
  expect(errors).toContain("nothing was changed:");
  const named = [...errors.matchAll(/palisade:([\w.]+): /g)].map(([, key]) => key);
  // The AWS provider is needed to ask the cluster. Its settings exist only in the state.
  const changes = log.changes.filter(({ type }) => type !== "pulumi:providers:aws");
  expect({ succeeded, named: new Set(named), changes }).toEqual({
    succeeded: false,
    named: new Set(keys),
    changes: [],
  });
}
