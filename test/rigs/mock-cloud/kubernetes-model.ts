/**
 * Stands in for the Kubernetes provider, and keeps the objects of one API server in a rehearsal's cloud. Not modelled: server-side apply and field ownership,
 * generated names, defaults that the API server fills in, and waiting until an object is ready. Of a Helm release only its record is kept:
 * the chart isn't read, and its objects aren't created.
 */
import { randomUUID } from "node:crypto";
import type { PropertyMap, PropertyValue } from "../../../model/state";
import { requireApiPath } from "./api-path";
import { changedPaths } from "./changes";
import type { Cloud, CloudResource } from "./cloud";
import { apiGroup, type KubernetesObject, keepsItsNamespace, releaseOf, replacingFields } from "./kubernetes-objects";
import { formatRejectedCreation } from "./provider-errors";
import type { ProviderModel, ResourceAsked, ResourceKnown } from "./provider-model";

/** A rehearsal has one cluster, and its objects belong to no region. */
const CLUSTER = "cluster";
/** Namespaces that every cluster has. */
const NAMESPACES: ReadonlySet<string> = new Set(["default", "kube-system", "kube-public", "kube-node-lease"]);
/** The names of the objects that Kubernetes creates itself, by kind. */
const BUILT_IN: Readonly<Record<string, ReadonlySet<string>>> = {
  Namespace: NAMESPACES,
  ConfigMap: new Set(["kube-root-ca.crt"]),
  ServiceAccount: new Set(["default"]),
};

export class KubernetesModel implements ProviderModel {
  readonly version: string;
  private readonly cloud: Cloud;
  private settings: PropertyMap = {};
  private isReachable = false;

  constructor(version: string, cloud: Cloud) {
    this.version = version;
    this.cloud = cloud;
  }

  configure(settings: PropertyMap): void {
    this.settings = settings;
  }

  difference(before: ResourceKnown, inputs: PropertyMap) {
    const [old, now] = [this.objectOf(before.inputs), this.objectOf(inputs)];
    const changed = changedPaths(old.fields, now.fields);
    return {
      changed,
      replacing: replacingFields(old, changed, this.settings),
      // The provider deletes the old object first only if the new one has the same name and namespace.
      deleteBeforeReplace: old.id === now.id,
    };
  }

  previewCreate({ inputs }: ResourceAsked): PropertyMap {
    return this.objectOf(inputs).fields;
  }

  create({ urn, type, inputs }: ResourceAsked) {
    const start = Date.now();
    const object = this.objectOf(inputs);
    const { id, namespace } = object;
    if (namespace !== undefined && !this.hasNamespace(namespace))
      throw new Error(formatRejectedCreation(urn, `namespaces "${namespace}" not found`));
    if (this.exists(object) && !this.appliesToExisting(type, object))
      throw new Error(formatRejectedCreation(urn, `${plural(object)} "${object.name}" already exists`));
    const outputs = kept(object, { uid: randomUUID(), version: 1 });
    this.cloud.put({ type, region: CLUSTER, id, urn, inputs, outputs });
    this.cloud.note("create", { urn, type, id }, start);
    return { id, outputs };
  }

  previewUpdate({ outputs }: ResourceKnown, inputs: PropertyMap): PropertyMap {
    return kept(this.objectOf(inputs), identityOf(outputs));
  }

  /** An object that somebody has deleted can't be updated. */
  update(before: ResourceKnown, inputs: PropertyMap): PropertyMap {
    const start = Date.now();
    const object = this.objectOf(inputs);
    const found = this.cloud.find(placed(before));
    if (found === undefined) throw new Error(`${plural(object)} "${object.name}" not found`);
    const { uid, version } = identityOf(found.outputs);
    const outputs = kept(object, { uid, version: version + 1 });
    this.cloud.put({ ...found, inputs, outputs });
    this.cloud.note("update", before, start);
    return outputs;
  }

  read(known: ResourceKnown) {
    this.isReachable ||= requireApiPath(this.cloud);
    return this.cloud.find(placed(known));
  }

  /** Deletes a namespace together with everything in it. */
  delete(known: ResourceKnown): void {
    const start = Date.now();
    const found = this.cloud.find(placed(known));
    if (found !== undefined) {
      const { kind, name } = this.objectOf(found.inputs);
      const within = kind === "Namespace" ? this.objects.filter((one) => this.isIn(one, name)) : [];
      for (const gone of [...within, found]) this.cloud.remove(gone);
    }
    this.cloud.note("delete", known, start);
  }

