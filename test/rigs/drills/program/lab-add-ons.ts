/** Stack transformations that keep `up` from waiting for add-ons that the lab cannot run. */
import type { ResourceTransformation } from "@pulumi/pulumi";

/** The API server gets these objects, but the lab has no image for their pods. */
const NOT_RUNNABLE = ["kubelet-csr-approver", "log-forwarder", "log-forwarder-worker"];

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
  return NOT_RUNNABLE.includes(props["metadata"]?.name) ? skipAllPods(resource) : undefined;
};

/** Starts no pod of a Deployment without an image, so that `up` finds the add-ons ready instead of waiting for it. */
export const omitMissingPods: ResourceTransformation = ({ type, props, opts }) =>
  type.endsWith(":Deployment") && NOT_RUNNABLE.includes(props["metadata"]?.name)
    ? { props: { ...props, spec: { ...props["spec"], replicas: 0 } }, opts }
    : undefined;
