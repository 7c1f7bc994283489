/** Volumes for pods: the driver for EBS, and the controller that takes snapshots through it. */
import type { Problem } from "../../config/error";
import { renderPath } from "../../config/read/secret-text";
import type { StackConfig } from "../../config/schema/schema";
import { podIdentity } from "../iam/pod-identity";
import { physicalName } from "../names";
import { VOLUME_DRIVER as DRIVER_ACCOUNT } from "./accounts";
import { SNAPSHOT_CONTROLLER, VOLUME_DRIVER } from "./pins";
import {
  ON_CONTROL_PLANES,
  RESTRICTED_CONTAINER,
  RESTRICTED_POD,
  replicasOf,
  TOLERATES_CONTROL_PLANES,
  WORKING_NODES,
} from "./placement";
import { partsOf, type ReleasePlan, tagOf } from "./release";

export function planSnapshotController(config: StackConfig): ReleasePlan {
  return {
    name: SNAPSHOT_CONTROLLER.chart.name,
    namespace: "kube-system",
    after: WORKING_NODES,
    purpose: "snapshots of volumes",
    chart: SNAPSHOT_CONTROLLER.chart,
    images: [SNAPSHOT_CONTROLLER.image],
    values: {
      controller: {
        replicaCount: replicasOf(config),
        image: { tag: tagOf(SNAPSHOT_CONTROLLER.image) },
        nodeSelector: ON_CONTROL_PLANES,
        tolerations: TOLERATES_CONTROL_PLANES,
        podSecurityContext: RESTRICTED_POD,
        securityContext: RESTRICTED_CONTAINER,
        resources: { requests: { cpu: "10m", memory: "32Mi" }, limits: { memory: "128Mi" } },
      },
    },
  };
}

/** The driver sets these itself, and doesn't start with most of them (pkg/driver/validation.go). Its flag splits at "=". */
const UNUSABLE_TAG = /^(?:CSIVolume(?:Snapshot)?Name$|KubernetesCluster$|kubernetes\.io|ebs\.csi\.aws\.com\/)|=/;
/** EC2 allows 50. The rest is for the driver, StorageClasses, daily snapshots and restores. */
const MOST_VOLUME_TAGS = 30;

function selectVolumeTags({ tags }: StackConfig): Readonly<Record<string, string>> {
  const usable = Object.keys(tags).filter((key) => !UNUSABLE_TAG.test(key));
  const selected = usable.sort().slice(0, MOST_VOLUME_TAGS);
  return Object.fromEntries(Object.entries(tags).filter(([key]) => selected.includes(key)));
}

export function warnOfVolumeTags(config: StackConfig): readonly Problem[] {
  const selected = selectVolumeTags(config);
  return Object.keys(config.tags)
    .filter((key) => !Object.hasOwn(selected, key))
    .map((key) => ({
      path: renderPath(["tags", key]),
      message: "is left off the volumes of PVCs",
      fix: UNUSABLE_TAG.test(key)
        ? "use another name: the EBS driver cannot set this one"
        : `use at most ${MOST_VOLUME_TAGS} tags`,
    }));
}

export function planVolumeDriver(config: StackConfig): ReleasePlan {
  const extraVolumeTags = selectVolumeTags(config);
  const { chart, driver, ...sidecars } = VOLUME_DRIVER;
  const identity = podIdentity(config, "pod-volumes");
  const sidecar = (image: string) => ({
    image: partsOf(image),
    resources: { requests: { cpu: "10m", memory: "32Mi" }, limits: { memory: "256Mi" } },
    securityContext: { ...RESTRICTED_CONTAINER, seccompProfile: { type: "RuntimeDefault" } },
  });
  return {
    name: chart.name,
    namespace: "kube-system",
    after: WORKING_NODES,
    purpose: "volumes",
    chart,
    images: [driver, ...Object.values(sidecars)],
    values: {
      image: partsOf(driver),
      sidecars: {
        provisioner: sidecar(sidecars.provisioner),
        attacher: sidecar(sidecars.attacher),
        resizer: sidecar(sidecars.resizer),
        // The chart leaves it out where the kinds for snapshots are unknown, as they are when it's rendered without a cluster.
        snapshotter: { ...sidecar(sidecars.snapshotter), forceEnable: true },
        livenessProbe: sidecar(sidecars.livenessProbe),
        // It writes its socket into a folder of the node, as root.
        nodeDriverRegistrar: { image: partsOf(sidecars.nodeDriverRegistrar) },
      },
      controller: {
        replicaCount: replicasOf(config),
        // Helm waits for the replicas minus this number: with the chart's 1, for none of one. The pod's readiness probe
        // is the first use of an IAM role for a service account.
        updateStrategy: { rollingUpdate: { maxUnavailable: replicasOf(config) - 1 } },
        // Volumes get the cluster's tag. Its role can't use any other.
        k8sTagClusterId: physicalName(config),
        // For new volumes and snapshots. In the StorageClass, a changed tag would replace the class.
        ...(Object.keys(extraVolumeTags).length > 0 && { extraVolumeTags }),
        env: identity.env,
        volumes: identity.volumes,
        volumeMounts: identity.volumeMounts,
        nodeSelector: ON_CONTROL_PLANES,
        tolerations: TOLERATES_CONTROL_PLANES,
        securityContext: { ...RESTRICTED_POD, fsGroup: 65532 },
        containerSecurityContext: RESTRICTED_CONTAINER,
        serviceAccount: { name: DRIVER_ACCOUNT.name },
      },
      node: {
        // Pods can't reach the instance's metadata. The cloud controller has put what the driver needs on the Node.
        metadataSources: "kubernetes",
        // The node's own volume, which Kubernetes' objects don't show.
        reservedVolumeAttachments: 1,
        enableWindows: false,
        // Otherwise every worker has a token that may patch all Nodes, to remove a startup taint that no node has.
        serviceAccount: { disableMutation: true },
      },
      helmTester: { enabled: false },
    },
  };
}
