/** `npm run kubeconfig`: a kubeconfig for people, with the credential plugin that `pulumi up` uses too. */
import { join } from "node:path";
import { credentialCommand, kubeconfig } from "../../../model/kubeconfig";
import { AwsLookups } from "../../../operations/access/aws-lookups";
import { type EnvironmentSelection, loadEnvironment } from "../../lib/environment";
import { ExitCode } from "../../lib/exit";
import { writeOutputFile } from "../../lib/output-files";
import { callersPath, PROJECT_FOLDER, ROOT } from "../../lib/root";
import { shellWord } from "../../lib/terminal";

export function locateKubeconfig(environment: string): string {
  return join(PROJECT_FOLDER, ".palisade", "cluster-access", `${environment}.kubeconfig`);
}

export async function writeKubeconfig(selection: EnvironmentSelection, out?: string): Promise<number> {
  const { environment, file } = selection;
  const { config, plan } = loadEnvironment(selection);
  const { certs } = await new AwsLookups(config).bundle();
  // kubectl runs it wherever it is called.
  const { command, args } = credentialCommand(environment, join(ROOT, "cli", "start.mjs"));
  const target = out ?? locateKubeconfig(environment);
  const text = kubeconfig({
    cluster: plan.machines.cluster.name,
    access: plan.access.kubernetes,
    authority: certs.k8s.crt,
    credential: { command, args: [...args, ...(file === undefined ? [] : ["--config", callersPath(file)])] },
  });
  writeOutputFile("--out", target, `${text}\n`);
  const path = callersPath(target);
  process.stdout.write(
    `Written. The file holds no secret. To use it:\n  export KUBECONFIG=${shellWord(path)}\n  kubectl get nodes\n`,
  );
  return ExitCode.passed;
}
