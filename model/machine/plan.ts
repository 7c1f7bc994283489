/**
 * Plans the inputs of the Talos machine configurations: plain data from the stack file and the network plan, without
 * secrets.
 */

import type { MetricsScrapeTarget } from "../../config/schema/applications-schema";
import type { KeyRotationSettings } from "../../config/schema/keys-schema";
import type { StackConfig } from "../../config/schema/schema";
import { getTalosVersion, type TalosVersionContract } from "../../config/schema/talos-versions";
import { TALOS_KUBECONFIG_HOURS } from "../../config/schema/version-schema";
import type { TalosPatchOperation } from "../../config/talos/patch-reader";
import { getPoolNodeLabels } from "../applications";
import { getPhysicalName } from "../names";
import { planDns } from "../network/dns";
import { type HostFirewallPlan, planHostFirewall } from "../network/host-firewall";
import type { NetworkPlan } from "../network/network";
import type { NetworkFlow } from "../network/ports";
import { planControlPlane } from "../nodes";
import { omitUndefined } from "../optional-properties";
import { getTokenIssuerUrl } from "../token-issuer";
import { sortBy } from "../user-data";
import { planRegistryAccess, type RegistrySettings } from "./registries";

/** The cluster-wide settings from which every node's machine configuration is built. */
export interface ClusterWideMachineSettings extends RegistrySettings {
  readonly contract: TalosVersionContract;
  readonly environment: string;
  /** The cluster's name: "palisade-<environment>". */
  readonly name: string;
  /**
   * The DNS name of the Kubernetes API. It is the only name that Palisade adds to the API server's certificate. Talos
   * adds its own names too.
   */
  readonly apiName: string;
  /** The HTTPS URL of the Kubernetes API, which is also the audience of the tokens that the API accepts. */
  readonly endpoint: string;
  /** The HTTPS URL that service account tokens name as their issuer. */
  readonly issuer: string;
  /** The Kubernetes version, without a leading "v". */
  readonly kubernetes: string;
  readonly podCidr: string;
  readonly serviceCidr: string;
  readonly vpcCidr: string;
  readonly discovery: "service" | "off";
  /** The IP addresses of all planned control plane nodes, in the order of their identities. */
  readonly controlPlanes: readonly string[];
  readonly hostDns: boolean;
  readonly kubeSpan: boolean;
  readonly diskKey: "node-id" | "tpm";
  /**
   * The stack file's `keys` setting, which controls the rotation and renewal of the cluster's keys. It is undefined if
   * that setting is missing or empty.
   */
  readonly keys?: KeyRotationSettings;
  /** The OIDC settings for single sign-on. If they are undefined, users authenticate with client certificates. */
  readonly singleSignOn?: StackConfig["access"]["singleSignOn"];
  /** The lifetime of the certificate from `talosctl kubeconfig`, from `kubernetes.adminKubeconfigHours`. */
  readonly adminKubeconfigHours?: number;
  /** True if the audit log has the content of users' writes, from `logs.auditWrites`. */
  readonly auditWrites?: true;
  /** True if the Talos API logs failed TLS handshakes, from `logs.talosHandshakes`. */
  readonly talosHandshakes?: true;
  /** The components whose metrics the scraper reads, from `applications.scraper.components`. */
  readonly scrapedComponents?: readonly MetricsScrapeTarget[];
  /** The host firewall documents for each node role, generated from the entire port matrix. */
  readonly firewall: HostFirewallPlan;
}

interface NodePlan {
  /** The name that identifies the machine configuration everywhere: "control-plane-<identity>" or "worker-<pool>". */
  readonly name: string;
  /**
   * The individual merges and deletions that the node's Talos patches consist of, in the order in which they are
   * applied. It is undefined if the node has no patches.
   */
  readonly patches?: readonly TalosPatchOperation[];
}

/** The settings that are specific to the machine configuration of one control plane node. */
export interface ControlPlaneMachinePlan extends NodePlan {
  readonly role: "control-plane";
  readonly identity: string;
  /** The node's fixed IPv4 address, which identifies its kubelet and its etcd member. */
  readonly address: string;
  /** The size limit of etcd's database. If it is undefined, etcd's default applies. */
  readonly etcdQuotaBytes?: number;
}

/** The settings that are specific to the machine configuration of one worker pool. */
export interface WorkerMachinePlan extends NodePlan {
  readonly role: "worker";
  readonly pool: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly taints: readonly { readonly key: string; readonly value: string; readonly effect: string }[];
}

export type ControlPlaneOrWorkerMachinePlan = ControlPlaneMachinePlan | WorkerMachinePlan;

