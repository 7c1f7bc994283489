/**
 * Reads a project's location and commit from its Git repository. The location matters because GitHub resolves workflows
 * and SARIF paths from the repository's root.
 */
import { execFile, spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { basename, dirname, join, relative } from "node:path";
import { promisify } from "node:util";

/**
 * Returns a folder's path relative to the root of its Git repository, such as "infra/cluster". Returns "." for the root
 * itself and for a folder outside any repository.
 */
export function getPathInRepository(folder: string): string {
  for (let above = folder; above !== dirname(above); above = dirname(above)) {
    if (existsSync(join(above, ".git"))) return relative(above, folder).replaceAll("\\", "/") || ".";
  }
  return ".";
}

/**
 * Returns the default branch of a folder's repository, without asking the remote. Git records it as origin/HEAD in a
 * clone, but not always after `git init`. It is then `main`, unless origin has only a `master`. Local branches don't
 * count, because they may be topic branches, or be renamed before the first push.
 */
export function findDefaultBranch(folder: string): string {
  const refs = ["remotes/origin/HEAD", "remotes/origin/main", "remotes/origin/master"];
  const args = ["for-each-ref", "--format=%(refname) %(symref)", ...refs.map((ref) => `refs/${ref}`)];
  const found = spawnSync("git", args, { cwd: folder, encoding: "utf8" }).stdout ?? "";
  const recorded = /\/HEAD refs\/remotes\/origin\/(\S+)/.exec(found)?.[1];
  return recorded ?? (found.includes("/master ") && !found.includes("/main ") ? "master" : "main");
}

/**
 * Runs Git in a folder and returns its trimmed standard output. `variables` are added to Git's environment variables.
 */
export async function runGit(
  folder: string,
  args: readonly string[],
  variables: NodeJS.ProcessEnv = {},
): Promise<string> {
  const { stdout } = await promisify(execFile)("git", args, { cwd: folder, env: { ...process.env, ...variables } });
  return stdout.trim();
}

/**
 * Returns a label for the checked-out commit, such as "commit 1a2b3c4", or undefined outside a repository. The variable
 * `PALISADE_COMMIT` overrides the commit. A GitHub workflow sets it to the pull request's head, because GitHub checks
 * out a merge commit that the pull request doesn't show.
 */
export async function describeCurrentCommit(folder: string): Promise<string | undefined> {
  const commitOverride = process.env["PALISADE_COMMIT"] ?? "";
  if (/^[0-9a-f]{7,64}$/.test(commitOverride)) return `commit ${commitOverride.slice(0, 7)}`;
  const status = await runGit(folder, [
    "--no-optional-locks",
    "status",
    "--porcelain=v2",
    "--branch",
    "--untracked-files=no",
    ".",
  ]).catch(() => "");
  const [, id] = /^# branch\.oid ([0-9a-f]{7})/m.exec(status) ?? [];
  if (id === undefined) return undefined;
  const hasChanges = /^[^#]/m.test(status);
  return `commit ${id}${hasChanges ? " with uncommitted changes" : ""}`;
}

export interface ProjectCommit {
  /** Missing if the project isn't in a Git repository with a commit, or if Git can't read it. */
  readonly id?: string;
  readonly differingFiles: readonly string[];
}

/**
 * Returns the checked-out commit for a compliance report, and the files that differ from it: the repository's changed
 * files, the project's untracked files other than reports, and the stack file if it is ignored or elsewhere.
 */
export async function readProjectCommit(folder: string, stackFile: string, out: string): Promise<ProjectCommit> {
  const listFiles = async (command: string, ...args: readonly string[]): Promise<readonly string[]> =>
    (await runGit(folder, ["--no-optional-locks", command, "-z", ...args])).split("\0").filter(Boolean);
  const untracked = ["--others", "--exclude-standard", "--directory", "--no-empty-directory", "--full-name"];
  try {
    const id = await runGit(folder, ["rev-parse", "--verify", "HEAD"]);
    const files = [
      ...(await listFiles("diff", "--name-only", "--no-relative", id, "--")),
      ...(await listFiles("ls-files", ...untracked, "--exclude=palisade-report.*", `--exclude=${basename(out)}`)),
    ];
    const visible = await listFiles("ls-files", "-co", "--exclude-standard", "--", stackFile).catch(() => []);
    return { id, differingFiles: visible.length > 0 ? files : [basename(stackFile), ...files] };
  } catch {
    return { differingFiles: [] };
  }
}
