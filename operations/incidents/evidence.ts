/**
 * Preserves the disks of an isolated node as EBS snapshots. A snapshot is encrypted with its volume's KMS key, so each
 * snapshot is copied under the forensics key.
 */
import type { Snapshot } from "@aws-sdk/client-ec2";
import { keyAlias } from "../../model/arns";
import { ISOLATED_TAG } from "../../model/control-plane/cluster-target";
import { tagOf } from "../aws-call";
import { ExpectedError } from "../expected-error";
import type { Machines } from "./machines";
import { waitFor } from "./procedure";

const SOURCE = "evidence-source";
const COPY = "evidence";
const VOLUME_TAG = "palisade:volume";
const UUID_TAG = "palisade:machine-uuid";
const MINUTES = 120;

/**
 * Starts snapshots of all volumes of an instance, unless it already has evidence snapshots. It does not wait for them
 * to complete, because a snapshot captures the data at the moment it starts.
 */
export async function beginEvidence(machines: Machines, id: string, uuid = ""): Promise<void> {
  const exist = async () => (await snapshotsOf(machines, id, SOURCE, COPY)).length > 0;
  if (await exist()) return;
  await machines.ec2.createSnapshots({
    InstanceSpecification: { InstanceId: id },
    Description: `Isolated node ${id}`,
    ...machines.tags("snapshot", { "palisade:role": SOURCE, [ISOLATED_TAG]: id, ...tagUuid(uuid) }),
  });
  await waitFor(`the snapshots of ${id}`, 1, exist);
}

/** Waits for the snapshots of an isolated instance, copies each under the forensics key, and deletes the originals. */
export async function finishEvidence(machines: Machines, id: string): Promise<void> {
  const { config, ec2 } = machines;
  const completed = (wanted: string | undefined) =>
    waitFor(`the snapshot ${wanted}`, MINUTES, async () => {
      const found = (await snapshotsOf(machines, id, SOURCE, COPY)).find(({ SnapshotId }) => SnapshotId === wanted);
      if (found?.State === "error")
        throw new ExpectedError(
          `the snapshot ${wanted} failed (${found.StateMessage}); have an administrator delete it`,
        );
      return found?.State === "completed";
    });
  for (const { SnapshotId, VolumeId = "" } of await snapshotsOf(machines, id, SOURCE)) {
    await completed(SnapshotId);
    const begun = (await snapshotsOf(machines, id, COPY)).find((one) => tagOf(one, VOLUME_TAG) === VolumeId);
    const copy =
      begun ??
      (await ec2.copySnapshot({
        SourceRegion: config.account.region,
        SourceSnapshotId: SnapshotId,
        Description: `${VolumeId} of the isolated node ${id}`,
        Encrypted: true,
        KmsKeyId: keyAlias(config, "forensics"),
        ...machines.tags("snapshot", {
          "palisade:role": COPY,
          [ISOLATED_TAG]: id,
          [VOLUME_TAG]: VolumeId,
          ...tagUuid(await findRecordedUuid(machines, id)),
        }),
      }));
    await completed(copy.SnapshotId);
    await ec2.deleteSnapshot({ SnapshotId });
  }
}

/** Returns the machine UUID from the tags of an instance's evidence snapshots, or an empty string if they have none. */
export async function findRecordedUuid(machines: Machines, id: string): Promise<string> {
  return (await snapshotsOf(machines, id, SOURCE, COPY)).map((one) => tagOf(one, UUID_TAG)).find(Boolean) ?? "";
}

function tagUuid(uuid: string): Readonly<Record<string, string>> {
  return uuid === "" ? {} : { [UUID_TAG]: uuid };
}

async function snapshotsOf(machines: Machines, id: string, ...roles: readonly string[]): Promise<readonly Snapshot[]> {
  const query = machines.own({ [`tag:${ISOLATED_TAG}`]: id, "tag:palisade:role": roles });
  return (await machines.ec2.describeSnapshots({ OwnerIds: ["self"], ...query })).Snapshots ?? [];
}
