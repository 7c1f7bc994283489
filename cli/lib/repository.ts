/** Where a project is in its Git repository. GitHub reads workflows and SARIF paths from the repository's root. */
import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { promisify } from "node:util";

/** "infra/cluster", or "." for the root and for a folder outside any repository. */
export function locateInRepository(folder: string): string {
  for (let above = folder; above !== dirname(above); above = dirname(above)) {
    if (existsSync(join(above, ".git"))) return relative(above, folder).replaceAll("\\", "/") || ".";
  }
  return ".";
}

/** Returns what Git prints. `variables` are added to the environment. */
export async function runGit(
  folder: string,
  args: readonly string[],
  variables: NodeJS.ProcessEnv = {},
): Promise<string> {
  const { stdout } = await promisify(execFile)("git", args, { cwd: folder, env: { ...process.env, ...variables } });
  return stdout.trim();
}

/**
 * "commit 1a2b3c4". Undefined outside a repository. GitHub checks out a merge commit that a pull request doesn't show, so
 * a workflow names the head in PALISADE_COMMIT.
 */
export async function nameCommit(folder: string): Promise<string | undefined> {
  const given = process.env["PALISADE_COMMIT"] ?? "";
  if (/^[0-9a-f]{7,64}$/.test(given)) return `commit ${given.slice(0, 7)}`;
  const status = await runGit(folder, [
    "--no-optional-locks",
    "status",
    "--porcelain=v2",
    "--branch",
    "--untracked-files=no",
    ".",
  ]).catch(() => "");
  const [, id] = /^# branch\.oid ([0-9a-f]{7})/m.exec(status) ?? [];
  return id && `commit ${id}${/^[^#]/m.test(status) ? " with uncommitted changes" : ""}`;
}
