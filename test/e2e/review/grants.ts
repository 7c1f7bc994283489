/** What the RBAC objects of a rendered chart grant where it matters most. */
import { CONTROL_PLANE_LABEL } from "../../../model/add-ons/placement";

export interface Grants {
  /** What the chart adds to Kubernetes' roles, under the weakest that gets it: "edit: write issuers". */
  readonly aggregated: readonly string[];
  /** Writes, and reads of Secrets, of the service accounts whose pods may run on workers: "cilium: write nodes". */
  readonly onWorkers: readonly string[];
  /** Service accounts of its pods that have access to the Secrets of all namespaces. */
  readonly allSecrets: readonly string[];
}

interface Rendered {
  readonly kind: string;
  readonly metadata: { readonly name: string; readonly namespace?: string; readonly labels?: Record<string, string> };
  readonly rules?: readonly { readonly resources?: readonly string[]; readonly verbs: readonly string[] }[];
  readonly roleRef?: { readonly kind: string; readonly name: string };
  readonly subjects?: readonly { readonly kind: string; readonly name: string }[];
  readonly spec?: {
    readonly template?: {
      readonly spec: { readonly serviceAccountName?: string; readonly nodeSelector?: Record<string, string> };
    };
  };
}

/** Roles of Kubernetes' own that charts may bind. Neither gives access to Secrets or changes an object. */
const BUILT_IN = ["extension-apiserver-authentication-reader", "system:auth-delegator"];

function listAccess({ rules = [] }: Rendered): readonly string[] {
  return rules.flatMap(({ resources = [], verbs }) => {
    const access = verbs.every((verb) => ["get", "list", "watch"].includes(verb)) ? "read" : "write";
    return resources.map((resource) => `${access} ${resource}`);
  });
}

/** With " in NAMESPACE" where a RoleBinding grants it. */
function listAccountAccess(objects: readonly Rendered[], account: string): readonly string[] {
  return objects.flatMap(({ kind, metadata: { namespace }, roleRef, subjects = [] }) => {
    const isBound = subjects.some((subject) => subject.kind !== "ServiceAccount" || subject.name === account);
    if (roleRef === undefined || !isBound || BUILT_IN.includes(roleRef.name)) return [];
    const role = objects.find((one) => one.kind === roleRef.kind && one.metadata.name === roleRef.name);
    if (role === undefined) throw new Error(`${account} is bound to ${roleRef.name}, which is not in the chart`);
    return listAccess(role).map((access) => (kind === "RoleBinding" ? `${access} in ${namespace}` : access));
  });
}

export function listGrants(rendered: readonly object[]): Grants {
  const objects = rendered as readonly Rendered[];
  const pods = objects.flatMap(({ spec }) => spec?.template?.spec ?? []);
  const listAccounts = (of: typeof pods): readonly string[] => of.map((pod) => pod.serviceAccountName ?? "default");
  const sort = (items: readonly string[]): readonly string[] => [...new Set(items)].sort();
  return {
    aggregated: sort(
      objects.flatMap((role) => {
        const target = ["view", "edit", "admin"].find(
          (name) => role.metadata.labels?.[`rbac.authorization.k8s.io/aggregate-to-${name}`] === "true",
        );
        return target === undefined ? [] : listAccess(role).map((access) => `${target}: ${access}`);
      }),
    ),
    onWorkers: sort(
      listAccounts(pods.filter(({ nodeSelector }) => nodeSelector?.[CONTROL_PLANE_LABEL] === undefined)).flatMap(
        (account) =>
          listAccountAccess(objects, account)
            .filter((access) => /^write |^read (?:secrets|\*|nodes\/proxy)/.test(access))
            .map((access) => `${account}: ${access}`),
      ),
    ),
    allSecrets: sort(
      listAccounts(pods).filter((account) =>
        listAccountAccess(objects, account).some((access) => /^\w+ (?:secrets|\*)$/.test(access)),
      ),
    ),
  };
}
