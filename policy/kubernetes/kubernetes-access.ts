/**
 * Defines the policies for access to the Kubernetes API: cluster administrators, RBAC roles and service account tokens.
 */
import { mustBe, type Section, truth, within } from "../machine-config/machine-config";
import { type Check, fail, inconclusive, must, PASS, stackRule } from "../rule";
import { policyFactsOf } from "../stack/environment";
import type { StackView } from "../stack/stack";
import { at, isHidden, listOf } from "../stack/value";
import { judgeFound, judgeObjects, objectRule } from "./kubernetes-judgement";
import { isKind, type KubernetesObject, listed, type Pod, part, podOf } from "./kubernetes-objects";
import { isFromAddOns, REVIEWED_CHARTS } from "./reviewed-charts";
import { BINDINGS, findNamedRoles, findScope, indexBindings, ROLES, Scope } from "./role-bindings";
import { checkScopedRights } from "./scoped-rights";

/** The Kubernetes group of the administrators who signed in with a second factor. */
const ADMINISTRATORS = "palisade:administrators";
/**
 * The Kubernetes group that bypasses RBAC. Its members lose their access only when their certificates become invalid.
 */
const MASTERS = "system:masters";
/**
 * Matches the RBAC subjects that include everybody. The service account groups are among them, because they include
 * every pod of the cluster or of a namespace.
 */
const EVERYBODY = /^system:(?:anonymous|authenticated|unauthenticated|serviceaccounts(?::.+)?)$/;
const NOT_SIGNED_IN = /^system:(?:anonymous|unauthenticated)$/;
/**
 * Matches the roles that Kubernetes gives every authenticated user, to ask who they are, which APIs exist, and which
 * keys sign tokens.
 */
const PUBLIC_ROLES = /^system:(?:basic-user|discovery|public-info-viewer|service-account-issuer-discovery)$/;

const CLUSTER_ADMIN = "cluster-admin";
/**
 * Matches the roles of Kubernetes' own components that can access Secrets, pods or tokens, or can escalate. Each of
 * them leads to all other permissions.
 */
const ESCALATING = /^system:(?:controller:.+|kube-controller-manager|kubelet-api-admin|node)$/;
/**
 * The roles of Kubernetes and the add-ons that lead to more permissions, unless they are bound in a team's restricted
 * namespace.
 */
const ESCALATING_BEYOND_TEAMS = [
  "admin",
  "edit",
  "system:aggregate-to-edit",
  "system:persistent-volume-provisioner",
  "kubelet-csr-approver",
  ...Object.values(REVIEWED_CHARTS).flatMap(({ escalatingRoles }) => escalatingRoles),
];

export const clusterAdministrators = stackRule({
  id: "ACC-08",
  name: "cluster-administrators-must-be-listed",
  since: "0.2.0",
  statement: "Only users who signed in with MFA have cluster-admin or a role that leads to it",
  severity: "high",
  references: ["CIS Kubernetes: Ensure that the cluster-admin role is only used where required"],
  remediation: "Bind a role that names what is needed, or list the group in access.singleSignOn.groups.administrators.",
  judge: (stack) =>
    judgeFound(stack, (object) =>
      checkBinding(object, (subject, role) => checkAdministrator(stack, object, subject, role)),
    ),
});

export const rightsForEverybody = stackRule({
  id: "ACC-08",
  name: "cluster-rights-must-not-be-for-everybody",
  since: "0.2.0",
  statement: "No role is bound to everybody, and none to system:masters",
  severity: "critical",
  references: ["CIS Kubernetes: Avoid use of system:masters group"],
  remediation: "Bind the role to the users, groups or service accounts that need it.",
  judge: (stack) => judgeFound(stack, (object) => checkBinding(object, checkEverybody)),
});

type CheckSubject = (subject: Section, role: Section) => Check;

