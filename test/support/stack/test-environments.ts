/**
 * Loads the tests' own stack files, so that editing the sample stack files changes no test. The prod file uses Talos
 * 1.13, which no sample does.
 */
import { join } from "node:path";
import { type LoadedEnvironment, validateAndPlanEnvironment } from "../../../cli/lib/environment";
import { readStackFile, type StackFile } from "../../../config/read/stack-file";

const FILES = join(__dirname, "files");

export function readTestStackFile(environment: string): StackFile {
  return readStackFile(FILES, environment);
}

export function loadTestEnvironment(environment: string): LoadedEnvironment {
  return validateAndPlanEnvironment(readTestStackFile(environment));
}
