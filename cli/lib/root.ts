/** The folders that commands work in. */
import { resolve } from "node:path";

/** Palisade's own files: the checkout, or the compiled files of the installed package. */
export const ROOT = resolve(__dirname, "../..");

/**
 * The project's folder. It holds Pulumi.yaml, the stack files, the program, `policy/` with accepted findings and levels, and `.palisade/`.
 * cli/start.mjs starts every command in it. In a checkout it is the same as ROOT.
 */
export const PROJECT_FOLDER = process.cwd();

/** Resolves a path relative to the folder that the user was in. npm runs scripts in the project's folder, and passes the user's folder as INIT_CWD. */
export function callersPath(path: string): string {
  return resolve(process.env["INIT_CWD"] ?? process.cwd(), path);
}
