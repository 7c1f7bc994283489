/** Builds the deploy role's statements that the backup and incident commands need beyond those of `pulumi up`. */

import { arnPartition } from "../../config/schema/regions";
import type { StackConfig } from "../../config/schema/schema";
import { BACKUPS, INCIDENTS, incidentsBucket, viaService } from "../arns";
import { arn, bucketArn, bucketName, physicalName } from "../names";
import { arnsIn, calledIn, type Grant, granting, keyRegions, made, own } from "./grant";

const grant = granting("incidents");

export function incidentGrants(config: StackConfig): readonly Grant[] {
  const { region } = config.account;
  const regions = keyRegions(config);
  const of = (type: string) => arn(config, "ec2", `${type}/*`);
  const shared = (type: string) => `arn:${arnPartition(region)}:ec2:${region}::${type}/*`;
  const snapshots = shared("snapshot");
  const groups = arn(config, "autoscaling", `autoScalingGroup:*:autoScalingGroupName/${physicalName(config, "*")}`);
  return [
    // Backups are also encrypted with age, so reading them reveals nothing without an age identity.
    grant(
      "Backups",
      "s3",
      ["GetObject", "GetObjectVersion"],
      regions.map((one) => `${bucketArn(config, bucketName(config, "backups", one))}/${BACKUPS}*`),
    ),
    grant(
      "BackupVersions",
      "s3",
      ["ListBucketVersions"],
      regions.map((one) => bucketArn(config, bucketName(config, "backups", one))),
    ),
    grant(
      "BackupKeys",
      "kms",
      ["Decrypt"],
      arnsIn(config, regions, "kms", "key/*"),
      own(config, { "kms:ViaService": regions.map((one) => viaService(config, "s3", one)) }),
    ),
    grant("Records", "s3", ["PutObject"], `${bucketArn(config, incidentsBucket(config))}/${INCIDENTS}*`),
    grant(
      "Find",
      "ec2",
      ["DescribeReplaceRootVolumeTasks", "DescribeSnapshots", "DescribeVolumes"],
      "*",
      calledIn(regions),
    ),
    grant("Detach", "autoscaling", ["DetachInstances"], groups, own(config)),
    grant(
      "OfOwnNodes",
      "ec2",
      ["CreateReplaceRootVolumeTask", "CreateSnapshots", "RebootInstances"],
      of("instance"),
      own(config),
    ),
    // The next two statements have no tag condition, because workers' volumes lack the environment's tag. AWS also
    // authorizes both calls against the instance.
    grant("TheirVolumes", "ec2", ["CreateSnapshots"], of("volume")),
    grant(
      "NewDisks",
      "ec2",
      ["CreateReplaceRootVolumeTask"],
      [of("volume"), of("replace-root-volume-task"), snapshots, shared("image")],
    ),
    grant("NewEvidence", "ec2", ["CopySnapshot", "CreateSnapshots"], snapshots, made(config)),
    grant(
      "TagNew",
      "ec2",
      ["CreateTags"],
      [snapshots, of("volume")],
      made(config, { "ec2:CreateAction": ["CopySnapshot", "CreateReplaceRootVolumeTask", "CreateSnapshots"] }),
    ),
    // Only the source snapshots of evidence may be deleted. The deploy role can't delete their copies under the
    // forensics key.
    grant(
      "FirstSnapshots",
      "ec2",
      ["CopySnapshot", "DeleteSnapshot"],
      snapshots,
      own(config, { "aws:ResourceTag/palisade:role": "evidence-source" }),
    ),
  ];
}
