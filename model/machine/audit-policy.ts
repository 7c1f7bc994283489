/** Builds the audit policy of the Kubernetes API server. */
import type { ClusterWideMachineSettings } from "./plan";

/**
 * The Kubernetes resources whose request or response bodies contain credentials. The audit policy never logs those
 * bodies: writes of Secrets, token requests and token reviews stay at the Metadata level for all users.
 */
const CREDENTIAL_RESOURCES = [
  { group: "", resources: ["secrets", "serviceaccounts/token"] },
  { group: "authentication.k8s.io", resources: ["tokenreviews"] },
];

const COMPONENT_USERS = ["system:apiserver", "system:kube-controller-manager", "system:kube-scheduler"];
const COMPONENT_GROUPS = ["system:nodes", "system:serviceaccounts:kube-system"];

/**
 * The shared fields of the two audit rules that keep the lease renewals of Kubernetes' own components out of the audit
 * log. These renewals happen every few seconds, and are four fifths of the log on a quiet cluster.
 *
 * One rule selects callers by user, and the other by group. A single rule with both `users` and `userGroups` would
 * match only the callers that are in both lists.
 */
const IGNORE_LEASE_RENEWALS = {
  level: "None",
  verbs: ["get", "update", "patch"],
  resources: [{ group: "coordination.k8s.io", resources: ["leases"] }],
} as const;

const WRITE_VERBS = ["create", "update", "patch", "delete", "deletecollection"];

/**
 * The resources whose requests `logs.auditWrites` logs. They are listed, because any other kind may hold credentials:
 * a ConfigMap, a HelmRelease's values, a Kustomization's patches, or a team's custom resource.
 */
const RESOURCES_WITH_LOGGED_WRITES = [
  {
    group: "",
    resources: [
      "bindings",
      "limitranges",
      "namespaces",
      "nodes",
      "persistentvolumeclaims",
      "persistentvolumes",
      "pods",
      "pods/binding",
      "pods/resize",
      "replicationcontrollers",
      "replicationcontrollers/scale",
      "resourcequotas",
      "serviceaccounts",
      "services",
    ],
  },
  { group: "admissionregistration.k8s.io" },
  { group: "apiregistration.k8s.io" },
  { group: "apps", resources: ["daemonsets", "deployments", "replicasets", "statefulsets", "*/scale"] },
  { group: "autoscaling" },
  { group: "batch" },
  { group: "certificates.k8s.io" },
  { group: "cilium.io", resources: ["ciliumclusterwidenetworkpolicies", "ciliumnetworkpolicies", "ciliumnodeconfigs"] },
  { group: "discovery.k8s.io" },
  { group: "flowcontrol.apiserver.k8s.io" },
  { group: "gateway.networking.k8s.io" },
  { group: "networking.k8s.io" },
  { group: "node.k8s.io" },
  { group: "policy" },
  { group: "scheduling.k8s.io" },
  { group: "snapshot.storage.k8s.io" },
  { group: "storage.k8s.io" },
];

/**
 * The audit rules of `logs.auditWrites`. A rule can't exclude callers, so two rules first keep the cluster's own
 * components at the Metadata level. They write all the time, and Flux can copy a Secret's content into a workload.
 *
 * The API server matches the caller before impersonation. Flux therefore counts as a component while it acts as a
 * repository's account, and a person who impersonates a component doesn't. The teams' service accounts are logged like
 * people, because a person can request their tokens.
 */
const LOG_WRITES = [
  { level: "Metadata", users: COMPONENT_USERS },
  {
    level: "Metadata",
    userGroups: [...COMPONENT_GROUPS, "system:serviceaccounts:cert-manager", "system:serviceaccounts:flux-system"],
  },
  { level: "Request", verbs: WRITE_VERBS, resources: RESOURCES_WITH_LOGGED_WRITES, omitManagedFields: true },
] as const;

/**
 * The audit policy without `logs.auditWrites`. The first matching rule decides, so specific rules come before general
 * ones. The last rule has no conditions, so it also logs requests without a valid identity, which belong to no group,
 * not even `system:unauthenticated`.
 */
export const AUDIT_POLICY = {
  apiVersion: "audit.k8s.io/v1",
  kind: "Policy",
  // The RequestReceived stage is omitted, because it adds nothing to the event that is logged with the response.
  omitStages: ["RequestReceived"],
  rules: [
    { ...IGNORE_LEASE_RENEWALS, users: COMPONENT_USERS },
    { ...IGNORE_LEASE_RENEWALS, userGroups: COMPONENT_GROUPS },
    // Reads of Secrets are logged at the `Request` level, which shows their selectors. A read has no request body.
    { level: "Request", verbs: ["get", "list", "watch"], resources: [{ group: "", resources: ["secrets"] }] },
    { level: "Metadata", resources: CREDENTIAL_RESOURCES },
    { level: "RequestResponse", verbs: WRITE_VERBS, resources: [{ group: "rbac.authorization.k8s.io" }] },
    {
      level: "Request",
      resources: [
        { group: "", resources: ["pods/attach", "pods/ephemeralcontainers", "pods/exec", "pods/portforward"] },
      ],
    },
    { level: "Metadata" },
  ],
} as const;

/** Returns a cluster's audit policy. A change of the result replaces the control plane nodes. */
export function buildAuditPolicy({ auditWrites }: Pick<ClusterWideMachineSettings, "auditWrites">): object {
  const rules: readonly object[] = AUDIT_POLICY.rules;
  return auditWrites ? { ...AUDIT_POLICY, rules: rules.toSpliced(-1, 0, ...LOG_WRITES) } : AUDIT_POLICY;
}
