/**
 * Maps each measure of the hardening guide to the machine configuration field that implements it, for each Talos minor
 * version. The table lists only where each field is. The fields' values are read from the generated machine
 * configurations.
 */

import { getOwnProperty } from "../../config/read/schema-walk";
import type { TalosDocumentLayout } from "../../config/schema/talos-versions";
import { omitUndefined } from "../optional-properties";
import type { HARDENED_SYSCTLS } from "./host";

/**
 * The location of a field in a machine configuration. `document` is the document's kind, or "v1alpha1" for the document
 * without a kind. `name` selects one of several documents of a kind.
 */
export interface MachineConfigFieldReference {
  readonly document: string;
  readonly name?: string;
  /** The keys and list indexes that lead from the document's root to the field. */
  readonly path: readonly (string | number)[];
}

/**
 * A hardening measure that needs no field in the machine configuration, mostly because Talos applies it by itself.
 * `own` is a short text that explains this.
 */
export interface TalosBuiltInHardening {
  readonly own: string;
}

/** A measure of the hardening guide, with the machine configuration field that implements it. */
export interface HardeningMeasure {
  /** The heading of the hardening guide's section that describes the measure. */
  readonly section: string;
  readonly measure: string;
  /** The nodes whose machine configuration includes the measure: control plane nodes, or all nodes. */
  readonly role: "control-plane" | "node";
  /** The IDs of the pre-production checklist's items that the measure belongs to. */
  readonly items: readonly string[];
  readonly at: Readonly<Record<TalosDocumentLayout, MachineConfigFieldReference | TalosBuiltInHardening>>;
  /**
   * The stack file key that turns the measure on, such as "encryption.kubeSpan". While that setting is off, the
   * measure's field may be absent from the machine configuration.
   */
  readonly setting?: string;
}

type Path = MachineConfigFieldReference["path"];

function fieldAt(document: string, ...path: Path): MachineConfigFieldReference {
  return { document, path };
}

function namedFieldAt(document: string, name: string, ...path: Path): MachineConfigFieldReference {
  return { document, name, path };
}

function inEveryLayout(at: MachineConfigFieldReference | TalosBuiltInHardening): HardeningMeasure["at"] {
  return { "1.13": at, "1.14": at };
}

function apiServerField(...path: Path): MachineConfigFieldReference {
  return fieldAt("v1alpha1", "cluster", "apiServer", ...path);
}

function apiServerArgument(name: string): HardeningMeasure["at"] {
  return { "1.13": apiServerField("extraArgs", name), "1.14": fieldAt("KubeAPIServerConfig", "extraArgs", name) };
}

function kubeletField(name: string): HardeningMeasure["at"] {
  return {
    "1.13": fieldAt("v1alpha1", "machine", "kubelet", "extraConfig", name),
    "1.14": fieldAt("KubeletConfig", "config", name),
  };
}

function sysctlField(name: string): HardeningMeasure["at"] {
  return { "1.13": fieldAt("v1alpha1", "machine", "sysctls", name), "1.14": fieldAt("SysctlConfig", "params", name) };
}

function row(
  section: string,
  measure: string,
  role: HardeningMeasure["role"],
  items: readonly string[],
  at: HardeningMeasure["at"],
  setting?: string,
): HardeningMeasure {
  return { section, measure, role, items, at, ...omitUndefined({ setting }) };
}

function firewallRule(service: string): HardeningMeasure["at"] {
  return inEveryLayout(namedFieldAt("NetworkRuleConfig", service, "ingress"));
}

/**
 * The description of each kernel parameter that Palisade sets. The type makes a missing description a compile error.
 */
