/**
 * Publishes the CAs that pods and extension API servers trust. Kubernetes by itself publishes the wrong set during a CA
 * rotation.
 */
import { find, type KubernetesApi, list } from "./api";
import type { applyChange } from "./credentials";

type Change = Parameters<typeof applyChange>[1];

const GROUP = "admissionregistration.k8s.io/v1";
const NAME = "palisade-root-ca";
const POLICY = `/apis/${GROUP}/mutatingadmissionpolicies/${NAME}`;
const BINDING = `/apis/${GROUP}/mutatingadmissionpolicybindings/${NAME}`;
const PUBLISHED = "palisade/published";
const ROOT_CA = "kube-root-ca.crt";

interface ConfigMap {
  readonly metadata: { readonly name: string; readonly namespace: string };
  readonly data?: Readonly<Record<string, string>>;
}

interface Policy {
  readonly metadata: { readonly annotations?: Readonly<Record<string, string>> };
  readonly spec: { readonly mutations: readonly { readonly jsonPatch?: { readonly expression: string } }[] };
}

/** The changes to Kubernetes objects that make pods and extension API servers trust the current CAs. */
export interface TrustPlan {
  readonly changes: readonly Change[];
  /** The API paths of the objects that are no longer needed, and are to be deleted. */
  readonly obsolete: readonly string[];
  /** The time at which the installed admission policy began to publish its CAs to pods, in ISO 8601 format. */
  readonly published?: string | undefined;
}

/**
 * Returns the changes that would publish all trusted CAs in the cluster, without applying them. `isRotated` means that
 * the cluster no longer has only its first certificates.
 *
 * kube-controller-manager publishes only the issuing CA, and Talos doesn't allow another `root-ca-file`. So a
 * MutatingAdmissionPolicy puts all trusted CAs into each ConfigMap that the controller writes, including those of new
 * namespaces. Kubernetes before 1.36 has no such policy.
 */
export async function planTrust(
  api: KubernetesApi,
  { kubernetes, aggregator }: Readonly<Record<"kubernetes" | "aggregator", string>>,
  isRotated: boolean,
): Promise<TrustPlan> {
  const policy = await find<Policy>(api, POLICY);
  if (policy === undefined) {
    if (!isRotated) return { changes: [], obsolete: [] };
    const policyList = await find(api, `/apis/${GROUP}/mutatingadmissionpolicies?limit=1`);
    // The list is missing if this Kubernetes version doesn't serve MutatingAdmissionPolicies.
    if (!policyList) return { changes: [], obsolete: [] };
  }
  const expression = `[JSONPatch{op: "add", path: "/data", value: {"ca.crt": ${JSON.stringify(kubernetes)}}}]`;
  const isInstalled = policy?.spec.mutations[0]?.jsonPatch?.expression === expression && (await find(api, BINDING));
  const changes = [
    ...(isInstalled ? [] : describePolicy(expression)),
    ...(await planConfigMaps(api, `metadata.name=${ROOT_CA}`, { "ca.crt": kubernetes })),
    // This ConfigMap is overwritten directly, because API servers only add CAs to it, and keep a dropped CA until that
    // CA expires.
    ...(await planConfigMaps(api, "metadata.name=extension-apiserver-authentication,metadata.namespace=kube-system", {
      "client-ca-file": kubernetes,
      "requestheader-client-ca-file": aggregator,
    })),
  ];
  const obsolete = isRotated || changes.length > 0 ? [] : [BINDING, POLICY];
  return { changes, obsolete, published: policy?.metadata.annotations?.[PUBLISHED] };
}

/** Returns a change for each selected ConfigMap whose PEM values differ from `data`, ignoring white space. */
async function planConfigMaps(
  api: KubernetesApi,
  fieldSelector: string,
  data: Readonly<Record<string, string>>,
): Promise<readonly Change[]> {
  const compact = (pem = ""): string => pem.replaceAll(/\s/g, "");
  return (await list<ConfigMap>(api, `/api/v1/configmaps?${new URLSearchParams({ fieldSelector })}`))
    .filter((found) => Object.entries(data).some(([key, pem]) => compact(found.data?.[key]) !== compact(pem)))
    .map(({ metadata: { namespace, name } }) => ({
      path: `/api/v1/namespaces/${namespace}/configmaps/${name}`,
      content: { apiVersion: "v1", kind: "ConfigMap", metadata: { name }, data },
    }));
}

/**
 * Returns the MutatingAdmissionPolicy, and its binding, that apply a JSON patch to every kube-root-ca.crt ConfigMap.
 */
function describePolicy(expression: string): readonly Change[] {
  const metadata = { name: NAME, annotations: { [PUBLISHED]: new Date().toISOString() } };
  const rule = { apiGroups: [""], apiVersions: ["v1"], resources: ["configmaps"], resourceNames: [ROOT_CA] };
  const spec = {
    failurePolicy: "Fail",
    reinvocationPolicy: "Never",
    matchConstraints: { resourceRules: [{ ...rule, operations: ["CREATE", "UPDATE"] }] },
    mutations: [{ patchType: "JSONPatch", jsonPatch: { expression } }],
  };
  return [
    { path: POLICY, content: { apiVersion: GROUP, kind: "MutatingAdmissionPolicy", metadata, spec } },
    {
      path: BINDING,
      content: { apiVersion: GROUP, kind: "MutatingAdmissionPolicyBinding", metadata, spec: { policyName: NAME } },
    },
  ];
}
