/**
 * The Talos API roles that users can get, without the prefix "os:", with the default and maximum lifetime of their
 * certificates in hours. These lifetimes are far below the hardening guide's limits of 168 (admin), 720 (operator) and
 * 2,160 hours (reader).
 */
export const TALOS_ROLES = {
  admin: { hours: 1, mostHours: 4, needsMfa: true },
  operator: { hours: 4, mostHours: 12, needsMfa: true },
  reader: { hours: 8, mostHours: 24, needsMfa: false },
} as const;

export type TalosRole = keyof typeof TALOS_ROLES;

export const TALOS_ROLE_NAMES = Object.keys(TALOS_ROLES) as readonly TalosRole[];

/**
 * The IAM principals in whose names the certificates of each Talos role may be issued. Those in `deploy` hold every
 * role. An entry is "user/<path and name>" or "role/<name>", and may have the wildcard "*". A role has no path here,
 * because STS reports none for a session.
 */
export interface TalosRoleHolders extends Readonly<Record<TalosRole | "deploy", readonly string[]>> {
  /** The Lambda function of an earlier release, which may still be deployed, rejects other names only if this is set. */
  readonly isEnforced: true;
}

/**
 * Lists the Talos roles whose users also get kubectl access. os:admin always does, because it can create an
 * administrator's kubeconfig anyway. For the other roles kubectl is an additional permission, so they get it only if
 * `access.talos.kubectl` is true.
 */
export function listTalosRolesWithKubectlAccess({ kubectl }: { readonly kubectl: boolean }): readonly TalosRole[] {
  return kubectl ? TALOS_ROLE_NAMES : ["admin"];
}

/**
 * The Kubernetes group that a user's kubectl certificate names, for each role in `access.talos`. `prefix` is the start
 * of the group's name. `bindings` maps the name of each of the group's ClusterRoleBindings to its ClusterRole.
 */
export const RBAC_GROUP_BY_TALOS_ROLE = {
  admin: { prefix: "palisade:operators:", bindings: { "palisade:operators": "cluster-admin" } },
  operator: describeGroup("sre"),
  reader: describeGroup("developers"),
} as const;

function describeGroup(userGroup: "sre" | "developers") {
  const roleName = `palisade:${userGroup}`;
  return {
    prefix: `${roleName}:`,
    bindings: { [`${roleName}:certificates`]: roleName, [`${roleName}:certificates:view`]: "view" },
  };
}