const KERNEL_MEASURES: Readonly<Record<keyof typeof HARDENED_SYSCTLS, string>> = {
  "kernel.kptr_restrict": "Kernel addresses are hidden",
  "kernel.dmesg_restrict": "Only root can read the kernel log",
  "net.ipv4.conf.all.send_redirects": "ICMP redirects are not sent",
  "net.ipv4.conf.default.send_redirects": "ICMP redirects are not sent (new interfaces)",
  "net.ipv4.conf.all.accept_redirects": "ICMP redirects are ignored",
  "net.ipv4.conf.default.accept_redirects": "ICMP redirects are ignored (new interfaces)",
  "net.ipv4.conf.all.secure_redirects": "ICMP redirects from gateways are ignored too",
  "net.ipv4.conf.default.secure_redirects": "ICMP redirects from gateways are ignored too (new interfaces)",
  "net.ipv6.conf.all.accept_redirects": "ICMP redirects are ignored (IPv6)",
  "net.ipv6.conf.default.accept_redirects": "ICMP redirects are ignored (IPv6, new interfaces)",
  "net.ipv4.conf.all.accept_source_route": "No source routes",
  "net.ipv4.conf.default.accept_source_route": "No source routes (new interfaces)",
  "net.ipv6.conf.all.accept_source_route": "No source routes (IPv6)",
  "net.ipv6.conf.default.accept_source_route": "No source routes (IPv6, new interfaces)",
  "net.ipv4.tcp_syncookies": "SYN cookies",
  "net.ipv4.conf.all.log_martians": "Packets with impossible addresses are logged",
  "net.ipv4.conf.default.log_martians": "Packets with impossible addresses are logged (new interfaces)",
};

const NETWORK = "Network isolation";
const CERTIFICATES = "Certificate security";
const API_SERVER = "API server hardening";
const ETCD = "etcd encryption";
const PODS = "Pod Security Standards";
const TOKENS = "Service account tokens";
const KERNEL = "Kernel parameters";
const FEATURES = "Disable unused features";
const AUDIT = "Audit logging and audit trail";
const AIR_GAP = "Air-gapped deployments";
const DISKS = "Disks";
const NODES = "Nodes";

