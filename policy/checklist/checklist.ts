/**
 * Defines the pre-production checklist. The IDs of its items never change and are never removed.
 *
 * Each requirement is worded once. Most items have only a title, which claims nothing: they require what their policies
 * state (policy/catalog.ts). The others have a statement of their own, and need evidence such as a document
 * (policy/checklist/evidence.ts), or are unsupported.
 */
import type { PolicyMetadata } from "../definition";

export type ChecklistItemId = PolicyMetadata["id"];
export type ChecklistGroupId = ChecklistItemId extends `${infer Group}-${number}` ? Group : never;

export interface ChecklistItem {
  readonly id: ChecklistItemId;
  readonly title: string;
  /** The requirement of an item that no policy evaluates. */
  readonly statement?: string;
}

export interface ChecklistGroup {
  readonly id: ChecklistGroupId;
  readonly title: string;
  readonly items: readonly ChecklistItem[];
}

export const CHECKLIST: readonly ChecklistGroup[] = [
  createChecklistGroup("INF", "Infrastructure", [
    "Private nodes",
    "Separate subnets and security groups",
    "Talos API",
    "Kubernetes API",
    "etcd's ports",
    "Kubelet's port",
    "trustd's port",
    "Port matrix",
    "Ingress rules",
    "Egress rules",
    "Descriptions of rules",
    "Default security group",
    "Load balancer of the API",
    "Availability of load balancers",
    "VPN and bastion",
    "Instance metadata",
    "Encryption of EBS volumes",
    "KMS keys",
    "Host firewall",
    "Network policies",
    "VPC endpoints",
    "Images and changes of instances",
    "Public access",
    "Encryption at rest",
    {
      title: "Changes outside the stack",
      statement:
        "Nothing in the account was created or changed outside the stack in a way that the policies would reject",
    },
  ]),
  createChecklistGroup("CRT", "Certificates", [
    "Private keys",
    "Secrets and passwords",
    "References to other environments",
    "Reads of the CA's secret",
    "Readers of the CA's secret",
    "Lifetime of client certificates",
    "Lifetime of the CAs",
    "Fingerprint of the CA",
    "Strength of keys",
    "Names in certificates",
    { title: "Storage of the root CA", statement: "The root CA is offline or in an HSM" },
    { title: "Version control", statement: "No secret is in version control" },
    {
      title: "Credentials issued outside the stack",
      statement:
        "Talosconfigs and kubeconfigs that were issued outside the stack are short-lived, and have the fewest permissions",
    },
  ]),
  createChecklistGroup("ACC", "Access control", [
    "Talos roles",
    "Talosconfigs",
    "Pods and the Talos API",
    "IAM policies",
    "Trust policies",
    "Roles of nodes",
    "IAM users",
    "Cluster administrators",
    "Kubernetes roles",
    "Service account tokens",
    "Separation of the environment",
    "Resource policies",
    {
      title: "Separation of all environments",
      statement: "Environments share no account, state bucket, secrets key or passphrase",
    },
    {
      title: "Users of the account",
      statement: "The account has no IAM users with access keys, and the identity provider requires MFA",
    },
    "Deploy role",
  ]),
  createChecklistGroup("K8S", "Kubernetes", [
    "Anonymous requests",
    "Authorizers",
    "Admission plugins",
    "TLS versions",
    "Audit log",
    "Encryption in etcd",
    "Control plane components",
    "Pod Security default",
    "Pod Security labels",
    "Workload security",
    "Container images",
    "Requests, limits and quotas",
    "Secrets in environment variables",
    "Default namespace",
    "Kubelet",
    "Kernel parameters",
    "Talos features",
    "Encryption of system volumes",
    "Workload isolation",
    "Installation and versions",
    {
      title: "Objects outside the stack",
      statement:
        "Objects that are deployed outside the stack, by Flux, an operator or kubectl, meet the same requirements",
    },
    { title: "Running cluster", statement: "The running cluster enforces its controls, and its audit log arrives" },
    "Separation of teams",
    "Admission policies",
    "Admission and needs of objects",
  ]),
  createChecklistGroup("MON", "Monitoring", [
    "Flow logs",
    "CloudTrail",
    "Audit bucket",
    "Log groups",
    "Forwarding of the audit log",
    "Certificate monitor",
    "Security alarms",
    "Runtime sensor",
    "Topics and queues",
    "Logs of users' connections",
    "Lambda functions",
    {
      title: "Response to alarms",
      statement: "Alarms reach somebody who responds, and the runtime sensor's findings arrive",
    },
    { title: "Access log of etcd", statement: "Each request to etcd is logged with its client" },
  ]),
  createChecklistGroup("BCK", "Backup", [
    "Backup schedule",
    "Encryption of backups",
    "Secrets bundle",
    "Copies in another region",
    "Retention of backups",
    "Role of the backup",
    "Restore test",
    "Deletion protection",
    { title: "Drills", statement: "The runbooks for a compromised CA, node and talosconfig are practised" },
    {
      title: "Recovery point",
      statement: "Backups succeed within your recovery point objective, and the latest one can be restored",
    },
  ]),
  createChecklistGroup("CMP", "Compliance", [
    {
      title: "Mapping to your controls",
      statement: "The policies are mapped to the controls that your organization must meet",
    },
    { title: "CIS benchmark", statement: "kube-bench reports only the results that are expected on Talos" },
    "Tags",
    "Suppressions",
    {
      title: "Record of changes",
      statement: "Changes are recorded: the state is in a versioned, encrypted backend, and the gate's log is kept",
    },
    "Mirrors and signatures",
    { title: "Users' keys", statement: "Users' keys are in hardware, with a second factor" },
    "Replacement of changed nodes",
    { title: "Undecided results", statement: "Nothing undecided counts as passed" },
    {
      title: "Changes to running nodes",
      statement: "Changes to running nodes are reviewed, such as those that up applies to a single control plane node",
    },
    "Optional parts",
  ]),
];