/** Runs a check on each subject of a RoleBinding or ClusterRoleBinding. Returns no results for other kinds. */
function checkBinding(object: KubernetesObject, check: CheckSubject): readonly Check[] {
  if (!isKind(object, ...BINDINGS)) return [];
  const role = part(object, "roleRef", "name");
  return [
    PASS,
    ...listed(part(object, "subjects")).map((subject) => {
      // A missing role counts as unknown, because only a patch of a binding can leave `roleRef` out.
      const hidden = [within(subject, "name"), role].find(({ value }) => isHidden(value) || value === undefined);
      return hidden === undefined ? check(subject, role) : inconclusive(`${hidden.field} is not known`);
    }),
  ];
}

function isAdministrator(stack: StackView, { value }: Section): boolean {
  const groups: readonly unknown[] = [ADMINISTRATORS, ...(policyFactsOf(stack).administratorGroups ?? [])];
  return at(value, "kind") === "Group" && groups.includes(at(value, "name"));
}

function checkAdministrator(stack: StackView, binding: KubernetesObject, subject: Section, role: Section): Check {
  const name = String(at(subject.value, "name"));
  const given = String(role.value);
  // Bindings to everybody and to system:masters are reported by `cluster-rights-must-not-be-for-everybody`.
  if (EVERYBODY.test(name) || name === MASTERS) return PASS;
  if (isAdministrator(stack, subject)) return PASS;
  if (given === CLUSTER_ADMIN) return fail(`${subject.field} must not have ${CLUSTER_ADMIN}`);
  const isEscalating =
    ESCALATING.test(given) || (ESCALATING_BEYOND_TEAMS.includes(given) && reachesBeyondTeam(stack, binding));
  return must(!isEscalating, `${subject.field} must not have ${given}: the role leads to ${CLUSTER_ADMIN}`);
}

/**
 * Returns whether a binding grants its role in a wider scope than a team's restricted namespace. It is false for an
 * add-on's own binding, and for a team's role that has the name of an add-on's role, whose rules ACC-09 evaluates.
 */
function reachesBeyondTeam(stack: StackView, binding: KubernetesObject): boolean {
  if (findScope(stack, binding) === Scope.namespace || isFromAddOns(binding.resource)) return false;
  return !findNamedRoles(stack, binding).some(({ partial, resource }) => !partial && !isFromAddOns(resource));
}

function checkEverybody(subject: Section, role: Section): Check {
  const { field, value } = within(subject, "name");
  const name = String(value);
  if (name === MASTERS) return fail(`${field} must not be ${MASTERS}: nothing limits its members`);
  const isPublic = PUBLIC_ROLES.test(String(role.value)) && !NOT_SIGNED_IN.test(name);
  return must(isPublic || !EVERYBODY.test(name), `${field} must not be everybody (${name})`);
}

const WRITES = ["create", "update", "patch", "delete", "deletecollection"];

/** An RBAC permission that allows privilege escalation wherever it is granted. */
interface Right {
  /** The description of the permission, which follows "must not allow to" in a message. */
  readonly what: string;
  readonly group: string;
  readonly resources: RegExp;
  /** The verbs that are dangerous. If this is undefined, every verb is. */
  readonly verbs?: readonly string[];
}

const RIGHTS: readonly Right[] = [
  { what: "reach kubelets through nodes/proxy", group: "", resources: /^nodes\/proxy$/ },
  // The verb "get" counts too, because running a command in a pod over a WebSocket is a GET request.
  { what: "run commands in pods", group: "", resources: /^pods\/(?:exec|attach)$/, verbs: ["create", "get"] },
  { what: "run containers in pods of others", group: "", resources: /^pods\/ephemeralcontainers$/, verbs: WRITES },
  { what: "make tokens of service accounts", group: "", resources: /^serviceaccounts\/token$/, verbs: ["create"] },
  {
    what: "approve certificates",
    group: "certificates.k8s.io",
    resources: /^certificatesigningrequests\/approval$/,
    verbs: WRITES,
  },
  {
    what: "change webhooks or policies of admission",
    group: "admissionregistration.k8s.io",
    resources: /^(?:mutating|validating)/,
    verbs: WRITES,
  },
];

