/**
 * Gives some processes more of the CPU. With autogroups, Linux gives each session the same share, and each container is
 * a session. So while Cilium compiles on a new node, a pod or the engine would get a fiftieth of the machine.
 */
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { attempt } from "../../../pki/attempt";
import type { Lab } from "./lab";

/** Each step of the nice value is worth a factor of 1.25. */
const NICE = { containers: -15, operator: -8 } as const;

/** A shell command for the session of the operator's commands. It does nothing on a kernel without autogroups. */
export const PRIORITIZE_SHELL = `{ echo ${NICE.operator} >/proc/self/autogroup; } 2>/dev/null || true`;

/** Raises the priority of the lab's containers that have a process with such a command line. */
export function prioritizePods(lab: Lab, commandLine: RegExp): void {
  for (const pid of readdirSync("/proc").filter((name) => /^\d+$/.test(name))) {
    const read = (file: string): string => attempt(() => readFileSync(`/proc/${pid}/${file}`, "utf8")) ?? "";
    if (!commandLine.test(read("cmdline").replaceAll("\0", " ")) || !read("cgroup").includes(lab.group)) continue;
    attempt(() => writeFileSync(`/proc/${pid}/autogroup`, String(NICE.containers)));
  }
}
