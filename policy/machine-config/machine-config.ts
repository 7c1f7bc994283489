/** A machine configuration as rules ask about it, whatever text it was found in. */

import { gunzipSync } from "node:zlib";
import { type Check, inconclusive, must } from "../rule";
import { at, isHidden, isObject, type Properties, type Value } from "../stack/value";
import { yamlDocuments } from "../stack/yaml-documents";

/** Talos minor version: it decides which documents are read, and how arguments are merged. */
export type Contract = "1.13" | "1.14";

/** A part of a configuration or an object, and the name that messages give it: "machine.features", "spec.containers.0". */
export interface Section {
  readonly field: string;
  readonly value: Value | undefined;
}

/** Talos 1.14 brought documents for Kubernetes; KubeSpan's are older. */
const KUBERNETES_DOCUMENT = /^Kube(?!Span).+Config$/;

const ROLES: Readonly<Record<string, "control-plane" | "worker">> = {
  init: "control-plane",
  controlplane: "control-plane",
  worker: "worker",
  join: "worker",
  "": "worker",
};

export class MachineConfig {
  readonly contract: Contract;
  /** Undefined without a v1alpha1 document: the node applies what there is and waits for the rest. */
  readonly role: "control-plane" | "worker" | undefined;
  /** Why the configuration cannot be judged. */
  readonly problem: string | undefined;
  private readonly documents: readonly TalosDocument[];

  /** A configuration does not name its contract: where nobody says it, the kinds of its documents do. */
  constructor(documents: readonly TalosDocument[], contract?: Contract) {
    this.documents = documents;
    this.contract = contract ?? (documents.some(({ kind }) => KUBERNETES_DOCUMENT.test(kind)) ? "1.14" : "1.13");
    const type = this.has("") ? String(this.main("machine", "type").value ?? "") : undefined;
    this.role = type !== undefined && Object.hasOwn(ROLES, type) ? ROLES[type] : undefined;
    this.problem =
      type !== undefined && this.role === undefined ? "has a machine.type that Talos does not know" : undefined;
  }

  has(kind: string): boolean {
    return this.documents.some((document) => document.kind === kind);
  }

  /** Kinds of the documents beside the v1alpha1 one, each once. */
  kinds(): readonly string[] {
    return [...new Set(this.documents.map(({ kind }) => kind))].filter((kind) => kind !== "");
  }

  /** Part of the v1alpha1 document. */
  main(...path: readonly string[]): Section {
    const body = this.documents.find(({ kind }) => kind === "")?.body;
    return { field: path.join("."), value: at(body, ...path) };
  }

  /** The document of a kind that exists once. */
  document(kind: string): Section {
    return { field: kind, value: this.documents.find((document) => document.kind === kind)?.body };
  }

  /** Documents of a kind that may exist several times, each with its place among them. */
  all(kind: string): readonly Section[] {
    return this.documents
      .filter((document) => document.kind === kind)
      .map(({ body }, index) => ({ field: `${kind}.${index}`, value: body }));
  }

  /** The document where there is one, which Talos prefers, else the part of the v1alpha1 document that it replaces. */
  section(kind: string, ...legacy: readonly string[]): Section {
    return this.has(kind) ? this.document(kind) : this.main(...legacy);
  }
}

/** A part of a section. Below a hidden value it is the hidden section itself, so that messages name what is hidden. */
export function within(section: Section, ...path: readonly (string | number)[]): Section {
  const { field, value } = section;
  if (isHidden(value)) return section;
  return { field: [...(field === "" ? [] : [field]), ...path].join("."), value: at(value, ...path) };
}

/** Elements of a list, each with its place; none where there is no list. */
export function items(section: Section): readonly Section[] {
  return Array.isArray(section.value) ? section.value.map((_, index) => within(section, index)) : [];
}

const TRUE = /^(?:y|yes|on|true)$/i;
const FALSE = /^(?:n|no|off|false)$/i;

/** A switch as Talos reads it, older spellings of YAML included. Undefined: not given. "other": not a switch. */
export function truth(value: Value | undefined): boolean | undefined | "other" {
  if (value === undefined || value === null) return undefined;
  if (typeof value === "boolean") return value;
  if (typeof value !== "string") return "other";
  if (TRUE.test(value)) return true;
  return FALSE.test(value) ? false : "other";
}

/** A decimal number, or NaN: programs disagree about other notations. */
export function decimal(value: Value | undefined): number {
  return typeof value === "string" && /^-?(?:0|[1-9]\d*)$/.test(value) ? Number(value) : Number.NaN;
}

