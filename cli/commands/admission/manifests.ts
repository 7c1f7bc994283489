/** Reads manifests as Flux collects them: the YAML files below a folder, and the output of each kustomization. */
import { spawnSync } from "node:child_process";
import { existsSync, readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { visible } from "../../../config/read/visible-text";
import { isObject, UNKNOWN, type Value } from "../../../policy/stack/value";
import { splitDocuments, yamlDocuments } from "../../../policy/stack/yaml-documents";
import { ExpectedError } from "../../lib/exit";
import { inputName, inputText, STANDARD_INPUT } from "../../lib/input-text";
import { callersPath } from "../../lib/root";
import { codeOf } from "../../lib/system";

/** One YAML document of a team's manifests. */
export interface Manifest {
  /** Where the document comes from: a file and line, or the folder of a kustomization. */
  readonly location: string;
  readonly value: Value;
}

interface Source {
  readonly name: string;
  readonly text: string;
  readonly isBuilt: boolean;
}

const KUSTOMIZATIONS = ["kustomization.yaml", "kustomization.yml", "Kustomization"];
const BUILDERS = [
  ["kustomize", "build"],
  ["kubectl", "kustomize"],
] as const;
const MAX_MIB = 32;
const MAX_MANIFEST_BYTES = MAX_MIB * 2 ** 20;
const BUILD_SECONDS = 120;
/**
 * Matches a Flux variable such as `${name}` or `${name:=default}`, but not `$${name}`, which is Flux's escape for it.
 */
const VARIABLE = /(?<!\$)\$\{(\w+)([^}]*)\}/g;

/**
 * Reads the manifests in the given files and folders. Throws one ExpectedError with the problems of all files.
 *
 * @param variables The values that Flux substitutes, or undefined if it substitutes nothing.
 */
export function readManifests(
  paths: readonly string[],
  variables: Readonly<Record<string, string>> | undefined,
): readonly Manifest[] {
  const problems: string[] = [];
  let size = 0;
  const manifests = paths.flatMap(listInputs).flatMap((read): readonly Manifest[] => {
    try {
      if (size > MAX_MANIFEST_BYTES) return [];
      const source = read();
      size += source.text.length;
      if (size > MAX_MANIFEST_BYTES)
        throw new ExpectedError(`${source.name}: exceeds ${MAX_MIB} MiB of manifests; check fewer at once`);
      return parseSource(source, variables, problems);
    } catch (error) {
      if (!(error instanceof ExpectedError)) throw error;
      problems.push(error.message);
      return [];
    }
  });
  if (problems.length > 0) throw new ExpectedError(problems.join("\n"));
  return manifests;
}

/**
 * Returns a reader function for each file or kustomization at `path`, so that an unreadable input doesn't hide the
 * problems of the others.
 */
function listInputs(path: string): readonly (() => Source)[] {
  const isFolder = (one: string): boolean =>
    statSync(callersPath(one), { throwIfNoEntry: false })?.isDirectory() === true;
  if (path === STANDARD_INPUT || !isFolder(path))
    return [() => ({ name: inputName(path), text: inputText(path, "name a YAML file or a folder"), isBuilt: false })];
  if (KUSTOMIZATIONS.some((name) => existsSync(callersPath(join(path, name))))) return [() => buildKustomization(path)];
  return readdirSync(callersPath(path), { withFileTypes: true })
    .filter(({ name }) => !name.startsWith(".") && name !== "node_modules")
    .filter((entry) => entry.isDirectory() || /\.ya?ml$/.test(entry.name))
    .map(({ name }) => join(path, name))
    .sort()
    .flatMap(listInputs);
}

function buildKustomization(folder: string): Source {
  const name = visible(folder);
  for (const [program, command] of BUILDERS) {
    // Turn off the load restrictions, because Flux lets a kustomization read files outside its own folder.
    const args = [command, "--load-restrictor=LoadRestrictionsNone", callersPath(folder)];
    const limits = { timeout: BUILD_SECONDS * 1000, maxBuffer: MAX_MANIFEST_BYTES };
    const { error, status, stdout, stderr } = spawnSync(program, args, { encoding: "utf8", ...limits });
    if (status === 0) return { name, text: stdout, isBuilt: true };
    if (codeOf(error) === "ENOENT") continue;
    const reason =
      status === null
        ? `did not end within ${BUILD_SECONDS} s and ${MAX_MIB} MiB`
        : `failed: ${visible(stderr.trim())}`;
    throw new ExpectedError(`${name}: ${program} ${command} ${reason}`);
  }
  throw new ExpectedError(`${name}: has a kustomization; install kustomize or kubectl, or pipe its output into -`);
}

/** Parses the YAML documents of one input, and appends a message to `problems` for each invalid one. */
function parseSource(
  { name, text, isBuilt }: Source,
  variables: Readonly<Record<string, string>> | undefined,
  problems: string[],
): readonly Manifest[] {
  let line = 1;
  return splitDocuments(text).flatMap((written): readonly Manifest[] => {
    const firstLine = written.startsWith("---") ? line + 1 : line;
    const location = isBuilt ? name : `${name}:${firstLine}`;
    line += written.split("\n").length - 1;
    const substitutes =
      variables !== undefined && !/kustomize\.toolkit\.fluxcd\.io\/substitute:\W+disabled/.test(written);
    const substituted = substitutes ? substitute(written, variables) : written;
    const read = yamlDocuments(substituted, "parsed");
    if ("problem" in read) {
      problems.push(`${location}: ${read.problem}; correct it, or move it out of the folder`);
      return [];
    }
    return read.documents
      .filter((document) => document !== null)
      .map((document): Manifest => ({ location, value: substitutes ? hideVariables(document) : document }));
  });
}

/**
 * The placeholder for a variable whose value only the cluster has. It is a plain word, so that the text remains YAML.
 */
const UNRESOLVED = "palisade-unresolved-variable";

function substitute(text: string, variables: Readonly<Record<string, string>>): string {
  return text.replaceAll(VARIABLE, (_, name: string, operation: string) =>
    Object.hasOwn(variables, name) && /^(?:$|:?[=-])/.test(operation) ? (variables[name] ?? "") : UNRESOLVED,
  );
}

/** Replaces each string that contains an unresolved variable by an unknown value. */
function hideVariables(value: Value): Value {
  if (typeof value === "string") return value.includes(UNRESOLVED) ? UNKNOWN : value;
  if (Array.isArray(value)) return value.map(hideVariables);
  return isObject(value)
    ? Object.fromEntries(Object.entries(value).map(([key, one]) => [key, hideVariables(one)]))
    : value;
}