/** RBAC's special verbs, with their descriptions for messages. Each verb leads to the permissions of other roles. */
const VERBS: readonly (readonly [verb: RegExp, what: string])[] = [
  [/^bind$/, "bind roles that it does not have"],
  [/^escalate$/, "grant permissions that it lacks"],
  [/^impersonate/, "act as somebody else"],
];

/** The one dangerous permission that a role may have because its component needs it, by the exact name of the role. */
const EXCEPTIONS: ReadonlyMap<string, string> = new Map([
  // Kubelets request their serving certificates (K8S-15), and nothing built into Kubernetes approves the requests.
  ["kubelet-csr-approver", "approve certificates"],
  // The CA injector writes the CA's certificate into webhooks whose certificates cert-manager renews.
  ["cert-manager-cainjector", "change webhooks or policies of admission"],
  // cert-manager signs in to issuers with tokens of its own service account.
  ["cert-manager-tokenrequest", "make tokens of service accounts"],
]);

export const kubernetesRoles = stackRule({
  id: "ACC-09",
  name: "kubernetes-roles-must-not-lead-to-more-rights",
  since: "0.2.0",
  statement: "Kubernetes roles have no wildcards and allow no privilege escalation where they are bound",
  severity: "high",
  references: [
    "CIS Kubernetes: Minimize wildcard use in Roles and ClusterRoles",
    "CIS Kubernetes: Limit use of the Bind, Impersonate and Escalate permissions in the Kubernetes cluster",
    "CIS Kubernetes: Minimize access to the proxy sub-resource of nodes",
    "CIS Kubernetes: Minimize access to the approval sub-resource of certificatesigningrequests objects",
    "CIS Kubernetes: Minimize access to webhook configuration objects",
    "CIS Kubernetes: Minimize access to the service account token creation",
  ],
  remediation:
    "List groups, resources and verbs, and bind the role with a RoleBinding in each team's namespace that needs it. Suppress the finding for a component that does not work without.",
  judge: (stack) =>
    judgeObjects(stack, (object) => {
      if (!isKind(object, ...ROLES)) return [];
      const excepted = EXCEPTIONS.get(String(object.name));
      const rules = listed(part(object, "rules"));
      return [PASS, ...rules.flatMap((rule) => checkRule(rule, excepted)), ...checkWhereBound(stack, object)];
    }),
});

/**
 * Checks a role's permissions for the widest scope in which it is bound to anybody but administrators. Palisade's own
 * roles are exempt: `palisade:sre` patches Nodes to cordon them, within an admission policy's limits.
 */
function checkWhereBound(stack: StackView, role: KubernetesObject): readonly Check[] {
  if (isFromAddOns(role.resource)) return [];
  const [widest] = (indexBindings(stack).get(role) ?? [])
    .filter((binding) => listed(part(binding, "subjects")).some((subject) => !isAdministrator(stack, subject)))
    .toSorted((a, b) => findScope(stack, b) - findScope(stack, a));
  return widest === undefined ? [] : checkScopedRights(role, widest, findScope(stack, widest));
}

/** Checks that an RBAC rule has no wildcard and grants no dangerous permission other than the `excepted` one. */
function checkRule(rule: Section, excepted: string | undefined): readonly Check[] {
  const parts = ["apiGroups", "resources", "verbs", "nonResourceURLs"].map((name) => within(rule, name));
  const hidden = parts
    .filter(({ value }) => listOf(value).some(isHidden))
    .map(({ field }) => inconclusive(`${field} is not known`));
  const textsOf = ({ value }: Section) => listOf(value).map(String);
  const [groups = [], resources = [], verbs = []] = parts.map(textsOf);
  // A wildcard before a subresource counts too, because it selects that subresource, such as "scale", of every
  // resource.
  const wild = parts.filter((one) => textsOf(one).some((text) => /^\/?\*(?:\/|$)/.test(text)));
  if (wild.length > 0) return [...hidden, ...wild.map(({ field }) => fail(`${field} must have no wildcard`))];
  const rights = [
    ...VERBS.filter(([pattern]) => verbs.some((verb) => pattern.test(verb))).map(([, what]) => what),
    ...RIGHTS.filter(
      (right) =>
        groups.includes(right.group) &&
        resources.some((resource) => right.resources.test(resource)) &&
        (right.verbs === undefined || right.verbs.some((verb) => verbs.includes(verb))),
    ).map(({ what }) => what),
  ];
  return [
    ...hidden,
    ...rights.filter((what) => what !== excepted).map((what) => fail(`${rule.field} must not allow to ${what}`)),
  ];
}

