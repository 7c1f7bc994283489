/**
 * Plans the RBAC permissions of each group of users in the Kubernetes API. A user's group comes from a client
 * certificate or from single sign-on, for which the stack file maps the identity provider's groups to Palisade's.
 */
import { isOciUrl } from "../../config/schema/git-ops-schema";
import type { StackConfig } from "../../config/schema/schema";
import { RBAC_GROUP_BY_TALOS_ROLE } from "../talos-roles";
import {
  buildRoleBinding,
  type KubernetesObject,
  type KubernetesObjectGroup,
  MANAGED_BY_PALISADE_LABEL,
  RBAC_API_GROUP,
} from "./object";

/** The groups of users that have their own permissions in the Kubernetes API. */
export type UserGroup = "administrators" | "sre" | "developers" | "backup" | "monitoring";

/**
 * The prefix for the names that come from the identity provider, so that none of them can equal one of Kubernetes' own
 * names.
 */
export const SSO_USER_AND_GROUP_PREFIX = "sso:";

/**
 * The prefix of the Kubernetes group in the client certificates that Palisade issues to administrators. The `revoke`
 * command changes the rest of the group's name, so that all certificates that were issued before lose their
 * permissions.
 */
export const ADMIN_RBAC_GROUP_PREFIX = RBAC_GROUP_BY_TALOS_ROLE.admin.prefix;

interface GroupPermissions {
  readonly purpose: string;
  /** A built-in ClusterRole of Kubernetes that the group also gets. `view` can't read Secrets. */
  readonly includes?: "cluster-admin" | "view";
  readonly rules?: readonly RbacRule[];
}

interface RbacRule {
  readonly apiGroups?: readonly string[];
  readonly resources?: readonly string[];
  readonly nonResourceURLs?: readonly string[];
  readonly verbs: readonly string[];
}

const READ_VERBS = ["get", "list", "watch"];
const READ_USAGE_METRICS: RbacRule = {
  apiGroups: ["metrics.k8s.io"],
  resources: ["nodes", "pods"],
  verbs: ["get", "list"],
};
const READ_NODES: RbacRule = { apiGroups: [""], resources: ["nodes"], verbs: READ_VERBS };

/**
 * The rules to read the add-ons' custom resources, which the role `view` doesn't cover. None of these resources holds a
 * secret.
 */
const READ_ADD_ON_RESOURCES: readonly RbacRule[] = [
  {
    apiGroups: ["cilium.io"],
    resources: ["ciliumclusterwidenetworkpolicies", "ciliumnetworkpolicies"],
    verbs: READ_VERBS,
  },
  { apiGroups: ["gateway.networking.k8s.io"], resources: ["gateways", "grpcroutes", "httproutes"], verbs: READ_VERBS },
  { apiGroups: ["kustomize.toolkit.fluxcd.io"], resources: ["kustomizations"], verbs: READ_VERBS },
  { apiGroups: ["snapshot.storage.k8s.io"], resources: ["volumesnapshots"], verbs: READ_VERBS },
  { apiGroups: ["source.toolkit.fluxcd.io"], resources: ["gitrepositories"], verbs: READ_VERBS },
];

