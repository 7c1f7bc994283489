/**
 * Defines the pre-production checklist. The IDs of its items never change and are never removed.
 *
 * Most items are checked by policies (policy/catalog.ts), and are worded to claim only what a policy can see in a
 * stack. The other items need evidence such as a document (policy/checklist/evidence.ts), or are unsupported.
 */
import type { PolicyMetadata } from "../definition";

export type ChecklistItemId = PolicyMetadata["id"];
export type ChecklistGroupId = ChecklistItemId extends `${infer Group}-${number}` ? Group : never;

export interface ChecklistItem {
  readonly id: ChecklistItemId;
  readonly statement: string;
}

export interface ChecklistGroup {
  readonly id: ChecklistGroupId;
  readonly title: string;
  readonly items: readonly ChecklistItem[];
}

export const CHECKLIST: readonly ChecklistGroup[] = [
  createChecklistGroup("INF", "Infrastructure", [
    "Nodes are in private subnets, and no resource of the stack gives them a public address",
    "Control plane nodes, workers, administration and load balancers have separate subnets and security groups",
    "Only administrators and Palisade's functions can reach the Talos API (50000/tcp)",
    "Only the cluster, administrators and listed networks can reach the Kubernetes API (6443/tcp)",
    "Only control plane nodes can reach etcd (2379-2380/tcp)",
    "Only control plane nodes and a named scraper can reach another node's kubelet (10250/tcp)",
    "Only nodes of the cluster can reach trustd (50001/tcp)",
    "The network allows exactly the flows of the port matrix, and no overlay bypasses it",
    "No rule allows every port or protocol from outside its own group",
    "Egress rules list their ports, and a rule for any address has only one",
    "Every security group and every rule has a description",
    "The default security group of a VPC allows no traffic",
    "The API's load balancer is internal or only open to listed clients, and has no listener for etcd or Talos",
    "The API's load balancer is protected from deletion and spans zones",
    "A VPN needs sign-on and leads only to listed networks, a bastion has no ingress, and no rule opens SSH or RDP",
    "IMDS requires a session token (IMDSv2), and only answers the instance itself",
    "The EBS volumes of the stack and of its instances are encrypted with a customer-managed key",
    "Keys rotate, their policies name who may use them, and deleting one takes 30 days",
    "The host firewall blocks by default, and opens no port to public networks that are not listed",
    "Each Kubernetes namespace of the stack denies traffic by default, and lists what it allows",
    "The VPC has an S3 endpoint, and without NAT those of other services that nodes call, each with a policy",
    "Instances have a pinned image and no SSH key, and Systems Manager is not set up to patch them",
    "No resource of the stack is public or unblocks public access, except load balancers that the stack file makes public",
    "No resource of the stack has encryption at rest turned off, by a setting or by default",
    "Nothing in the account was created or changed outside the stack in a way that the policies would reject",
  ]),
  createChecklistGroup("CRT", "Certificates", [
    "No private key is in plain text in an input, an output, user data or a document",
    "Secrets have a customer-managed key, and no recognizable password or access key is in plain text in the stack",
    "No resource names a secret, key or bucket of another account, or one with another environment's name",
    "Each read of the CA's secret is recorded, and an alarm is set up for readers that are not listed",
    "Only named roles may read the CA's secret, and those of the stack require MFA of IAM users",
    "Client certificates of the stack are short-lived, and the more they allow, the shorter",
    "The CA's lifetime is limited, and the monitor is set to warn 30 days before it expires",
    "The CA's fingerprint is pinned, and the monitor compares it",
    "The CAs' keys and those that the stack generates are as strong as ECDSA P-256 or RSA 3072",
    "Certificates of the Talos and Kubernetes APIs only have the environment's own names, and no wildcard",
    "The root CA is offline or in an HSM",
    "No secret is in version control",
    "Talosconfigs and kubeconfigs that were issued outside the stack are short-lived, and have the fewest permissions",
  ]),
  createChecklistGroup("ACC", "Access control", [
    "Talos enforces roles",
    "Each talosconfig of the stack has one role, none is an administrator's, and the backup's can only back up",
    "Pods cannot administer the host through the Talos API",
    "IAM policies of the stack name their actions, and those of pods also their resources",
    "Trust policies of the stack name who may assume a role, and under which conditions",
    "Control plane nodes and workers have separate roles that no team extends, and workers cannot read the CA's secret",
    "The stack has no IAM users and no access keys",
    "The stack binds cluster-admin only to a listed group, and no role to everybody",
    "Kubernetes roles of the stack have no wildcards, and cannot be used to gain more permissions",
    "Workloads of the stack do not use the default service account, and their tokens expire",
    "The stack has one environment, one account and its own VPC, and reads no other environment's state",
    "The cluster's buckets and secrets require TLS, and no bucket, secret, key, topic or queue admits other accounts",
    "Environments share no account, state bucket, secrets key or passphrase",
    "The account has no IAM users with access keys, and the identity provider requires MFA",
    "The stack file sets a boundary for the roles that the deploy role creates, and adds no permission that escalates",
  ]),
  createChecklistGroup("K8S", "Kubernetes", [
    "Anonymous requests are denied",
    "Only the Node and RBAC authorizers are used",
    "The admission plugins that protect the cluster are on",
    "The API only accepts current versions of TLS",
    "The audit log is kept, and records what matters without leaking secrets",
    "Secrets are encrypted in etcd",
    "Control-plane components have profiling off, and only listen on the host or for a named scraper",
    "Pod Security has a default for the whole cluster",
    "Each namespace of the stack has Pod Security labels with a version",
    "Workloads of the stack meet the restricted Pod Security Standard, except reviewed add-ons that need the host",
    "Workloads of the stack name their images by digest, from listed registries",
    "Workloads of the stack have requests and limits, and its namespaces have a quota",
    "Workloads of the stack get no Secret through environment variables",
    "The stack puts nothing into the default namespace",
    "The kubelet is hardened",
    "Kernel parameters are no weaker than Talos sets them",
    "Unused features are off",
    "The system's volumes are encrypted, with keys that are not in the configuration or derived from the node's id",
    "Workloads are isolated from the host (Talos 1.14)",
    "The installation is pinned",
    "Objects that are deployed outside the stack, by Flux, an operator or kubectl, meet the same requirements",
    "The running cluster enforces its controls, and its audit log arrives",
    "Teams' objects in the stack stay off control plane nodes, and use only their own destinations and host names",
    "Palisade's admission policies are enforced",
    "The cluster admits the stack's Kubernetes objects and their pods, and has what they need",
  ]),
  createChecklistGroup("MON", "Monitoring", [
    "Flow logs record all traffic of each VPC",
    "A trail for all regions records management and key events, and is validated and encrypted",
    "The audit bucket is private, versioned and locked",
    "Log groups are encrypted and kept long enough",
    "A forwarder on each control plane node is set up to send the API's audit log over TLS",
    "A daily check of certificates is scheduled, with an alarm 30 days before they expire",
    "Alarms for security events are set up and enabled",
    "The stack installs a runtime sensor for every node",
    "Topics and queues are encrypted and not public",
    "VPN connections and Session Manager shells are logged",
    "Functions encrypt sensitive variables, only have named callers, and use a maintained runtime",
    "Alarms reach somebody who responds, and the runtime sensor's findings arrive",
    "Each request to etcd is logged with its client",
  ]),
  createChecklistGroup("BCK", "Backup", [
    "A backup of etcd is scheduled at least once a day",
    "Snapshots have age recipients for encryption before upload, and their bucket has a customer-managed key",
    "The secrets bundle is backed up separately from etcd, with another key",
    "Backups are set up to replicate to another region, encrypted with a key there",
    "Backups are versioned, locked and kept by generation",
    "The backup's role can write but not delete",
    "A restore test is scheduled every month, with an alarm for its failure",
    "Resources that store data are protected from deletion",
    "The runbooks for a compromised CA, node and talosconfig are practised",
    "Backups succeed within your recovery point objective, and the latest one can be restored",
  ]),
  createChecklistGroup("CMP", "Compliance", [
    "The policies are mapped to the controls that your organization must meet",
    "kube-bench reports only the results that are expected on Talos",
    "AWS resources of the stack have the tags that accounting and incident response need",
    "Suppressions have a reason and an owner, and expire unless they declare an entry point public or list a chart's findings",
    "Changes are recorded: the state is in a versioned, encrypted backend, and the gate's log is kept",
    "An environment without internet access only pulls from mirrors",
    "Users' keys are in hardware, with a second factor",
    "A change of user data or of a launch template replaces the instances that have the old one",
    "Nothing undecided counts as passed",
    "Changes to running nodes are reviewed, such as those that up applies to a single control plane node",
    "No optional part is turned off without a recorded reason",
  ]),
];

export const CHECKLIST_ITEMS: readonly ChecklistItem[] = CHECKLIST.flatMap(({ items }) => items);

/** The checklist items that no environment can meet, each with the reason. */
export const UNSUPPORTED_CHECKLIST_ITEMS: Readonly<Partial<Record<ChecklistItemId, string>>> = {
  "CRT-11":
    "Talos reads the keys of the cluster's CAs from the machine configuration, so they are on control plane nodes, in Secrets Manager and in the state. Only the CA for users' Talos certificates is in KMS",
  "MON-13":
    "etcd has no audit log, so only its service log is sent. The Kubernetes audit log covers requests to the API server, but not direct access to etcd",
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
function createChecklistGroup(id: ChecklistGroupId, title: string, statements: readonly string[]): ChecklistGroup {
  const items = statements.map((statement, index) => ({
    id: `${id}-${String(index + 1).padStart(2, "0")}` as ChecklistItemId,
    statement,
  }));
  return { id, title, items };
}
