/**
 * Talos' strategic merge (configpatcher/strategic.go, merge/merge.go and decoder/selector.go), on plain data. It keeps
 * Talos' surprises too, so that a patch means the same here as in talosctl. test/talos/patches.judge.ts compares them.
 */
import { isDeepStrictEqual } from "node:util";
import type { Problem } from "../../config/error";
import { isObject, partOf } from "../../config/schema-walk";
import { renderName } from "../../config/secret-text";
import { type Fields, formatField, type PatchStep } from "../../config/talos/patch-reader";
import { ANY, dereference, getTalosTypes, MAIN_KIND, type TalosType } from "../../config/talos/types";
import type { Contract } from "./contract";

type Path = readonly string[];
type Deletion = Extract<PatchStep, { delete: Path }>;

/** A step that Talos would reject. */
export class PatchError extends Error {
  override readonly name = "PatchError";
  readonly problem: Problem;

  constructor(step: PatchStep, path: Path, wrong: string, fix: string) {
    super(`${renderName(formatField(step, path))} ${wrong}`);
    this.problem = { path: step.where, message: this.message, fix };
  }
}

/** The fields that identify an entry, for the lists that Talos merges by entry. All other lists are appended to. */
const ENTRY_KEYS: Readonly<Record<string, readonly string[]>> = {
  AdmissionPluginConfigList: ["name"],
  ConfigFileList: ["mountPath"],
  ImageVerificationRules: ["image"],
  NetworkDeviceList: ["interface", "deviceSelector"],
  VlanList: ["vlanId"],
};

/** Talos copies values of these types even when the patch omits them, which resets them. */
const ALWAYS_COPIED: readonly string[] = ["bool", "block.ByteSize", "cel.Expression"];

/** Returns new documents, and the same objects for those that don't change. Throws PatchError. */
export function applyStep(documents: readonly object[], step: PatchStep, contract: Contract): readonly object[] {
  const type = getTalosTypes(contract).kinds.get(step.kind)?.type ?? ANY;
  const index = documents.findIndex(
    (document) => (partOf(document, "kind") ?? MAIN_KIND) === step.kind && partOf(document, "name") === step.name,
  );
  const document = documents[index];
  if ("merge" in step)
    return document === undefined
      ? [...documents, step.merge]
      : documents.with(index, new Merge(step).merge(document, step.merge, type, []) as object);
  if (document === undefined) {
    if (contract !== "1.13") return documents;
    throw new PatchError(
      step,
      [],
      "is not in the configuration, so Talos 1.13 cannot delete it",
      "remove the deletion",
    );
  }
  return step.delete.length === 0
    ? documents.toSpliced(index, 1)
    : documents.with(index, deleteAt(document, type, step.delete, step) as object);
}

function setField(fields: unknown, key: string, value: unknown): Fields {
  const entries = Object.entries({ ...(fields as Fields | undefined), [key]: value });
  return Object.fromEntries(entries.filter(([, child]) => child !== undefined));
}

function isEmpty(value: unknown): boolean {
  return typeof value === "object" && value !== null && Object.keys(value).length === 0;
}

class Merge {
  readonly #step: PatchStep;

  constructor(step: PatchStep) {
    this.#step = step;
  }

  /** Undefined stands for Go's zero value, on both sides and in the result. */
  merge(left: unknown, right: unknown, type: TalosType, path: Path): unknown {
    if (type.is === "struct") {
      if (type.isWhole) return right ?? left;
      let result = left;
      for (const [name, { type: field, replaces }] of type.fields) {
        const [before, given] = [partOf(left, name), partOf(right, name)];
        const isSet = given !== undefined && !(field.is === "map" && isEmpty(given));
        const after = replaces ? (isSet ? given : before) : this.merge(before, given, field, [...path, name]);
        if (after !== before) result = setField(result, name, after);
      }
      return result;
    }
    if (type.is === "scalar" && ALWAYS_COPIED.includes(type.name)) return right ?? (left === false ? left : undefined);
    if (right === undefined) return left;
    if (type.is === "pointer")
      return left === undefined || (type.of.is !== "struct" && !isUrl(type.of))
        ? right
        : this.merge(left, right, type.of, path);
    if (type.is === "any") return this.#mergeAny(left, right, path);
    if (type.is === "list" || type.is === "map") {
      if (isEmpty(right)) return left;
      return type.is === "list"
        ? this.#mergeList((left ?? []) as readonly unknown[], right as readonly unknown[], type, path)
        : this.#mergeMap(left, right as Fields, type, path);
    }
    return mergeScalar(left, right, type);
  }

