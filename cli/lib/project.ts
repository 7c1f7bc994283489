/** The project's name and program, from Pulumi.yaml, and Palisade's version. */
import { existsSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { readProjectFile } from "../../config/read/project-file";
import { PROJECT_FOLDER, ROOT } from "./root";

/** The name in Pulumi.yaml, which is part of every URN. */
export function projectName(): string {
  return readProjectFile(PROJECT_FOLDER).name;
}

/** The program that `pulumi up` runs, as a path that Node can require. */
export function programFile(): string {
  return join(PROJECT_FOLDER, readProjectFile(PROJECT_FOLDER).main);
}

/** Palisade's version. package.json is beside the source files, but one folder above the compiled ones. */
export function palisadeVersion(): string {
  const folder = existsSync(join(ROOT, "package.json")) ? ROOT : dirname(ROOT);
  const { version } = JSON.parse(readFileSync(join(folder, "package.json"), "utf8")) as { readonly version: string };
  return version;
}
