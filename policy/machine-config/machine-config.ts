/** Parses a Talos machine configuration from a string, and gives policies functions to read and check its fields. */

import { gunzipSync } from "node:zlib";
import { type CheckResult, requireThat, undecided } from "../definition";
import {
  getAtPath,
  isObjectValue,
  isUnknownOrSecret,
  type ResourceProperties,
  type ResourceValue,
} from "../stack/value";
import { parseYamlDocuments } from "../stack/yaml-documents";

/**
 * The layout of a machine configuration, named after the Talos version that introduced it. It decides which checks
 * apply, and which default arguments Talos is assumed to set.
 */
export type TalosDocumentLayout = "1.13" | "1.14";

/**
 * A value in a machine configuration or a Kubernetes object, with the field path that names it in messages, such as
 * "machine.features" or "spec.containers.0".
 */
export interface ValueWithFieldPath {
  readonly field: string;
  readonly value: ResourceValue | undefined;
}

/** Matches the kinds of the Kubernetes documents that Talos 1.14 introduced. KubeSpan's documents are older. */
const KUBERNETES_DOCUMENT = /^Kube(?!Span).+Config$/;

const ROLES_BY_MACHINE_TYPE: Readonly<Record<string, "control-plane" | "worker">> = {
  init: "control-plane",
  controlplane: "control-plane",
  worker: "worker",
  join: "worker",
  "": "worker",
};

/** A parsed Talos machine configuration: its v1alpha1 document and the documents of other kinds. */
export class MachineConfig {
  readonly layout: TalosDocumentLayout;
  /**
   * The node's role. It is undefined if `machine.type` is invalid, or if there is no v1alpha1 document. Without that
   * document, the node applies the other documents and waits in maintenance mode for the rest.
   */
  readonly role: "control-plane" | "worker" | undefined;
  /** The reason why the configuration can't be evaluated, or undefined if it can. */
  readonly problem: string | undefined;
  private readonly documents: readonly TalosDocument[];

  /**
   * Wraps the documents of one machine configuration. If `layout` is not given, it is inferred from the kinds of the
   * documents, because a configuration doesn't name its version.
   */
  constructor(documents: readonly TalosDocument[], layout?: TalosDocumentLayout) {
    this.documents = documents;
    this.layout = layout ?? (documents.some(({ kind }) => KUBERNETES_DOCUMENT.test(kind)) ? "1.14" : "1.13");
    const type = this.has("") ? String(this.main("machine", "type").value ?? "") : undefined;
    this.role =
      type !== undefined && Object.hasOwn(ROLES_BY_MACHINE_TYPE, type) ? ROLES_BY_MACHINE_TYPE[type] : undefined;
    this.problem =
      type !== undefined && this.role === undefined ? "has a machine.type that Talos does not know" : undefined;
  }

  /** Returns whether the configuration has a document of a kind. The kind "" is the v1alpha1 document. */
  has(kind: string): boolean {
    return this.documents.some((document) => document.kind === kind);
  }

  /** Returns the distinct kinds of the documents other than the v1alpha1 document. */
  kinds(): readonly string[] {
    return [...new Set(this.documents.map(({ kind }) => kind))].filter((kind) => kind !== "");
  }

  /** Returns the field at a path in the v1alpha1 document. */
  main(...path: readonly string[]): ValueWithFieldPath {
    const body = this.documents.find(({ kind }) => kind === "")?.body;
    return { field: path.join("."), value: getAtPath(body, ...path) };
  }

  /** Returns the document of a kind that occurs at most once. Its value is undefined if the document is missing. */
  document(kind: string): ValueWithFieldPath {
    return { field: kind, value: this.documents.find((document) => document.kind === kind)?.body };
  }

  /** Returns all documents of a kind that may occur several times. Each is named by the kind and its index. */
  all(kind: string): readonly ValueWithFieldPath[] {
    return this.documents
      .filter((document) => document.kind === kind)
      .map(({ body }, index) => ({ field: `${kind}.${index}`, value: body }));
  }

