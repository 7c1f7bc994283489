/** Reads the Talos patches of a stack file, inline or from their files. */

import type { Problem } from "../error";
import { readFileText } from "../read/file-text";
import { isObject } from "../read/schema-walk";
import { holdsKnownSecret, withoutPlaceholders } from "../read/secret-form";
import { render, renderName, renderPath, secretPaths } from "../read/secret-text";
import { contractOf } from "../schema/contracts";
import { findMisplacedFields } from "./misplaced-fields";
import { ESCAPED_PATCH, formatField, type PatchStep, readPatch } from "./patch-reader";
import type { Locate } from "./patch-yaml";

/** The steps for each group of nodes, in the order in which they are applied. */
export interface NodePatches {
  readonly controlPlane: readonly PatchStep[];
  /** In the order of `workers`. */
  readonly pools: readonly (readonly PatchStep[])[];
  /** Patches that are valid, but don't do what their author expects. Undefined without any. */
  readonly warnings?: readonly Problem[];
}

type Entries = readonly unknown[] | undefined;

/** The valid part of the stack file, as far as it is read here. */
interface PatchKeys {
  readonly talos?:
    | { readonly version?: string | undefined; readonly patches?: Entries; readonly workerPatches?: Entries }
    | undefined;
  readonly controlPlane?: { readonly patches?: Entries } | undefined;
  readonly workers?: readonly ({ readonly patches?: Entries } | undefined)[] | undefined;
}

interface Read {
  readonly steps: readonly PatchStep[];
  readonly problems: readonly Problem[];
  readonly warnings?: readonly Problem[];
}

/** Four times what Secrets Manager stores for a control plane node, to leave room for comments. */
const LONGEST = 256 * 1024;

const EXPOSED = "remove it, and replace the secret: patches appear in previews and in user data";

/** `patches` is missing if there is none. Files are relative to `directory`, or to the working directory. */
export function readPatches(
  { talos, controlPlane, workers }: PatchKeys,
  directory?: string,
): { readonly patches?: NodePatches; readonly problems: readonly Problem[] } {
  const minor = contractOf(talos?.version ?? "")?.talos;
  if (minor === undefined) return { problems: [] };
  const problems: Problem[] = [];
  const warnings: Problem[] = [];
  const readList = (entries: Entries, path: readonly PropertyKey[]): readonly PatchStep[] =>
    (entries ?? []).flatMap((entry, index) => {
      const read = readEntry(entry, renderPath([...path, index]), minor, directory);
      problems.push(...read.problems);
      warnings.push(...(read.warnings ?? []));
      return read.steps.filter((step) => {
        const misplaced = findMisplacedFields(step, minor, path[0] !== "controlPlane");
        problems.push(...misplaced);
        return misplaced.length === 0;
      });
    });
  const all = readList(talos?.patches, ["talos", "patches"]);
  const allWorkers = readList(talos?.workerPatches, ["talos", "workerPatches"]);
  const patches = {
    controlPlane: [...all, ...readList(controlPlane?.patches, ["controlPlane", "patches"])],
    pools: (workers ?? []).map((pool, index) => [
      ...all,
      ...allWorkers,
      ...readList(pool?.patches, ["workers", index, "patches"]),
    ]),
  };
  if (warnings.length > 0) return { patches: { ...patches, warnings }, problems };
  return [patches.controlPlane, ...patches.pools].some((steps) => steps.length > 0)
    ? { patches, problems }
    : { problems };
}

function reject(path: string, message: string, fix: string): Read {
  return { steps: [], problems: [{ path, message, fix }] };
}

