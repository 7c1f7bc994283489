/**
 * The AWS resource types that hold data, and the inputs whose change can delete it. `region` replaces each of them.
 *
 * `npm run test:providers -- change-tables` plans a change of every input outside `atRisk` with the real provider. `atRisk`
 * has the inputs for which that provider replaces the resource only for some values (its calls of `ForceNew` in
 * `CustomizeDiff`), those that it doesn't plan yet, and those that delete data in place. The gate evaluates retention
 * periods and deletion protection by their names.
 */

/** Any other input updates the resource in place and keeps its data. A dot leads into an object, not into a list. */
export interface StoreType {
  /** Inputs whose every change replaces the resource, except the removal of a value that AWS fills in. */
  readonly replacedBy: readonly string[];
  /** Inputs for which some changes replace the resource, or delete or expire data in place. */
  readonly atRisk: readonly string[];
}

const CACHE = ["networkType", "port", "snapshotArns", "snapshotName", "subnetGroupName"];
const CLUSTER = [
  ...["availabilityZones", "clusterIdentifier", "clusterIdentifierPrefix", "engine", "snapshotIdentifier"],
  "storageEncrypted",
];
const FSX = ["deploymentType", "kmsKeyId", "securityGroupIds", "storageType", "subnetIds"];

export const AWS_STORES: Readonly<Record<string, StoreType>> = {
  "aws:backup/vault:Vault": { replacedBy: ["kmsKeyArn", "name"], atRisk: [] },
  "aws:cloudwatch/logGroup:LogGroup": { replacedBy: ["logGroupClass", "name", "namePrefix"], atRisk: [] },
  "aws:cognito/userPool:UserPool": {
    replacedBy: ["aliasAttributes", "usernameAttributes", "usernameConfiguration"],
    atRisk: [],
  },
  "aws:docdb/cluster:Cluster": {
    replacedBy: [...CLUSTER, "dbSubnetGroupName", "kmsKeyId", "masterUsername", "port", "restoreToPointInTime"],
    atRisk: ["serverlessV2ScalingConfiguration"],
  },
  "aws:dynamodb/table:Table": {
    replacedBy: ["hashKey", "name", "rangeKey"],
    atRisk: [
      ...["importTable", "localSecondaryIndexes", "pointInTimeRecovery", "replicas", "restoreBackupArn"],
      ...["restoreDateTime", "restoreSourceName", "restoreSourceTableArn", "restoreToLatestTime", "streamEnabled"],
      ...["streamViewType", "ttl", "warmThroughput"],
    ],
  },
  "aws:ebs/volume:Volume": {
    replacedBy: ["availabilityZone", "encrypted", "kmsKeyId", "multiAttachEnabled", "outpostArn", "snapshotId"],
    atRisk: [],
  },
  // A change that stops the instance erases its instance store.
  "aws:ec2/instance:Instance": {
    replacedBy: [
      ...["ami", "associatePublicIpAddress", "availabilityZone", "ebsOptimized", "enclaveOptions", "hibernation"],
      ...["hostId", "instanceMarketOptions", "keyName", "networkInterfaces", "placementGroup", "placementGroupId"],
      ...["placementPartitionNumber", "primaryNetworkInterface", "privateIp", "rootBlockDevice.encrypted"],
      ...["rootBlockDevice.kmsKeyId", "securityGroups", "subnetId", "tenancy"],
    ],
    atRisk: [
      ...["capacityReservationSpecification", "cpuOptions", "ebsBlockDevices", "enablePrimaryIpv6"],
      ...["ephemeralBlockDevices", "hostResourceGroupArn", "instanceType", "ipv6AddressCount", "ipv6Addresses"],
      ...["launchTemplate", "privateDnsNameOptions", "secondaryNetworkInterfaces", "userData", "userDataBase64"],
    ],
  },
  "aws:ecr/repository:Repository": { replacedBy: ["encryptionConfigurations", "name"], atRisk: [] },
  "aws:efs/fileSystem:FileSystem": {
    replacedBy: ["availabilityZoneName", "creationToken", "encrypted", "kmsKeyId", "performanceMode"],
    atRisk: ["protection"],
  },
  "aws:elasticache/cluster:Cluster": {
    replacedBy: [
      ...CACHE,
      ...["availabilityZone", "clusterId", "engine", "outpostMode", "preferredOutpostArn", "replicationGroupId"],
      "transitEncryptionEnabled",
    ],
    atRisk: ["engineVersion", "nodeType", "numCacheNodes"],
  },
  "aws:elasticache/replicationGroup:ReplicationGroup": {
    replacedBy: [
      ...CACHE,
      ...["atRestEncryptionEnabled", "dataTieringEnabled", "globalReplicationGroupId", "kmsKeyId"],
      ...["replicationGroupId", "securityGroupNames"],
    ],
    atRisk: [
      ...["authTokenWoVersion", "durability", "engine", "engineVersion", "nodeGroupConfigurations"],
      "transitEncryptionEnabled",
    ],
  },
  "aws:elasticache/serverlessCache:ServerlessCache": {
    replacedBy: ["kmsKeyId", "name", "snapshotArnsToRestores", "subnetIds"],
    atRisk: ["cacheUsageLimits", "engine", "majorEngineVersion", "networkType"],
  },
  "aws:fsx/lustreFileSystem:LustreFileSystem": {
    replacedBy: [
      ...FSX,
      ...["backupId", "copyTagsToBackups", "driveCacheType", "efaEnabled", "exportPath", "importPath"],
      "importedFileChunkSize",
    ],
    atRisk: ["autoImportPolicy", "fileSystemTypeVersion", "metadataConfiguration", "storageCapacity"],
  },
  "aws:fsx/ontapFileSystem:OntapFileSystem": {
    replacedBy: [...FSX, "endpointIpAddressRange", "preferredSubnetId"],
    atRisk: ["haPairs", "networkType", "throughputCapacityPerHaPair"],
  },
  "aws:fsx/openZfsFileSystem:OpenZfsFileSystem": {
    replacedBy: [
      ...FSX,
      ...["backupId", "endpointIpAddressRange", "preferredSubnetId", "rootVolumeConfiguration.copyTagsToSnapshots"],
    ],
    atRisk: ["networkType"],
  },
  "aws:fsx/windowsFileSystem:WindowsFileSystem": {
    replacedBy: [...FSX, "activeDirectoryId", "backupId", "copyTagsToBackups", "preferredSubnetId"],
    atRisk: ["networkType"],
  },
  "aws:kinesis/stream:Stream": { replacedBy: ["name"], atRisk: ["warmThroughputMibPs"] },
  // What it has encrypted becomes unreadable.
  "aws:kms/key:Key": {
    replacedBy: ["customKeyStoreId", "customerMasterKeySpec", "keyUsage", "multiRegion", "xksKeyId"],
    atRisk: [],
  },
  "aws:memorydb/cluster:Cluster": {
    replacedBy: [
      ...CACHE,
      ...["autoMinorVersionUpgrade", "dataTiering", "kmsKeyArn", "multiRegionClusterName", "name", "namePrefix"],
      "tlsEnabled",
    ],
    atRisk: [],
  },
  "aws:mq/broker:Broker": {
    replacedBy: [
      ...["brokerName", "dataReplicationPrimaryBrokerArn", "deploymentMode", "encryptionOptions", "engineType"],
      ...["publiclyAccessible", "subnetIds"],
    ],
    atRisk: ["dataReplicationMode", "ldapServerMetadata", "resourceShareArns"],
  },
  // Its configuration sets how long topics keep messages.
  "aws:msk/cluster:Cluster": {
    replacedBy: [
      ...["brokerNodeGroupInfo.azDistribution", "brokerNodeGroupInfo.clientSubnets"],
      ...["brokerNodeGroupInfo.securityGroups", "clusterName", "encryptionInfo.encryptionAtRestKmsKeyArn"],
      "encryptionInfo.encryptionInTransit.inCluster",
    ],
    atRisk: ["configurationInfo", "kafkaVersion", "storageMode"],
  },
  "aws:neptune/cluster:Cluster": {
    replacedBy: [...CLUSTER, "kmsKeyArn", "neptuneSubnetGroupName", "port"],
    atRisk: [],
  },
  "aws:opensearch/domain:Domain": {
    replacedBy: ["domainName"],
    atRisk: [
      ...["advancedSecurityOptions.enabled", "advancedSecurityOptions.jwtOptions.jwksUrl", "encryptAtRest"],
      ...["engineVersion", "ipAddressType", "nodeToNodeEncryption", "vpcOptions"],
    ],
  },
  "aws:rds/cluster:Cluster": {
    replacedBy: [
      ...CLUSTER,
      ...["clusterScalabilityType", "databaseName", "dbSubnetGroupName", "dbSystemId", "engineMode", "kmsKeyId"],
      ...["masterUsername", "restoreToPointInTime", "s3Import", "sourceRegion"],
    ],
    atRisk: ["autoMinorVersionUpgrade", "backtrackWindow", "storageType", "warningEventCategories"],
  },
  "aws:rds/instance:Instance": {
    replacedBy: [
      ...["availabilityZone", "backupTarget", "characterSetName", "customIamInstanceProfile", "dbName", "engine"],
      ...["kmsKeyId", "ncharCharacterSetName", "s3Import", "snapshotIdentifier"],
      ...["storageEncrypted", "timezone", "username"],
    ],
    atRisk: ["restoreToPointInTime", "warningEventCategories"],
  },
  "aws:redshift/cluster:Cluster": {
    replacedBy: [
      ...["clusterIdentifier", "clusterSubnetGroupName", "masterUsername", "snapshotArn", "snapshotClusterIdentifier"],
      "snapshotIdentifier",
    ],
    atRisk: ["aquaConfigurationStatus"],
  },
  "aws:redshiftserverless/namespace:Namespace": { replacedBy: ["dbName", "namespaceName"], atRisk: [] },
  "aws:s3/bucket:Bucket": {
    replacedBy: ["bucket", "bucketNamespace", "bucketPrefix", "objectLockEnabled"],
    atRisk: [
      ...["lifecycleRules", "objectLockConfiguration", "serverSideEncryptionConfiguration.rule.blockedEncryptionTypes"],
      "versioning",
    ],
  },
  "aws:secretsmanager/secret:Secret": {
    replacedBy: ["name", "namePrefix"],
    atRisk: ["forceOverwriteReplicaSecret", "replicas", "type"],
  },
  "aws:sqs/queue:Queue": { replacedBy: ["fifoQueue", "name", "namePrefix"], atRisk: [] },
  "aws:ssm/parameter:Parameter": { replacedBy: ["dataType", "name"], atRisk: ["tier"] },
  "aws:timestreamwrite/database:Database": { replacedBy: ["databaseName"], atRisk: [] },
  "aws:timestreamwrite/table:Table": { replacedBy: ["databaseName", "tableName"], atRisk: ["schema"] },
};
