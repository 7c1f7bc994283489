/** Keeps the results of .ci/run and .ci/long. Git ignores the file, so a fresh clone has no results. */
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { appendFileSync, existsSync, lstatSync, mkdirSync, readFileSync } from "node:fs";
import { dirname } from "node:path";

export const RECORD_FILE = ".palisade/checks.jsonl";

function git(...args) {
  return execFileSync("git", args, { encoding: "utf8", maxBuffer: 2 ** 26, stdio: ["ignore", "pipe", "pipe"] });
}

/** Returns the checked-out commit, with a plus sign if there are uncommitted changes, or undefined outside a clone. */
export function describeCommit() {
  try {
    return git("rev-parse", "--short=8", "HEAD").trim() + (git("status", "--porcelain") === "" ? "" : "+");
  } catch {
    return undefined;
  }
}

/**
 * Returns a digest of all files that Git doesn't ignore, as they are on disk. An edit changes it, and committing that
 * edit doesn't.
 */
export function digestTree() {
  const paths = git("ls-files", "-z", "--cached", "--others", "--exclude-standard").split("\0");
  const hash = createHash("sha256");
  for (const path of paths.filter(existsSync).sort()) {
    const stats = lstatSync(path);
    const content = stats.isFile() ? readFileSync(path) : "";
    hash.update(`${path}\0${stats.mode & 0o100}\0${content.length}\0`).update(content);
  }
  return hash.digest("hex");
}

/** Returns the recorded results, oldest first. A line that a killed run has left incomplete counts as no result. */
export function readResults() {
  const lines = existsSync(RECORD_FILE) ? readFileSync(RECORD_FILE, "utf8").split("\n") : [];
  return lines.flatMap((line) => {
    try {
      return [JSON.parse(line)];
    } catch {
      return [];
    }
  });
}

export function recordResult(result) {
  mkdirSync(dirname(RECORD_FILE), { recursive: true });
  appendFileSync(RECORD_FILE, `${JSON.stringify(result)}\n`);
}
