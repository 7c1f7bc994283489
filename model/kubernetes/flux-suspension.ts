/**
 * Lets the `edit` groups of a repository suspend, resume and reconcile its Kustomization and its source. RBAC can't
 * limit a patch to some fields, so an admission policy rejects every other change.
 */
import type { GitOpsRepository } from "../../config/schema/git-ops-schema";
import type { StackConfig } from "../../config/schema/schema";
import { MANAGED_FLUX_SOURCE_NAME } from "../add-ons/flux-names";
import { buildResourceRule, buildValidatingAdmissionPolicy } from "./admission-policy";
import { buildRoleBinding, type KubernetesObject, MANAGED_BY_PALISADE_LABEL, RBAC_API_GROUP } from "./object";
import { SSO_USER_AND_GROUP_PREFIX } from "./user-permissions";

const ROLE = "palisade-suspend";
const RESOURCES = [
  { group: "kustomize.toolkit.fluxcd.io", resources: ["kustomizations"] },
  { group: "source.toolkit.fluxcd.io", resources: ["gitrepositories", "ocirepositories"] },
];
/** The annotation that `flux reconcile` sets. */
const RECONCILE_ANNOTATION = "reconcile.fluxcd.io/requestedAt";

/**
 * A CEL condition for the updates that the admission policy restricts: those of people from single sign-on who lack the
 * verb `update`. The Role has only `patch`, so administrators and the holders of a program's own Roles are exempt. The
 * condition names no group, because the policy and the RoleBindings don't change at the same time.
 */
export const IS_TEAM_PATCH_CEL = `request.operation == 'UPDATE' && request.userInfo.groups.exists(g, g.startsWith('${SSO_USER_AND_GROUP_PREFIX}')) && !authorizer.requestResource.check('update').allowed()`;

function hasEditors({ groups }: GitOpsRepository): boolean {
  return (groups.edit ?? []).length > 0;
}

export function maySomeTeamSuspend({ gitOps }: StackConfig): boolean {
  return gitOps.repositories.some(hasEditors);
}

/** Plans the Role with which a repository's `edit` groups patch its Kustomization and its source. */
export function planSuspensionPermissions(repository: GitOpsRepository): readonly KubernetesObject[] {
  if (!hasEditors(repository)) return [];
  const metadata = { name: ROLE, namespace: repository.namespace, labels: MANAGED_BY_PALISADE_LABEL };
  const rules = RESOURCES.map(({ group, resources }) => ({
    apiGroups: [group],
    resources,
    resourceNames: [MANAGED_FLUX_SOURCE_NAME],
    verbs: ["patch"],
  }));
  const subjects = [...new Set(repository.groups.edit)].map((group) => ({
    apiGroup: RBAC_API_GROUP,
    kind: "Group",
    name: SSO_USER_AND_GROUP_PREFIX + group,
  }));
  return [
    { apiVersion: `${RBAC_API_GROUP}/v1`, kind: "Role", metadata, rules },
    buildRoleBinding(metadata, { kind: "Role", name: ROLE }, subjects),
  ];
}

/** Returns a CEL condition that a map of the object differs from that of the old object in none but the given keys. */
function changesOnly(path: string, keys: readonly string[]): string {
  const [after, before] = ["new", "old"].map((variable) => `variables.${variable}.${path}.orValue({})`);
  const isFree = `k in ${JSON.stringify(keys)}`;
  return `${after}.all(k, ${isFree} || (k in ${before} && ${after}[k] == ${before}[k])) && ${before}.all(k, ${isFree} || k in ${after})`;
}

const listManagers = (variable: string): string => `variables.${variable}.metadata.?managedFields.orValue([])`;
const listSpecFields = (manager: string): string => `${manager}.?fieldsV1[?'f:spec'].orValue({})`;

/** Returns a CEL condition that whatever a field manager owns in one object's `spec`, it also owns in the other's. */
function keepsOwners(one: string, other: string): string {
  const [mine, theirs] = ["m", "o"].map(listSpecFields);
  const isSame = `o.manager == m.manager && o.operation == m.operation && k in ${theirs} && ${theirs}[k] == ${mine}[k]`;
  return `${listManagers(one)}.all(m, ${mine}.all(k, k == 'f:suspend' || ${listManagers(other)}.exists(o, ${isSame})))`;
}

/** Plans the admission policy that limits the teams' patches, if any team has the Role. */
export function planSuspensionAdmissionPolicy(config: StackConfig): readonly KubernetesObject[] {
  if (!maySomeTeamSuspend(config)) return [];
  const sets = (value: boolean): string =>
    `variables.new.spec.?suspend == optional.of(${value}) && variables.old.spec.?suspend != optional.of(${value})`;
  const validations = [
    {
      expression: [
        changesOnly("?spec", ["suspend"]),
        changesOnly("?metadata", ["annotations", "generation", "managedFields", "resourceVersion"]),
        changesOnly("metadata.?annotations", [RECONCILE_ANNOTATION]),
      ].join(" && "),
      message: `a team may change only spec.suspend and the annotation ${RECONCILE_ANNOTATION}; the rest comes from gitOps.repositories in the stack file`,
    },
    // A second owner of a field would make the next `pulumi up` that changes the field fail with a conflict.
    {
      expression: `${keepsOwners("new", "old")} && ${keepsOwners("old", "new")}`,
      message: "the other fields of spec must keep their field managers; send a patch with only spec.suspend",
    },
    // Before an update, Pulumi's provider takes over the fields of every manager whose name begins with "kubectl", and
    // then removes those that the program doesn't set (fixCSAFieldManagers in pulumi-kubernetes).
    {
      expression: `!(${sets(true)}) || !${listManagers("new")}.exists(m, m.manager.startsWith('kubectl') && 'f:suspend' in ${listSpecFields("m")})`,
      message:
        "add --field-manager=flux to kubectl, or use flux suspend; otherwise the next deployment could undo the suspension",
    },
    // Pulumi sets the field when a standby returns to the stage "waiting", which would conflict with an owner of false.
    ...(config.standby === undefined
      ? []
      : [
          {
            expression: `!(${sets(false)})`,
            message: "to resume in a standby, set spec.suspend to null, or use flux resume",
          },
        ]),
  ];
  return buildValidatingAdmissionPolicy(
    "teams-only-suspend-their-repository",
    RESOURCES.map(({ group, resources }) => ({
      ...buildResourceRule(group, resources, ["UPDATE"]),
      resourceNames: [MANAGED_FLUX_SOURCE_NAME],
    })),
    {
      matchConditions: [{ name: "by-teams", expression: IS_TEAM_PATCH_CEL }],
      // `dyn` lets the expressions iterate over the fields, so that they also cover those of later Flux versions.
      variables: [
        { name: "new", expression: "dyn(object)" },
        { name: "old", expression: "dyn(oldObject)" },
      ],
      validations,
    },
  );
}
