/** Snapshots of an isolated node's disks. A snapshot has its volume's key, so each is copied under the forensics key. */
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

/** A snapshot has the data of the moment at which it begins. */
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

/** Empty if the snapshots have none. */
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