  invoke(token: string): never {
    throw new Error(`no recorded answer for the function ${token}`);
  }

  private get objects(): readonly CloudResource[] {
    return this.cloud.resources.filter(({ region }) => region === CLUSTER);
  }

  private exists(object: KubernetesObject): boolean {
    const isOwner = ({ type, inputs }: CloudResource): boolean =>
      type.endsWith(`:${object.kind}`) && isSame(this.objectOf(inputs), object);
    return BUILT_IN[object.kind]?.has(object.name) === true || this.objects.some(isOwner);
  }

  /** Like the provider from 4.29 on, accepts an existing object only for a patch, or with `upsertExistingObjects`. */
  private appliesToExisting(type: string, { kind }: KubernetesObject): boolean {
    const upsert = this.settings["upsertExistingObjects"] ?? process.env["PULUMI_K8S_UPSERT_EXISTING_OBJECTS"];
    return type.endsWith(`:${kind}Patch`) || (String(upsert) === "true" && type !== "kubernetes:helm.sh/v3:Release");
  }

  private hasNamespace(name: string): boolean {
    const isIt = ({ inputs }: CloudResource) => inputs["kind"] === "Namespace" && metadataOf(inputs)["name"] === name;
    return NAMESPACES.has(name) || this.objects.some(isIt);
  }

  private isIn({ inputs }: CloudResource, namespace: string): boolean {
    return this.objectOf(inputs).namespace === namespace;
  }

  /** Throws an Error if the inputs aren't a complete object. */
  private objectOf(inputs: PropertyMap): KubernetesObject {
    const release = releaseOf(inputs);
    if (release !== undefined) return release;
    const metadata = metadataOf(inputs);
    const [apiVersion, kind] = [needed(inputs, "apiVersion"), needed(inputs, "kind")];
    const name = needed(metadata, "name", "metadata.");
    const given = metadata["namespace"];
    const namespace = keepsItsNamespace(apiVersion, kind, given)
      ? String(given ?? this.settings["namespace"] ?? "default")
      : undefined;
    const fields = namespace === undefined ? inputs : withMetadata(inputs, { namespace });
    return { apiVersion, kind, name, namespace, fields, id: namespace === undefined ? name : `${namespace}/${name}` };
  }
}

function placed({ type, id }: Pick<ResourceKnown, "type" | "id">) {
  return { type, id, region: CLUSTER };
}

/** Versions of an API show the same object, so the version doesn't count. */
function isSame(one: KubernetesObject, other: KubernetesObject): boolean {
  return one.id === other.id && one.kind === other.kind && apiGroup(one.apiVersion) === apiGroup(other.apiVersion);
}

/** The name of a kind in the API server's errors, such as "configmaps". */
function plural({ kind }: KubernetesObject): string {
  return `${kind.toLowerCase()}s`;
}

interface Identity {
  readonly uid: string;
  readonly version: number;
}

/** What the cluster adds to an object. Helm counts the revisions of a release. */
function kept({ kind, fields }: KubernetesObject, { uid, version }: Identity): PropertyMap {
  return kind === "Release" && fields["kind"] === undefined
    ? { ...fields, status: { revision: version, status: "deployed" } }
    : withMetadata(fields, { uid, resourceVersion: String(version) });
}

function identityOf(outputs: PropertyMap): Identity {
  const { uid = "", resourceVersion } = metadataOf(outputs);
  const { revision } = (outputs["status"] ?? {}) as PropertyMap;
  return { uid: String(uid), version: Number(resourceVersion ?? revision) };
}

function metadataOf(inputs: PropertyMap): PropertyMap {
  return (inputs["metadata"] ?? {}) as PropertyMap;
}

function withMetadata(fields: PropertyMap, more: PropertyMap): PropertyMap {
  return { ...fields, metadata: { ...metadataOf(fields), ...more } };
}

function needed(map: PropertyMap, key: string, above = ""): string {
  const value: PropertyValue | undefined = map[key];
  if (typeof value === "string" && value !== "") return value;
  throw new Error(`${above}${key}: must be a text, got ${JSON.stringify(value ?? null)}; pass a complete object`);
}
