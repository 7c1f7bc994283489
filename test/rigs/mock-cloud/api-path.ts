/** The AWS resources without which a client can't reach the Kubernetes API. The simulated Kubernetes provider then fails each read, as the real one does. */
import type { Cloud } from "./cloud";
import { UNREACHABLE_CLUSTER_ERROR } from "./provider-errors";

const API_PATH =
  /ApiLoadBalancer\$aws:lb\/(?:loadBalancer|listener):|Dns\$aws:route53\/|IngressRule::security-groups-control-plane-ingress-.*load-balancer/;

/** Throws if somebody has deleted one of them, which the journal doesn't record. */
export function requireApiPath(cloud: Cloud): true {
  const last = new Map(cloud.journal().map(({ urn, operation }) => [urn, operation]));
  const existing = new Set(cloud.resources.map(({ urn }) => urn));
  if ([...last].some(([urn, operation]) => API_PATH.test(urn) && operation !== "delete" && !existing.has(urn)))
    throw new Error(UNREACHABLE_CLUSTER_ERROR);
  return true;
}
