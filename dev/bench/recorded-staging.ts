/**
 * Records the sample `staging` as the policies see it, with the values of its throw-away secrets. The result is cached,
 * because a process can record a program only once.
 */

import type { State } from "../../cli/evaluate/judge";
import { recordProgram } from "../../cli/evaluate/program";
import { loadEnvironment } from "../../cli/lib/environment";
import { ROOT } from "../../cli/lib/root";
import { progress } from "../../cli/lib/terminal";
import { ThrowAwayKeys } from "../../cli/offline/throw-away-keys";

let recorded: State | undefined;

export async function recordStaging(): Promise<State> {
  progress("recording staging ...");
  const { stackFile } = loadEnvironment({ environment: "staging" });
  recorded ??= (await recordProgram(stackFile, "recorded", new ThrowAwayKeys(), ROOT)).judged;
  return recorded;
}
