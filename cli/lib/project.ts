/** Reads the project's name and program path from Pulumi.yaml, and Palisade's version from its package.json. */
import { existsSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { readProjectFile } from "../../config/read/project-file";
import { PALISADE_ROOT, PROJECT_FOLDER } from "./root";

/** Returns the project's name from Pulumi.yaml, which is part of every URN. */
export function readProjectName(): string {
  return readProjectFile(PROJECT_FOLDER).name;
}

/** Returns the path of the program that `pulumi up` runs, in a form that Node can require. */
export function resolveProgramPath(): string {
  return join(PROJECT_FOLDER, readProjectFile(PROJECT_FOLDER).main);
}

/**
 * Returns Palisade's version from its package.json. That file is beside the source files in a checkout of Palisade, and
 * one folder above the compiled files in the installed npm package.
 */
export function readPalisadeVersion(): string {
  const folder = existsSync(join(PALISADE_ROOT, "package.json")) ? PALISADE_ROOT : dirname(PALISADE_ROOT);
  const { version } = JSON.parse(readFileSync(join(folder, "package.json"), "utf8")) as { readonly version: string };
  return version;
}
