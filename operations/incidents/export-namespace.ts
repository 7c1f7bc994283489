/**
 * Exports a namespace from the etcd data of any Talos cluster, for use in another cluster. The data is untrusted,
 * because an attacker may have written every byte of it. Each object of the namespace is either exported, or listed as
 * omitted with a reason.
 */

import { attempt } from "../../pki/attempt";
import type { EtcdDatabase } from "../etcd/database";
import { convertToJson, isConvertible } from "../etcd/object-json";
import { decodeStoredObject, type StoredObject } from "../etcd/stored-object";
import { ExpectedError } from "../expected-error";
import { decodeClaim, isClaim, type SavedClaim, VOLUME_KEYS } from "../volumes/claims";
import {
  explainOmission,
  type Manifest,
  type Portable,
  prepareObject,
  UNSUPPORTED,
  WITHOUT_SECRETS,
} from "./export-rules";
import { explainSkip, isKeyOfNamespace, requireNamespace } from "./restore-namespace";

export interface ExportOptions {
  /** The old cluster's encryption keys, in base64. Without any, Secrets are left out. */
  readonly keys: readonly string[];
  readonly withRbac: boolean;
}

export interface NamespaceExport {
  readonly namespace: string;
  readonly objects: readonly Portable[];
  /** The objects that were not exported, each with its name as "<kind>/<name>" and the reason. */
  readonly omitted: readonly { readonly name: string; readonly reason: string }[];
  readonly claims: readonly SavedClaim[];
}

const BINDINGS = "/registry/clusterrolebindings/";
const SECRETS = "/registry/secrets/";
/** Matches a valid PVC name. Names are validated because they become part of Kubernetes API paths. */
const DNS_NAME = /^[a-z0-9][a-z0-9.-]*$/;
const UNREADABLE = "Cannot be decoded: damaged, or encrypted with a key that --with-secrets did not get";

/** Reads a namespace from an etcd database, and returns its exportable objects, its PVCs and what was omitted. */
export async function exportNamespace(
  database: Pick<EtcdDatabase, "readValues">,
  namespace: string,
  { keys, withRbac }: ExportOptions,
): Promise<NamespaceExport> {
  const values = await database.readValues(
    (key) => isKeyOfNamespace(key, namespace) || key.startsWith(VOLUME_KEYS) || key.startsWith(BINDINGS),
  );
  const decode = (key: string, value: Buffer): StoredObject | undefined =>
    // Decoding errors are ignored, so that one malformed object does not prevent the export of the others.
    attempt(() => decodeStoredObject(key, value, ...keys));
  const read = (key: string): Manifest | undefined =>
    attempt(() => convertToJson(decode(key, values.get(key) as Buffer) as StoredObject).json as Manifest);
  requireNamespace(values, namespace, decode);

  const objects: Portable[] = [];
  const claims: SavedClaim[] = [];
  const omitted = [
    { name: `Namespace/${namespace}`, reason: "Its labels set the Pod Security level; declare it in your program" },
  ];
  /**
   * Adds an object to `objects` or a PVC to the PVC list. Returns the reason if it is not exported, and throws if it is
   * malformed.
   */
  const add = (stored: StoredObject): string | undefined => {
    if (stored.metadata.namespace !== namespace) return "Not an object of this namespace";
    const skip = explainSkip(stored);
    if (skip !== undefined) return skip;
    if (stored.body.type !== "application/json" && !isConvertible(stored)) return UNSUPPORTED;
    const { json, unknownFields } = convertToJson(stored);
    const object = json as Manifest;
    // The name and namespace are checked again after the conversion, because Protobuf lets a field occur twice, and the
    // two decoders need not agree on the result.
    if (object.metadata.namespace !== namespace || object.metadata.name !== stored.metadata.name) return UNREADABLE;
    if (isClaim(object)) {
      if (!DNS_NAME.test(object.metadata.name)) return UNREADABLE;
      claims.push(decodeClaim(stored, values));
      return "Would be empty; see Volumes";
    }
    const reason = explainOmission(object, { withRbac, withSecrets: keys.length > 0 });
    if (reason === undefined) objects.push(prepareObject(object, withRbac, unknownFields));
    return reason;
  };

  const own = [...values].filter(([key]) => key.split("/").length > 4 && isKeyOfNamespace(key, namespace));
  const secrets = own.filter(([key]) => key.startsWith(SECRETS));
  if (keys.length > 0 && secrets.length > 0 && !secrets.some(([key, value]) => decode(key, value))) {
    throw new ExpectedError(
      `--with-secrets: its keys decrypt no Secret of ${namespace}; name the secrets of the cluster that this snapshot is from`,
    );
  }
  for (const [key, value] of own.toSorted(([one], [other]) => (one < other ? -1 : 1))) {
    const name = key.split("/").at(-1);
    if (key.startsWith(SECRETS) && keys.length === 0) {
      omitted.push({ name: `Secret/${name}`, reason: WITHOUT_SECRETS });
      continue;
    }
    const stored = decode(key, value);
    const { reason } = attempt(() => ({ reason: add(stored as StoredObject) })) ?? { reason: UNREADABLE };
    const kind = typeof stored?.kind === "string" ? stored.kind : key.split("/").at(-3);
    if (reason !== undefined) omitted.push({ name: `${kind}/${name}`, reason });
  }
  for (const key of values.keys()) {
    if (key.startsWith(BINDINGS) && attempt(() => hasSubjectIn(read(key), namespace))) {
      const reason = "Gave service accounts of this namespace permissions in the whole cluster; never exported";
      omitted.push({ name: `ClusterRoleBinding/${key.slice(BINDINGS.length)}`, reason });
    }
  }
  return { namespace, objects, omitted, claims };
}

/** Checks whether a ClusterRoleBinding grants permissions to service accounts of the namespace. */
function hasSubjectIn(binding: Manifest | undefined, namespace: string): boolean {
  return (binding?.subjects ?? []).some(
    (subject) =>
      subject.namespace === namespace ||
      subject.name === `system:serviceaccounts:${namespace}` ||
      subject.name.startsWith(`system:serviceaccount:${namespace}:`),
  );
}
