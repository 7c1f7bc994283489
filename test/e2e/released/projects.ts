/** Reads the frozen projects in this folder, which README.md describes. */
import { copyFileSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { basename, dirname, join, relative } from "node:path";
import { readStackFile, type StackFile } from "../../../config/read/stack-file";
import { changeStackFileSection } from "../../support/stack/changed-settings";

/** The stacks that `init` of 0.9.0 wrote. `prod2` is a standby of `prod`. */
export const SUPPORTED_INIT_STACKS = [
  ["df46ffb8-init", "dev"],
  ["df46ffb8-init", "prod"],
  ["df46ffb8-init", "prod2"],
] as const;

/** The stacks of 0.9.0, which must work unedited. */
export const SUPPORTED_STACKS = [
  ...SUPPORTED_INIT_STACKS,
  ["df46ffb8", "prod"],
  ["df46ffb8", "staging"],
  ["df46ffb8-air-gapped", "prod"],
  ["df46ffb8-company", "prod"],
  ["df46ffb8-existing-vpc", "prod"],
  ["df46ffb8-external-secrets", "dev"],
  ["df46ffb8-load-balancer", "staging"],
  ["df46ffb8-minimal", "dev"],
  ["df46ffb8-monitoring", "dev"],
  ["df46ffb8-production", "prod"],
  ["df46ffb8-shop", "staging"],
] as const;

/** The stacks of earlier releases, whose states must update once their files are brought up to date. */
export const EARLIER_STACKS = [
  ["27aa7bf", "prod"],
  ["27aa7bf", "staging"],
  ["27369fb", "prod"],
  ["27369fb", "staging"],
  ["27369fb-init", "dev"],
  ["27369fb-applications", "dev"],
  ...(["7b8e0db", "2c7d39eb", "61c245cf", "2214802d", "e869deef", "d19f17f6", "c2c70711"] as const).flatMap(
    (commit) =>
      [
        [commit, "prod"],
        [commit, "staging"],
        [`${commit}-init`, "dev"],
        [`${commit}-init`, "prod"],
      ] as const,
  ),
  ["2c7d39eb-git-ops", "dev"],
  ["61c245cf-shop", "staging"],
  ["c2c70711-shop", "staging"],
] as const;

export type ReleasedProject =
  | (typeof SUPPORTED_STACKS | typeof EARLIER_STACKS)[number][0]
  | `df46ffb8-${"components" | "findings" | "own-environment"}`;

/** The values with which 0.9.0 and earlier releases read a stack file that omits these keys, by section. */
const PROTECTIONS_OFF: Readonly<Record<string, object>> = {
  account: { permissionsBoundaryArn: "none", podBoundaryArn: "none" },
  network: { defaultDeny: false },
  kubernetes: { adminKubeconfigHours: 8760 },
  logs: { auditWrites: false, admissionAlarm: false, privilegeAlarms: false, talosHandshakes: false },
  protection: { namedWriters: false, functionBoundRoles: false },
};

export function locateReleasedProject(project: ReleasedProject): string {
  return join(__dirname, project);
}

export function readReleasedStack(project: ReleasedProject, environment: string): StackFile {
  return readStackFile(locateReleasedProject(project), environment);
}

/** Returns the stack file with the version 0.9.0, and with each protection that it omits turned off. */
export function bringUpToDate(stackFile: StackFile): StackFile {
  const read = (section: string): Readonly<Record<string, object>> =>
    JSON.parse(stackFile.values[`palisade:${section}`] ?? "{}");
  const updated = Object.entries(PROTECTIONS_OFF).reduce(
    (file, [section, off]) => changeStackFileSection(file, section, { ...off, ...read(section) }),
    changeStackFileSection(stackFile, "requirements", { version: "0.9.0" }),
  );
  const trail = { mode: "own", ...read("logs")["trail"] };
  if (trail.mode !== "own") return updated;
  return changeStackFileSection(updated, "logs", { trail: { signInAlarms: false, ...trail } });
}

export function readUpdatedStack(project: ReleasedProject, environment: string): StackFile {
  return bringUpToDate(readReleasedStack(project, environment));
}

/** Returns the source of index.ts or of another file of the program, to be run from the root of a checkout. */
export function readReleasedProgram(project: ReleasedProject, file = "index.ts"): string {
  return readFileSync(join(locateReleasedProject(project), `${file}.txt`), "utf8")
    .replace('from "palisade"', 'from "./program/deploy"')
    .replace('from "palisade/components"', 'from "./program/components"')
    .replace("__dirname", JSON.stringify(locateReleasedProject(project)));
}

/** Writes all files of the program into the root of a checkout. */
export function writeReleasedProgram(project: ReleasedProject, root: string): void {
  const sources = readdirSync(locateReleasedProject(project)).filter((name) => name.endsWith(".ts.txt"));
  for (const file of sources.map((name) => basename(name, ".txt")))
    writeFileSync(join(root, file), readReleasedProgram(project, file));
}

/** Copies all files of a project into a folder, under the names that its users have. */
export function copyReleasedProject(project: ReleasedProject, folder: string): void {
  const root = locateReleasedProject(project);
  for (const entry of readdirSync(root, { recursive: true, withFileTypes: true }).filter((one) => one.isFile())) {
    const source = join(entry.parentPath, entry.name);
    const target = join(folder, relative(root, source).replace(/\.txt$/, ""));
    mkdirSync(dirname(target), { recursive: true });
    copyFileSync(source, target);
  }
}
