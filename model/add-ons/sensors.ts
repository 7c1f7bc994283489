/**
 * Keeps sensors from stopping a deployment or a recovery. A sensor is an add-on that only observes, so that no workload
 * needs it.
 */
import type { KubernetesObject } from "../kubernetes/object";
import type { HelmReleaseOrObjectGroup } from "./add-on";

/**
 * Returns the release or object group with the settings that keep Pulumi from waiting for its pods, in a creation, an
 * update and a deletion (helm_release.go and metadata/overrides.go in pulumi-kubernetes). An object that the API server
 * rejects still fails the run.
 */
export function skipWaitForPods(part: HelmReleaseOrObjectGroup): HelmReleaseOrObjectGroup {
  if ("chart" in part) return { ...part, skipAwait: true };
  return { ...part, objects: part.objects.map(annotateWorkload) };
}

function annotateWorkload(object: KubernetesObject): KubernetesObject {
  if (object.apiVersion !== "apps/v1") return object;
  const annotations = { ...object.metadata.annotations, "pulumi.com/skipAwait": "true" };
  return { ...object, metadata: { ...object.metadata, annotations } };
}
