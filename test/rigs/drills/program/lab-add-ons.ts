/** Stack transformations that keep `up` from waiting for add-ons that the lab cannot run. */
import type { ResourceTransformation } from "@pulumi/pulumi";

/** The API server gets this Deployment, but the lab has no image for its pods. */
const NOT_RUNNABLE = "kubelet-csr-approver";

/** For a lab without real add-ons. */
export const skipAllPods: ResourceTransformation = ({ type, props, opts }) => {
  if (!type.startsWith("kubernetes:apps/")) return undefined;
  const annotations = { ...props["metadata"]?.annotations, "pulumi.com/skipAwait": "true" };
  return { props: { ...props, metadata: { ...props["metadata"], annotations } }, opts };
};

/** For a lab with real add-ons and workloads. */
export const skipMissingPrograms: ResourceTransformation = (resource) => {
  const { type, props, opts } = resource;
  // The chart's only hook runs the flux command, whose Go module lacks the manifests that it embeds.
  if (type.endsWith(":Release") && props["name"] === "flux")
    return { props: { ...props, disableWebhooks: true }, opts };
  return props["metadata"]?.name === NOT_RUNNABLE ? skipAllPods(resource) : undefined;
};

/** Starts no pod of a Deployment without an image, so that `up` finds the add-ons ready instead of waiting for it. */
export const omitMissingPods: ResourceTransformation = ({ type, props, opts }) =>
  type.endsWith(":Deployment") && props["metadata"]?.name === NOT_RUNNABLE
    ? { props: { ...props, spec: { ...props["spec"], replicas: 0 } }, opts }
    : undefined;
