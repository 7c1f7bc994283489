/** Staging as the policies get it, with the values of its throw-away secrets. A process can record only once. */
import { loadEnvironment } from "../../cli/environment";
import type { State } from "../../cli/judge";
import { recordProgram } from "../../cli/program";
import { ROOT } from "../../cli/root";
import { progress } from "../../cli/terminal";
import { ThrowAwayKeys } from "../../sandbox/throw-away-keys";

let recorded: State | undefined;

export async function recordStaging(): Promise<State> {
  progress("recording staging ...");
  const { stackFile } = loadEnvironment({ environment: "staging" });
  recorded ??= (await recordProgram(stackFile, "recorded", new ThrowAwayKeys(), ROOT)).judged;
  return recorded;
}
