/**
 * Plans the RBAC permissions of each group of users in the Kubernetes API. A user's group comes from a client
 * certificate or from single sign-on, for which the stack file maps the identity provider's groups to Palisade's.
 */
import { isOciUrl } from "../../config/schema/git-ops-schema";
import type { StackConfig } from "../../config/schema/schema";
import { bindRole, type KubernetesObject, type ObjectGroup, OURS, RBAC } from "./object";

/** The groups of users that have their own permissions in the Kubernetes API. */
export type People = "administrators" | "sre" | "developers" | "backup" | "monitoring";

/**
 * The prefix for the names that come from the identity provider, so that none of them can equal one of Kubernetes' own
 * names.
 */
export const SIGN_ON_PREFIX = "sso:";

/**
 * The prefix of the administrators' group in the certificates that the credential command issues. The `revoke` command
 * changes the rest of the group's name, which invalidates all of those certificates.
 */
export const OPERATORS_PREFIX = "palisade:operators:";

/**
 * The Kubernetes group in the certificates of each role of `access.talos`. Each entry has the prefix of the group's
 * name, and the ClusterRoles that the group is bound to, by the name of the binding.
 */
export const CERTIFICATE_GROUPS = {
  admin: { prefix: OPERATORS_PREFIX, bindings: { "palisade:operators": "cluster-admin" } },
  operator: describeGroup("sre"),
  reader: describeGroup("developers"),
} as const;

function describeGroup(people: "sre" | "developers") {
  const role = `palisade:${people}`;
  return { prefix: `${role}:`, bindings: { [`${role}:certificates`]: role, [`${role}:certificates:view`]: "view" } };
}

interface Rights {
  readonly purpose: string;
  /** A built-in ClusterRole of Kubernetes that the group also gets. `view` can't read Secrets. */
  readonly includes?: "cluster-admin" | "view";
  readonly rules?: readonly Rule[];
}

interface Rule {
  readonly apiGroups?: readonly string[];
  readonly resources?: readonly string[];
  readonly nonResourceURLs?: readonly string[];
  readonly verbs: readonly string[];
}

const READ = ["get", "list", "watch"];
const USAGE: Rule = { apiGroups: ["metrics.k8s.io"], resources: ["nodes", "pods"], verbs: ["get", "list"] };
const NODES: Rule = { apiGroups: [""], resources: ["nodes"], verbs: READ };

/**
 * The rules to read the add-ons' custom resources, which the role `view` doesn't cover. None of these resources holds a
 * secret.
 */
const ADD_ONS: readonly Rule[] = [
  { apiGroups: ["cilium.io"], resources: ["ciliumclusterwidenetworkpolicies", "ciliumnetworkpolicies"], verbs: READ },
  { apiGroups: ["gateway.networking.k8s.io"], resources: ["gateways", "grpcroutes", "httproutes"], verbs: READ },
  { apiGroups: ["kustomize.toolkit.fluxcd.io"], resources: ["kustomizations"], verbs: READ },
  { apiGroups: ["snapshot.storage.k8s.io"], resources: ["volumesnapshots"], verbs: READ },
  { apiGroups: ["source.toolkit.fluxcd.io"], resources: ["gitrepositories"], verbs: READ },
];

/** The purpose and the RBAC permissions of each group of users. */
export const RIGHTS: Readonly<Record<People, Rights>> = {
  administrators: { purpose: "everything: changes of the platform, and emergencies", includes: "cluster-admin" },
  sre: {
    purpose: "daily operations: restart and scale workloads, drain nodes, read logs; no secrets and no shell",
    includes: "view",
    rules: [
      NODES,
      USAGE,
      ...ADD_ONS,
      // Deleting a pod restarts it, because its controller creates a new one. So a restart needs no permission to
      // change the workload, which would allow reading its Secrets.
      { apiGroups: [""], resources: ["pods"], verbs: ["delete"] },
      { apiGroups: [""], resources: ["pods/eviction"], verbs: ["create"] },
      { apiGroups: [""], resources: ["nodes"], verbs: ["patch"] },
      {
        apiGroups: ["apps"],
        resources: ["deployments/scale", "statefulsets/scale"],
        verbs: ["get", "patch", "update"],
      },
      { apiGroups: ["batch"], resources: ["jobs"], verbs: ["delete"] },
    ],
  },
  developers: {
    purpose: "troubleshooting: read workloads, events and logs; no secrets",
    includes: "view",
    rules: [NODES, USAGE, ...ADD_ONS],
  },
  backup: {
    purpose: "volumes and their snapshots",
    rules: [
      { apiGroups: [""], resources: ["persistentvolumeclaims", "persistentvolumes"], verbs: READ },
      {
        apiGroups: ["snapshot.storage.k8s.io"],
        resources: ["volumesnapshots"],
        verbs: [...READ, "create", "delete"],
      },
      {
        apiGroups: ["snapshot.storage.k8s.io"],
        resources: ["volumesnapshotclasses", "volumesnapshotcontents"],
        verbs: READ,
      },
    ],
  },
  monitoring: {
    purpose: "metrics of nodes, pods and the API server",
    rules: [
      { apiGroups: [""], resources: ["endpoints", "namespaces", "nodes", "pods", "services"], verbs: READ },
      { apiGroups: ["discovery.k8s.io"], resources: ["endpointslices"], verbs: READ },
      { apiGroups: [""], resources: ["nodes/metrics"], verbs: ["get"] },
      USAGE,
      { nonResourceURLs: ["/metrics"], verbs: ["get"] },
    ],
  },
};

/** Returns the rules to read those Flux resources that only some environments use. */
function listFluxRules({ helmController, repositories }: StackConfig["gitOps"]): readonly Rule[] {
  const sources = [
    ...(helmController ? ["helmcharts", "helmrepositories"] : []),
    ...(helmController || repositories.some(({ url }) => isOciUrl(url)) ? ["ocirepositories"] : []),
  ];
  return [
    ...(helmController ? [{ apiGroups: ["helm.toolkit.fluxcd.io"], resources: ["helmreleases"], verbs: READ }] : []),
    ...(sources.length > 0 ? [{ apiGroups: ["source.toolkit.fluxcd.io"], resources: sources, verbs: READ }] : []),
  ];
}

/** Plans the ClusterRoles and ClusterRoleBindings of all groups of users. */
export function peoplesRights({ access, gitOps }: StackConfig): ObjectGroup {
  const signOn = access.singleSignOn?.groups;
  return {
    name: "people",
    after: [],
    objects: (Object.keys(RIGHTS) as People[]).flatMap((people) => {
      const { includes, rules } = RIGHTS[people];
      const groups = [`palisade:${people}`, ...(signOn?.[people] ?? []).map((name) => `${SIGN_ON_PREFIX}${name}`)];
      const own = `palisade:${people}`;
      const flux = includes === "view" ? listFluxRules(gitOps) : [];
      return [
        ...(rules === undefined ? [] : [role(own, [...rules, ...flux]), binding(own, own, groups)]),
        ...(includes === undefined ? [] : [binding(`${own}:${includes}`, includes, groups)]),
      ];
    }),
  };
}

function role(name: string, rules: readonly Rule[]): KubernetesObject {
  return { apiVersion: `${RBAC}/v1`, kind: "ClusterRole", metadata: { name, labels: OURS }, rules };
}

function binding(name: string, roleName: string, groups: readonly string[]): KubernetesObject {
  const subjects = groups.map((group) => ({ apiGroup: RBAC, kind: "Group", name: group }));
  return bindRole({ name }, { kind: "ClusterRole", name: roleName }, subjects);
}
