/** Installs the packed package for the benchmarks that measure what users run. */
import { execFileSync } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { PALISADE_ROOT } from "../../cli/lib/root";
import { showProgressLine } from "../../cli/lib/terminal";

/** The script that starts a command, relative to the project. */
export const START = join("node_modules", "palisade", "dist", "cli", "start.mjs");

/** Creates a project below `folder` that has only the package, and returns its folder. */
export function installPackage(folder: string): string {
  showProgressLine("packing and installing the package, about a minute ...");
  const project = join(folder, "project");
  const npm = (cwd: string, ...args: readonly string[]): string =>
    execFileSync("npm", [...args, "--silent"], { cwd, encoding: "utf8" }).trim();
  mkdirSync(project);
  writeFileSync(join(project, "package.json"), "{}");
  writeFileSync(join(project, ".npmrc"), "yes=false\n");
  npm(project, "install", "--ignore-scripts", join(folder, npm(PALISADE_ROOT, "pack", "--pack-destination", folder)));
  return project;
}
