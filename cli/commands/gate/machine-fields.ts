/**
 * Stores Talos machine configurations in the gate's report as the path of each field with a digest of its value, so
 * that a later run can name the fields that differ. The report has no values, so it can't contain a secret that
 * redaction would miss, such as a password in a URL.
 */
import { parseAllDocuments } from "yaml";
import { isObject } from "../../../config/read/schema-walk";
import { splitDocuments } from "../../../policy/stack/yaml-documents";
import type { State } from "../../evaluate/judge";
import { digest } from "./resource-changes";

/**
 * The digests of machine configuration fields, by the configuration's name ("control-plane-a") and then by a path such
 * as "machine.sysctls.kernel.kptr_restrict" or "NetworkRuleConfig etcd: ingress".
 */
export type MachineFields = Readonly<Record<string, Readonly<Record<string, string>>>>;

export interface MachineDifference {
  /** The names of the new machine configurations. */
  readonly added: readonly string[];
  readonly removed: readonly string[];
  /**
   * The field paths that differ, each with the configurations in which it does. A new or removed document is a single
   * entry, such as "new NetworkRuleConfig etcd" or "gone NetworkRuleConfig etcd".
   */
  readonly fields: readonly { readonly path: string; readonly nodes: readonly string[] }[];
}

const CONFIGS = "palisade:talos:MachineConfigs";
/**
 * The placeholder for the digest of a secret that was created only for this run. It counts as equal to every other
 * secret.
 */
const THROW_AWAY = "secret";
/** Matches what the MachineConfigs component writes in place of a secret: its name or its keyed digest. */
const REDACTED = /^(secret|certificate):/;

/**
 * Returns the field digests of a stack's machine configurations. The result is empty for a stack that Palisade didn't
 * create.
 *
 * @param secrets With "kept", secrets are compared by their keyed digests, which stay the same as long as the stack
 * exists. With "throw-away", all secrets count as equal.
 */
export function machineFields({ deployment }: State, secrets: "kept" | "throw-away"): MachineFields {
  const outputs = deployment.resources.find(({ type }) => type === CONFIGS)?.outputs ?? {};
  const texts = (secrets === "kept" ? outputs["redacted"] : undefined) ?? outputs["documents"];
  if (typeof texts !== "object" || texts === null) return {};
  const fields = new Map<string, Readonly<Record<string, string>>>();
  return Object.fromEntries(
    Object.entries(texts).flatMap(([name, text]) => {
      if (typeof text !== "string") return [];
      // Each YAML document is digested only once, because nodes share most of their documents.
      const parts = splitDocuments(text);
      for (const part of parts) fields.set(part, fields.get(part) ?? fieldsOf(part, secrets));
      return [[name, Object.assign({}, ...parts.map((part) => fields.get(part)))]];
    }),
  );
}

function fieldsOf(text: string, secrets: "kept" | "throw-away"): Readonly<Record<string, string>> {
  const fields: Record<string, string> = {};
  for (const document of parseAllDocuments(text)) {
    const content: unknown = document.toJS();
    const { kind, name } = isObject(content) ? content : {};
    const label = [kind, name].filter((part) => typeof part === "string").join(" ");
    collect(content, label === "" ? "" : `${label}: `, "");
  }
  return fields;

  // Adds the digests of a value's fields to `fields`. A list counts as a single field, because its indices mean nothing
  // to a reader, and a new first item would change all of them.
  function collect(value: unknown, document: string, path: string): void {
    if (isObject(value) && Object.keys(value).length > 0) {
      for (const [key, child] of Object.entries(value)) collect(child, document, path === "" ? key : `${path}.${key}`);
    } else fields[`${document}${path}`] = digestOf(value, secrets);
  }
}

function digestOf(value: unknown, secrets: "kept" | "throw-away"): string {
  const secret = typeof value === "string" && REDACTED.test(value);
  if (secret && secrets === "throw-away") return THROW_AWAY;
  const own = digest(value, 16);
  return secret ? `${THROW_AWAY} ${own}` : own;
}

export function machineDifference(now: MachineFields, before: MachineFields): MachineDifference {
  const changed = new Map<string, string[]>();
  for (const [node, fields] of Object.entries(now)) {
    const old = before[node];
    if (old === undefined) continue;
    const paths = [...Object.keys(fields), ...Object.keys(old)].filter((path) => !isSame(fields[path], old[path]));
    const currentDocuments = documentsOf(fields);
    const formerDocuments = documentsOf(old);
    const told = paths.map((path) => {
      const document = documentOf(path);
      if (currentDocuments.has(document) && formerDocuments.has(document)) return path;
      return `${currentDocuments.has(document) ? "new" : "gone"} ${document}`;
    });
    for (const path of new Set(told)) changed.set(path, [...(changed.get(path) ?? []), node]);
  }
  return {
    added: Object.keys(now).filter((node) => before[node] === undefined),
    removed: Object.keys(before).filter((node) => now[node] === undefined),
    fields: [...changed].map(([path, nodes]) => ({ path, nodes })),
  };
}

/**
 * Returns the document that a field path belongs to, such as "NetworkRuleConfig etcd", or "" for the document without a
 * kind.
 */
function documentOf(path: string): string {
  return /^([A-Z]\w*(?: \S+)?): /.exec(path)?.[1] ?? "";
}

function documentsOf(fields: Readonly<Record<string, string>>): ReadonlySet<string> {
  return new Set(["", ...Object.keys(fields).map(documentOf)]);
}

function isSame(one: string | undefined, other: string | undefined): boolean {
  if (one === other) return true;
  return [one, other].includes(THROW_AWAY) && [one, other].every((digest) => digest?.startsWith(THROW_AWAY));
}
