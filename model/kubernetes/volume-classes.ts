/** Kinds of volumes that claims may ask for. */
import { isEnabled } from "../../config/schema/add-ons-schema";
import type { StackConfig } from "../../config/schema/schema";
import { parseQuantity } from "../../policy/admission/quantity";
import { keyAlias } from "../arns";
import { arn } from "../names";
import { type ObjectGroup, OURS } from "./object";

export const EBS_DRIVER = "ebs.csi.aws.com";
export const VOLUME_CLASS = "encrypted";

/** Returns the size of the volume that the EBS driver creates for a request, such as 1 for "500Mi". */
export function countGiB(request: string | undefined): number {
  return Math.ceil((parseQuantity(request) ?? 0) / 2 ** 30);
}

/** One class, which is the default: encrypted with the environment's key. The driver's role can use no other. */
export function volumeClasses(config: StackConfig): ObjectGroup {
  const hasSnapshots = isEnabled(config, "snapshot-controller");
  return {
    name: "volume-classes",
    after: hasSnapshots ? ["snapshot-controller"] : [],
    objects: [
      {
        apiVersion: "storage.k8s.io/v1",
        kind: "StorageClass",
        metadata: {
          name: VOLUME_CLASS,
          labels: OURS,
          annotations: { "storageclass.kubernetes.io/is-default-class": "true" },
        },
        provisioner: EBS_DRIVER,
        // With an alias the driver refuses clones, because it compares this text with the source volume's key ARN.
        // Changing a parameter would replace the class.
        parameters: { type: "gp3", encrypted: "true", kmsKeyId: arn(config, "kms", keyAlias(config, "volumes")) },
        allowVolumeExpansion: true,
        reclaimPolicy: "Delete",
        // A volume can't leave its zone, so the pod's place is chosen first.
        volumeBindingMode: "WaitForFirstConsumer",
      },
      {
        apiVersion: "snapshot.storage.k8s.io/v1",
        kind: "VolumeSnapshotClass",
        metadata: {
          name: "encrypted",
          labels: OURS,
          annotations: { "snapshot.storage.kubernetes.io/is-default-class": "true" },
        },
        driver: EBS_DRIVER,
        // Not through IAM, as for volumes: a snapshot that can't be deleted would keep its namespace in Terminating.
        deletionPolicy: config.protection.disposable ? "Delete" : "Retain",
      },
    ].filter(({ kind }) => hasSnapshots || kind === "StorageClass"),
  };
}
