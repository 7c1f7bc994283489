/** Opens a deployed environment for a command: messages go to the terminal, and a signal closes the connections. */
import type { Plan } from "../../../model/plan";
import { invokeFunction, openDeployed } from "../../../operations/access/deployed";
import type { Deployed } from "../../../operations/deployed";
import type { Log } from "../../../operations/log";
import type { LoadedEnvironment } from "../../lib/environment";
import { cleanUpOnSignal } from "../../lib/run-command";
import { tell } from "../../lib/terminal";

export { deployedTarget, FunctionFailure } from "../../../operations/access/deployed";

/** Opens a deployed environment, calls `work` with it, and closes its connections afterwards or on a signal. */
export async function withDeployed<T>(
  loaded: LoadedEnvironment,
  log: Log,
  work: (deployed: Deployed) => Promise<T>,
): Promise<T> {
  const deployed = await openDeployed(loaded, log, tell);
  cleanUpOnSignal(deployed.close);
  try {
    return await work(deployed);
  } finally {
    await deployed.close();
  }
}

/** Invokes a Lambda function of the environment, and returns its response. Notices are printed to the terminal. */
export function invoke(plan: Plan, name: string, payload: object = {}): Promise<unknown> {
  return invokeFunction(plan, name, payload, tell);
}