/** The texts in a list. */
export function texts(value: Value | undefined): readonly string[] {
  return Array.isArray(value) ? value.filter((item) => typeof item === "string") : [];
}

/** `wanted` completes "<field> must be …". */
export function mustBe({ field, value }: Section, wanted: string, holds: (value: Value | undefined) => boolean): Check {
  return isHidden(value) ? inconclusive(`${field} is not known`) : must(holds(value), `${field} must be ${wanted}`);
}

/** A switch that has to be there; a reason may follow. */
export const mustBeOn = (section: Section, why = ""): Check =>
  mustBe(section, `true${why}`, (value) => truth(value) === true);

export const mustBeFalse = (section: Section): Check => mustBe(section, "false", (value) => truth(value) === false);

/** One that may be left out. */
export const mustBeOff = (section: Section, why = ""): Check =>
  mustBe(section, `false${why}`, (value) => (truth(value) ?? false) === false);

/** The v1alpha1 document, which has no kind, is the kind "". */
export interface TalosDocument {
  readonly kind: string;
  readonly body: Properties;
}

export type MachineConfigText =
  | { readonly kind: "documents"; readonly documents: readonly TalosDocument[] }
  /** It looks like a configuration, but cannot be read. The problem follows a name: "userData is longer than is read". */
  | { readonly kind: "unreadable"; readonly problem: string }
  | { readonly kind: "other" };

const OTHER: MachineConfigText = { kind: "other" };

/** Bytes that a text may unpack to; packed user data has 16 KiB at most. */
const LARGEST = 8 * 1024 * 1024;
/** Magic number and method. */
const GZIP = Buffer.from([0x1f, 0x8b, 8]);
const BASE64 = /^[A-Za-z0-9+/_-]+=*$/;
/** Every configuration has one of these, as YAML or as JSON. */
const TALOS = /\bmachine["']?\s*:|\b(?:apiVersion|version)["']?\s*:\s*["']?v1alpha1\b/;
const MAIN_KEYS: ReadonlySet<string> = new Set(["version", "debug", "persist", "machine", "cluster"]);

/** Texts that were read before: several resources carry the same configuration, and every rule asks for it. */
const known = new Map<string, MachineConfigText>();
const MOST_KNOWN = 1000;

export function machineConfigText(text: string): MachineConfigText {
  const before = known.get(text);
  if (before !== undefined) return before;
  const answer = read(text);
  if (answer.kind !== "other" && known.size < MOST_KNOWN) known.set(text, answer);
  return answer;
}

function read(text: string): MachineConfigText {
  const clear = unpacked(text);
  if (clear === undefined) return { kind: "unreadable", problem: "is gzip that cannot be unpacked" };
  if (!TALOS.test(clear)) return OTHER;
  const parsed = yamlDocuments(clear);
  if ("problem" in parsed) return { kind: "unreadable", problem: parsed.problem };
  const given = parsed.documents.filter((value) => value !== null);
  const documents = given.map(talosDocument).filter((document) => document !== undefined);
  if (documents.length === 0) return OTHER;
  return documents.length === given.length
    ? { kind: "documents", documents }
    : { kind: "unreadable", problem: "has a document that Talos does not know, so Talos rejects all of them" };
}

function unpacked(text: string): string | undefined {
  const word = text.replaceAll(/\s/g, "");
  if (!BASE64.test(word)) return text;
  const bytes = Buffer.from(word, "base64");
  if (!bytes.subarray(0, GZIP.length).equals(GZIP)) return bytes.toString("utf8");
  try {
    return gunzipSync(bytes, { maxOutputLength: LARGEST }).toString("utf8");
  } catch {
    return undefined;
  }
}

/** A secrets bundle has a `cluster` too, so that key alone makes no configuration. */
function talosDocument(value: Value): TalosDocument | undefined {
  if (!isObject(value)) return undefined;
  const { kind = "", apiVersion, version } = value;
  if (typeof kind !== "string") return undefined;
  if (kind !== "") return apiVersion === "v1alpha1" ? { kind, body: value } : undefined;
  const isMain = isObject(value["machine"]) || (version === "v1alpha1" && isObject(value["cluster"]));
  const isWhole = version === "v1alpha1" || Object.keys(value).every((key) => MAIN_KEYS.has(key));
  return isMain && isWhole ? { kind, body: value } : undefined;
}
