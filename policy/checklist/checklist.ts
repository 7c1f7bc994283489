/**
 * The pre-production checklist: 97 items in seven groups. Ids never change and are never removed. Rules (policy/catalogue.ts) decide most items. The others need
 * evidence that isn't in a stack (policy/checklist/evidence.ts).
 */
import type { RuleFacts } from "../rule";

export type ItemId = RuleFacts["id"];
export type GroupId = ItemId extends `${infer Group}-${number}` ? Group : never;

export interface ChecklistItem {
  readonly id: ItemId;
  readonly statement: string;
}

export interface ChecklistGroup {
  readonly id: GroupId;
  readonly title: string;
  readonly items: readonly ChecklistItem[];
}

export const CHECKLIST: readonly ChecklistGroup[] = [
  group("INF", "Infrastructure", [
    "Nodes are in private subnets, without a public address on any path",
    "Control plane nodes, workers, administration and load balancers have separate subnets and security groups",
    "Only administrators can reach the Talos API (50000/tcp)",
    "Only the cluster, administrators and listed networks can reach the Kubernetes API (6443/tcp)",
    "Only control plane nodes can reach etcd (2379-2380/tcp)",
    "Only control plane nodes and a named scraper can reach the kubelet (10250/tcp)",
    "Only nodes of the cluster can reach trustd (50001/tcp)",
    "Cilium's and KubeSpan's ports are only open between nodes, and KubeSpan's only if it is on",
    "No rule allows every port or protocol from outside its own group",
    "Outgoing traffic is limited to listed addresses and ports",
    "Every security group and every rule has a description",
    "The default security group of a VPC allows no traffic",
    "The API's load balancer is internal or only open to listed clients, and has no listener for etcd or Talos",
    "The API's load balancer is protected from deletion and spans zones",
    "Access is only by VPN or bastion, which needs a certificate or sign-on, is logged, and leads only where it must",
    "IMDS requires a session token (IMDSv2), and only answers the instance itself",
    "Every volume is encrypted with a key of the environment",
    "Keys rotate, their policies name who may use them, and deleting one takes 30 days",
    "The host firewall blocks by default and agrees with the security groups",
    "Each Kubernetes namespace denies traffic by default, and lists what it allows",
    "Nodes reach AWS services through endpoints with policies",
    "Nodes are never changed in place: they have no SSH key, no agent and a pinned image",
    "Nothing is exposed to the internet, except the load balancers that the stack file makes public",
    "Every resource that stores data is encrypted at rest",
  ]),
  group("CRT", "Certificates", [
    "No private key is in plain text in an input, an output, user data or a document",
    "Secrets are encrypted with a key of the environment, and the secrets bundle with age as well",
    "Each environment has its own CA, key, secret and bucket",
    "Each use of the CA's key is recorded, and use by anyone but its role raises an alarm",
    "Only named roles may read the CA's secret, and users need multi-factor authentication",
    "Certificates of users and workloads are short-lived, and the more they allow, the shorter",
    "The CA's lifetime is limited, and an alarm is raised 30 days before it expires",
    "The CA's fingerprint is pinned, and the monitor compares it",
    "Every private key is as strong as ECDSA P-256 or RSA 3072",
    "Certificates only have the environment's own names, and no wildcard",
    "The root CA is offline or in an HSM",
    "No secret is in version control",
  ]),
  group("ACC", "Access control", [
    "Talos enforces roles",
    "Each talosconfig has one role, with the fewest permissions for its task",
    "Pods cannot administer the host through the Talos API",
    "IAM policies list their permissions: no wildcard for a service, no administrator",
    "Trust policies name who may assume a role, and under which conditions",
    "Control plane nodes and workers have different roles, and workers cannot read the CA's secret",
    "There are no IAM users and no access keys",
    "cluster-admin is only bound to a listed group, and never to everybody",
    "Kubernetes roles have no wildcards, and cannot be used to gain more permissions",
    "The default service account is not used, and tokens are bound and short-lived",
    "Environments share no account, network, state or passphrase",
    "Policies of buckets, secrets and keys reject unencrypted connections and other accounts",
  ]),
  group("K8S", "Kubernetes", [
    "Anonymous requests are denied",
    "Only the Node and RBAC authorizers are used",
    "The admission plugins that protect the cluster are on",
    "The API only accepts current versions of TLS",
    "The audit log is kept, and records what matters without leaking secrets",
    "Secrets are encrypted in etcd",
    "Control-plane components have profiling off, and only listen on the host",
    "Pod Security has a default for the whole cluster",
    "Each namespace has Pod Security labels with a version",
    "Workloads meet the restricted Pod Security Standard",
    "Images are named by digest and come from listed registries",
    "Workloads have requests and limits, and namespaces have a quota",
    "Workloads get secrets as files or from a store, not in environment variables",
    "Nothing runs in the default namespace",
    "The kubelet is hardened",
    "Kernel parameters are no weaker than Talos sets them",
    "Unused features are off",
    "The system's volumes are encrypted, with keys that are not on the node",
    "Workloads are isolated from the host (Talos 1.14)",
    "The installation is pinned",
  ]),
  group("MON", "Monitoring", [
    "Flow logs record all traffic of each VPC",
    "A trail for all regions records management and key events, and is validated and encrypted",
    "The audit bucket is private, versioned and locked",
    "Log groups are encrypted and kept long enough",
    "The API's audit log is sent to a collector over TLS",
    "Certificates are checked daily, with an alarm 30 days before they expire",
    "Security events raise alarms",
    "A runtime sensor is on every node",
    "Topics and queues are encrypted and not public",
    "The VPN's connections are logged",
    "Functions are encrypted, only have named callers, and use a maintained runtime",
  ]),
  group("BCK", "Backup", [
    "etcd is backed up on a schedule that meets the recovery point objective",
    "Snapshots are encrypted before they leave the node, and again in their bucket",
    "The secrets bundle is backed up separately from etcd, with another key",
    "Backups have a replica in another region, encrypted with a key there",
    "Backups are versioned, locked and kept by generation",
    "The backup's role can write but not delete",
    "Restoring is tested on a schedule, and a failure raises an alarm",
    "Resources that store data are protected from deletion",
    "The runbooks for a compromised CA, node and talosconfig are practised",
  ]),
  group("CMP", "Compliance", [
    "Each rule has references with versions",
    "The expected results of kube-bench on Talos are known, with reasons",
    "Every resource has the tags that accounting and incident response need",
    "Suppressions have a reason and an owner, and expire unless they declare an entry point public",
    "Changes are recorded: the state is in a versioned, encrypted backend, and the gate's log is kept",
    "An environment without internet access only pulls from mirrors",
    "Users' keys are in hardware, with a second factor",
    "Nodes are replaced, never edited",
    "Nothing undecided counts as passed",
  ]),
];

export const CHECKLIST_ITEMS: readonly ChecklistItem[] = CHECKLIST.flatMap(({ items }) => items);

/** An item's number is its position. So a new item must come last in its group. */
function group(id: GroupId, title: string, statements: readonly string[]): ChecklistGroup {
  const items = statements.map((statement, place) => ({
    id: `${id}-${String(place + 1).padStart(2, "0")}` as ItemId,
    statement,
  }));
  return { id, title, items };
}