  /**
   * Returns the document of the given kind if the configuration has one, because it takes precedence in Talos.
   * Otherwise it returns the older equivalent: the field at the path `legacy` in the v1alpha1 document.
   */
  section(kind: string, ...legacy: readonly string[]): ValueWithFieldPath {
    return this.has(kind) ? this.document(kind) : this.main(...legacy);
  }
}

/**
 * Returns the field at a path below another field. If the outer field is unknown or secret, it is returned itself, so
 * that messages name the field that is hidden.
 */
export function getNestedField(section: ValueWithFieldPath, ...path: readonly (string | number)[]): ValueWithFieldPath {
  const { field, value } = section;
  if (isUnknownOrSecret(value)) return section;
  return { field: [...(field === "" ? [] : [field]), ...path].join("."), value: getAtPath(value, ...path) };
}

export function getInstallerImage(config: MachineConfig): ValueWithFieldPath {
  const document = "UnattendedInstallConfig";
  return config.has(document)
    ? getNestedField(config.document(document), "installer", "image")
    : config.main("machine", "install", "image");
}

/** Returns the elements of a list, each with its field path, or an empty list if the value is not a list. */
export function listElementsWithFieldPaths(section: ValueWithFieldPath): readonly ValueWithFieldPath[] {
  return Array.isArray(section.value) ? section.value.map((_, index) => getNestedField(section, index)) : [];
}

const TRUE = /^(?:y|yes|on|true)$/i;
const FALSE = /^(?:n|no|off|false)$/i;

/**
 * Parses a boolean as Talos does, including older YAML forms such as "yes" and "off". Returns undefined for a missing
 * value, and "other" for a value that is not a boolean.
 */
export function parseTalosBoolean(value: ResourceValue | undefined): boolean | undefined | "other" {
  if (value === undefined || value === null) return undefined;
  if (typeof value === "boolean") return value;
  if (typeof value !== "string") return "other";
  if (TRUE.test(value)) return true;
  return FALSE.test(value) ? false : "other";
}

/**
 * Parses a string as a decimal integer. Any other notation, such as "010" or "0x10", gives NaN, because programs
 * disagree about its meaning.
 */
export function parseDecimalInteger(value: ResourceValue | undefined): number {
  return typeof value === "string" && /^-?(?:0|[1-9]\d*)$/.test(value) ? Number(value) : Number.NaN;
}

/** Returns the strings in a list, or an empty list if the value is not a list. */
export function listStringsInArray(value: ResourceValue | undefined): readonly string[] {
  return Array.isArray(value) ? value.filter((item) => typeof item === "string") : [];
}

/**
 * Checks a field's value with a predicate. The result is undecided if the value is unknown or secret. `wanted`
 * completes the message "<field> must be …".
 */
export function checkFieldIs(
  { field, value }: ValueWithFieldPath,
  wanted: string,
  isValid: (value: ResourceValue | undefined) => boolean,
): CheckResult {
  return isUnknownOrSecret(value)
    ? undecided(`${field} is not known`)
    : requireThat(isValid(value), `${field} must be ${wanted}`);
}

/** Checks that a boolean field is set to true. `why` is appended to the message. */
export const checkFieldIsTrue = (section: ValueWithFieldPath, why = ""): CheckResult =>
  checkFieldIs(section, `true${why}`, (value) => parseTalosBoolean(value) === true);

/** Checks that a boolean field is explicitly set to false. */
export const checkFieldIsFalse = (section: ValueWithFieldPath): CheckResult =>
  checkFieldIs(section, "false", (value) => parseTalosBoolean(value) === false);

/** Checks that a boolean field is false or not set. `why` is appended to the message. */
export const checkFieldIsFalseOrUnset = (section: ValueWithFieldPath, why = ""): CheckResult =>
  checkFieldIs(section, `false${why}`, (value) => (parseTalosBoolean(value) ?? false) === false);

/** One YAML document of a Talos machine configuration. The v1alpha1 document has no kind, so its `kind` is "". */
export interface TalosDocument {
  readonly kind: string;
  readonly body: ResourceProperties;
}

/**
 * The result of parsing a string that may be a machine configuration. The kind "other" means that the string is not a
 * machine configuration.
 */
