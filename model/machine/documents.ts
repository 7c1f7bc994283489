/** All documents of one node, in the order in which they're written. Only this file chooses the form by contract. */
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

/** Pure: the same plan and secrets give the same documents. Those of a worker contain no private key. */
export function machineDocuments(
  cluster: ClusterPlan,
  node: MachineNodePlan,
  secrets: SecretsBundle,
): readonly object[] {
  const base = createBaseDocuments(cluster, node, secrets);
  if (node.patches === undefined) return base;
  const patched = applySteps(base, node.patches, cluster.contract);
  // Order matters only within a kind. Sorting the added documents keeps reordered patches from replacing nodes.
  const getKind = (document: object): string => String(partOf(document, "kind"));
  const getId = (document: object): string => `${getKind(document)} ${partOf(document, "name")}`;
  const own = new Set(base.map(getId));
  const firstAdded = patched.findIndex((document) => !own.has(getId(document)));
  return firstAdded < 0 ? patched : [...patched.slice(0, firstAdded), ...sortBy(patched.slice(firstAdded), getKind)];
}

/** The documents before the node's patches. */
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

/** The documents as one YAML text. */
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

/** Creates the documents that all nodes of a cluster share only once. Their text is then also written only once (renderDocuments). */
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
