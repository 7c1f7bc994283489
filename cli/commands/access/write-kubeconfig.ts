/** The `kubeconfig` command writes a kubeconfig for users, with the credential plugin that `pulumi up` uses too. */

import { join } from "node:path";
import { buildCredentialCommand, renderExecKubeconfig } from "../../../model/kubeconfig";
import { getContextName } from "../../../model/names";
import { ClusterAccessLookups } from "../../../operations/access/aws-lookups";
import { joinTrustedCaCertificates } from "../../../pki/bundle";
import { quoteShellWord } from "../../../policy/spelling";
import { type EnvironmentSelection, loadEnvironmentLeniently } from "../../lib/environment";
import { ExitCode } from "../../lib/exit";
import { writeOutputFile } from "../../lib/output-files";
import { PALISADE_ROOT, toAbsolutePathFromUserCwd } from "../../lib/root";
import { locateKubeconfig } from "../../session/credential-log";
import type { RoleOptions } from "../../session/role-options";
import { signInForKubernetes } from "../../session/sign-in";
import { clearCachedCredentialFailure } from "./credential";

/** Writes a kubeconfig that contains no secret, and prints how to use it. Returns the exit code. */
export async function writeKubeconfig(
  selection: EnvironmentSelection,
  { out, role, ...mfa }: RoleOptions & { readonly out?: string },
): Promise<number> {
  const { environment, file } = selection;
  const loaded = loadEnvironmentLeniently(selection);
  const { config, plan } = loaded;
  // The profile is read first, because signing in to a role removes it from this process.
  const profile = process.env["AWS_PROFILE"];
  const user = role && (await signInForKubernetes(loaded, role, mfa));
  const ca = user
    ? (await user.certifyForKubernetes()).authority
    : joinTrustedCaCertificates(await new ClusterAccessLookups(config).bundle(), "k8s");
  clearCachedCredentialFailure(environment, role);
  // The plugin's path is absolute, because kubectl runs the plugin in whichever folder kubectl is called from.
  const { command, args } = buildCredentialCommand(environment, join(PALISADE_ROOT, "cli", "start.mjs"));
  const target = out ?? locateKubeconfig(environment, role);
  const text = renderExecKubeconfig({
    cluster: getContextName(environment),
    role: role ?? "deploy",
    access: plan.access.kubernetes,
    caCertificate: ca,
    credential: {
      command,
      args: [
        ...args,
        ...(file === undefined ? [] : ["--config", toAbsolutePathFromUserCwd(file)]),
        ...(role ? ["--role", role] : []),
      ],
      ...(profile ? { env: [{ name: "AWS_PROFILE", value: profile }] } : {}),
      provideClusterInfo: true,
    },
  });
  writeOutputFile("--out", target, `${text}\n`);
  const path = toAbsolutePathFromUserCwd(target);
  const signIn = profile ? `, and uses the AWS profile ${quoteShellWord(profile)}` : "";
  process.stdout.write(
    `Written. The file holds no secret${signIn}. To use it:\n  export KUBECONFIG=${quoteShellWord(path)}\n  kubectl get nodes\n`,
  );
  return ExitCode.passed;
}
