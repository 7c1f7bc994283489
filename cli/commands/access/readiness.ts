/**
 * Implements `cluster-access check`, which `pulumi up` runs before it creates anything, and `cluster-access wait`,
 * which it runs before the first Kubernetes object.
 */

import { openAsOperator } from "../../../operations/access/operator";
import { checkAccess, waitForApi } from "../../../operations/access/readiness";
import { type EnvironmentSelection, loadEnvironment } from "../../lib/environment";
import { ExitCode } from "../../lib/exit";
import { print } from "../../lib/terminal";
import { createListener } from "./listener";

/** Checks that this machine has what it needs to reach the Kubernetes API. Returns the exit code. */
export async function check(selection: EnvironmentSelection): Promise<number> {
  const { config, plan } = loadEnvironment(selection);
  await checkAccess(config, plan, print);
  return ExitCode.passed;
}

/** Waits until the Kubernetes API is ready and this machine can reach it. Returns the exit code. */
export async function wait(selection: EnvironmentSelection, minutes: number): Promise<number> {
  const listener = createListener(selection.environment);
  await waitForApi(() => openAsOperator(loadEnvironment(selection), listener), minutes, print);
  return ExitCode.passed;
}
