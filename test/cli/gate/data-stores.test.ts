import { AWS_STORES } from "../../../cli/commands/gate/aws-stores";
import { deletesDataByRule, findStoreType, holdsNoData } from "../../../cli/commands/gate/data-stores";
import { ENVIRONMENT } from "../../../policy/stack/environment";

const createUrn = (type: string): string => `urn:pulumi:prod::shop::${type}::orders`;

test.each([
  "pulumi:providers:aws",
  "aws:iam/role:Role",
  "aws:ec2/vpcEndpoint:VpcEndpoint",
  "aws:rds/subnetGroup:SubnetGroup",
  "aws:s3/bucketCorsConfigurationV2:BucketCorsConfigurationV2",
  "kubernetes:apps/v1:Deployment",
  "kubernetes:core/v1:ConfigMapPatch",
  "kubernetes:monitoring.coreos.com/v1:ServiceMonitor",
])("%s holds no data", (type) => {
  expect(holdsNoData(type)).toBe(true);
});

test.each([
  "aws:cloudfront/keyValueStore:KeyValueStore",
  "aws:cloudwatch/eventArchive:EventArchive",
  "aws:cloudwatch/logStream:LogStream",
  "aws:ec2/instance:Instance",
  "aws:lambda/invocation:Invocation",
  "aws:s3/bucketObjectv2:BucketObjectv2",
  "aws:s3/bucketReplicationConfig:BucketReplicationConfig",
  "kubernetes:apiextensions.k8s.io/v1:CustomResourceDefinition",
  "kubernetes:core/v1:Secret",
  "kubernetes:helm.sh/v3:Release",
  "kubernetes:monitoring.coreos.com/v1:Prometheus",
  "kubernetes:postgresql.cnpg.io/v1:Cluster",
  "random:index/randomPassword:RandomPassword",
  "other:iam/role:Role",
])("%s may hold data", (type) => {
  expect(holdsNoData(type, {})).toBe(false);
});

test("a topic holds data only with an archive, which takes its inputs to know", () => {
  const topic = "aws:sns/topic:Topic";
  expect(holdsNoData(topic, { name: "orders" })).toBe(true);
  expect(holdsNoData(topic, { archivePolicy: '{"MessageRetentionPeriod":30}' })).toBe(false);
  expect(holdsNoData(topic)).toBe(false);
});

test.each([
  "aws:backup/plan:Plan",
  "aws:dlm/lifecyclePolicy:LifecyclePolicy",
  "aws:ecr/lifecyclePolicy:LifecyclePolicy",
  "aws:s3/bucketLifecycleConfiguration:BucketLifecycleConfiguration",
  "aws:s3/bucketVersioningV2:BucketVersioningV2",
])("%s can expire the data of another resource", (type) => {
  expect([deletesDataByRule(type), holdsNoData(type, {})]).toEqual([true, false]);
});

test("another region replaces a store of AWS, and not one of Kubernetes", () => {
  expect(findStoreType(createUrn("aws:sqs/queue:Queue"))?.replacedBy).toContain("region");
  expect(findStoreType(createUrn("kubernetes:core/v1:PersistentVolumeClaim"))?.replacedBy).not.toContain("region");
});

test("a StatefulSet holds data only with claim templates", () => {
  const type = "kubernetes:apps/v1:StatefulSet";
  expect(holdsNoData(type, { spec: { template: {} } })).toBe(true);
  expect(holdsNoData(type, { spec: { template: {}, volumeClaimTemplates: [{}] } })).toBe(false);
  expect(holdsNoData(type, { spec: "unknown" })).toBe(false);
});

test("no store is also listed as holding no data", () => {
  expect(Object.keys(AWS_STORES).filter((type) => holdsNoData(type, {}))).toEqual([]);
});

test("Palisade's own instances and secrets are no stores, and its buckets are", () => {
  const isStore = (type: string) => findStoreType(createUrn(`${ENVIRONMENT}$${type}`)) !== undefined;
  expect(["aws:ec2/instance:Instance", "aws:secretsmanager/secret:Secret"].filter(isStore)).toEqual([]);
  expect(isStore("aws:s3/bucket:Bucket")).toBe(true);
  expect(findStoreType(createUrn("aws:ec2/instance:Instance"))?.replacedBy).toContain("ami");
});
