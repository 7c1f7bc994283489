/**
 * Lists the fields of talosctl's `secrets.yaml`, and reads their values as text. YAML aliases and most tags are
 * rejected, because with them a value can differ from what a person sees in the file.
 */
import {
  isAlias,
  isMap,
  isScalar,
  isSeq,
  LineCounter,
  type Node,
  type ParsedNode,
  parseDocument,
  type YAMLError,
} from "yaml";
import { addFieldPathToBundleIssue, type BundleValidationIssue } from "./bundle-problem";

export const REQUIRED_BUNDLE_FIELDS = [
  "cluster.id",
  "cluster.secret",
  "secrets.bootstraptoken",
  "secrets.secretboxencryptionsecret",
  "trustdinfo.token",
  "certs.etcd.crt",
  "certs.etcd.key",
  "certs.k8s.crt",
  "certs.k8s.key",
  "certs.k8saggregator.crt",
  "certs.k8saggregator.key",
  "certs.k8sserviceaccount.key",
  "certs.os.crt",
  "certs.os.key",
] as const;

/** The fields that a secrets bundle has only during or after a key rotation. talosctl ignores them. */
const ROTATION_FIELDS = ["rotation.accepted", "rotation.retired"] as const;

/** The dotted path of a field in the secrets bundle's YAML, such as "certs.os.key". */
export type BundleFieldPath = (typeof REQUIRED_BUNDLE_FIELDS | typeof ROTATION_FIELDS)[number];

/**
 * The path of the legacy AES-CBC key. The field is recognized so that it can be rejected with a specific explanation.
 */
const AESCBC_FIELD = "secrets.aescbcencryptionsecret";
const SECRETBOX_FIELD: BundleFieldPath = "secrets.secretboxencryptionsecret";

export interface ParsedBundleFields {
  readonly texts: ReadonlyMap<BundleFieldPath, string>;
  readonly problems: readonly BundleValidationIssue[];
}

const MAX_BUNDLE_LENGTH = 1024 * 1024;

/**
 * Reads the text of each field from a secrets bundle's YAML, and reports missing, duplicate and unknown fields. Returns
 * `noBundle` if the text is not a readable secrets bundle at all.
 */
export function parseBundleFields(
  text: string,
): ParsedBundleFields | { readonly noBundle: readonly BundleValidationIssue[] } {
  const reject = (message: string, fix: string) => ({
    noBundle: [addFieldPathToBundleIssue("the text", { message, fix })],
  });
  if (text.length > MAX_BUNDLE_LENGTH)
    return reject("is larger than 1 MiB", "use a secrets bundle, which has about 9 kilobytes");
  const lineCounter = new LineCounter();
  // The failsafe schema keeps every scalar as text, as talosctl does, so that a token of digits doesn't become a
  // number. `uniqueKeys` is off, because the YAML library's check is slow: it compares each YAML key with every other.
  // `BundleFieldReader` finds duplicates instead.
  const document = parseDocument(text, { lineCounter, prettyErrors: false, uniqueKeys: false, schema: "failsafe" });
  const errors = [...document.errors, ...document.warnings.filter(({ code }) => code !== "TAG_RESOLVE_FAILED")];
  if (errors.length > 0) return { noBundle: toSyntaxProblems(errors, lineCounter) };
  // A file that is encrypted with SOPS gets its own error message. Otherwise its `sops` block would be reported as an
  // unknown field, with the advice to remove it. That block contains the file's data key, so the secrets could no
  // longer be decrypted without it.
  if (isMap(document.get("sops")) && text.includes("ENC[")) {
    return reject("is encrypted with SOPS", "decrypt it with sops -d, and pass the output instead");
  }
  const reader = new BundleFieldReader();
  reader.readNode(document.contents, "");
  if (reader.hasKnownField)
    return { texts: reader.texts, problems: [...reader.problems, ...reader.listMissingFields()] };
  return reject(
    "has none of the parts of a secrets bundle (cluster, secrets, trustdinfo, certs)",
    "use what Palisade's command secrets new or talosctl gen secrets wrote",
  );
}

/**
 * Converts YAML errors into problems, at most one for each line. Only the library's error codes are shown, because its
 * messages may quote a line, which may be a secret.
 */
function toSyntaxProblems(errors: readonly YAMLError[], lineCounter: LineCounter): readonly BundleValidationIssue[] {
  const lines = new Map<number, BundleValidationIssue>();
  for (const { pos, code } of errors) {
    const { line } = lineCounter.linePos(pos[0]);
    const reason = code.toLowerCase().replaceAll("_", " ");
    const fault = { message: `is not valid YAML (${reason})`, fix: "correct the line or the one above it" };
    if (!lines.has(line)) lines.set(line, addFieldPathToBundleIssue(`line ${line}`, fault));
  }
  return [...lines.values()];
}

/** The paths of all known fields and of the maps that contain them, such as "certs", "certs.os" and "certs.os.key". */
const KNOWN_PATHS: ReadonlySet<string> = new Set(
  [...REQUIRED_BUNDLE_FIELDS, ...ROTATION_FIELDS, AESCBC_FIELD].flatMap((field) => {
    const names = field.split(".");
    return names.map((_, index) => names.slice(0, index + 1).join("."));
  }),
);

