/**
 * The shop's bucket, database and images, and their replicas in the first of account.backupRegions. A standby in that
 * region runs the same program, and starts from the replicas: docs/guides/standby.md.
 */
import * as aws from "@pulumi/aws";
import * as pulumi from "@pulumi/pulumi";
import type { Cluster } from "palisade";

interface Account {
  readonly id: string;
  readonly region: string;
  readonly backupRegions?: readonly string[];
}

interface Protection {
  readonly disposable?: boolean;
  readonly replacedBy?: string;
}

export interface ShopData {
  readonly account: Account;
  readonly bucket: string;
  readonly orders: aws.rds.Instance;
}

/** The primary's state may be lost with its region, so it leaves the ARN of the backups in the standby's region. */
const BACKUP_PARAMETER = "/shop/orders-backup";

const protection = new pulumi.Config("palisade").getObject<Protection>("protection");

/** The data is protected for as long as the environment is. */
export const IS_PROTECTED = protection?.disposable !== true;

/** What a standby uses stays in AWS when its primary is destroyed. */
const KEPT = { protect: IS_PROTECTED, retainOnDelete: true };

export function createData(cluster: Cluster, opts: pulumi.CustomResourceOptions): ShopData {
  const palisade = new pulumi.Config("palisade");
  const account = palisade.requireObject<Account>("account");
  const standby = palisade.getObject<{ readonly stage?: string }>("standby");

  // The name of a bucket is global. A standby's bucket exists already: it is the primary's replica.
  const bucket = nameBucket(account.region);
  const uploads = standby === undefined ? [new aws.s3.Bucket("uploads", { bucket }, opts)] : [];

  const subnets = { name: "shop-orders", subnetIds: cluster.network.databaseSubnetIds };
  const backup = standby && aws.ssm.getParameterOutput({ name: BACKUP_PARAMETER }, { provider: cluster.aws });
  const postgres: aws.rds.InstanceArgs = {
    identifier: "shop-orders",
    engine: "postgres",
    instanceClass: "db.t4g.medium",
    allocatedStorage: 20,
    storageEncrypted: true,
    backupRetentionPeriod: 7,
    finalSnapshotIdentifier: "shop-orders-final",
    // Each rehearsal restores a database of its own and deletes it, and a snapshot's name can be used only once.
    ...(cluster.isRehearsal && { skipFinalSnapshot: true }),
    username: "shop",
    manageMasterUserPassword: true,
    dbSubnetGroupName: new aws.rds.SubnetGroup("orders", subnets, opts).name,
    vpcSecurityGroupIds: [cluster.network.destinations["orders-db"].securityGroupId],
    restoreToPointInTime: backup && {
      sourceDbInstanceAutomatedBackupsArn: backup.value,
      useLatestRestorableTime: true,
    },
  };
  const orders = new aws.rds.Instance("orders", postgres, { ...opts, ignoreChanges: ["restoreToPointInTime"] });

  // A standby starts its own replication once it serves, so that the failover doesn't wait for it.
  const region = account.backupRegions?.[0];
  if (region !== undefined && (standby === undefined || standby.stage === "active")) {
    replicateImages(cluster, account, region);
    replicateUploads(cluster, account, region, uploads);
    replicateOrders(cluster, account, region, orders);
  }
  return { account, bucket, orders };
}

function nameBucket(region: string): string {
  return `${new pulumi.Config("shop").require("bucket")}-${region}`;
}

/** A registry has one replication configuration in each region, so only one stack of the account may set it. */
function replicateImages(cluster: Cluster, account: Account, region: string): void {
  const rule = {
    destinations: [{ region, registryId: account.id }],
    repositoryFilters: [{ filter: "shop/", filterType: "PREFIX_MATCH" }],
  };
  const args = { replicationConfiguration: { rules: [rule] } };
  new aws.ecr.ReplicationConfiguration("images", args, { provider: cluster.aws });
}

function replicateUploads(cluster: Cluster, account: Account, region: string, uploads: aws.s3.Bucket[]): void {
  const opts = { provider: cluster.aws };
  const kept = { ...opts, ...KEPT };
  const [source, target] = [nameBucket(account.region), nameBucket(region)];
  const replica = new aws.s3.Bucket("uploads-replica", { region, bucket: target }, kept);
  const versioningConfiguration = { status: "Enabled" };
  const versioning = [
    new aws.s3.BucketVersioning(
      "uploads",
      { bucket: source, versioningConfiguration },
      { ...opts, dependsOn: uploads },
    ),
    new aws.s3.BucketVersioning("uploads-replica", { region, bucket: replica.bucket, versioningConfiguration }, kept),
  ];

  // After a failover the replica is the live bucket, and emptying the old one would send delete markers to it.
  if (protection?.replacedBy !== undefined) return;

  // The deploy role can create a role of yours only with the prefix and the boundary of pods' roles.
  const trust = { Effect: "Allow", Principal: { Service: "s3.amazonaws.com" }, Action: "sts:AssumeRole" };
  const identity = {
    name: `${cluster.applications.rolePrefix}s3-replication`,
    permissionsBoundary: cluster.applications.permissionsBoundary,
    assumeRolePolicy: toPolicy(trust),
  };
  const role = new aws.iam.Role("uploads-replication", identity, opts);
  const allow = (Resource: string, ...Action: string[]) => ({ Effect: "Allow", Action, Resource });
  const policy = toPolicy(
    allow(`arn:aws:s3:::${source}`, "s3:GetReplicationConfiguration", "s3:ListBucket"),
    allow(
      `arn:aws:s3:::${source}/*`,
      "s3:GetObjectVersionForReplication",
      "s3:GetObjectVersionAcl",
      "s3:GetObjectVersionTagging",
    ),
    allow(`arn:aws:s3:::${target}/*`, "s3:ReplicateObject", "s3:ReplicateDelete", "s3:ReplicateTags"),
  );
  const permissions = new aws.iam.RolePolicy("uploads-replication", { role: role.name, policy }, opts);

  const rule = {
    status: "Enabled",
    filter: {},
    deleteMarkerReplication: { status: "Enabled" },
    destination: { bucket: `arn:aws:s3:::${target}` },
  };
  const args = { bucket: source, role: role.arn, rules: [rule] };
  new aws.s3.BucketReplicationConfig("uploads", args, { ...opts, dependsOn: [...versioning, permissions] });
}

/** RDS copies the snapshots and transaction logs. That needs no second instance, and no VPC in the other region. */
function replicateOrders(cluster: Cluster, account: Account, region: string, orders: aws.rds.Instance): void {
  // The standby's database is encrypted with this key, and its program reads the parameter.
  const kept = { provider: cluster.aws, ...KEPT };
  const root = { AWS: `arn:aws:iam::${account.id}:root` };
  const policy = toPolicy({ Effect: "Allow", Principal: root, Action: "kms:*", Resource: "*" });
  const key = new aws.kms.Key("orders-replica", { region, enableKeyRotation: true, policy }, kept);
  const args = { region, sourceDbInstanceArn: orders.arn, kmsKeyId: key.arn, retentionPeriod: 7 };
  const backups = new aws.rds.InstanceAutomatedBackupsReplication("orders", args, { provider: cluster.aws });
  // The ID of a replication is the ARN of its backups.
  new aws.ssm.Parameter("orders-backup", { region, name: BACKUP_PARAMETER, type: "String", value: backups.id }, kept);
}

function toPolicy(...Statement: readonly object[]): string {
  return JSON.stringify({ Version: "2012-10-17", Statement });
}
