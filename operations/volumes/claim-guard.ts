/**
 * Manages a temporary admission policy that keeps StatefulSets, Flux and operators from creating empty PVCs during a
 * restore. Their pods wait instead. If the command is interrupted, the admission policy stays until the command has run
 * again.
 */
import { waitFor } from "../incidents/procedure";
import { type Cluster, ignoreStatus, KubernetesError, RESTORED_FROM } from "../kubernetes/objects";
import { locateClaims } from "./claims";

/** The settings of an admission policy that rejects empty PVCs during a restore. */
export interface ClaimGuard {
  readonly name: string;
  /** The PVCs to reject, each as "<namespace>/<name>": either only the listed PVC, or all except the listed PVCs. */
  readonly claims: { readonly only: readonly [string] } | { readonly except: readonly string[] };
  /** The message with which the API server rejects a PVC. */
  readonly message: string;
  /**
   * The data that a later run of the command needs to continue. It is stored in an annotation of the admission policy.
   */
  readonly record?: object;
}

const GROUP = "admissionregistration.k8s.io/v1";
const POLICIES = `/apis/${GROUP}/validatingadmissionpolicies`;
const BINDINGS = `/apis/${GROUP}/validatingadmissionpolicybindings`;
const RECORD = "palisade/restore";

/** Creates or updates the admission policy and its binding, and waits until the API server enforces it. */
export async function createGuard(cluster: Cluster, { name, claims, message, record = {} }: ClaimGuard): Promise<void> {
  const isListed = (titles: readonly string[]): string =>
    titles.length === 0 ? "false" : `request.namespace + '/' + request.name in ${JSON.stringify(titles)}`;
  const rule = { apiGroups: [""], apiVersions: ["v1"], resources: ["persistentvolumeclaims"], operations: ["CREATE"] };
  const isRestored = `object.metadata.?annotations[?'${RESTORED_FROM}'].hasValue()`;
  // The PVCs of generic ephemeral volumes are allowed, because they always start empty.
  const isEphemeral = "object.metadata.?ownerReferences.orValue([]).exists(o, o.kind == 'Pod')";
  const policy = {
    metadata: { name, annotations: { [RECORD]: JSON.stringify(record) } },
    spec: {
      matchConstraints: { resourceRules: [rule] },
      matchConditions: [
        { name: "guarded", expression: "only" in claims ? isListed(claims.only) : `!(${isListed(claims.except)})` },
      ],
      // The reason is Forbidden, because Pulumi's Kubernetes provider tolerates that status in a preview, but not the
      // default, Invalid.
      validations: [{ expression: `${isRestored} || ${isEphemeral}`, message, reason: "Forbidden" }],
    },
  };
  const binding = { metadata: { name }, spec: { policyName: name, validationActions: ["Deny"] } };
  const created = await cluster.send("POST", POLICIES, policy).catch(ignoreStatus(409));
  // An existing admission policy is updated, because this run may have other options than the run that created it.
  if (created === undefined) await cluster.send("PATCH", `${POLICIES}/${name}`, policy);
  await cluster.send("POST", BINDINGS, binding).catch(ignoreStatus(409));

  const [namespace = "", claim] = ("only" in claims ? claims.only[0] : `default/${name}`).split("/");
  const spec = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1" } } };
  await waitFor(`the admission policy ${name}`, 1, () =>
    cluster.send("POST", `${locateClaims(namespace)}?dryRun=All`, { metadata: { name: claim }, spec }).then(
      () => false,
      (error: unknown) =>
        error instanceof KubernetesError && error.message.includes(`ValidatingAdmissionPolicy '${name}'`),
    ),
  );
}

/** Returns the record that an interrupted run has stored in its admission policy, or undefined if there is none. */
export async function findGuardRecord<T>(cluster: Cluster, name: string): Promise<T | undefined> {
  type Policy = { readonly metadata: { readonly annotations?: Readonly<Record<string, string>> } };
  const text = (await cluster.find<Policy>(`${POLICIES}/${name}`))?.metadata.annotations?.[RECORD];
  return text === undefined ? undefined : (JSON.parse(text) as T);
}

export async function deleteGuard(cluster: Cluster, name: string): Promise<void> {
  await cluster.delete(`${BINDINGS}/${name}`);
  await cluster.delete(`${POLICIES}/${name}`);
}
