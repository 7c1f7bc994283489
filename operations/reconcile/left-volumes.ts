/**
 * Stops the destruction of a cluster while its PVCs still have EBS volumes. Nothing would point to those volumes
 * afterwards, although they cost money and contain data.
 */
import { StepError } from "../step-error";
import type { Cloud } from "./cloud";

const MOST_NAMED = 10;

/**
 * Throws a `StepError` if the cluster's PVCs still have EBS volumes. `pulumi destroy` then shows the message, and
 * deletes nothing.
 */
export async function refuseWithVolumes(cloud: Cloud): Promise<void> {
  const volumes = await cloud.claimedVolumes();
  if (volumes.length === 0) return;
  const named = volumes.slice(0, MOST_NAMED).map(({ id, claim }) => `${id} (PVC ${claim})`);
  const others = volumes.length > MOST_NAMED ? ` and ${volumes.length - MOST_NAMED} others` : "";
  throw new StepError(
    "find-volumes",
    undefined,
    `the cluster's pods still have volumes, which would stay behind: ${named.join(", ")}${others}`,
    `delete the PVCs (kubectl delete pvc NAME --namespace NAMESPACE) or, if the cluster is gone, the volumes (aws ec2 delete-volume --volume-id ID), and run pulumi destroy again`,
  );
}