/** The inputs of all machine configurations of a cluster. */
export interface MachinePlan {
  readonly cluster: ClusterWideMachineSettings;
  /** One entry for each control plane node, because each machine configuration contains its node's own address. */
  readonly controlPlanes: readonly ControlPlaneMachinePlan[];
  /** One entry for each worker pool, because an Auto Scaling group gives all its nodes the same configuration. */
  readonly workers: readonly WorkerMachinePlan[];
}

/** Plans the inputs of the machine configuration of each control plane node and each worker pool. */
export function planMachines(config: StackConfig, network: NetworkPlan, flows: readonly NetworkFlow[]): MachinePlan {
  const { nodes } = planControlPlane(config, network);
  const { etcdQuotaGiB } = config.controlPlane;
  return {
    cluster: {
      ...planCluster(config),
      controlPlanes: nodes.map(({ address }) => address),
      firewall: planHostFirewall(config, network, flows),
    },
    controlPlanes: nodes.map(({ identity, address }) => ({
      role: "control-plane",
      name: `control-plane-${identity}`,
      identity,
      address,
      ...(etcdQuotaGiB === undefined ? {} : { etcdQuotaBytes: etcdQuotaGiB * 2 ** 30 }),
      ...planPatches(config.patches?.controlPlane),
    })),
    workers: config.workers.map((pool, index) => ({
      role: "worker",
      name: `worker-${pool.name}`,
      pool: pool.name,
      labels: getPoolNodeLabels(config, pool),
      taints: sortBy(pool.taints, ({ key, effect }) => `${key}:${effect}`),
      ...planPatches(config.patches?.pools[index]),
    })),
  };
}

function planPatches(patches: readonly TalosPatchOperation[] = []): Pick<NodePlan, "patches"> {
  return patches.length === 0 ? {} : { patches };
}

/** Returns the cluster's name and the URL of its Kubernetes API. */
export function getClusterNameAndEndpoint(config: StackConfig): Pick<ClusterWideMachineSettings, "name" | "endpoint"> {
  const { apiName, apiPort } = planDns(config);
  return { name: getPhysicalName(config), endpoint: `https://${apiName}:${apiPort}` };
}

function planCluster(config: StackConfig): Omit<ClusterWideMachineSettings, "controlPlanes" | "firewall"> {
  const { network, talos, encryption } = config;
  const hours = config.kubernetes.adminKubeconfigHours;
  const { name, endpoint } = getClusterNameAndEndpoint(config);
  return {
    contract: getTalosVersion(talos.version).contract,
    environment: config.environment,
    name,
    apiName: planDns(config).apiName,
    endpoint,
    issuer: getTokenIssuerUrl(config),
    kubernetes: config.kubernetes.version,
    podCidr: network.podCidr,
    serviceCidr: network.serviceCidr,
    vpcCidr: network.vpcCidr,
    discovery: getDiscoveryMode(config),
    hostDns: talos.hostDns,
    kubeSpan: encryption.kubeSpan,
    diskKey: encryption.diskKey,
    // Mirrors and trusted roots are sorted, because their order has no meaning, and reordering them in the stack file
    // must not replace nodes.
    mirrors: sortBy(config.registryMirrors, ({ registry }) => registry).map(({ registry, endpoint }) => ({
      registry,
      endpoint,
    })),
    ...planRegistryAccess(config),
    trustedRoots: sortBy(talos.trustedRoots, ({ name }) => name),
    imageVerification: talos.imageVerification,
    ...omitUndefined({
      keys: Object.keys(config.keys ?? {}).length === 0 ? undefined : config.keys,
      singleSignOn: config.access.singleSignOn,
      adminKubeconfigHours: hours === TALOS_KUBECONFIG_HOURS ? undefined : hours,
      auditWrites: config.logs.auditWrites || undefined,
      talosHandshakes: config.logs.talosHandshakes || undefined,
      scrapedComponents: config.applications.scraper?.components,
    }),
  };
}

/** Returns `talos.discovery`, which defaults to "off" in an isolated network and to "service" otherwise. */
export function getDiscoveryMode({
  network,
  talos,
}: Pick<StackConfig, "network" | "talos">): ClusterWideMachineSettings["discovery"] {
  return talos.discovery ?? (network.mode === "isolated" ? "off" : "service");
}

/**
 * Returns a cache key for a node's machine configuration: nodes with the same key have the same configuration. For a
 * worker pool, the key consists of its labels, taints and patches, because pools differ in nothing else.
 */
export function getMachineConfigCacheKey(node: ControlPlaneOrWorkerMachinePlan): string {
  return node.role === "worker" ? JSON.stringify([node.labels, node.taints, node.patches]) : node.name;
}

/** Returns the plans of all control plane nodes, followed by those of all worker pools. */
export function listAllMachinePlans({
  controlPlanes,
  workers,
}: MachinePlan): readonly ControlPlaneOrWorkerMachinePlan[] {
  return [...controlPlanes, ...workers];
}
