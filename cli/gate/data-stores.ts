/** The resource types that hold data, and the inputs whose change replaces them. */
import { isFromStackFile } from "../../policy/stack/origin";
import { typeOf } from "../exported-state";

export { deletesDataByRule, holdsNoData } from "./stateless-types";

/** Any other input updates the resource in place and keeps its data. A dot leads into an object, not into a list. */
export interface StoreType {
  /** Inputs whose every change replaces the resource. */
  readonly replacedBy: readonly string[];
  /** Inputs for which some changes replace the resource, or delete or expire data in place. */
  readonly atRisk: readonly string[];
}

const ENCRYPTION = ["kmsKeyId", "storageEncrypted"];
const CLUSTER = [
  ...ENCRYPTION,
  ...["availabilityZones", "clusterIdentifier", "dbSubnetGroupName", "engine", "masterUsername", "snapshotIdentifier"],
];
const BUCKET = ["bucket", "bucketPrefix", "objectLockEnabled"];
const KUBERNETES_NAME = ["metadata.name", "metadata.namespace"];

/**
 * AWS: what terraform-provider-aws 6.46.0 planned as a replacement; DynamoDB from its documentation. Kubernetes:
 * `forceNew` in the provider's diff.go. For a type with an empty list, only its removal is reported.
 */
const STORES: Readonly<Record<string, readonly string[]>> = {
  "aws:backup/vault:Vault": [],
  "aws:cloudwatch/logGroup:LogGroup": ["name", "namePrefix"],
  "aws:docdb/cluster:Cluster": [...CLUSTER, "port"],
  "aws:dynamodb/table:Table": ["hashKey", "localSecondaryIndexes", "name", "rangeKey"],
  "aws:ebs/volume:Volume": ["availabilityZone", "encrypted", "kmsKeyId", "multiAttachEnabled", "snapshotId"],
  "aws:ecr/repository:Repository": ["encryptionConfigurations", "name"],
  "aws:efs/fileSystem:FileSystem": [
    "availabilityZoneName",
    "creationToken",
    "encrypted",
    "kmsKeyId",
    "performanceMode",
  ],
  "aws:elasticache/replicationGroup:ReplicationGroup": [
    ...["atRestEncryptionEnabled", "kmsKeyId", "port", "replicationGroupId"],
    ...["snapshotArns", "snapshotName", "subnetGroupName"],
  ],
  "aws:kinesis/stream:Stream": [],
  // What it has encrypted becomes unreadable.
  "aws:kms/key:Key": ["customerMasterKeySpec", "keyUsage"],
  "aws:memorydb/cluster:Cluster": [],
  "aws:msk/cluster:Cluster": [],
  "aws:neptune/cluster:Cluster": [],
  "aws:opensearch/domain:Domain": ["domainName"],
  "aws:rds/cluster:Cluster": [...CLUSTER, "databaseName", "engineMode", "sourceRegion"],
  "aws:rds/instance:Instance": [
    ...ENCRYPTION,
    ...["availabilityZone", "backupTarget", "customIamInstanceProfile", "dbName", "engine"],
    ...["ncharCharacterSetName", "snapshotIdentifier", "timezone", "username"],
  ],
  "aws:redshift/cluster:Cluster": [],
  "aws:s3/bucket:Bucket": BUCKET,
  "aws:s3/bucketV2:BucketV2": BUCKET,
  "aws:sqs/queue:Queue": ["fifoQueue", "name"],
  "kubernetes:core/v1:PersistentVolumeClaim": [
    ...KUBERNETES_NAME,
    ...["spec.accessModes", "spec.selector", "spec.storageClassName", "spec.volumeName"],
  ],
};

/** Palisade's own resources of these types hold nothing that it cannot create again. */
const TEAM_STORES: typeof STORES = {
  "aws:ec2/instance:Instance": [
    ...["ami", "associatePublicIpAddress", "ebsOptimized", "primaryNetworkInterface", "subnetId"],
    ...["rootBlockDevice.encrypted", "rootBlockDevice.kmsKeyId"],
  ],
  "aws:secretsmanager/secret:Secret": ["name", "namePrefix"],
  // Its PVCs are deleted with it.
  "kubernetes:core/v1:Namespace": KUBERNETES_NAME,
};

/** A dot leads into an object. Undefined for a resource that holds no data. */
export function listReplacingInputs(urn: string): readonly string[] | undefined {
  const type = typeOf(urn);
  const inputs = STORES[type] ?? (isFromStackFile(urn) ? undefined : TEAM_STORES[type]);
  return inputs && [...inputs, "region"];
}

/** Undefined for a type that is not known to hold data. */
export function findStoreType(urn: string): StoreType | undefined {
  const inputs = listReplacingInputs(urn)?.filter((input) => input !== "region");
  if (inputs === undefined || inputs.length === 0) return undefined;
  return { replacedBy: typeOf(urn).startsWith("aws:") ? [...inputs, "region"] : inputs, atRisk: [] };
}
