/** Builds the RBAC objects that let the identity provider's groups view or edit one namespace. */
import { buildRoleBinding, type KubernetesObject, MANAGED_BY_PALISADE_LABEL, RBAC_API_GROUP } from "./object";
import { SSO_USER_AND_GROUP_PREFIX } from "./user-permissions";

/** The identity provider's groups that view or edit a namespace. */
export interface NamespaceGroups {
  readonly view?: readonly string[] | undefined;
  readonly edit?: readonly string[] | undefined;
}

interface ResourcesOfGroup {
  readonly group: string;
  readonly resources: readonly string[];
}

/**
 * The resources that a team manages in its namespace although Kubernetes' built-in role `edit` doesn't cover them, by
 * the name of the Role that grants them to Flux.
 */
export const TEAM_RESOURCES_BY_RBAC_ROLE: Readonly<Record<string, ResourcesOfGroup>> = {
  routes: { group: "gateway.networking.k8s.io", resources: ["grpcroutes", "httproutes"] },
  snapshots: { group: "snapshot.storage.k8s.io", resources: ["volumesnapshots"] },
};

/** The name of the Role that grants `TEAM_RESOURCES_BY_RBAC_ROLE` to a namespace's editors. */
const EDITOR_ROLE = "palisade-edit-add-ons";

/** Builds a Role that reads and writes the given resources, but none of their subresources. */
export function buildManagingRole(
  metadata: KubernetesObject["metadata"],
  managed: readonly ResourcesOfGroup[],
): KubernetesObject {
  const verbs = ["get", "list", "watch", "create", "update", "patch", "delete"];
  const rules = managed.map(({ group, resources }) => ({ apiGroups: [group], resources, verbs }));
  return { apiVersion: `${RBAC_API_GROUP}/v1`, kind: "Role", metadata, rules };
}

/**
 * Builds the RoleBindings of a namespace's groups. Viewers and editors read in this namespace what the `developers`
 * read in all of them. Editors also get the built-in role `edit`, and manage routes and volume snapshots.
 */
export function buildGroupPermissions(
  namespace: string,
  { view = [], edit = [] }: NamespaceGroups,
): readonly KubernetesObject[] {
  const buildMetadata = (name: string) => ({ name, namespace, labels: MANAGED_BY_PALISADE_LABEL });
  const bind = (name: string, kind: string, role: string, groups: readonly string[]): readonly KubernetesObject[] => {
    const subjects = [...new Set(groups)].map((group) => ({
      apiGroup: RBAC_API_GROUP,
      kind: "Group",
      name: SSO_USER_AND_GROUP_PREFIX + group,
    }));
    return subjects.length === 0 ? [] : [buildRoleBinding(buildMetadata(name), { kind, name: role }, subjects)];
  };
  return [
    ...bind("palisade-view", "ClusterRole", "view", view),
    ...bind("palisade-view-add-ons", "ClusterRole", "palisade:developers", [...view, ...edit]),
    // The name of this binding decides which policy of ACC-08 reports it.
    ...bind("palisade-edit", "ClusterRole", "edit", edit),
    ...(edit.length === 0
      ? []
      : [buildManagingRole(buildMetadata(EDITOR_ROLE), Object.values(TEAM_RESOURCES_BY_RBAC_ROLE))]),
    ...bind(EDITOR_ROLE, "Role", EDITOR_ROLE, edit),
  ];
}
