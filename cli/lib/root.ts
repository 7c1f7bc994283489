/**
 * Locates the folders that commands work in: Palisade's own folder, the project's folder, and the folder in which the
 * user ran the command.
 */
import { resolve } from "node:path";

/** The folder of Palisade's own files: the checkout, or the compiled files of the installed package. */
export const PALISADE_ROOT = resolve(__dirname, "../..");

/**
 * The project's folder, in which cli/start.mjs starts every command. It contains Pulumi.yaml, the stack files, the
 * program, `policy/` with the suppressions and policy levels, and `.palisade/`. In a checkout of Palisade, it is the
 * checkout's root.
 */
export const PROJECT_FOLDER = process.cwd();

/** Returns whether a project's folder is a checkout of Palisade, and not a project that has installed the package. */
export function isCheckout(folder: string): boolean {
  return folder === PALISADE_ROOT;
}

/**
 * Resolves a path relative to the folder in which the user typed the command. npm runs scripts in the project's folder,
 * and passes the user's folder as INIT_CWD.
 */
export function toAbsolutePathFromUserCwd(path: string): string {
  return resolve(process.env["INIT_CWD"] ?? process.cwd(), path);
}
