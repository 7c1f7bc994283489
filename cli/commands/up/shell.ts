/** `palisade shell`: gives kubectl, Pulumi and the commands for a running cluster the session that `up` uses. */
import { existsSync } from "node:fs";
import { requireCaller } from "../../../operations/aws-identity";
import { spellCommand } from "../../../policy/spelling";
import { warnOfOtherBackend } from "../../lib/backend-settings";
import { loadForOperation } from "../../lib/environment";
import { ExpectedError } from "../../lib/exit";
import { callersPath } from "../../lib/root";
import { tell, withProgress } from "../../lib/terminal";
import { locateKubeconfig } from "../access/write-kubeconfig";
import { Backend } from "../bootstrap/backend";
import { runAsRole } from "./role-process";
import { assumeDeployRole, isDeployRole, type MfaOptions } from "./role-session";

/** It doesn't read the state, so that it works during an incident without the bucket and without Pulumi. */
export async function openShell(
  environment: string,
  [program, ...args]: readonly string[],
  mfa: MfaOptions,
): Promise<number> {
  const { config } = loadForOperation({ environment });
  warnOfOtherBackend(config);
  if (program === undefined && process.stdin.isTTY !== true) {
    throw new ExpectedError("shell: there is no terminal; add a command after --");
  }
  const caller = await withProgress(requireCaller(config.account));
  const session = isDeployRole(config, caller) ? undefined : await assumeDeployRole(config, caller, mfa);
  const KUBECONFIG = locateKubeconfig(environment);
  if (program === undefined) {
    tell(`This shell is ${session?.role ?? caller.arn} until you type exit.`);
    if (!existsSync(KUBECONFIG)) tell(`For kubectl, run ${spellCommand("kubeconfig", environment)} once.`);
  }
  return await runAsRole({
    command: program === undefined ? [process.env["SHELL"] || "/bin/sh"] : [program, ...args],
    session,
    region: config.account.region,
    cwd: callersPath("."),
    // An interactive shell ignores SIGINT and SIGTERM.
    stopSignal: program === undefined ? "SIGHUP" : "SIGINT",
    variables: {
      KUBECONFIG,
      ...new Backend(config).variables,
      PULUMI_STACK: environment,
      // npm sets both. nvm doesn't load with the first, and cli/start.mjs would keep this INIT_CWD with the second.
      npm_config_prefix: undefined,
      npm_package_json: undefined,
    },
  });
}
