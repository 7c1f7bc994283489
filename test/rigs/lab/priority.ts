/**
 * Gives some processes more of the CPU. With autogroups, Linux gives each session the same share, and each container is
 * a session. So while Cilium compiles on a new node, a pod or the engine would get a fiftieth of the machine.
 */
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { tryOrUndefined } from "../../../pki/attempt";
import type { Lab } from "./lab";

/** Each step of the nice value is worth a factor of 1.25. */
const NICE = { containers: -15, operator: -8 } as const;

/** A shell command for the session of the operator's commands. It does nothing on a kernel without autogroups. */
export const PRIORITIZE_SHELL = `{ echo ${NICE.operator} >/proc/self/autogroup; } 2>/dev/null || true`;

/** The programs that simulate the VPC, AWS, its load balancers and clients. On AWS they share no CPU with the nodes. */
const SIMULATIONS = /\/(?:lab-vpc|haproxy|https-front\.ts|load-client\.ts|moto\/serve\.py) /;

/** Raises the priority of the simulations, and of the lab's containers that have a process with such a command line. */
export function prioritizeProcesses(lab: Lab, commandLine: RegExp): void {
  for (const pid of readdirSync("/proc").filter((name) => /^\d+$/.test(name))) {
    const read = (file: string): string => tryOrUndefined(() => readFileSync(`/proc/${pid}/${file}`, "utf8")) ?? "";
    const words = read("cmdline").replaceAll("\0", " ");
    const isPod = commandLine.test(words) && read("cgroup").includes(lab.group);
    const isSimulation = SIMULATIONS.test(words) && read("status").includes(`\nPPid:\t${process.pid}\n`);
    if (isPod || isSimulation) tryOrUndefined(() => writeFileSync(`/proc/${pid}/autogroup`, String(NICE.containers)));
  }
}

/** Raises the priority of this process, which answers the calls to AWS. Returns what undoes that for its terminal. */
export function prioritizeSelf(): () => void {
  const file = "/proc/self/autogroup";
  const before = /nice (-?\d+)/.exec(tryOrUndefined(() => readFileSync(file, "utf8")) ?? "")?.[1] ?? "0";
  tryOrUndefined(() => writeFileSync(file, String(NICE.containers)));
  return () => tryOrUndefined(() => writeFileSync(file, before));
}
