/** Kubernetes objects that are Palisade's own, as plain data. What others keep up comes as a chart (model/add-ons). */

export interface KubernetesObject {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: {
    readonly name: string;
    readonly namespace?: string;
    readonly labels?: Readonly<Record<string, string>>;
    readonly annotations?: Readonly<Record<string, string>>;
  };
  /** "spec" and the like. */
  readonly [field: string]: unknown;
}

/** Objects that belong together. */
export interface ObjectGroup {
  /** Unique among groups and releases. It is part of URNs, so a new name makes new objects. */
  readonly name: string;
  /** Releases and groups that must be there first: they bring a kind of object, or a namespace. */
  readonly after: readonly string[];
  readonly objects: readonly KubernetesObject[];
  /** Pulumi leaves the objects as they are when the group is no longer planned. */
  readonly retainOnDelete?: true;
}

/** Marks what the stack makes. Only administrators may change it (model/kubernetes/admission.ts). */
export const OURS = { "app.kubernetes.io/managed-by": "palisade" } as const;

/** With this annotation, an object only adds its fields to one that exists, by server-side apply. */
export const PATCH_MANAGER = "pulumi.com/patchFieldManager";
/** The same, for fields that another manager has set. */
export const PATCH_FORCE = "pulumi.com/patchForce";

/** The last part of the object's type in Pulumi. */
export function getResourceKind({ kind, metadata }: KubernetesObject): string {
  return [PATCH_MANAGER, PATCH_FORCE].some((key) => metadata.annotations?.[key]) ? `${kind}Patch` : kind;
}

export const RBAC = "rbac.authorization.k8s.io";

export function bindRole(place: KubernetesObject["metadata"], role: object, subjects: object[]): KubernetesObject {
  const kind = place.namespace === undefined ? "ClusterRoleBinding" : "RoleBinding";
  const metadata = { ...place, labels: OURS };
  return { apiVersion: `${RBAC}/v1`, kind, metadata, roleRef: { apiGroup: RBAC, ...role }, subjects };
}
