/**
 * Describes Palisade's own Kubernetes objects as plain data. Software that others maintain is installed as a Helm chart
 * instead (model/add-ons).
 */

export interface KubernetesObject {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: {
    readonly name: string;
    readonly namespace?: string;
    readonly labels?: Readonly<Record<string, string>>;
    readonly annotations?: Readonly<Record<string, string>>;
  };
  /** The object's other top-level fields, such as `spec`. */
  readonly [field: string]: unknown;
}

/** A named set of Kubernetes objects that are installed together. */
export interface KubernetesObjectGroup {
  /**
   * The group's name, which is unique among object groups and Helm releases. It is part of the objects' URNs, so a new
   * name creates new objects.
   */
  readonly name: string;
  /**
   * The names of the Helm releases and object groups that must be installed first, such as those that provide a CRD or
   * a namespace.
   */
  readonly after: readonly string[];
  readonly objects: readonly KubernetesObject[];
  /** Whether Pulumi leaves the objects in the cluster when the group is no longer planned. */
  readonly retainOnDelete?: true;
  /** The name of an `ApplicationNamespace` at the top of the program whose deployed objects the group takes over. */
  readonly adoptedNamespace?: string;
}

/**
 * The label that marks an object as created by the stack. In a team's namespace, only administrators and the service
 * accounts of kube-system (such as Kubernetes' own controllers) may change or delete a quota, a limit range or a
 * network policy with this label (model/kubernetes/admission.ts).
 */
export const MANAGED_BY_PALISADE_LABEL = { "app.kubernetes.io/managed-by": "palisade" } as const;

/** Returns whether an object has the label that Palisade puts on its own objects. */
export function isManagedByPalisade({
  metadata,
}: {
  readonly metadata: Pick<KubernetesObject["metadata"], "labels">;
}): boolean {
  return Object.entries(MANAGED_BY_PALISADE_LABEL).every(([label, value]) => metadata.labels?.[label] === value);
}

/**
 * The annotation that names the field manager of a patch. An object with this annotation only adds its fields to an
 * existing object, by server-side apply.
 */
export const PATCH_FIELD_MANAGER_ANNOTATION = "pulumi.com/patchFieldManager";
/**
 * The annotation for a patch that takes over fields that another manager has set. An object with this annotation only
 * patches an existing object, by server-side apply.
 */
export const PATCH_FORCE_ANNOTATION = "pulumi.com/patchForce";

/**
 * Returns the last part of an object's Pulumi resource type: its kind, such as "Deployment", or "DeploymentPatch" if
 * the object only patches an existing one.
 */
export function getPulumiResourceKind({ kind, metadata }: KubernetesObject): string {
  return [PATCH_FIELD_MANAGER_ANNOTATION, PATCH_FORCE_ANNOTATION].some((key) => metadata.annotations?.[key])
    ? `${kind}Patch`
    : kind;
}

export const RBAC_API_GROUP = "rbac.authorization.k8s.io";

/** Builds a RoleBinding, or a ClusterRoleBinding if the metadata has no namespace. */
export function buildRoleBinding(
  bindingMetadata: KubernetesObject["metadata"],
  role: object,
  subjects: object[],
): KubernetesObject {
  const kind = bindingMetadata.namespace === undefined ? "ClusterRoleBinding" : "RoleBinding";
  const metadata = { ...bindingMetadata, labels: MANAGED_BY_PALISADE_LABEL };
  return {
    apiVersion: `${RBAC_API_GROUP}/v1`,
    kind,
    metadata,
    roleRef: { apiGroup: RBAC_API_GROUP, ...role },
    subjects,
  };
}
