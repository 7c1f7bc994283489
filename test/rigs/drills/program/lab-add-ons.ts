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

/** Starts no pod of the add-ons without an image, so that `up` finds every add-on ready instead of waiting for them. */
export const omitMissingPods: ResourceTransformation = ({ type, props, opts }) => {
  if (!type.startsWith("kubernetes:apps/") || !NOT_RUNNABLE.includes(props["metadata"]?.name)) return undefined;
  const { spec } = props;
  if (type.endsWith(":Deployment")) return { props: { ...props, spec: { ...spec, replicas: 0 } }, opts };
  const nodeSelector = { ...spec.template.spec.nodeSelector, "lab.invalid/has-image": "true" };
  const template = { ...spec.template, spec: { ...spec.template.spec, nodeSelector } };
  return { props: { ...props, spec: { ...spec, template } }, opts };
};
