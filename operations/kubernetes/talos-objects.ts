/**
 * Updates Kubernetes objects that Talos created from its bootstrap manifests. It uses server-side apply under the name
 * of Talos' field manager.
 */
import { createHash } from "node:crypto";
import { ask, find, type KubernetesApi } from "./api";

/** A Kubernetes object from one of Talos' bootstrap manifests. */
export interface ManifestObject {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: {
    readonly name: string;
    readonly namespace?: string;
    readonly annotations?: Readonly<Record<string, string>>;
  };
  /** The type of the Secret, if the object is a Secret. */
  readonly type?: string;
}

interface ApiResources {
  readonly resources: readonly { readonly name: string; readonly kind: string; readonly namespaced: boolean }[];
}

interface Failure {
  readonly details?: { readonly causes?: readonly { readonly field?: string }[] };
}

/** The annotation that Talos sets on the objects that it creates (controllers/k8s/manifest_apply.go). */
const INVENTORY = { key: "config.k8s.io/owning-inventory", value: "talos-bootstrap-manifests-inventory" } as const;
/** The annotation that records the digest of the manifest that Palisade last applied to an object. */
export const DIGEST_ANNOTATION = "palisade/manifest-digest";

export function digestObject(object: ManifestObject): string {
  return createHash("sha256").update(JSON.stringify(object)).digest("hex");
}

/**
 * Applies a new manifest to an object that Talos created. Returns the fields that kept their values because another
 * field manager owns them. Returns undefined without changing anything if the object is up to date, is missing, or was
 * not created by Talos.
 */
export async function updateTalosObject(
  api: KubernetesApi,
  object: ManifestObject,
): Promise<readonly string[] | undefined> {
  const place = await locate(api, object);
  if (place === undefined) return undefined;
  const live = (await find<ManifestObject>(api, place.path))?.metadata.annotations;
  const digest = digestObject(object);
  if (live?.[INVENTORY.key] !== INVENTORY.value || live[DIGEST_ANNOTATION] === digest) return undefined;

  const annotations = { ...object.metadata.annotations, [INVENTORY.key]: INVENTORY.value, [DIGEST_ANNOTATION]: digest };
  const whole = { ...object, metadata: { ...object.metadata, namespace: place.namespace, annotations } };
  const apply = (content: unknown) =>
    ask(api, "PATCH", `${place.path}?fieldManager=talos`, {
      type: "application/apply-patch+yaml",
      content: content as object,
    });
  const first = await apply(whole);
  const kept = first.status === 409 ? listFields(first.text) : [];
  const { status, text } = kept.length === 0 ? first : await apply(kept.reduce(omitField, whole));
  if (status < 300) return kept;
  // The error names only the status and the fields, because the API server's message may quote a Secret's values.
  const fields = listFields(text);
  throw new Error(`status ${status}${fields.length === 0 ? "" : ` for ${fields.join(", ")}`}`);
}

/** Returns the API path and the namespace of an object, or undefined if the API server doesn't serve its kind. */
async function locate(
  api: KubernetesApi,
  { apiVersion, kind, metadata }: ManifestObject,
): Promise<{ readonly path: string; readonly namespace: string | undefined } | undefined> {
  const group = `/${apiVersion.includes("/") ? "apis" : "api"}/${apiVersion}`;
  const resource = (await find<ApiResources>(api, group))?.resources.find(
    (one) => one.kind === kind && !one.name.includes("/"),
  );
  if (resource === undefined) return undefined;
  const namespace = resource.namespaced ? metadata.namespace || "default" : undefined;
  const scope = namespace === undefined ? "" : `/namespaces/${namespace}`;
  return { path: `${group}${scope}/${resource.name}/${encodeURIComponent(metadata.name)}`, namespace };
}

/** Returns the field paths that an error response of the API server names as causes. */
function listFields(status: string): readonly string[] {
  return (JSON.parse(status) as Failure).details?.causes?.flatMap(({ field }) => field ?? []) ?? [];
}

/**
 * Returns a copy of `value` without the field at `path`. The path has the format of a server-side apply conflict, such
 * as `.spec.containers[name="coredns"].image`.
 */
export function omitField(value: unknown, path: string): unknown {
  if (Array.isArray(value)) {
    const [, keys = "", rest = ""] = /^\[(.*?)\](.*)$/s.exec(path) ?? [];
    const pairs = [...keys.matchAll(/(\w+)=("(?:\\.|[^"])*"|[^,]+)/g)];
    // A key that the item lacks counts as a match, because the API server fills in defaults for list keys, such as a
    // port's protocol.
    const isItem = (item: Readonly<Record<string, unknown>>): boolean =>
      pairs.length > 0 && pairs.every(([, key = "", text]) => !(key in item) || JSON.stringify(item[key]) === text);
    return value.flatMap((item) => {
      if (!isItem(item)) return [item];
      return rest === "" ? [] : [omitField(item, rest)];
    });
  }
  if (typeof value !== "object" || value === null) return value;
  // Each key is compared with the start of the path, because keys may contain dots, so the path can't be split.
  return Object.fromEntries(
    Object.entries(value).flatMap(([key, inner]) => {
      if (path === `.${key}`) return [];
      const isAbove = path.startsWith(`.${key}.`) || path.startsWith(`.${key}[`);
      return [[key, isAbove ? omitField(inner, path.slice(key.length + 1)) : inner]];
    }),
  );
}
