/** Supports a backend whose `file://` URL is relative, such as `file://./state`. It begins at the project's folder. */
import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { PROJECT_FOLDER } from "../lib/root";

/** Matches a relative URL, and captures its path and query. Pulumi reads a leading "~" as the home folder. */
const RELATIVE_URL = /^file:\/\/([^/~?][^?]*)(.*)$/;

/**
 * Makes a relative `file://` URL absolute, and returns any other URL unchanged. Pulumi would resolve it from its
 * working directory, which in `shell` can be any folder.
 */
export function resolveBackendUrl(url: string): string {
  const [, path, query] = RELATIVE_URL.exec(url) ?? [];
  return path === undefined ? url : `file://${resolve(PROJECT_FOLDER, path)}${query}`;
}

/**
 * Returns the folder `.pulumi` of a relative backend if that has no stack yet. An absolute URL never counts, because
 * its missing folder may be a share that isn't mounted.
 */
export function findUnusedStateFolder(url: string): string | undefined {
  if (!RELATIVE_URL.test(url)) return undefined;
  const folder = join(fileURLToPath(resolveBackendUrl(url)), ".pulumi");
  return existsSync(join(folder, "stacks")) ? undefined : folder;
}

/**
 * Creates a backend's folder `.pulumi`, which only its owner can read and which Git ignores, because the state has the
 * encrypted CA keys. The .gitignore is inside, so it hides no other file, even for `file://.`.
 */
export function createStateFolder(folder: string): void {
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  const ignoreFile = join(folder, ".gitignore");
  if (!existsSync(ignoreFile)) writeFileSync(ignoreFile, "*\n");
}
