/**
 * Lists who has access to an environment, from its stack file and the role bindings of its stack. The routes to the CA
 * keys are those of docs/design/threat-model.md.
 */
import { escapeControlCharacters } from "../../config/read/visible-text";
import { isIamPrincipal } from "../../config/schema/deployers-schema";
import type { StackConfig } from "../../config/schema/schema";
import { listDeployRoleArns } from "../../model/arns";
import { groupByKey } from "../../model/grouping";
import { SSO_USER_AND_GROUP_PREFIX } from "../../model/kubernetes/user-permissions";
import type { Plan } from "../../model/plan";
import { IDENTITY_CENTER_ROLE_PATH } from "../../model/talos-access";
import { listTalosRolesWithKubectlAccess, TALOS_ROLE_NAMES, TALOS_ROLES } from "../../model/talos-roles";
import { equalsClusterAdmin, leadsToClusterAdmin } from "../../policy/kubernetes/cluster-admin-routes";
import { checkGrantForEscalation } from "../../policy/kubernetes/cluster-administrators";
import { listObjectsOfKind } from "../../policy/kubernetes/object-evaluation";
import { listGrants, ROLE_BINDING_KINDS, type RoleGrant } from "../../policy/kubernetes/role-bindings";
import { isFromStackFile, isInPalisadeComponent } from "../../policy/stack/origin";
import type { StackView } from "../../policy/stack/stack";
import { getAtPath } from "../../policy/stack/value";

export interface AccessAnswer {
  readonly value: "yes" | "no" | "possibly" | "assumed" | "unknown";
  readonly reason?: string;
}

export interface AccessEntry {
  readonly kind: "deploy" | "deployer" | "talos" | "sign-on" | "binding" | "service-account" | "network" | "function";
  /** An ARN, which may have wildcards, a pipeline, or a Kubernetes subject such as "Group sso:platform". */
  readonly principal: string;
  readonly role: string;
  readonly needsMfa: AccessAnswer;
  readonly getsCaKeys: AccessAnswer;
}

type Environment = { readonly config: StackConfig; readonly plan: Plan };

const NO: AccessAnswer = { value: "no" };
const DECRYPTS_SNAPSHOTS = "decrypts the backups' etcd snapshots";

/** How each of Palisade's Lambda functions can get the CA keys, by the key of its IAM role. */
const KEY_ROUTES_OF_FUNCTIONS: Readonly<Record<string, string>> = {
  provisioning: "reads the machine configurations",
  "etcd-backup": "reads the secrets bundle",
  talosconfig: "reads the secrets bundle",
  "certificate-monitor": "can sign a certificate for os:admin",
};

export function listAccess({ config, plan }: Environment, stack: StackView): readonly AccessEntry[] {
  const grants = listObjectsOfKind(stack, ...ROLE_BINDING_KINDS).flatMap(listGrants);
  const grantsBySubject = groupByKey(
    grants.filter((grant) => !isForServiceAccount(grant)),
    (grant) => nameSubject(stack, grant),
  );
  return [
    ...listDeployRoleArns(config).map(
      (principal): AccessEntry => ({
        kind: "deploy",
        principal,
        role: `deploy role, which also holds every Talos role${config.backups ? `, and ${DECRYPTS_SNAPSHOTS}` : ""}`,
        needsMfa: {
          value: "unknown",
          reason: config.account.deployers
            ? "depends on who assumes it"
            : "its trust policy is outside the stack, and account.deployers isn't set",
        },
        getsCaKeys: { value: "yes", reason: "reads the secrets and the state" },
      }),
    ),
    ...(config.account.deployers ?? []).map(describeDeployer),
    ...listTalosAccess(config, stack, grantsBySubject),
    ...[...grantsBySubject]
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .flatMap(([principal, own]) => describeSubject(config, stack, principal, own)),
    ...listServiceAccountAccess(stack, grants),
    ...listNetworkAccess(config),
    ...plan.roles.flatMap(({ key, arn }): readonly AccessEntry[] => {
      const entry = { kind: "function", principal: arn, role: "role of a Lambda function", needsMfa: NO } as const;
      if (key === "restore-test") {
        const getsCaKeys = { ...NO, reason: "Secrets are encrypted in a snapshot" };
        return [{ ...entry, role: `${entry.role}, which ${DECRYPTS_SNAPSHOTS}`, getsCaKeys }];
      }
      const reason = KEY_ROUTES_OF_FUNCTIONS[key];
      return reason === undefined ? [] : [{ ...entry, getsCaKeys: { value: "yes", reason } }];
    }),
  ];
}

