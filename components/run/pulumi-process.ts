/**
 * Finds the command line of the Pulumi CLI that runs the program. The engine tells a program neither its policy packs
 * nor whether a preview came first (see `RunRequest` and `DeploymentInfo` of Pulumi 3.259).
 */
import { execFile } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { promisify } from "node:util";
import { tryOrUndefined } from "../../pki/attempt";

/**
 * The number of ancestor processes to search for the Pulumi CLI. Between the CLI and the program are the language host,
 * and perhaps a version manager's wrappers of Node.js.
 */
const MAX_ANCESTORS = 4;

const PULUMI_CLI_PATTERN = /^(?:\S*\/)?pulumi /;

interface RunningProcess {
  readonly id: number;
  readonly parent: number;
  readonly commandLine: string;
}

/** Returns undefined if the CLI isn't found, or if the system has neither `/proc` nor `ps`, as Windows doesn't. */
export async function findPulumiCommandLine(stack: string): Promise<string | undefined> {
  const processes = readProcessesFromProc() ?? (await readProcessesFromPs());
  const isPulumi = ({ commandLine }: RunningProcess): boolean => PULUMI_CLI_PATTERN.test(commandLine);
  // An inline program of the Automation API starts the CLI itself, perhaps for several stacks at once.
  const client = processes.filter(isPulumi).find(({ parent, commandLine }) => {
    const name = / --stack (\S+)/.exec(commandLine)?.[1]?.split("/").at(-1);
    return parent === process.pid && commandLine.includes(" --client=") && name === stack;
  });
  if (client !== undefined) return client.commandLine;
  const byId = new Map(processes.map((running) => [running.id, running]));
  let ancestor = byId.get(process.ppid);
  for (let level = 0; level < MAX_ANCESTORS && ancestor !== undefined; level++) {
    if (isPulumi(ancestor)) return ancestor.commandLine;
    ancestor = byId.get(ancestor.parent);
  }
  return undefined;
}

/** Returns undefined without Linux' `/proc`. Spaces within an argument become "_", so that a word is an argument. */
function readProcessesFromProc(): readonly RunningProcess[] | undefined {
  const read = (id: string, file: string): string | undefined =>
    tryOrUndefined(() => readFileSync(`/proc/${id}/${file}`, "utf8"));
  if (read("self", "status") === undefined) return undefined;
  return readdirSync("/proc")
    .filter((name) => /^\d+$/.test(name))
    .map((id) => ({
      id: Number(id),
      parent: Number(/^PPid:\s*(\d+)/m.exec(read(id, "status") ?? "")?.[1]),
      commandLine: (read(id, "cmdline") ?? "").replaceAll(/\s/g, "_").replaceAll("\0", " ").trimEnd(),
    }));
}

async function readProcessesFromPs(): Promise<readonly RunningProcess[]> {
  const args = ["-A", "-ww", "-o", "pid=", "-o", "ppid=", "-o", "args="];
  const { stdout } = await promisify(execFile)("ps", args, { maxBuffer: Number.POSITIVE_INFINITY }).catch(() => ({
    stdout: "",
  }));
  return [...stdout.matchAll(/^ *(\d+) +(\d+) +(.*)$/gm)].map(([, id, parent, commandLine = ""]) => ({
    id: Number(id),
    parent: Number(parent),
    commandLine,
  }));
}