function isFieldPath(path: string): path is BundleFieldPath {
  return [...REQUIRED_BUNDLE_FIELDS, ...ROTATION_FIELDS].some((field) => field === path);
}

/**
 * Matches a YAML key of at most 24 letters, which is safe to show in an error message. Any other YAML key may be a
 * misplaced secret.
 */
const PLAIN_NAME = /^[A-Za-z]{1,24}$/;

const PLAIN_TAGS: readonly string[] = ["tag:yaml.org,2002:str", "tag:yaml.org,2002:map"];

/** Names the type of a YAML node for a message, which must not show the value because it may be a secret. */
function describeYamlType(node: Node | ParsedNode | null): string {
  if (isScalar(node)) return `a ${typeof node.value}`;
  return isSeq(node) ? "a list" : "a map";
}

/** Walks the YAML of a secrets bundle, and collects the texts of its fields and the problems in its structure. */
class BundleFieldReader {
  readonly texts = new Map<BundleFieldPath, string>();
  readonly problems: BundleValidationIssue[] = [];
  /** Whether the YAML has at least one key that belongs to a secrets bundle. */
  hasKnownField = false;
  readonly #seen = new Set<string>();
  /**
   * The paths of the YAML maps that were read. A field is reported as missing only if its map is among them, so that a
   * missing or invalid map is reported once, and not for each of its fields.
   */
  readonly #maps = new Set<string>();

  readNode(node: Node | ParsedNode | null, path: string): void {
    if (isAlias(node))
      this.#report(
        path,
        "is a YAML alias (*name), which a secrets bundle must not have",
        "replace it with the value that it refers to",
      );
    else if (node?.tag !== undefined && !PLAIN_TAGS.includes(node.tag))
      this.#report(
        path,
        "has a YAML tag (such as !!binary), which a secrets bundle must not have",
        "write the value without the tag",
      );
    else if (path === AESCBC_FIELD) this.#rejectAescbcKey();
    else if (isFieldPath(path)) this.#readText(node, path);
    else if (isMap<ParsedNode, ParsedNode | null>(node)) this.#readMap(node.items, path);
    else if (path !== "")
      this.#report(path, "must be a map", "write its keys indented below it, as talosctl gen secrets does");
  }

  /**
   * Returns a problem for each missing field. Only the outermost missing path is reported: "certs.os", and not both of
   * its fields.
   */
  listMissingFields(): readonly BundleValidationIssue[] {
    const absentPaths = [...KNOWN_PATHS].filter((path) => path !== AESCBC_FIELD && !this.#seen.has(path));
    return absentPaths
      .filter((path) => !path.startsWith("rotation"))
      .filter((path) => path !== SECRETBOX_FIELD || !this.#seen.has(AESCBC_FIELD))
      .filter((path) => this.#maps.has(path.slice(0, Math.max(path.lastIndexOf("."), 0))))
      .map((path) =>
        addFieldPathToBundleIssue(path, { message: "is missing", fix: "copy it from the original bundle" }),
      );
  }

  #readMap(items: readonly { readonly key: ParsedNode; readonly value: ParsedNode | null }[], path: string): void {
    this.#maps.add(path);
    for (const { key, value } of items) {
      const name = isScalar(key) ? String(key.value) : "";
      const child = path === "" ? name : `${path}.${name}`;
      if (!KNOWN_PATHS.has(child)) this.#reportUnknownKey(path, name, child);
      else if (this.#seen.has(child)) this.#report(child, "appears twice", "remove the wrong one");
      else {
        this.hasKnownField = true;
        this.#seen.add(child);
        this.readNode(value, child);
      }
    }
  }

  #reportUnknownKey(path: string, name: string, child: string): void {
    const known = child.toLowerCase();
    if (PLAIN_NAME.test(name))
      this.#report(
        child,
        "is not part of a secrets bundle",
        KNOWN_PATHS.has(known) ? `rename it to ${known}` : "remove it",
      );
    else
      this.#report(
        path,
        "has a key that is not part of a secrets bundle",
        "remove or rename that key (not shown here, because its name may be a secret)",
      );
  }

  #readText(node: Node | ParsedNode | null, field: BundleFieldPath): void {
    const value = isScalar(node) ? node.value : node;
    if (typeof value === "string" && value !== "") this.texts.set(field, value);
    else if (value === null || value === "") this.#report(field, "is empty", "copy it from the original bundle");
    else this.#report(field, `must be text, got ${describeYamlType(node)}`, "copy the value from the original bundle");
  }

  #rejectAescbcKey(): void {
    this.#report(
      AESCBC_FIELD,
      "is not supported: clusters from Talos 1.2 or older encrypt Secrets in etcd with this AES-CBC key, but Palisade configures only a secretbox key",
      "re-encrypt the cluster's Secrets with a secretbox key, then remove this line",
    );
  }

  #report(path: string, message: string, fix: string): void {
    this.problems.push(addFieldPathToBundleIssue(path === "" ? "the text" : path, { message, fix }));
  }
}
