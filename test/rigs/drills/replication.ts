/** What AWS does on its own for backups, and moto doesn't: Data Lifecycle Manager's snapshots, and S3's replication. */
import { EC2, type Tag } from "@aws-sdk/client-ec2";
import { toEc2Filters } from "../../../operations/incidents/machines";
import type { Fleet } from "./fleet";
import type { Site } from "./site";

/** The parts of the program's lifecycle policy that are simulated. */
interface PolicyDetails {
  readonly targetTags: Readonly<Record<string, string>>;
  readonly schedules: readonly {
    readonly name: string;
    readonly copyTags?: boolean;
    readonly crossRegionCopyRules?: readonly { target: string; cmkArn: string; copyTags?: boolean }[];
  }[];
}

/** Runs the first schedule of the policy that the program has created, with its copies. Returns the number of volumes. */
export async function snapshotVolumes({ account, disks }: Site, fleet: Fleet): Promise<number> {
  const policy = fleet.listResources().find(({ type }) => type === "aws:dlm/lifecyclePolicy:LifecyclePolicy");
  const { targetTags, schedules: [schedule] = [] } = (policy?.inputs["policyDetails"] ?? {}) as Partial<PolicyDetails>;
  if (targetTags === undefined || schedule === undefined) throw new Error("the stack has no schedule of snapshots");
  const selector = Object.fromEntries(Object.entries(targetTags).map(([key, value]) => [`tag:${key}`, value]));
  const { Volumes = [] } = await account.ec2.describeVolumes(toEc2Filters(selector));
  const ownTags = [
    { Key: "aws:dlm:lifecycle-policy-id", Value: policy?.id },
    { Key: "aws:dlm:lifecycle-schedule-name", Value: schedule.name },
    { Key: "dlm:managed", Value: "true" },
  ];
  const specifyTags = (copied: readonly Tag[]) => [
    { ResourceType: "snapshot" as const, Tags: [...copied, ...ownTags] },
  ];
  for (const { VolumeId = "", Tags = [] } of Volumes) {
    const tags = schedule.copyTags ? Tags : [];
    const { SnapshotId = "" } = await account.ec2.createSnapshot({ VolumeId, TagSpecifications: specifyTags(tags) });
    disks?.copy(VolumeId, SnapshotId);
    for (const { target, cmkArn, copyTags } of schedule.crossRegionCopyRules ?? []) {
      const copy = await new EC2({ ...account.settings, region: target }).copySnapshot({
        SourceRegion: account.settings.region,
        SourceSnapshotId: SnapshotId,
        Encrypted: true,
        KmsKeyId: cmkArn,
        TagSpecifications: specifyTags(copyTags ? tags : []),
      });
      disks?.copy(SnapshotId, copy.SnapshotId ?? "");
    }
  }
  return Volumes.length;
}

/** Copies the backups to the bucket of each backup region. */
export async function replicateBackups({ account: { s3 }, plan }: Site): Promise<void> {
  const source = plan.storage.buckets.find(({ name }) => name.includes("backups"))?.name;
  const { Contents = [] } = await s3.listObjectsV2({ Bucket: source });
  for (const { Key } of Contents) {
    // moto's CopyObject gives the copy of a multipart upload a wrong checksum.
    const Body = (await (await s3.getObject({ Bucket: source, Key })).Body?.transformToByteArray()) ?? "";
    for (const { bucket } of plan.storage.replicas) await s3.putObject({ Bucket: bucket.name, Key, Body });
  }
}