  #mergeAny(left: unknown, right: unknown, path: Path): unknown {
    const describe = (value: unknown): string => {
      if (typeof value === "number") return Number.isInteger(value) ? "a whole number" : "a fraction";
      if (typeof value !== "object") return `a ${typeof value}`;
      return value === null ? "null" : Array.isArray(value) ? "a list" : "a map";
    };
    if (describe(left) !== describe(right))
      throw new PatchError(
        this.#step,
        path,
        `is ${describe(left)}, and Talos cannot merge ${describe(right)} into it`,
        `write ${describe(left)}, or remove it first with $patch: delete`,
      );
    if (typeof right === "object")
      return this.merge(left, right, { is: isObject(right) ? "map" : "list", of: ANY }, path);
    return right === "" || right === 0 ? left : right;
  }

  #mergeMap(left: unknown, right: Fields, { of, merger }: Collection, path: Path): unknown {
    const merged = Object.entries(right).map(([key, value]) => {
      const before = partOf(left, key) ?? undefined;
      const isCopied = before === undefined || merger === "Args";
      return [key, isCopied ? value : this.merge(before, value, of, [...path, key])] as const;
    });
    return { ...(left as Fields | undefined), ...Object.fromEntries(merged) };
  }

  #mergeList(left: readonly unknown[], right: readonly unknown[], { of, merger }: Collection, path: Path): unknown {
    if (merger === undefined) return [...left, ...right];
    const keys = ENTRY_KEYS[merger];
    if (keys === undefined) throw new Error(`Talos merges ${merger} in a way that Palisade does not know`);
    const replaces = merger === "ImageVerificationRules";
    const result = [...left];
    for (const entry of right) {
      const getKey = (item: unknown, name: string): unknown => partOf(item, name) || undefined;
      // An entry without its key matches another without one, except among network devices.
      const key = keys.find((name) => keys.length === 1 || getKey(entry, name) !== undefined);
      const isSame = (other: unknown): boolean =>
        key !== undefined && isDeepStrictEqual(getKey(other, key), getKey(entry, key));
      const index = replaces ? left.findLastIndex(isSame) : result.findIndex(isSame);
      if (index < 0) result.push(entry);
      else result[index] = replaces ? entry : this.merge(result[index], entry, of, path);
    }
    return result;
  }
}

type Collection = Extract<TalosType, { is: "list" | "map" }>;

function isUrl(type: TalosType): boolean {
  return type.is === "scalar" && /\.(?:URL|Endpoint)$/.test(type.name);
}

/** A zero value leaves what is there. */
function mergeScalar(left: unknown, right: unknown, type: TalosType): unknown {
  const name = type.is === "scalar" ? type.name : "";
  if (right === "" || right === 0 || (type.is === "enum" && right === type.names[0])) return left;
  if (name === "time.Duration" && !/[1-9]/.test(String(right))) return left;
  if (typeof left !== "string" || typeof right !== "string") return right;
  // Talos keeps both forms of a size, and prefers the one in bytes.
  if (name === "block.Size" && right.endsWith("%") && /[^%]$/.test(left)) return left;
  if (!isUrl(type)) return right;
  // A URL is a struct, which is merged by its parts: scheme, host, path, query and fragment.
  const split = (url: string): readonly (string | undefined)[] =>
    /^([^:/?#]+:)?(\/\/[^/?#]*)?([^?#]*)(\?[^#]*)?(#.*)?$/.exec(url)?.slice(1) ?? [];
  return split(right)
    .map((part, index) => part || split(left)[index])
    .join("");
}

function deleteAt(value: unknown, given: TalosType, path: Path, step: Deletion): unknown {
  const type = dereference(given);
  const [name, ...rest] = path;
  const isFound =
    type.is === "struct"
      ? !type.isWhole && (value !== undefined || given.is !== "pointer")
      : isObject(value) && Object.hasOwn(value, name ?? "");
  if (name !== undefined && isFound) {
    if (rest.length === 0 && step.element === undefined) return value && setField(value, name, undefined);
    const child = type.is === "struct" ? type.fields.get(name)?.type : type.is === "map" ? type.of : ANY;
    const after = deleteAt(partOf(value, name), child ?? ANY, rest, step);
    return value && setField(value, name, after);
  }
  const { element } = step;
  const entry = type.is === "list" ? dereference(type.of) : ANY;
  if (name === undefined && element !== undefined && Array.isArray(value)) {
    if (entry.is !== "struct")
      throw new PatchError(
        step,
        step.delete,
        "is a list from which Talos cannot delete single entries",
        "delete the whole list, and add the other entries in a second patch",
      );
    // Talos compares texts, so a number or a boolean never matches.
    const index = value.findIndex((item) => partOf(item, element.key) === element.value);
    if (index >= 0) return value.toSpliced(index, 1);
  }
  const what = element === undefined ? "is not set" : `has no entry with this ${renderName(element.key)}`;
  throw new PatchError(step, step.delete, `${what}, so Talos cannot delete it`, "remove the deletion");
}