const DEFAULT_ACCOUNT = "default";
const LEGACY_TOKEN = "kubernetes.io/service-account-token";

export const serviceAccountTokens = objectRule({
  id: "ACC-10",
  name: "service-account-tokens-must-be-bound-and-short-lived",
  since: "0.2.0",
  statement: "Pods use a service account of their own, and tokens that expire",
  severity: "high",
  references: [
    "CIS Kubernetes: Ensure that default service accounts are not actively used",
    "CIS Kubernetes: Ensure that Service Account Tokens are only mounted where necessary",
  ],
  remediation: "Give the workload its own service account, and a projected token of an hour in place of a Secret.",
  check: (object) => {
    const pod = podOf(object);
    if (pod !== undefined) return [checkAccount(pod)];
    if (isKind(object, "/ServiceAccount")) return [checkDefaultAccountToken(object)];
    if (isKind(object, "/Secret")) return [checkSecretType(object)];
    if (!isKind(object, ...BINDINGS)) return [];
    return [PASS, ...listed(part(object, "subjects")).map(checkSubjectIsNotDefaultAccount)];
  },
});

/**
 * Checks that a default ServiceAccount doesn't mount its token. Kubernetes creates that account in every namespace, and
 * mounts its token unless the account or the pod switches that off.
 */
function checkDefaultAccountToken(account: KubernetesObject): Check {
  const mounts = part(account, "automountServiceAccountToken");
  const isLeftAlone = account.name !== DEFAULT_ACCOUNT || (account.partial && mounts.value === undefined);
  return isLeftAlone ? PASS : mustBe(mounts, "false for the default account", (value) => truth(value) === false);
}

function checkSecretType(secret: KubernetesObject): Check {
  return mustBe(
    part(secret, "type"),
    `another than ${LEGACY_TOKEN}, which never expires`,
    (type) => type !== LEGACY_TOKEN,
  );
}

function checkSubjectIsNotDefaultAccount(subject: Section): Check {
  const isAccount = at(subject.value, "kind") === "ServiceAccount";
  const pattern = isAccount ? /^default$/ : /^system:serviceaccount:.+:default$/;
  return mustBe(within(subject, "name"), "no default service account", (name) => !pattern.test(String(name)));
}

/** Checks that a pod uses a service account other than the default one, or mounts no token. */
function checkAccount({ object, spec }: Pod): Check {
  const named = within(spec, "serviceAccountName");
  const mounts = within(spec, "automountServiceAccountToken");
  // `serviceAccount` is the older name of the field `serviceAccountName`.
  const name = named.value || at(spec.value, "serviceAccount") || (object.partial ? undefined : DEFAULT_ACCOUNT);
  if (name !== DEFAULT_ACCOUNT && !isHidden(name)) return PASS;
  if (!isHidden(mounts.value) && truth(mounts.value) === false) return PASS;
  // An unknown name passes if the pod depends on a ServiceAccount of the stack, because the default account is created
  // by Kubernetes.
  const urns = Object.values(object.resource.propertyDependencies).flat();
  if (isHidden(name) && urns.some((urn) => urn.includes("kubernetes:core/v1:ServiceAccount::"))) return PASS;
  const hidden = [named, mounts].find(({ value }) => isHidden(value));
  return hidden === undefined
    ? fail(`${named.field} must name an account of the workload's own, or ${mounts.field} must be false`)
    : inconclusive(`${hidden.field} is not known`);
}
