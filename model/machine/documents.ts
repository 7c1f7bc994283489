/**
 * Assembles all documents of a node's machine configuration, in the order in which they are written. This file chooses
 * between the document layouts of Talos 1.13 and 1.14.
 */
import { getOwnProperty } from "../../config/read/schema-walk";
import { getTalosVersion } from "../../config/schema/talos-versions";
import type { SecretsBundle } from "../../pki/bundle";
import { renderYamlDocuments, sortBy } from "../user-data";
import { createTalosDocument } from "./document";
import { buildHandshakeLogDocuments } from "./handshake-log";
import {
  buildHostDnsSettings,
  buildHostnameDocument,
  buildKubeSpanDocuments,
  buildTimeSyncDocument,
  buildVolumeEncryptionDocuments,
  HARDENED_SYSCTLS,
} from "./host";
import {
  buildClusterWideDocuments,
  buildControlPlaneDocuments,
  buildControlPlaneSecretDocuments,
  buildPerNodeDocuments,
} from "./kubernetes-documents";
import { buildApiStaticHostDocuments, buildDiscoveryIdentityDocument, buildDiscoveryServiceDocuments } from "./network";
import type { ClusterWideMachineSettings, ControlPlaneOrWorkerMachinePlan } from "./plan";
import {
  buildImageVerificationDocuments,
  buildRegistryAuthDocuments,
  buildRegistryMirrorDocuments,
  buildTrustedRootsDocuments,
} from "./registries";
import { applyPatchOperations } from "./strategic-merge";
import { buildMainDocumentForTalos113, buildMainDocumentForTalos114 } from "./v1alpha1";

/**
 * Returns all documents of a node's machine configuration, with its patches applied. The same plan and secrets always
 * give the same documents. A worker's documents contain none of the secrets bundle's private keys.
 */
export function buildMachineConfigDocuments(
  cluster: ClusterWideMachineSettings,
  node: ControlPlaneOrWorkerMachinePlan,
  secrets: SecretsBundle,
): readonly object[] {
  const base = buildUnpatchedDocuments(cluster, node, secrets);
  if (node.patches === undefined) return base;
  const patched = applyPatchOperations(base, node.patches, cluster.contract);
  // The documents that patches add are sorted by kind. Reordering the patches would otherwise change the machine
  // configuration, which replaces nodes. Sorting is safe, because order matters only among documents of the same kind.
  const getKind = (document: object): string => String(getOwnProperty(document, "kind"));
  const getId = (document: object): string => `${getKind(document)} ${getOwnProperty(document, "name")}`;
  const own = new Set(base.map(getId));
  const firstAdded = patched.findIndex((document) => !own.has(getId(document)));
  if (firstAdded < 0) return patched;
  return [...patched.slice(0, firstAdded), ...sortBy(patched.slice(firstAdded), getKind)];
}

/** Returns the documents of a node's machine configuration before its patches are applied. */
export function buildUnpatchedDocuments(
  cluster: ClusterWideMachineSettings,
  node: ControlPlaneOrWorkerMachinePlan,
  secrets: SecretsBundle,
): readonly object[] {
  return [
    ...(getTalosVersion(cluster.contract).layout === "1.13"
      ? [buildMainDocumentForTalos113(cluster, node, secrets)]
      : buildTalos114Documents(cluster, node, secrets)),
    ...cluster.firewall[node.role],
    ...(node.role === "control-plane" ? buildApiStaticHostDocuments(cluster) : []),
    ...getHostDocuments(cluster),
  ];
}

/** Returns a node's complete machine configuration as one multi-document YAML text. */
export function renderMachineConfig(
  cluster: ClusterWideMachineSettings,
  node: ControlPlaneOrWorkerMachinePlan,
  secrets: SecretsBundle,
): string {
  return renderYamlDocuments(buildMachineConfigDocuments(cluster, node, secrets));
}

function buildTalos114Documents(
  cluster: ClusterWideMachineSettings,
  node: ControlPlaneOrWorkerMachinePlan,
  secrets: SecretsBundle,
): readonly object[] {
  const controlPlane = node.role === "control-plane";
  return [
    buildMainDocumentForTalos114(cluster, node, secrets),
    buildDiscoveryIdentityDocument(secrets),
    ...buildPerNodeDocuments(cluster, node, secrets),
    ...(controlPlane ? buildControlPlaneSecretDocuments(cluster, secrets) : []),
    ...getSharedTalos114Documents(cluster),
    ...(controlPlane ? getSharedControlPlaneDocuments(cluster) : []),
  ];
}

/**
 * Caches a builder's result for each cluster, so that the documents that all nodes share are created only once.
 * `renderYamlDocuments` then also serializes them only once.
 */
function cachePerCluster(
  build: (cluster: ClusterWideMachineSettings) => readonly object[],
): (cluster: ClusterWideMachineSettings) => readonly object[] {
  const cache = new WeakMap<ClusterWideMachineSettings, readonly object[]>();
  return (cluster) => {
    const cached = cache.get(cluster);
    if (cached !== undefined) return cached;
    const documents = build(cluster);
    cache.set(cluster, documents);
    return documents;
  };
}

const getSharedTalos114Documents = cachePerCluster((cluster) => [
  ...buildDiscoveryServiceDocuments(cluster),
  createTalosDocument("ResolverConfig", { hostDNS: buildHostDnsSettings(cluster) }),
  createTalosDocument("SysctlConfig", { params: HARDENED_SYSCTLS }),
  createTalosDocument("SecurityProfileConfig", { workloadIsolation: true }),
  createTalosDocument("FilesystemTrimConfig", { interval: "168h0m0s" }),
  ...buildClusterWideDocuments(cluster),
]);

const getSharedControlPlaneDocuments = cachePerCluster(buildControlPlaneDocuments);

const getHostDocuments = cachePerCluster((cluster) => [
  buildHostnameDocument(),
  buildTimeSyncDocument(),
  ...buildHandshakeLogDocuments(cluster),
  ...buildKubeSpanDocuments(cluster),
  ...buildVolumeEncryptionDocuments(cluster),
  ...buildRegistryMirrorDocuments(cluster),
  ...buildRegistryAuthDocuments(cluster),
  ...buildTrustedRootsDocuments(cluster),
  ...buildImageVerificationDocuments(cluster),
]);