// biome-ignore format: one row per line, as a table
export const HARDENING_MEASURES: readonly HardeningMeasure[] = [
  row(NETWORK, "Host firewall closes what the port matrix does not open", "node", ["INF-19"], inEveryLayout(fieldAt("NetworkDefaultActionConfig", "ingress"))),
  row(NETWORK, "Talos API for administrators and functions only", "node", ["INF-03", "INF-19"], firewallRule("talos-api")),
  row(NETWORK, "etcd for control plane nodes only", "control-plane", ["INF-05", "INF-19"], firewallRule("etcd")),
  row(NETWORK, "kubelet for control plane nodes only", "node", ["INF-06", "INF-19"], firewallRule("kubelet")),
  row(NETWORK, "Kubernetes API for nodes, load balancers, functions, administrators", "control-plane", ["INF-04", "INF-19"], firewallRule("kubernetes-api")),
  row(NETWORK, "trustd for nodes only", "control-plane", ["INF-07", "INF-19"], firewallRule("trustd")),
  row(NETWORK, "Cilium's health probes between nodes only", "node", ["INF-08", "INF-19"], firewallRule("cilium-health")),
  row(NETWORK, "Overlay between nodes only", "node", ["INF-08", "INF-19"], firewallRule("vxlan")),
  row(NETWORK, "Encrypted overlay between nodes only", "node", ["INF-08", "INF-19"], firewallRule("cilium-wireguard"), "encryption.wireGuard"),
  row(NETWORK, "KubeSpan's port between nodes only", "node", ["INF-08", "INF-19"], firewallRule("kubespan"), "encryption.kubeSpan"),
  row(CERTIFICATES, "API server's certificate: only the planned name", "control-plane", ["CRT-10"], { "1.13": apiServerField("certSANs"), "1.14": fieldAt("KubeAPIServerConfig", "certExtraSANs") }),
  row(CERTIFICATES, "Talos API's certificate: only the node's own addresses", "node", ["CRT-10"], inEveryLayout(fieldAt("v1alpha1", "machine", "certSANs"))),
  row(CERTIFICATES, "Lifetime of the certificate from talosctl kubeconfig", "control-plane", ["CRT-06"], inEveryLayout(fieldAt("v1alpha1", "cluster", "adminKubeconfig", "certLifetime")), "kubernetes.adminKubeconfigHours"),
  row(API_SERVER, "Anonymous requests are denied", "control-plane", ["K8S-01"], { "1.13": { own: "--anonymous-auth=false" }, "1.14": fieldAt("KubeAuthenticationConfig", "configuration", "anonymous", "enabled") }),
  row(API_SERVER, "No anonymous probes, which would be denied", "control-plane", ["K8S-01"], { "1.13": { own: "no probes" }, "1.14": fieldAt("KubeAPIServerConfig", "startupProbes") }),
  row(API_SERVER, "Authorizers: Node", "control-plane", ["K8S-02"], { "1.13": apiServerField("authorizationConfig", 0, "type"), "1.14": namedFieldAt("KubeAuthorizerConfig", "node", "type") }),
  row(API_SERVER, "Authorizers: RBAC", "control-plane", ["K8S-02"], { "1.13": apiServerField("authorizationConfig", 1, "type"), "1.14": namedFieldAt("KubeAuthorizerConfig", "rbac", "type") }),
  row(API_SERVER, "Admission: NodeRestriction", "control-plane", ["K8S-03"], inEveryLayout({ own: "--enable-admission-plugins=NodeRestriction" })),
  row(API_SERVER, "Kubelets need a certificate from the cluster's CA", "control-plane", ["K8S-04"], apiServerArgument("kubelet-certificate-authority")),
  row(API_SERVER, "TLS 1.3 or newer", "control-plane", ["K8S-04"], { "1.13": apiServerField("extraArgs", "tls-min-version"), "1.14": { own: "--tls-min-version=VersionTLS13; denied as an argument" } }),
  row(API_SERVER, "No profiling: API server, controller manager", "control-plane", ["K8S-07"], inEveryLayout({ own: "--profiling=false" })),
  row(API_SERVER, "No profiling: scheduler (its argument has no effect)", "control-plane", ["K8S-07"], { "1.13": fieldAt("v1alpha1", "cluster", "scheduler", "config", "enableProfiling"), "1.14": fieldAt("KubeSchedulerConfig", "config", "enableProfiling") }),
  row(ETCD, "Secrets are encrypted at rest (secretbox)", "control-plane", ["K8S-06"], { "1.13": fieldAt("v1alpha1", "cluster", "secretboxEncryptionSecret"), "1.14": fieldAt("KubeEtcdEncryptionConfig", "config", "resources", 0, "providers", 0, "secretbox", "keys", 0, "secret") }),
  row(ETCD, "Members advertise their planned address only", "control-plane", ["INF-05"], inEveryLayout(fieldAt("v1alpha1", "cluster", "etcd", "advertisedSubnets"))),
  row(PODS, "Enforced in namespaces without their own level", "control-plane", ["K8S-08"], { "1.13": apiServerField("admissionControl", 0, "configuration", "defaults", "enforce"), "1.14": fieldAt("KubeAdmissionControlConfig", "configuration", "defaults", "enforce") }),
  row(PODS, "Audit records and warnings", "control-plane", ["K8S-08"], { "1.13": apiServerField("admissionControl", 0, "configuration", "defaults", "audit"), "1.14": fieldAt("KubeAdmissionControlConfig", "configuration", "defaults", "audit") }),
  row(PODS, "Exempt namespaces", "control-plane", ["K8S-08"], { "1.13": apiServerField("admissionControl", 0, "configuration", "exemptions", "namespaces"), "1.14": fieldAt("KubeAdmissionControlConfig", "configuration", "exemptions", "namespaces") }),
  row(TOKENS, "Bound tokens expire when they say", "control-plane", ["ACC-10"], apiServerArgument("service-account-extend-token-expiration")),
  row(TOKENS, "No token is valid for longer than a day", "control-plane", ["ACC-10"], apiServerArgument("service-account-max-token-expiration")),
  row(TOKENS, "Audience: the API", "control-plane", ["ACC-10"], { "1.13": { own: "--api-audiences=<the API's endpoint>" }, "1.14": fieldAt("KubeServiceAccountConfig", "accepted", "audiences") }),
  row(TOKENS, "Address of the issuer's public keys", "control-plane", ["ACC-10"], apiServerArgument("service-account-jwks-uri")),
  row(TOKENS, "Issuer", "control-plane", ["ACC-10"], { "1.13": apiServerField("extraArgs", "service-account-issuer"), "1.14": fieldAt("KubeServiceAccountConfig", "issuer", "issuerURL") }),
  ...Object.entries(KERNEL_MEASURES).map(([name, measure]) => row(KERNEL, measure, "node", ["K8S-16"], sysctlField(name))),
  row(FEATURES, "Host DNS, as configured", "node", ["K8S-17"], { "1.13": fieldAt("v1alpha1", "machine", "features", "hostDNS", "enabled"), "1.14": fieldAt("ResolverConfig", "hostDNS", "enabled") }),
  row(FEATURES, "No forwarding of cluster DNS to the host", "node", ["K8S-17"], { "1.13": fieldAt("v1alpha1", "machine", "features", "hostDNS", "forwardKubeDNSToHost"), "1.14": fieldAt("ResolverConfig", "hostDNS", "forwardKubeDNSToHost") }),
  row(FEATURES, "KubePrism: each node reaches the API through a port on its own loopback", "node", ["K8S-17"], { "1.13": fieldAt("v1alpha1", "machine", "features", "kubePrism", "port"), "1.14": fieldAt("KubePrismConfig", "port") }),
  row(FEATURES, "KubeSpan, as configured: with it, no port is closed between nodes", "node", ["INF-08"], inEveryLayout(fieldAt("KubeSpanConfig", "enabled")), "encryption.kubeSpan"),
  row(FEATURES, "No CNI from Talos: Cilium is an add-on", "node", ["K8S-17"], { "1.13": fieldAt("v1alpha1", "cluster", "network", "cni", "name"), "1.14": { own: "none without KubeFlannelCNIConfig" } }),
  row(FEATURES, "No kube-proxy", "control-plane", ["K8S-17"], { "1.13": fieldAt("v1alpha1", "cluster", "proxy", "disabled"), "1.14": fieldAt("KubeProxyConfig", "enabled") }),
  row(FEATURES, "Cluster discovery, as configured", "node", ["K8S-20"], { "1.13": fieldAt("v1alpha1", "cluster", "discovery", "enabled"), "1.14": fieldAt("DiscoveryServiceConfig", "endpoint") }, "talos.discovery"),
  row(FEATURES, "No discovery through Kubernetes, whose registry is deprecated", "node", ["K8S-20"], { "1.13": fieldAt("v1alpha1", "cluster", "discovery", "registries", "kubernetes", "disabled"), "1.14": { own: "off unless it is configured" } }),
  row(FEATURES, "Nothing is installed and no disk is wiped: the AMI is the installation", "node", ["K8S-20"], inEveryLayout({ own: "no machine.install" })),
  row(FEATURES, "No workloads on control plane nodes", "control-plane", ["K8S-17"], { "1.13": fieldAt("v1alpha1", "cluster", "allowSchedulingOnControlPlanes"), "1.14": fieldAt("KubeNodeConfig", "taints", "node-role.kubernetes.io/control-plane") }),
  row(FEATURES, "No Kubernetes access to the Talos API", "control-plane", ["ACC-03"], inEveryLayout({ own: "off unless it is configured" })),
  row(FEATURES, "Roles of the Talos API", "node", ["ACC-01"], inEveryLayout({ own: "always on: nothing reads features.rbac" })),
  row(AUDIT, "Days that the audit log is kept", "control-plane", ["K8S-05"], apiServerArgument("audit-log-maxage")),
  row(AUDIT, "Files of the audit log", "control-plane", ["K8S-05"], apiServerArgument("audit-log-maxbackup")),
  row(AUDIT, "Megabytes of each file", "control-plane", ["K8S-05"], apiServerArgument("audit-log-maxsize")),
  row(AUDIT, "Audit policy, specific rules first", "control-plane", ["K8S-05"], { "1.13": apiServerField("auditPolicy", "rules"), "1.14": fieldAt("KubeAuditPolicyConfig", "configuration", "rules") }),
  row(AUDIT, "Failed handshakes with the Talos API are logged", "node", ["MON-07"], inEveryLayout(fieldAt("EnvironmentConfig", "variables", "GRPC_GO_LOG_SEVERITY_LEVEL")), "logs.talosHandshakes"),
  row(AUDIT, "Logs to the collector over TLS, which Talos does not support", "node", ["MON-05"], inEveryLayout({ own: "left to the forwarder, for logs.siem" })),
  row(AIR_GAP, "Images from mirrors only", "node", ["K8S-11"], inEveryLayout(fieldAt("RegistryMirrorConfig", "skipFallback")), "registryMirrors"),
  row(AIR_GAP, "Additional trusted roots", "node", [], inEveryLayout(fieldAt("TrustedRootsConfig")), "talos.trustedRoots"),
  row(AIR_GAP, "Image signatures", "node", ["K8S-11"], inEveryLayout(fieldAt("ImageVerificationConfig", "rules")), "talos.imageVerification"),
  row(DISKS, "STATE is encrypted (LUKS2)", "node", ["K8S-18"], inEveryLayout(namedFieldAt("VolumeConfig", "STATE", "encryption", "provider"))),
  row(DISKS, "EPHEMERAL is encrypted (LUKS2)", "node", ["K8S-18"], inEveryLayout(namedFieldAt("VolumeConfig", "EPHEMERAL", "encryption", "provider"))),
  row(DISKS, "EPHEMERAL opens only beside its own STATE", "node", ["K8S-18"], inEveryLayout(namedFieldAt("VolumeConfig", "EPHEMERAL", "encryption", "keys", 0, "lockToState"))),
  row(DISKS, "EPHEMERAL has no devices and no set-user-id programs", "node", ["K8S-18"], { "1.13": { own: "mounted nosuid, nodev" }, "1.14": namedFieldAt("VolumeConfig", "EPHEMERAL", "mount", "secure") }),
  row(DISKS, "Project quotas on EPHEMERAL", "node", [], inEveryLayout(fieldAt("v1alpha1", "machine", "features", "diskQuotaSupport"))),
  row(NODES, "kubelet: seccomp profile for every container", "node", ["K8S-15"], { "1.13": fieldAt("v1alpha1", "machine", "kubelet", "defaultRuntimeSeccompProfileEnabled"), "1.14": fieldAt("KubeletConfig", "defaultRuntimeSeccompProfileEnabled") }),
  row(NODES, "kubelet: no pods from files on the node", "node", ["K8S-15"], { "1.13": fieldAt("v1alpha1", "machine", "kubelet", "disableManifestsDirectory"), "1.14": { own: "always" } }),
  row(NODES, "kubelet: serving certificate from the cluster's CA", "node", ["K8S-15"], kubeletField("serverTLSBootstrap")),
  row(NODES, "kubelet: limit on processes per pod", "node", ["K8S-15"], kubeletField("podPidsLimit")),
  row(NODES, "kubelet: only the node's VPC address", "node", [], { "1.13": fieldAt("v1alpha1", "machine", "kubelet", "nodeIP", "validSubnets"), "1.14": fieldAt("KubeNodeConfig", "nodeIP", "validSubnets") }),
  row(NODES, "kubelet: no anonymous access, RBAC, TLS 1.3", "node", ["K8S-15"], inEveryLayout({ own: "forced or set by Talos" })),
  row(NODES, "Workloads in a sandbox of their own", "node", ["K8S-19"], { "1.13": { own: "not before 1.14" }, "1.14": fieldAt("SecurityProfileConfig", "workloadIsolation") }),
  row(NODES, "AWS cloud controller initializes nodes", "node", [], inEveryLayout(fieldAt("v1alpha1", "cluster", "externalCloudProvider", "enabled"))),
  row(NODES, "Time from Amazon's link-local time service", "node", ["MON-05"], inEveryLayout(fieldAt("TimeSyncConfig", "ntp", "servers"))),
];

/** Returns the value of a field in a machine configuration's documents, or undefined if they don't have the field. */
export function readMachineConfigField(
  documents: readonly object[],
  { document, name, path }: MachineConfigFieldReference,
): unknown {
  const found = documents.find((candidate) => {
    const { kind, name: own } = candidate as { readonly kind?: string; readonly name?: string };
    return (kind ?? "v1alpha1") === document && (name === undefined || own === name);
  });
  return path.reduce<unknown>(getOwnProperty, found);
}

/** Formats a field's location for users, such as "KubeAPIServerConfig extraArgs.audit-log-maxage". */
export function formatMachineConfigFieldReference({ document, name, path }: MachineConfigFieldReference): string {
  const field = path.map((part) => (typeof part === "number" ? `[${part}]` : `.${part}`)).join("");
  return `${document}${name === undefined ? "" : ` ${name}`} ${field.replace(/^\./, "")}`.trimEnd();
}
