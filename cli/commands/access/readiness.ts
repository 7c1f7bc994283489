/** `pulumi up` runs `check` before it creates anything, and `wait` before the first Kubernetes object. */

import { openAsOperator } from "../../../operations/access/operator";
import { checkAccess, waitForApi } from "../../../operations/access/readiness";
import { type EnvironmentSelection, loadEnvironment } from "../../lib/environment";
import { ExitCode } from "../../lib/exit";
import { print } from "../../lib/terminal";
import { createListener } from "./listener";

export async function check(selection: EnvironmentSelection): Promise<number> {
  const { config, plan } = loadEnvironment(selection);
  await checkAccess(config, plan, print);
  return ExitCode.passed;
}

export async function wait(selection: EnvironmentSelection, minutes: number): Promise<number> {
  const listener = createListener(selection.environment);
  await waitForApi(() => openAsOperator(loadEnvironment(selection), listener), minutes, print);
  return ExitCode.passed;
}
