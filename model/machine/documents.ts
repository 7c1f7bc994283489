/**
 * Assembles all documents of a node's machine configuration, in the order in which they are written. This file chooses
 * between the document layouts of Talos 1.13 and 1.14.
 */
import { partOf } from "../../config/read/schema-walk";
import type { SecretsBundle } from "../../pki/bundle";
import { renderDocuments, sortBy } from "../user-data";
import { document } from "./document";
import { hostDns, hostname, kubeSpan, SYSCTLS, timeSync, volumes } from "./host";
import { clusterDocuments, controlPlaneDocuments, controlPlaneSecrets, nodeDocuments } from "./kubernetes-documents";
import { apiHosts, discoveryIdentity, discoveryService } from "./network";
import type { ClusterPlan, MachineNodePlan } from "./plan";
import { imageVerification, registryMirrors, renderLogins, trustedRoots } from "./registries";
import { applySteps } from "./strategic-merge";
import { v1alpha1Of113, v1alpha1Of114 } from "./v1alpha1";

/**
 * Returns all documents of a node's machine configuration, with its patches applied. The same plan and secrets always
 * give the same documents. A worker's documents contain no private key.
 */
export function machineDocuments(
  cluster: ClusterPlan,
  node: MachineNodePlan,
  secrets: SecretsBundle,
): readonly object[] {
  const base = createBaseDocuments(cluster, node, secrets);
  if (node.patches === undefined) return base;
  const patched = applySteps(base, node.patches, cluster.contract);
  // The documents that patches add are sorted by kind, so that reordering patches replaces no node. The order of
  // documents matters only within a kind.
  const getKind = (document: object): string => String(partOf(document, "kind"));
  const getId = (document: object): string => `${getKind(document)} ${partOf(document, "name")}`;
  const own = new Set(base.map(getId));
  const firstAdded = patched.findIndex((document) => !own.has(getId(document)));
  if (firstAdded < 0) return patched;
  return [...patched.slice(0, firstAdded), ...sortBy(patched.slice(firstAdded), getKind)];
}

/** Returns the documents of a node's machine configuration before its patches are applied. */
export function createBaseDocuments(
  cluster: ClusterPlan,
  node: MachineNodePlan,
  secrets: SecretsBundle,
): readonly object[] {
  return [
    ...(cluster.contract === "1.13" ? [v1alpha1Of113(cluster, node, secrets)] : of114(cluster, node, secrets)),
    ...cluster.firewall[node.role],
    ...(node.role === "control-plane" ? apiHosts(cluster) : []),
    ...hostDocuments(cluster),
  ];
}

/** Returns a node's complete machine configuration as one multi-document YAML text. */
export function renderMachineConfig(cluster: ClusterPlan, node: MachineNodePlan, secrets: SecretsBundle): string {
  return renderDocuments(machineDocuments(cluster, node, secrets));
}

function of114(cluster: ClusterPlan, node: MachineNodePlan, secrets: SecretsBundle): readonly object[] {
  const controlPlane = node.role === "control-plane";
  return [
    v1alpha1Of114(cluster, node, secrets),
    discoveryIdentity(secrets),
    ...nodeDocuments(cluster, node, secrets),
    ...(controlPlane ? controlPlaneSecrets(cluster, secrets) : []),
    ...sharedOf114(cluster),
    ...(controlPlane ? sharedByControlPlanes(cluster) : []),
  ];
}

/**
 * Caches a builder's result for each cluster, so that the documents that all nodes share are created only once.
 * `renderDocuments` then also serializes them only once.
 */
function once(build: (cluster: ClusterPlan) => readonly object[]): (cluster: ClusterPlan) => readonly object[] {
  const made = new WeakMap<ClusterPlan, readonly object[]>();
  return (cluster) => {
    const before = made.get(cluster);
    if (before !== undefined) return before;
    const documents = build(cluster);
    made.set(cluster, documents);
    return documents;
  };
}

const sharedOf114 = once((cluster) => [
  ...discoveryService(cluster),
  document("ResolverConfig", { hostDNS: hostDns(cluster) }),
  document("SysctlConfig", { params: SYSCTLS }),
  document("SecurityProfileConfig", { workloadIsolation: true }),
  document("FilesystemTrimConfig", { interval: "168h0m0s" }),
  ...clusterDocuments(cluster),
]);

const sharedByControlPlanes = once(controlPlaneDocuments);

const hostDocuments = once((cluster) => [
  hostname(),
  timeSync(),
  ...kubeSpan(cluster),
  ...volumes(cluster),
  ...registryMirrors(cluster),
  ...renderLogins(cluster),
  ...trustedRoots(cluster),
  ...imageVerification(cluster),
]);
