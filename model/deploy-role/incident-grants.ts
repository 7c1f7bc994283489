/** Builds the deploy role's statements that the backup and incident commands need beyond those of `pulumi up`. */

import { getArnPartition } from "../../config/schema/regions";
import type { StackConfig } from "../../config/schema/schema";
import { BACKUPS_S3_PREFIX, getIncidentsBucketName, getKmsViaService, INCIDENTS_S3_PREFIX } from "../arns";
import { SCHEDULE_TAG_KEY } from "../iam/volume-conditions";
import { buildArn, buildBucketArn, getBucketName, getPhysicalName } from "../names";
import {
  createGrantBuilder,
  type DeployRoleGrant,
  limitToRegions,
  listArnsInRegions,
  listHomeAndBackupRegions,
  requireEnvironmentRequestTag,
  requireEnvironmentResourceTag,
} from "./grant";

const grant = createGrantBuilder("incidents");

export function buildIncidentGrants(config: StackConfig): readonly DeployRoleGrant[] {
  const { region } = config.account;
  const regions = listHomeAndBackupRegions(config);
  const arnOfType = (type: string) => buildArn(config, "ec2", `${type}/*`);
  const arnWithoutAccount = (type: string) => `arn:${getArnPartition(region)}:ec2:${region}::${type}/*`;
  const snapshots = arnWithoutAccount("snapshot");
  const groups = buildArn(
    config,
    "autoscaling",
    `autoScalingGroup:*:autoScalingGroupName/${getPhysicalName(config, "*")}`,
  );
  return [
    // The deploy role may read the backups. The policy of the backups key lets it decrypt their etcd snapshots. Their
    // secrets bundles are encrypted only for age identities.
    grant(
      "Backups",
      "s3",
      ["GetObject", "GetObjectVersion"],
      regions.map(
        (backupRegion) =>
          `${buildBucketArn(config, getBucketName(config, "backups", backupRegion))}/${BACKUPS_S3_PREFIX}*`,
      ),
    ),
    grant(
      "BackupVersions",
      "s3",
      ["ListBucketVersions"],
      regions.map((backupRegion) => buildBucketArn(config, getBucketName(config, "backups", backupRegion))),
    ),
    grant(
      "BackupKeys",
      "kms",
      ["Decrypt"],
      listArnsInRegions(config, regions, "kms", "key/*"),
      requireEnvironmentResourceTag(config, {
        "kms:ViaService": regions.map((backupRegion) => getKmsViaService(config, "s3", backupRegion)),
      }),
    ),
    grant(
      "Records",
      "s3",
      ["PutObject"],
      `${buildBucketArn(config, getIncidentsBucketName(config))}/${INCIDENTS_S3_PREFIX}*`,
    ),
    grant(
      "Find",
      "ec2",
      ["DescribeReplaceRootVolumeTasks", "DescribeSnapshots", "DescribeVolumes"],
      "*",
      limitToRegions(regions),
    ),
    grant("Detach", "autoscaling", ["DetachInstances"], groups, requireEnvironmentResourceTag(config)),
    grant(
      "OfOwnNodes",
      "ec2",
      ["CreateReplaceRootVolumeTask", "CreateSnapshots", "RebootInstances"],
      arnOfType("instance"),
      requireEnvironmentResourceTag(config),
    ),
    // The next two statements don't require the environment's tag, because the workers' volumes don't have it. They are
    // still limited, because AWS also authorizes each of these calls against the instance that the volume is attached
    // to.
    grant("TheirVolumes", "ec2", ["CreateSnapshots"], arnOfType("volume")),
    grant(
      "NewDisks",
      "ec2",
      ["CreateReplaceRootVolumeTask"],
      [arnOfType("volume"), arnOfType("replace-root-volume-task"), snapshots, arnWithoutAccount("image")],
    ),
    grant("NewEvidence", "ec2", ["CopySnapshot", "CreateSnapshots"], snapshots, requireEnvironmentRequestTag(config)),
    grant(
      "TagNew",
      "ec2",
      ["CreateTags"],
      [snapshots, arnOfType("volume")],
      requireEnvironmentRequestTag(config, {
        "ec2:CreateAction": ["CopySnapshot", "CreateReplaceRootVolumeTask", "CreateSnapshots"],
      }),
    ),
    // The role may delete only the temporary snapshots from which evidence is copied. It can't delete the evidence
    // itself, which is the copy encrypted with the forensics key, or a scheduled snapshot with the same tags.
    grant("FirstSnapshots", "ec2", ["CopySnapshot", "DeleteSnapshot"], snapshots, {
      ...requireEnvironmentResourceTag(config, { "aws:ResourceTag/palisade:role": "evidence-source" }),
      Null: { [SCHEDULE_TAG_KEY]: "true" },
    }),
  ];
}
