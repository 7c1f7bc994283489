/** Plans the CSI snapshot controller, which takes snapshots of volumes through the EBS driver. */
import { OFF } from "../../config/schema/change";
import { data } from "../../config/schema/effects";
import type { StackConfig } from "../../config/schema/schema";
import { overrideImage } from "../registries";
import { type AddOn, CONTROLLER, describeRelease, listContainers } from "./add-on";
import { CONTROLLER_PLACEMENT, RESTRICTED_CONTAINER, RESTRICTED_POD, replicasOf } from "./placement";
import { type ReleasePlan, tagOf } from "./release";
import { count, resources } from "./value-formats";

export const SNAPSHOT_CONTROLLER = {
  name: "snapshot-controller",
  chart: {
    name: "snapshot-controller",
    version: "5.2.0",
    url: "https://github.com/piraeusdatastore/helm-charts/releases/download/snapshot-controller-5.2.0/snapshot-controller-5.2.0.tgz",
    digest: "fca7813bc103b7b341f0724a2e154c0b421f603f5698ef1b29a868ef43e0cd4e",
  },
  image:
    "registry.k8s.io/sig-storage/snapshot-controller:v8.6.0@sha256:81e79f205083f105e573ba2ebfe5964ede7f69a154e8627f53ebbbccd3ed9f70",
  workloads: [
    {
      ...CONTROLLER,
      name: "snapshot-controller",
      replicas: "controller.replicaCount",
      containers: listContainers("controller."),
    },
  ],
  tuning: { "controller.replicaCount": count, "controller.resources": resources },
  onChange: { enabled: [data("may delete the VolumeSnapshot CRDs, and with them every VolumeSnapshot", OFF)] },
} as const satisfies AddOn;

export function planSnapshotController(config: StackConfig): ReleasePlan {
  const image = overrideImage(config, SNAPSHOT_CONTROLLER.image);
  return {
    ...describeRelease(SNAPSHOT_CONTROLLER, "snapshots of volumes"),
    images: [image],
    values: {
      controller: {
        replicaCount: replicasOf(config),
        image: { tag: tagOf(image) },
        ...CONTROLLER_PLACEMENT,
        podSecurityContext: RESTRICTED_POD,
        securityContext: RESTRICTED_CONTAINER,
        resources: { requests: { cpu: "10m", memory: "32Mi" }, limits: { memory: "128Mi" } },
      },
    },
  };
}
