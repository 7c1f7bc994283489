/** Deletes the EBS volumes of a rehearsal, and their PersistentVolumes. */
import { type EC2, paginateDescribeVolumes, type Volume } from "@aws-sdk/client-ec2";
import type { StackConfig } from "../../config/schema/schema";
import { EBS_CSI_DRIVER_NAME } from "../../model/kubernetes/volume-classes";
import { getPhysicalName } from "../../model/names";
import { collectPageItems } from "../aws-call";
import { withCredentials } from "../aws-client";
import { waitFor } from "../incidents/procedure";
import { listObjects } from "../kubernetes/all-objects";
import type { KubernetesObjectClient } from "../kubernetes/objects";
import { createVolumeEc2Client, readPvcOriginTags, toEc2TagFilters } from "../volumes/sources";
import { deleteObject, waitUntilDeleted } from "./objects";
import { isNewerThan, isPvcInScope, type RehearsalScope } from "./selection";

interface PersistentVolume {
  readonly spec: {
    readonly csi?: { readonly driver: string; readonly volumeHandle: string };
    readonly claimRef?: { readonly namespace: string; readonly name: string };
  };
}

const DETACH_TIMEOUT_MINUTES = 10;

/** Calls EC2 as the administrator, because in a protected environment the EBS driver may not delete volumes. */
export function callEc2<T>({ account }: StackConfig, call: (ec2: EC2) => Promise<T>): Promise<T> {
  return withCredentials(undefined, () => call(createVolumeEc2Client(account.region, undefined)));
}

/** Returns the EBS volumes that were created for PVCs of the environment. */
export async function listPvcVolumes(config: StackConfig): Promise<readonly Volume[]> {
  // The volumes of an interrupted restore have this tag, but not yet the cluster's.
  const query = toEc2TagFilters({ "ebs.csi.aws.com/cluster-name": getPhysicalName(config) });
  const volumes = await callEc2(config, (client) =>
    collectPageItems(paginateDescribeVolumes({ client, pageSize: 500 }, query), (page) => page.Volumes),
  );
  return volumes.filter((volume) => readPvcOriginTags(volume).pvc && !volume.State?.startsWith("delet"));
}

/** Deletes the volumes of the rehearsal's PVCs. Those PVCs must be deleted already: any that exists keeps its volume. */
export async function deleteVolumes(
  cluster: KubernetesObjectClient,
  config: StackConfig,
  scope: RehearsalScope,
  report: (text: string) => void,
): Promise<void> {
  const claims = await listObjects(cluster, "/api/v1", "persistentvolumeclaims");
  const remaining = new Set(claims.map(({ metadata }) => `${metadata.namespace}/${metadata.name}`));
  const isDeletedPvc = (pvc = ""): boolean => isPvcInScope(scope, pvc) && !remaining.has(pvc);
  const all = await listObjects<PersistentVolume>(cluster, "/api/v1", "persistentvolumes");
  const released = all.filter((volume) => {
    const { csi, claimRef } = volume.spec;
    const isEbs = csi?.driver === EBS_CSI_DRIVER_NAME;
    return isEbs && isNewerThan(scope, volume) && isDeletedPvc(`${claimRef?.namespace}/${claimRef?.name}`);
  });
  // A volume's tags name its first PVC, but `restore-volume --as` can have given it to another.
  const others = all.filter((volume) => !released.includes(volume)).map(({ spec }) => spec.csi?.volumeHandle);
  const skipped = new Set([...scope.earlierVolumes, ...others]);
  const listLeft = async (): Promise<readonly Volume[]> =>
    (await listPvcVolumes(config)).filter(
      (volume) => !skipped.has(volume.VolumeId) && isDeletedPvc(readPvcOriginTags(volume).pvc),
    );
  await waitFor("the rehearsal's EBS volumes to be detached", DETACH_TIMEOUT_MINUTES, async () => {
    const left = await listLeft();
    const detached = left.filter(({ State }) => State === "available" || State === "error");
    for (const volume of detached) {
      const { VolumeId } = volume;
      await callEc2(config, (ec2) => ec2.deleteVolume({ VolumeId })).catch(async (error: unknown) => {
        // The driver deletes disposable volumes itself, and may have been faster.
        if ((await listLeft()).some((other) => other.VolumeId === VolumeId)) throw error;
      });
      skipped.add(VolumeId);
      report(`deleted ${VolumeId} of ${readPvcOriginTags(volume).pvc}`);
    }
    return detached.length === left.length;
  });
  // The provisioner removes its finalizer only after the driver itself has deleted the volume.
  for (const volume of released)
    await deleteObject(cluster, volume, (name) => name.startsWith("external-provisioner."));
  await waitUntilDeleted(cluster, released);
}
