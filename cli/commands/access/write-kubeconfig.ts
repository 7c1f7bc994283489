/** The `kubeconfig` command writes a kubeconfig for users, with the credential plugin that `pulumi up` uses too. */

import { join } from "node:path";
import { credentialCommand, kubeconfig } from "../../../model/kubeconfig";
import type { TalosRole } from "../../../model/talos-roles";
import { AwsLookups } from "../../../operations/access/aws-lookups";
import { joinTrusted } from "../../../pki/bundle";
import { type EnvironmentSelection, loadForOperation } from "../../lib/environment";
import { ExitCode } from "../../lib/exit";
import { writeOutputFile } from "../../lib/output-files";
import { callersPath, ROOT } from "../../lib/root";
import { shellWord } from "../../lib/terminal";
import { forgetRefusal } from "./credential";
import { locateFile } from "./log";
import type { RoleOptions } from "./role-options";
import { signInForKubernetes } from "./sign-in";

/** Returns the default path of the kubeconfig for an environment and a role. */
export function locateKubeconfig(environment: string, role?: TalosRole): string {
  return locateFile(environment, role, "kubeconfig");
}

/** Writes a kubeconfig that contains no secret, and prints how to use it. Returns the exit code. */
export async function writeKubeconfig(
  selection: EnvironmentSelection,
  { out, role, ...mfa }: RoleOptions & { readonly out?: string },
): Promise<number> {
  const { environment, file } = selection;
  const loaded = loadForOperation(selection);
  const { config, plan } = loaded;
  const user = role && (await signInForKubernetes(loaded, role, mfa));
  const authority = user
    ? (await user.certifyForKubernetes()).authority
    : joinTrusted(await new AwsLookups(config).bundle(), "k8s");
  forgetRefusal(environment, role);
  // The plugin's path is absolute, because kubectl runs the plugin in whichever folder kubectl is called from.
  const { command, args } = credentialCommand(environment, join(ROOT, "cli", "start.mjs"));
  const target = out ?? locateKubeconfig(environment, role);
  const text = kubeconfig({
    cluster: plan.prefix,
    access: plan.access.kubernetes,
    authority,
    credential: {
      command,
      args: [
        ...args,
        ...(file === undefined ? [] : ["--config", callersPath(file)]),
        ...(role ? ["--role", role] : []),
      ],
      provideClusterInfo: true,
    },
  });
  writeOutputFile("--out", target, `${text}\n`);
  const path = callersPath(target);
  process.stdout.write(
    `Written. The file holds no secret. To use it:\n  export KUBECONFIG=${shellWord(path)}\n  kubectl get nodes\n`,
  );
  return ExitCode.passed;
}