export const CHECKLIST_ITEMS: readonly ChecklistItem[] = CHECKLIST.flatMap(({ items }) => items);

/** The checklist items that no environment can meet, each with the reason. */
export const UNSUPPORTED_CHECKLIST_ITEMS: Readonly<Partial<Record<ChecklistItemId, string>>> = {
  "CRT-11":
    "Talos reads the keys of the cluster's CAs from the machine configuration, so they are on control plane nodes, in Secrets Manager and in the state. Only the CA for users' Talos certificates is in KMS",
  "MON-13":
    "etcd has no audit log. A patch in the guide to security logs records reads and writes with the client's address and the key, but no watches, no client's name, and only a sample under load",
};

/**
 * The policies that must pass for their checklist item to pass, because no other policy checks what the item claims. If
 * one of them has nothing to evaluate, for example because the stack has no CloudTrail trail or no backup region, the
 * item doesn't pass, even if its other policies do.
 */
export const POLICIES_REQUIRED_BY_CHECKLIST: ReadonlySet<string> = new Set([
  "backups-must-be-copied-to-another-region",
  "isolated-nodes-must-pull-from-mirrors",
  "production-deploy-role-must-be-bounded",
  "reads-of-the-authority-must-be-recorded",
]);

/** Creates a checklist group, and numbers its items by position. A new item must therefore come last in its group. */
function createChecklistGroup(
  id: ChecklistGroupId,
  title: string,
  entries: readonly (string | Omit<ChecklistItem, "id">)[],
): ChecklistGroup {
  const items = entries.map((entry, index) => ({
    id: `${id}-${String(index + 1).padStart(2, "0")}` as ChecklistItemId,
    ...(typeof entry === "string" ? { title: entry } : entry),
  }));
  return { id, title, items };
}
