/** Records the resources that the real program registers for a stack file. */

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

/**
 * Records the program for a stack file. Each call loads index.ts and the Pulumi SDK again, because a module runs only
 * once for each module registry.
 */
export async function recordedStack(
  stackFile: StackFile,
  ids?: RecordOptions["ids"],
  keys: ThrowAwayKeys = ownKeys,
): Promise<RecordedStack> {
  jest.resetModules();
  const { recordProgram } = require("../../../cli/evaluate/program") as typeof import("../../../cli/evaluate/program");
  return await recordProgram(stackFile, ids, keys);
}

/** Returns the recording of a test environment. It is recorded once for all test files that a Jest worker runs. */
export async function recordedEnvironment(
  name: EnvironmentName,
  ids: RecordOptions["ids"] = "recorded",
): Promise<RecordedStack> {
  return await onceAWorker(`${name} with ids ${ids}`, () => recordedStack(ownStackFile(name), ids));
}

/** Returns a test environment's resources as they are written, without the values of secrets. */
export async function recordedResources(
  name: EnvironmentName,
  ids?: RecordOptions["ids"],
): Promise<readonly DeploymentResource[]> {
  return (await recordedEnvironment(name, ids)).deployment.deployment.resources;
}

/** Returns a test environment's resources as a policy pack receives them, with the values of secrets. */
export async function judgedResources(
  name: EnvironmentName,
  ids?: RecordOptions["ids"],
): Promise<readonly DeploymentResource[]> {
  return (await recordedEnvironment(name, ids)).judged.deployment.resources;
}

/** Returns the logical name of a resource. */
export function nameOf({ urn }: Pick<DeploymentResource, "urn">): string {
  return urn.slice(urn.lastIndexOf("::") + 2);
}