function readEntry(entry: unknown, key: string, minor: string, directory: string | undefined): Read {
  // The check of the whole stack file reports these.
  if (secretPaths(entry).length > 0) return { steps: [], problems: [] };
  if (typeof entry === "object" && entry !== null) {
    const unsafe = findUnsafeValue(entry);
    if (unsafe !== undefined) return reject(key, unsafe, 'write the patch as text (- |), or in a file ("@file")');
    return readText(JSON.stringify(entry), minor, () => key);
  }
  if (typeof entry !== "string" || entry.trim() === "")
    return reject(key, `is not a patch, got ${render(entry)}`, 'write a map, YAML text, or "@file" in quotes');
  // As in talosctl, a single word is a file even without the @.
  if (!entry.startsWith("@") && /[\n ]|^[[{]/.test(entry))
    return readText(entry, minor, (line) => (line === undefined ? key : `${key} (line ${line})`));
  const file = entry.replace(/^@/, "");
  const locate: Locate = (line) => `${key} (${renderName(file)}${line === undefined ? "" : `:${line}`})`;
  const read = readFileText(file, "patch file", directory);
  if ("text" in read) return readText(read.text, minor, locate);
  const { wrong, fix } = read.fault;
  return reject(locate(), wrong, wrong.includes("ENOENT") ? `${fix}, relative to the folder of Pulumi.yaml` : fix);
}

/** A command reads the stack file, and then its program does. Parsing thousands of documents takes a second. */
const longTexts = new Map<string, Read>();

function readText(text: string, minor: string, locate: Locate): Read {
  if (text.length < LONGEST / 16) return parseText(text, minor, locate);
  const key = [minor, locate(), text].join("\n");
  const read = longTexts.get(key) ?? parseText(text, minor, locate);
  longTexts.set(key, read);
  return read;
}

function parseText(text: string, minor: string, locate: Locate): Read {
  if (text.length > LONGEST)
    return reject(locate(), "is larger than 256 KiB", "a machine configuration has no room for it");
  const { steps, problems } = readPatch(text, minor, locate);
  const secrets = steps.flatMap((step) =>
    secretPaths("merge" in step ? step.merge : {}).map((path) => ({
      path: step.where,
      message: `${renderName(formatField(step, path as readonly string[]))} is a secret in plain text`,
      fix: EXPOSED,
    })),
  );
  if (secrets.length > 0) return { steps: [], problems: [...problems, ...secrets] };
  const line = text.split("\n").findIndex((words) => holdsKnownSecret(withoutPlaceholders(words)));
  const other = line < 0 ? [] : [{ path: locate(line + 1), message: "has a secret in plain text", fix: EXPOSED }];
  const warnings = problems.length > 0 ? [] : warnOfIneffectiveSteps(steps, locate);
  return { steps, problems: [...problems, ...other], warnings };
}

function warnOfIneffectiveSteps(steps: readonly PatchStep[], locate: Locate): readonly Problem[] {
  if (steps.every((step) => "merge" in step && Object.keys(step.merge).length === 0))
    return [{ path: locate(), message: "has no settings", fix: "restore its contents, or remove it from the list" }];
  // In a map that takes any key, the reader has no reason to reject it.
  return steps
    .filter((step) => "merge" in step && JSON.stringify(step.merge).includes(`"${ESCAPED_PATCH.key}":`))
    .map(({ where }) => ({
      path: where,
      message: `adds a key named ${ESCAPED_PATCH.key}, and deletes nothing`,
      fix: ESCAPED_PATCH.fix,
    }));
}

/** Finds what the Pulumi CLI passes to the program differently than it is written: null, and the order of keys. */
function findUnsafeValue(value: unknown, isElement = false): string | undefined {
  if (value === null) return "has a key without a value, which the Pulumi CLI may turn into an empty string";
  if (typeof value !== "object") return undefined;
  if (isElement && isObject(value) && "$patch" in value && Object.keys(value).length > 2)
    return "deletes an entry of a list by several fields: Talos uses the first, and the Pulumi CLI reorders them";
  return Object.values(value)
    .map((child) => findUnsafeValue(child, Array.isArray(value)))
    .find((fault) => fault !== undefined);
}