/** The purpose and the RBAC permissions of each group of users. */
export const USER_GROUP_PERMISSIONS: Readonly<Record<UserGroup, GroupPermissions>> = {
  administrators: { purpose: "everything: changes of the platform, and emergencies", includes: "cluster-admin" },
  sre: {
    purpose: "daily operations: restart and scale workloads, drain nodes, read logs; no secrets and no shell",
    includes: "view",
    rules: [
      READ_NODES,
      READ_USAGE_METRICS,
      ...READ_ADD_ON_RESOURCES,
      // The `sre` group restarts a pod by deleting it, after which the pod's controller creates a new one. The group
      // may not edit the workload instead, because that would allow reading the workload's Secrets.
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
    rules: [READ_NODES, READ_USAGE_METRICS, ...READ_ADD_ON_RESOURCES],
  },
  backup: {
    purpose: "volumes and their snapshots",
    rules: [
      { apiGroups: [""], resources: ["persistentvolumeclaims", "persistentvolumes"], verbs: READ_VERBS },
      {
        apiGroups: ["snapshot.storage.k8s.io"],
        resources: ["volumesnapshots"],
        verbs: [...READ_VERBS, "create", "delete"],
      },
      {
        apiGroups: ["snapshot.storage.k8s.io"],
        resources: ["volumesnapshotclasses", "volumesnapshotcontents"],
        verbs: READ_VERBS,
      },
    ],
  },
  monitoring: {
    purpose: "metrics of nodes, pods and the API server",
    rules: [
      { apiGroups: [""], resources: ["endpoints", "namespaces", "nodes", "pods", "services"], verbs: READ_VERBS },
      { apiGroups: ["discovery.k8s.io"], resources: ["endpointslices"], verbs: READ_VERBS },
      { apiGroups: [""], resources: ["nodes/metrics"], verbs: ["get"] },
      READ_USAGE_METRICS,
      { nonResourceURLs: ["/metrics"], verbs: ["get"] },
    ],
  },
};

/** Returns the RBAC rules for reading Flux's Helm and OCI resources, if the environment uses them. */
function listFluxRules({ helmController, repositories }: StackConfig["gitOps"]): readonly RbacRule[] {
  const sources = [
    ...(helmController ? ["helmcharts", "helmrepositories"] : []),
    ...(helmController || repositories.some(({ url }) => isOciUrl(url)) ? ["ocirepositories"] : []),
  ];
  return [
    ...(helmController
      ? [{ apiGroups: ["helm.toolkit.fluxcd.io"], resources: ["helmreleases"], verbs: READ_VERBS }]
      : []),
    ...(sources.length > 0 ? [{ apiGroups: ["source.toolkit.fluxcd.io"], resources: sources, verbs: READ_VERBS }] : []),
  ];
}

/** Returns the Kubernetes groups whose members belong to a group of users: Palisade's own, and those of single sign-on. */
export function listRbacGroups({ access }: StackConfig, userGroup: UserGroup): readonly string[] {
  const signOnGroups = access.singleSignOn?.groups[userGroup] ?? [];
  return [`palisade:${userGroup}`, ...signOnGroups.map((name) => `${SSO_USER_AND_GROUP_PREFIX}${name}`)];
}

/** Plans the ClusterRoles and ClusterRoleBindings of the groups of users in `USER_GROUP_PERMISSIONS`. */
export function planUserPermissions(config: StackConfig): KubernetesObjectGroup {
  return {
    name: "people",
    after: [],
    objects: (Object.keys(USER_GROUP_PERMISSIONS) as UserGroup[]).flatMap((userGroup) => {
      const { includes, rules } = USER_GROUP_PERMISSIONS[userGroup];
      const groups = listRbacGroups(config, userGroup);
      const roleName = `palisade:${userGroup}`;
      const flux = includes === "view" ? listFluxRules(config.gitOps) : [];
      return [
        ...(rules === undefined
          ? []
          : [buildClusterRole(roleName, [...rules, ...flux]), bindGroups(roleName, roleName, groups)]),
        ...(includes === undefined ? [] : [bindGroups(`${roleName}:${includes}`, includes, groups)]),
      ];
    }),
  };
}

function buildClusterRole(name: string, rules: readonly RbacRule[]): KubernetesObject {
  return {
    apiVersion: `${RBAC_API_GROUP}/v1`,
    kind: "ClusterRole",
    metadata: { name, labels: MANAGED_BY_PALISADE_LABEL },
    rules,
  };
}

function bindGroups(name: string, roleName: string, groups: readonly string[]): KubernetesObject {
  const subjects = groups.map((group) => ({ apiGroup: RBAC_API_GROUP, kind: "Group", name: group }));
  return buildRoleBinding({ name }, { kind: "ClusterRole", name: roleName }, subjects);
}