/** Says what to write if no person can use the cluster without the deploy role. Otherwise the list is empty. */
export function describeMissingAccess(environment: Environment, stack: StackView): readonly string[] {
  const kinds = new Set(listAccess(environment, stack).map(({ kind }) => kind));
  const { adminCidrs, api, singleSignOn } = environment.config.access;
  const hasGroups = singleSignOn !== undefined && kinds.has("sign-on");
  const reachesApi = kinds.has("network") || adminCidrs.length > 0 || api.exposure === "allow-list";
  if (kinds.has("talos") || (hasGroups && reachesApi)) return [];
  const key = hasGroups ? "access.singleSignOn.tunnel, so that the groups reach the API" : "access.talos.admin";
  return [`no person has access: list an IAM role or user in ${key}`];
}

function describeDeployer(principal: string): AccessEntry {
  const withoutMfa = isIamPrincipal(principal) ? { ...NO, reason: "unless the role's own sign-in requires it" } : NO;
  return {
    kind: "deployer",
    principal,
    role: "may assume the deploy role",
    needsMfa: isIamPrincipal(principal) && principal.includes(":user/") ? { value: "yes" } : withoutMfa,
    getsCaKeys: { value: "yes", reason: "as the deploy role" },
  };
}

function listTalosAccess(
  { access: { talos } }: StackConfig,
  stack: StackView,
  grantsBySubject: ReadonlyMap<string, readonly RoleGrant[]>,
): readonly AccessEntry[] {
  return TALOS_ROLE_NAMES.flatMap((name) => {
    const group = `palisade:${{ admin: "administrators", operator: "sre", reader: "developers" }[name]}`;
    const hasKubectl = listTalosRolesWithKubectlAccess(talos).includes(name);
    // Certificates get the roles that Palisade binds to the group, to which the program may add by aggregation.
    const grants = (grantsBySubject.get(`Group ${group}`) ?? []).filter(isPlanned);
    const getsCaKeys: AccessAnswer =
      name === "admin"
        ? { value: "yes", reason: "os:admin reads the machine configurations" }
        : findRouteToKeys(stack, hasKubectl ? grants : []);
    const snapshots = { ...NO, reason: "can snapshot etcd, where Secrets are encrypted" };
    return talos[name].map((principal) => ({
      kind: "talos",
      principal,
      role: `os:${name}${hasKubectl ? `; ${describeRoles(stack, grants)}` : ""}`,
      needsMfa: TALOS_ROLES[name].needsMfa ? describeTalosMfa(principal, talos.identityCenterRequiresMfa) : NO,
      getsCaKeys: name === "operator" && getsCaKeys === NO ? snapshots : getsCaKeys,
    }));
  });
}

function describeTalosMfa(principal: string, identityCenterRequiresMfa: boolean): AccessAnswer {
  if (!principal.includes(IDENTITY_CENTER_ROLE_PATH)) return { value: "yes" };
  return identityCenterRequiresMfa
    ? { value: "assumed", reason: "IAM doesn't check it; the stack file says that Identity Center does" }
    : { value: "yes", reason: "IAM can't see Identity Center's MFA, and so denies this role" };
}

const isPlanned = ({ binding }: RoleGrant): boolean => isFromStackFile(binding.resource.urn);

/** Returns no entry for the groups of Palisade's certificates and of nodes, unless the program binds them too. */
function describeSubject(
  config: StackConfig,
  stack: StackView,
  principal: string,
  grants: readonly RoleGrant[],
): readonly AccessEntry[] {
  const signsOn = grants.every(({ subject }) =>
    String(getAtPath(subject.value, "name")).startsWith(SSO_USER_AND_GROUP_PREFIX),
  );
  if (!signsOn && grants.every(isPlanned)) return [];
  return [
    {
      kind: signsOn ? "sign-on" : "binding",
      principal,
      role: describeRoles(stack, grants),
      needsMfa: signsOn ? describeSignOnMfa(config) : { value: "unknown", reason: "not a name of single sign-on" },
      getsCaKeys: findRouteToKeys(stack, grants),
    },
  ];
}

const isForServiceAccount = ({ subject }: RoleGrant): boolean => getAtPath(subject.value, "kind") === "ServiceAccount";

