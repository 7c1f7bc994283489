/** Selects the files of a repository that reach Flux's build (`SourceIgnoreFilter` in fluxcd/pkg/artifact). */
import { spawnSync } from "node:child_process";
import { type Dirent, existsSync, lstatSync, readdirSync, realpathSync, statSync } from "node:fs";
import { basename, dirname, isAbsolute, join, relative, resolve, sep } from "node:path";
import { tryOrUndefined } from "../../../../pki/attempt";
import { ExpectedError } from "../../../lib/exit";
import { readTextFile } from "../../../lib/input-text";
import { getSystemErrorCode } from "../../../lib/system";
import { compileGlob } from "./glob";

/** The files that a build can read. All paths are absolute. */
export interface ManifestSource {
  /** The root folder of the repository. */
  readonly root: string;
  /** True if `root` is that of a Git work tree. Otherwise it is inferred. */
  readonly isWorkTree: boolean;
  hasFile(path: string): boolean;
  /** Returns whether the search for manifests looks at an entry of a folder. */
  isSearched(entry: Dirent): boolean;
}

export const IGNORE_FILE = ".sourceignore";
const KUSTOMIZATION_FILE_NAMES = ["kustomization.yaml", "kustomization.yml", "Kustomization"];
/** The patterns of fluxcd/pkg/sourceignore. The defaults apply only to a repository that has no patterns of its own. */
const ALWAYS_IGNORED = [".git/", ".gitignore", ".gitmodules", ".gitattributes"];
const IGNORED_BY_DEFAULT = [
  ...["*.jpg", "*.jpeg", "*.gif", "*.png", "*.wmv", "*.flv", "*.tar.gz", "*.zip"],
  ...[".github/", ".circleci/", ".travis.yml", ".gitlab-ci.yml", "appveyor.yml", ".drone.yml", "cloudbuild.yaml"],
  ...["codeship-services.yml", "codeship-steps.yml", "**/.goreleaser.yml", "**/.sops.yaml", "**/.flux.yaml"],
];
/** The folders that a work tree has and a commit doesn't. A team installs Palisade into `node_modules`. */
const UNCOMMITTED_FOLDERS = [".git", "node_modules"];

/** Returns the files that kubectl and kustomize see, for a namespace without Flux. */
export function openPlainFolder(folder: string): ManifestSource {
  return {
    root: folder,
    isWorkTree: false,
    hasFile: (path) => statPath(path, statSync)?.isFile() === true,
    isSearched: ({ name }) => !name.startsWith(".") && !UNCOMMITTED_FOLDERS.includes(name),
  };
}

/**
 * Returns the files that Flux sees in the repository that contains `folder`. Its archive has no symbolic links.
 *
 * @param appliedPath The repository's `path` in the stack file.
 */
export function openFluxSource(folder: string, appliedPath = "./"): ManifestSource {
  const ancestors = listAncestors(folder);
  const workTree = ancestors.find((candidate) => existsSync(join(candidate, ".git")));
  const root =
    workTree ??
    ancestors.slice(1).find((candidate) => resolve(candidate, appliedPath) === folder) ??
    ancestors.find((candidate) => existsSync(join(candidate, IGNORE_FILE))) ??
    folder;
  const uncommitted = new Set(workTree === undefined ? [] : listHiddenPathsThatGitIgnores(workTree));
  const own = readIgnoreRules(root, []);
  const builtIn = [...ALWAYS_IGNORED, ...(own.length === 0 ? IGNORED_BY_DEFAULT : [])];
  const rules = [...builtIn.map((line) => parseIgnoreRule(line, [])), ...own];
  return {
    root,
    isWorkTree: workTree !== undefined,
    hasFile(path) {
      if (statPath(path, lstatSync)?.isFile() !== true || realpathSync(path) !== path) return false;
      if (!isWithin(root, path)) return workTree === undefined;
      const names = relative(root, path).split(sep);
      return rules.findLast((rule) => rule.matches(names))?.isIgnored !== true;
    },
    isSearched: ({ name, parentPath }) =>
      !UNCOMMITTED_FOLDERS.includes(name) && !uncommitted.has(join(parentPath, name)),
  };
}

/**
 * Lists the caches of tools, such as `.venv`, or nothing if Git fails. Other ignored files are read, because a pipeline
 * may generate them for an OCI artifact.
 */
