/** Prints the state of a populated cluster after a failure, because the lab is deleted next. */
import type { Services } from "../../services/services";
import type { Site } from "../site";

const LINES = 60;

export async function printDiagnostics(
  { cluster }: Site,
  services: Services,
  more: Readonly<Record<string, object>> = {},
): Promise<void> {
  const print = (title: string, text: string): void =>
    void process.stderr.write(`\n== ${title}\n${text.trimEnd().split("\n").slice(-LINES).join("\n")}\n`);
  const show = async (line: string): Promise<string> => {
    const { stdout, stderr } = await cluster.kubectl(line.split(" "));
    print(`kubectl ${line}`, stdout + stderr);
    return stdout;
  };
  await show("get nodes");
  const pods = await show("get pods --all-namespaces");
  for (const kind of ["pvc", "volumesnapshots", "kustomizations", "helmreleases", "certificates"])
    await show(`get ${kind} --all-namespaces`);
  await show("events --all-namespaces --types=Warning");
  for (const [, namespace, pod] of pods.matchAll(/^(\S+) +(\S+) +(\d+)\/(?!\3 )\d+ +(?:Running|Error|CrashLoop)/gm))
    await show(`logs --namespace=${namespace} ${pod} --all-containers --tail=20`);
  print("Tokens that STS has rejected", [...services.aws.rejectedTokens].join("\n"));
  for (const [title, value] of Object.entries(more)) print(title, JSON.stringify(value));
}