/** Lists the service accounts to which the program gives cluster-admin, its equal, or a role that leads to it. */
function listServiceAccountAccess(stack: StackView, grants: readonly RoleGrant[]): readonly AccessEntry[] {
  const powerful = grants.filter(
    (grant) => isForServiceAccount(grant) && !isPlanned(grant) && leadsToClusterAdmin(stack, grant),
  );
  const nameAccount = (grant: RoleGrant): string => {
    const namespace = getAtPath(grant.subject.value, "namespace") || grant.binding.namespace;
    const name = getAtPath(grant.subject.value, "name");
    const isKnown = typeof namespace === "string" && typeof name === "string";
    return `ServiceAccount ${showName(stack, grant, isKnown ? `${namespace}/${name}` : undefined)}`;
  };
  return [...groupByKey(powerful, nameAccount)].map(([principal, own]) => ({
    kind: "service-account",
    principal,
    role: describeRoles(stack, own),
    needsMfa: NO,
    getsCaKeys: findRouteToKeys(stack, own),
  }));
}

function describeSignOnMfa({ access: { singleSignOn } }: StackConfig): AccessAnswer {
  if (singleSignOn === undefined) return { value: "unknown", reason: "can't sign in without access.singleSignOn" };
  const claim = singleSignOn.requiredClaim;
  if (claim === undefined) return { value: "no", reason: "unless the identity provider requires it" };
  // RFC 8176 defines only this value as MFA. Other claims mean what the identity provider makes them mean.
  const value = claim.name === "amr" && claim.values.join() === "mfa" ? "yes" : "assumed";
  return { value, reason: `as far as the required claim ${claim.name} (${claim.values.join(" or ")}) proves it` };
}

function findRouteToKeys(stack: StackView, grants: readonly RoleGrant[]): AccessAnswer {
  if (grants.some((grant) => equalsClusterAdmin(stack, grant)))
    return { value: "yes", reason: "cluster-admin can run a privileged pod on a control plane node" };
  const outcomes = grants.flatMap((grant) => checkGrantForEscalation(stack, grant)).map(({ outcome }) => outcome);
  if (outcomes.includes("fail")) return { value: "possibly", reason: "can gain more rights (ACC-08, ACC-09)" };
  return outcomes.includes("inconclusive") ? { value: "unknown", reason: "a role's rules aren't known" } : NO;
}

function listNetworkAccess({ access: { clientVpn, singleSignOn } }: StackConfig): readonly AccessEntry[] {
  const common = { kind: "network", getsCaKeys: NO } as const;
  const role = "tunnel to the Kubernetes API";
  const tunnel = (singleSignOn?.tunnel ?? []).map((principal) => ({ ...common, principal, role, needsMfa: NO }));
  if (clientVpn === undefined) return tunnel;
  const { accessGroupId, samlProviderArn } = clientVpn;
  const users = accessGroupId === undefined ? "Every SAML user" : `SAML group ${accessGroupId}`;
  return [
    ...tunnel,
    {
      ...common,
      principal: `${samlProviderArn === undefined ? "Everybody" : users} with a client certificate`,
      role: "Client VPN",
      needsMfa: samlProviderArn === undefined ? NO : { ...NO, reason: "unless the SAML provider requires it" },
    },
  ];
}

/** Describes roles such as "edit in shop; view in all namespaces". The add-ons' part of a team's role is left out. */
function describeRoles(stack: StackView, grants: readonly RoleGrant[]): string {
  const shown = grants.filter(
    ({ binding: { name, resource } }) => !(isInPalisadeComponent(resource.urn) && String(name).endsWith("-add-ons")),
  );
  const byScope = groupByKey(shown, (grant) =>
    grant.binding.kind === "ClusterRoleBinding" ? "all namespaces" : showName(stack, grant, grant.binding.namespace),
  );
  const listRoles = (own: readonly RoleGrant[]) => new Set(own.map((one) => showName(stack, one, one.role.value)));
  return [...byScope].map(([scope, own]) => `${[...listRoles(own)].join(", ")} in ${scope}`).join("; ");
}

function nameSubject(stack: StackView, grant: RoleGrant): string {
  const kind = getAtPath(grant.subject.value, "kind");
  const name = showName(stack, grant, getAtPath(grant.subject.value, "name"));
  return `${kind === "User" || kind === "Group" ? kind : "Subject"} ${name}`;
}

/** Hides a name that isn't known or may be a secret. A chart's template can copy a secret input anywhere. */
function showName(stack: StackView, { binding: { resource } }: RoleGrant, name: unknown): string {
  const hasSecrets = [resource, stack.find(resource.parent)].some((one) => one?.secretPaths?.length);
  return typeof name === "string" && !hasSecrets ? escapeControlCharacters(name) : `(hidden in ${resource.name})`;
}
