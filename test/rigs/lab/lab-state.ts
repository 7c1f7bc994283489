/** The state of a running lab in a file. Other processes use it to control the lab, and the lab's network reads names and targets from it. */
import { readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";

/**
 * The images that nodes get besides Flux: the other add-ons of the group `workloads` of dev/tools/build.mjs, or the
 * programs of the suite `migration`.
 */
export type Workloads = "add-ons" | "migration";

export interface LabState {
  /** A process on this machine that runs in the lab's namespaces. */
  readonly pid: number;
  readonly management: string;
  readonly domain: string;
  readonly balancer: { readonly address: string; readonly port: number; readonly targets: readonly string[] };
  /** Addresses by name, for the resolver. */
  readonly names: Readonly<Record<string, string>>;
  /** TXT records by name. */
  readonly texts?: Readonly<Record<string, readonly string[]>>;
  readonly podCidr: string;
  readonly realAddOns: boolean;
  readonly workloads?: Workloads | undefined;
  readonly previousMinor: boolean;
  readonly nodes: Readonly<Record<string, LabNodeRecord>>;
}

export interface LabNodeRecord {
  /** With the prefix length of its subnet. */
  readonly address: string;
  /** Network for its pods. */
  readonly pods: string;
  /** Id of the instance. A replacement gets another one. */
  readonly instance: string;
  /** When the instance was started. */
  readonly launched: string;
  readonly talos?: string;
  readonly boots?: boolean;
}

export function readState(folder: string): LabState {
  return JSON.parse(readFileSync(join(folder, "lab.json"), "utf8")) as LabState;
}

export function writeState(folder: string, state: LabState): void {
  const file = join(folder, "lab.json");
  writeFileSync(`${file}.new`, JSON.stringify(state, null, 2));
  renameSync(`${file}.new`, file);
}