function listHiddenPathsThatGitIgnores(workTree: string): readonly string[] {
  const args = ["ls-files", "-z", "--others", "--ignored", "--exclude-standard", "--directory"];
  const { status, stdout } = spawnSync("git", args, {
    cwd: workTree,
    env: process.env,
    encoding: "utf8",
    maxBuffer: Infinity,
  });
  const paths = status === 0 ? stdout.split("\0").filter((path) => basename(path).startsWith(".")) : [];
  return paths.map((path) => resolve(workTree, path));
}

export function findKustomizationFile(source: ManifestSource, folder: string): string | undefined {
  return KUSTOMIZATION_FILE_NAMES.map((name) => join(folder, name)).find((path) => source.hasFile(path));
}

/** A YAML file, or a folder with a kustomization. */
export interface SelectedResource {
  readonly path: string;
  readonly isKustomization: boolean;
}

/** Lists the resources of the kustomization that Flux generates for a folder (`scanManifests` in fluxcd/pkg/kustomize). */
export function selectResources(source: ManifestSource, folder: string): readonly SelectedResource[] {
  if (findKustomizationFile(source, folder) !== undefined) return [{ path: folder, isKustomization: true }];
  return listFolder(folder)
    .filter((entry) => source.isSearched(entry))
    .flatMap((entry) => {
      const path = join(folder, entry.name);
      if (entry.isDirectory()) return selectResources(source, path);
      return /\.ya?ml$/.test(entry.name) && source.hasFile(path) ? [{ path, isKustomization: false }] : [];
    });
}

export function isWithin(folder: string, path: string): boolean {
  const way = relative(folder, path);
  return way.split(sep)[0] !== ".." && !isAbsolute(way);
}

function listAncestors(folder: string): readonly string[] {
  return dirname(folder) === folder ? [folder] : [folder, ...listAncestors(dirname(folder))];
}

function listFolder(folder: string): readonly Dirent[] {
  try {
    return readdirSync(folder, { withFileTypes: true }).sort((a, b) => (a.name < b.name ? -1 : 1));
  } catch (error) {
    throw new ExpectedError(`${folder}: cannot be read (${getSystemErrorCode(error)})`);
  }
}

/** Returns undefined for a path that can't exist, because a kustomization's values are tried as paths. */
function statPath(path: string, stat: typeof statSync): ReturnType<typeof statSync> {
  try {
    return stat(path);
  } catch {
    return undefined;
  }
}

interface IgnoreRule {
  readonly isIgnored: boolean;
  /** @param names The parts of a file's path from the repository's root. */
  matches(names: readonly string[]): boolean;
}

function readIgnoreRules(folder: string, domain: readonly string[]): readonly IgnoreRule[] {
  // A folder that can't be read, such as a container's volume, is not part of a commit.
  const entries = tryOrUndefined(() => listFolder(folder)) ?? [];
  const hasRules = entries.some((entry) => entry.name === IGNORE_FILE && entry.isFile());
  const lines = hasRules ? readTextFile(join(folder, IGNORE_FILE)).split(/\r?\n/) : [];
  return [
    ...lines.filter((line) => line.trim() !== "" && !line.startsWith("#")).map((line) => parseIgnoreRule(line, domain)),
    ...entries
      .filter((entry) => entry.isDirectory() && !UNCOMMITTED_FOLDERS.includes(entry.name))
      .flatMap(({ name }) => readIgnoreRules(join(folder, name), [...domain, name])),
  ];
}

/**
 * Parses a line of an ignore file in the folder `domain`. No library for gitignore files is used, because Flux differs
 * from Git: the last matching line decides for each file, so `!/apps/prod/` brings that folder back after `/*`.
 */
function parseIgnoreRule(line: string, domain: readonly string[]): IgnoreRule {
  const written = line.replace(/^!/, "");
  const trimmed = written.endsWith("\\ ") ? written : written.trimEnd();
  const isForFolders = trimmed.endsWith("/");
  const parts = (isForFolders ? trimmed.slice(0, -1) : trimmed).split("/");
  // A pattern without a slash matches at any depth.
  const steps = (parts.length === 1 ? ["**", parts[0]?.replace("**", "*") ?? ""] : parts)
    .filter((part) => part !== "")
    .map((part) => (part === "**" ? "**" : compileGlob(part)));
  return {
    isIgnored: !line.startsWith("!"),
    matches(names) {
      if (domain.some((name, index) => names[index] !== name)) return false;
      const end = isForFolders ? names.length - 1 : names.length;
      let position = domain.length;
      for (const [index, step] of steps.entries()) {
        if (step === "**") continue;
        while (steps[index - 1] === "**" && position < end && !step(names[position] ?? "")) position++;
        if (position >= end || !step(names[position++] ?? "")) return false;
      }
      return position > domain.length;
    },
  };
}
