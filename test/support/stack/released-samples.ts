/**
 * Locates the samples `staging` and `prod` of release 0.6.0, in today's format. Tests, rigs and benchmarks use them for
 * the settings that today's samples leave out, such as a transit gateway, Client VPN, a SIEM and an ingress pool.
 */
import { join } from "node:path";
import type { EnvironmentSelection } from "../../../cli/lib/environment";
import { PALISADE_ROOT } from "../../../cli/lib/root";
import { readStackFile, type StackFile } from "../../../config/read/stack-file";

const FOLDER = join(PALISADE_ROOT, "test", "support", "stack", "released-samples");

export const RELEASED_SAMPLE_VERSIONS = { talos: "v1.14.8", kubernetes: "1.36.8" } as const;

export function locateReleasedSample(environment: string): string {
  return join(FOLDER, `Pulumi.${environment}.yaml`);
}

export function readReleasedSample(environment: string): StackFile {
  return readStackFile(FOLDER, environment);
}

/** Returns the argument for `loadEnvironment` and for the functions of commands. */
export function selectReleasedSample(environment: string): EnvironmentSelection {
  return { environment, file: locateReleasedSample(environment) };
}

/** Returns the words that make a command work on the sample. */
export function listReleasedSampleArguments(environment: string): readonly string[] {
  return [environment, "--config", locateReleasedSample(environment)];
}
