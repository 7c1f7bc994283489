/**
 * Completes the result of the policies with what only the stack file and the program's source show. Both the preview
 * and the gate use it.
 */
import { addDeploymentWarnings } from "../../evaluate/deployment-warnings";
import type { State } from "../../evaluate/judge";
import { addTypeErrors, type TypeCheck } from "../../evaluate/type-check";
import type { Verdict } from "../../evaluate/verdict";
import type { LoadedEnvironment } from "../../lib/environment";
import { addStandbyWarnings } from "./standby-warnings";

/** Adds deployment warnings, standby warnings and the program's type errors to the result of the policies. */
export function completeVerdict(
  verdict: Verdict,
  loaded: LoadedEnvironment,
  state: State,
  types: TypeCheck | undefined,
): Verdict {
  const warned = addStandbyWarnings(addDeploymentWarnings(verdict, loaded, state), loaded, state);
  return addTypeErrors(warned, types, state.deployment.resources[0]?.urn ?? "");
}
