/** Builds the machine configuration documents with which nodes find the Kubernetes API and each other. */
import type { SecretsBundle } from "../../pki/bundle";
import { createTalosDocument } from "./document";
import type { ClusterPlan } from "./plan";

/** The port of KubePrism, Talos' local load balancer for the Kubernetes API, on each node's loopback interface. */
export const KUBE_PRISM_PORT = 7445;

/** The URL of the Talos discovery service, through which nodes find each other. The service sees only ciphertext. */
export const DISCOVERY_SERVICE_URL = "https://discovery.talos.dev";

/**
 * Returns the static host entries that resolve the Kubernetes API's name to the control plane nodes, for use on those
 * nodes. A joining etcd member finds the other members by this name, and has no other way without the discovery
 * service. DNS would return the load balancer, which control plane nodes can't reach.
 */
export function buildApiStaticHostDocuments({ apiName, controlPlanes }: ClusterPlan): readonly object[] {
  return controlPlanes.map((address) =>
    createTalosDocument("StaticHostConfig", { name: address, hostnames: [apiName] }),
  );
}

/** Returns the document that turns the discovery service on in Talos 1.14, or no document if discovery is off. */
export function buildDiscoveryServiceDocuments({ discovery }: ClusterPlan): readonly object[] {
  return discovery === "service"
    ? [createTalosDocument("DiscoveryServiceConfig", { name: "default", endpoint: `${DISCOVERY_SERVICE_URL}/` })]
    : [];
}

/** Returns the document with the cluster's ID and secret for node discovery. */
export function buildDiscoveryIdentityDocument({ cluster }: SecretsBundle): object {
  return createTalosDocument("DiscoveryIdentityConfig", { clusterID: cluster.id, clusterSecret: cluster.secret });
}