export type MachineConfigParseResult =
  | { readonly kind: "documents"; readonly documents: readonly TalosDocument[] }
  /**
   * The string looks like a machine configuration, but can't be parsed. `problem` gives the reason. A message consists
   * of the name of the property that holds the string, such as "userData", followed by `problem`.
   */
  | { readonly kind: "unreadable"; readonly problem: string }
  | { readonly kind: "other" };

const OTHER: MachineConfigParseResult = { kind: "other" };

/** The maximum size to which a gzipped string is decompressed. Compressed EC2 user data has 16 KiB at most. */
const MAX_UNPACKED_BYTES = 8 * 1024 * 1024;
/** The first bytes of gzip data: the magic number and the compression method. */
const GZIP_HEADER = Buffer.from([0x1f, 0x8b, 8]);
const BASE64 = /^[A-Za-z0-9+/_-]+=*$/;
/** Matches a `machine` key or a v1alpha1 version in YAML or JSON. Every Talos machine configuration has one of them. */
const TALOS_CONFIG_MARKER = /\bmachine["']?\s*:|\b(?:apiVersion|version)["']?\s*:\s*["']?v1alpha1\b/;
const MAIN_KEYS: ReadonlySet<string> = new Set(["version", "debug", "persist", "machine", "cluster"]);

/**
 * The cache of parsed configurations by their text. Several resources carry the same configuration, and every policy
 * reads it.
 */
const parsedTexts = new Map<string, MachineConfigParseResult>();
const MAX_CACHED_TEXTS = 1000;

/**
 * Parses a string as a Talos machine configuration, which may be encoded in base64, and compressed with gzip before
 * that.
 */
export function parseMachineConfigText(text: string): MachineConfigParseResult {
  const cachedResult = parsedTexts.get(text);
  if (cachedResult !== undefined) return cachedResult;
  const result = parseUncached(text);
  if (result.kind !== "other" && parsedTexts.size < MAX_CACHED_TEXTS) parsedTexts.set(text, result);
  return result;
}

function parseUncached(text: string): MachineConfigParseResult {
  const plainText = decodeText(text);
  if (plainText === undefined) return { kind: "unreadable", problem: "is gzip that cannot be unpacked" };
  if (!TALOS_CONFIG_MARKER.test(plainText)) return OTHER;
  const parsed = parseYamlDocuments(plainText);
  if ("problem" in parsed) return { kind: "unreadable", problem: parsed.problem };
  const nonEmpty = parsed.documents.filter((value) => value !== null);
  const documents = nonEmpty.map(toTalosDocument).filter((document) => document !== undefined);
  if (documents.length === 0) return OTHER;
  return documents.length === nonEmpty.length
    ? { kind: "documents", documents }
    : { kind: "unreadable", problem: "has a document that Talos does not know, so Talos rejects all of them" };
}

/**
 * Decodes base64 and then gzip, where the text has these encodings. Returns undefined if the gzip data can't be
 * decompressed.
 */
function decodeText(text: string): string | undefined {
  const compact = text.replaceAll(/\s/g, "");
  if (!BASE64.test(compact)) return text;
  const bytes = Buffer.from(compact, "base64");
  if (!bytes.subarray(0, GZIP_HEADER.length).equals(GZIP_HEADER)) return bytes.toString("utf8");
  try {
    return gunzipSync(bytes, { maxOutputLength: MAX_UNPACKED_BYTES }).toString("utf8");
  } catch {
    return undefined;
  }
}

/**
 * Returns a YAML document as a document of a Talos machine configuration, or undefined if it isn't one. A `cluster` key
 * alone doesn't identify a v1alpha1 document, because a Talos secrets bundle has that key too.
 */
function toTalosDocument(value: ResourceValue): TalosDocument | undefined {
  if (!isObjectValue(value)) return undefined;
  const { kind = "", apiVersion, version } = value;
  if (typeof kind !== "string") return undefined;
  if (kind !== "") return apiVersion === "v1alpha1" ? { kind, body: value } : undefined;
  const isMain = isObjectValue(value["machine"]) || (version === "v1alpha1" && isObjectValue(value["cluster"]));
  const isRecognized = version === "v1alpha1" || Object.keys(value).every((key) => MAIN_KEYS.has(key));
  return isMain && isRecognized ? { kind, body: value } : undefined;
}
