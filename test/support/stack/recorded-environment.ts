/** The real program for a real stack file. */

import type { DeploymentResource } from "../../../cli/offline/deployment";
import type { RecordedStack, RecordOptions } from "../../../cli/offline/recorder";
import type { ThrowAwayKeys } from "../../../cli/offline/throw-away-keys";
import type { StackFile } from "../../../config/read/stack-file";
import { onceAWorker } from "../setup/once-a-worker";
import { KeptKeys } from "./kept-keys";
import { ownStackFile } from "./own-environments";

export const ENVIRONMENTS = ["staging", "prod"] as const;
export type EnvironmentName = (typeof ENVIRONMENTS)[number];

const ownKeys = new KeptKeys();

/** A module runs once for each registry of modules, and index.ts is the program: each recording loads it, and the SDK below it, anew. */
export async function recordedStack(
  stackFile: StackFile,
  ids?: RecordOptions["ids"],
  keys: ThrowAwayKeys = ownKeys,
): Promise<RecordedStack> {
  jest.resetModules();
  const { recordProgram } = require("../../../cli/evaluate/program") as typeof import("../../../cli/evaluate/program");
  return await recordProgram(stackFile, ids, keys);
}

/** Recorded once for all files of tests that a worker runs. */
export async function recordedEnvironment(
  name: EnvironmentName,
  ids: RecordOptions["ids"] = "recorded",
): Promise<RecordedStack> {
  return await onceAWorker(`${name} with ids ${ids}`, () => recordedStack(ownStackFile(name), ids));
}

/** As they are written: without the values of secrets. */
export async function recordedResources(
  name: EnvironmentName,
  ids?: RecordOptions["ids"],
): Promise<readonly DeploymentResource[]> {
  return (await recordedEnvironment(name, ids)).deployment.deployment.resources;
}

/** As a policy pack gets them: with the values of secrets. */
export async function judgedResources(
  name: EnvironmentName,
  ids?: RecordOptions["ids"],
): Promise<readonly DeploymentResource[]> {
  return (await recordedEnvironment(name, ids)).judged.deployment.resources;
}

/** Logical name. */
export function nameOf({ urn }: Pick<DeploymentResource, "urn">): string {
  return urn.slice(urn.lastIndexOf("::") + 2);
}
