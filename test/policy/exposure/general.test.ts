/** What teams add beside a cluster: everything public or unencrypted is one finding, and the rest is none. */
import { evaluatePoliciesOnState } from "../../../cli/evaluate/evaluator";
import type { UntypedStateResource } from "../../../cli/evaluate/state-view";
import { POLICIES } from "../../../policy/catalog";
import {
  createEnvironmentResource,
  createResource,
  createState,
  type FixtureProperties,
  toResourceId,
  UNKNOWN_STRING,
} from "../../support/policy/fixture";
import {
  createAwsProviderResource,
  createIamPolicyJson,
  OTHER_ACCOUNT_ID,
  TEST_ACCOUNT_ID,
} from "../../support/policy/policy-documents";

const createAwsResource = (kind: string, inputs: FixtureProperties = {}, name = "made"): UntypedStateResource => {
  const type = kind.split("/")[1] ?? "";
  return createResource(`aws:${kind}:${type[0]?.toUpperCase()}${type.slice(1)}`, name, inputs);
};

function find(ids: readonly string[], ...resources: readonly UntypedStateResource[]): readonly string[] {
  const rules = POLICIES.filter(({ id }) => ids.includes(id));
  const { findings } = evaluatePoliciesOnState(
    createState(createEnvironmentResource(), createAwsProviderResource(), ...resources),
    rules,
  );
  return findings.map(({ outcome, message }) => `${outcome}: ${message}`);
}

const EVERYBODY = { Principal: "*", Action: "*", Resource: "*" };
const OPEN = "allows every principal (*) without a condition on the caller";

describe("public access", () => {
  test.each<[string, FixtureProperties, string]>([
    ["rds/instance", { publiclyAccessible: true }, "the value of publiclyAccessible makes the resource public"],
    [
      "ecs/service",
      { networkConfiguration: { assignPublicIp: true } },
      "the value of networkConfiguration.assignPublicIp makes the resource public",
    ],
    ["s3/bucketAcl", { acl: "public-read" }, "the value of acl makes the resource public"],
    [
      "rds/snapshot",
      { sharedAccounts: [TEST_ACCOUNT_ID, "all"] },
      "the value of sharedAccounts.1 makes the resource public",
    ],
    ["ec2/amiLaunchPermission", { group: "all" }, "the value of group grants access to every AWS account"],
    ["eks/cluster", { vpcConfig: {} }, "is public, because vpcConfig.endpointPublicAccess is not set"],
    ["lb/loadBalancer", {}, "is public, because internal is not set"],
    ["opensearch/domain", {}, "is public, because vpcOptions.subnetIds is not set"],
    ["apigatewayv2/api", {}, "has an endpoint on the internet"],
    ["ecr/repositoryPolicy", { policy: createIamPolicyJson(EVERYBODY) }, `policy ${OPEN}`],
    ["glacier/vault", { accessPolicy: createIamPolicyJson(EVERYBODY) }, `accessPolicy ${OPEN}`],
    [
      "opensearch/serverlessSecurityPolicy",
      { policy: '[{"AllowFromPublic": true}]' },
      "policy allows access from the internet (AllowFromPublic)",
    ],
  ])("%s fails with %j", (kind, inputs, message) => {
    expect(find(["INF-23"], createAwsResource(kind, inputs))).toEqual([`fail: ${message}`]);
  });

  test.each<[string, FixtureProperties]>([
    ["rds/instance", { publiclyAccessible: false, tags: { publiclyAccessible: "true" } }],
    ["apigateway/restApi", { endpointConfiguration: { types: "PRIVATE" }, policy: createIamPolicyJson(EVERYBODY) }],
    ["lambda/layerVersionPermission", { principal: "*", organizationId: "o-abc123" }],
    [
      "ecr/repositoryPolicy",
      { policy: createIamPolicyJson({ ...EVERYBODY, Condition: { StringEquals: { "aws:PrincipalOrgID": "o-a" } } }) },
    ],
    ["ecr/lifecyclePolicy", { policy: '{"rules":[]}' }],
  ])("%s passes with %j", (kind, inputs) => {
    expect(find(["INF-23"], createAwsResource(kind, inputs))).toEqual([]);
  });

  test.each<[string, FixtureProperties, string]>([
    ["rds/instance", { publiclyAccessible: UNKNOWN_STRING }, "publiclyAccessible"],
    ["eks/cluster", { vpcConfig: UNKNOWN_STRING }, "vpcConfig"],
    ["ecr/repositoryPolicy", { policy: { Statement: [{ Principal: UNKNOWN_STRING }] } }, "policy"],
  ])("%s is undecided with %j", (kind, inputs, name) => {
    expect(find(["INF-23"], createAwsResource(kind, inputs))).toEqual([`inconclusive: ${name} is not known`]);
  });

  test("a Service with a public load balancer is one finding, whatever its port", () => {
    const service = (port: number, annotations: FixtureProperties = {}): UntypedStateResource =>
      createResource("kubernetes:core/v1:Service", "made", {
        metadata: { annotations },
        spec: { type: "LoadBalancer", ports: [{ port }] },
      });
    const ids = ["INF-20", "INF-23"];
    expect(find(ids, service(8080))).toEqual(["fail: creates a load balancer that is open to the internet"]);
    expect(find(ids, service(5432))).toHaveLength(1);
    expect(find(ids, service(8080, { "service.beta.kubernetes.io/aws-load-balancer-internal": "true" }))).toEqual([]);
  });

  test("a Service whose type is not known is undecided", () => {
    const service = createResource("kubernetes:core/v1:Service", "made", {
      spec: { type: UNKNOWN_STRING, ports: [{ port: 8080 }] },
    });
    expect(find(["INF-23"], service)).toEqual(["inconclusive: spec.type is not known"]);
  });

  test.each([
    [["0.0.0.0/1", "128.0.0.0/1"], 1],
    [["10.0.0.0/8", "198.51.100.0/24"], 0],
  ])("a Service for the clients %j has %d findings", (loadBalancerSourceRanges, count) => {
    const spec = { type: "LoadBalancer", ports: [{ port: 8080 }], loadBalancerSourceRanges };
    expect(find(["INF-23"], createResource("kubernetes:core/v1:Service", "made", { spec }))).toHaveLength(count);
  });

  test.each([
    ["internet-facing", 1],
    ["internal", 0],
  ])("an Ingress with an %s load balancer has %d findings", (scheme, count) => {
    const metadata = { annotations: { "alb.ingress.kubernetes.io/scheme": scheme } };
    const ingress = createResource("kubernetes:networking.k8s.io/v1:Ingress", "made", { metadata });
    expect(find(["INF-23"], ingress)).toHaveLength(count);
  });

  test.each<[string, FixtureProperties]>([
    ["s3/bucketPolicy", { bucket: "existing" }],
    [
      "secretsmanager/secretPolicy",
      { secretArn: `arn:aws:secretsmanager:eu-central-1:${TEST_ACCOUNT_ID}:secret:existing` },
    ],
    ["kms/keyPolicy", { keyId: "existing" }],
  ])("%s is evaluated although its resource is not in the stack", (kind, target) => {
    const allow = (Principal: FixtureProperties | string): readonly string[] =>
      find(
        ["ACC-12", "INF-23"],
        createAwsResource(kind, { ...target, policy: createIamPolicyJson({ ...EVERYBODY, Principal }) }),
      );
    expect(allow("*")).toEqual([`fail: is public: its policy ${OPEN}`]);
    expect(allow({ AWS: OTHER_ACCOUNT_ID })).toEqual(["fail: its policy allows another account"]);
    expect(allow({ AWS: TEST_ACCOUNT_ID })).toEqual([]);
  });
});

describe("security groups", () => {
  const admit = (port: number, source: FixtureProperties): UntypedStateResource =>
    createAwsResource("vpc/securityGroupIngressRule", { ipProtocol: "tcp", fromPort: port, toPort: port, ...source });

  test.each([{ cidrIpv4: "0.0.0.0/0" }, { cidrIpv4: "128.0.0.0/1" }, { cidrIpv6: "::/0" }])("fail for %j", (source) => {
    expect(find(["INF-23"], admit(5432, source))).toEqual(["fail: allows ingress from the internet"]);
  });

  test.each([{ cidrIpv4: "10.0.0.0/8" }, { cidrIpv4: "198.51.100.0/24" }, { referencedSecurityGroupId: "sg-1" }])(
    "pass for %j",
    (source) => expect(find(["INF-23"], admit(5432, source))).toEqual([]),
  );

  test("an open port of the cluster is reported once", () => {
    expect(find(["INF-04", "INF-23"], admit(6443, { cidrIpv4: "0.0.0.0/0" }))).toHaveLength(1);
  });
});

describe("encryption at rest", () => {
  test.each<[string, FixtureProperties, string]>([
    ["rds/instance", { storageEncrypted: false }, "the value of storageEncrypted turns encryption at rest off"],
    ["rds/cluster", {}, "is not encrypted at rest, because storageEncrypted is not set"],
    ["efs/fileSystem", {}, "is not encrypted at rest, because encrypted is not set"],
    ["kinesis/stream", { encryptionType: "NONE" }, "the value of encryptionType turns encryption at rest off"],
    ["redshift/cluster", { encrypted: "false" }, "the value of encrypted turns encryption at rest off"],
    [
      "elasticache/replicationGroup",
      { engine: "redis" },
      "is not encrypted at rest, because atRestEncryptionEnabled is not set",
    ],
    [
      "codebuild/project",
      { artifacts: { encryptionDisabled: true } },
      "the value of artifacts.encryptionDisabled turns encryption at rest off",
    ],
  ])("%s fails with %j", (kind, inputs, message) => {
    expect(find(["INF-24"], createAwsResource(kind, inputs))).toEqual([`fail: ${message}`]);
  });

  test.each<[string, FixtureProperties]>([
    ["rds/instance", { storageEncrypted: true }],
    ["dynamodb/table", { serverSideEncryption: { enabled: false } }],
    ["elasticache/replicationGroup", { engine: "valkey" }],
    ["s3/bucket", { tags: { encrypted: "false" } }],
  ])("%s passes with %j", (kind, inputs) => {
    expect(find(["INF-24"], createAwsResource(kind, inputs))).toEqual([]);
  });
});

test("a StorageClass of the EBS driver must encrypt its volumes", () => {
  const storageClass = (parameters: FixtureProperties): UntypedStateResource =>
    createResource("kubernetes:storage.k8s.io/v1:StorageClass", "fast", { provisioner: "ebs.csi.aws.com", parameters });
  expect(find(["INF-24"], storageClass({ type: "io2" }))).toEqual(['fail: parameters.encrypted must be "true"']);
  expect(find(["INF-24"], storageClass({ encrypted: "true" }))).toEqual([]);
});

describe("account-wide defaults", () => {
  const here = { region: "eu-central-1" };
  const volumes = [createAwsResource("ebs/volume", here), createAwsResource("ebs/snapshotCopy", here, "copy")];
  const defaults = (place: FixtureProperties): readonly UntypedStateResource[] => [
    createAwsResource("kms/key", {}, "key"),
    createAwsResource("ebs/encryptionByDefault", place, "on"),
    createAwsResource("ebs/defaultKmsKey", { ...place, keyArn: toResourceId("key") }, "default"),
  ];

  test("EBS encryption by default counts in its own region", () => {
    const ids = ["INF-17", "INF-24"];
    expect(find(ids, ...volumes, ...defaults(here))).toEqual([]);
    expect(find(ids, ...volumes, ...defaults({ region: "us-east-1" }))).toHaveLength(3);
  });

  test("Block Public Access of the account counts for every bucket", () => {
    const on = { blockPublicAcls: true, blockPublicPolicy: true, ignorePublicAcls: true, restrictPublicBuckets: true };
    const audit = createAwsResource("s3/bucket", { acl: "public-read", tags: { "palisade:role": "audit" } });
    const about = (...more: readonly UntypedStateResource[]): readonly string[] =>
      find(["MON-03", "INF-23"], audit, ...more).filter((finding) => finding.includes("public"));
    expect(about()).toHaveLength(2);
    expect(about(createAwsResource("s3/accountPublicAccessBlock", on, "account"))).toEqual([]);
  });
});

describe("an application's bucket", () => {
  const withPolicy = (statement: FixtureProperties): readonly string[] =>
    find(
      ["ACC-12", "INF-23"],
      createAwsResource("s3/bucket"),
      createAwsResource(
        "s3/bucketPolicy",
        { bucket: toResourceId("made"), policy: createIamPolicyJson(statement) },
        "policy",
      ),
    );
  const read = { Principal: "*", Action: "s3:GetObject" };

  test("is private and encrypted without any setting", () => {
    expect(find(["ACC-12", "INF-23", "INF-24"], createAwsResource("s3/bucket"))).toEqual([]);
  });

  test("may not admit everybody or another account", () => {
    expect(withPolicy({ ...read, Resource: "arn:aws:s3:::b/*" })).toEqual([`fail: is public: its policy ${OPEN}`]);
    expect(withPolicy({ ...EVERYBODY, Principal: { AWS: OTHER_ACCOUNT_ID } })).toEqual([
      "fail: its policy allows another account",
    ]);
  });

  test("may publish the documents of an OIDC issuer", () => {
    const Resource = ["arn:aws:s3:::b/ci/.well-known/openid-configuration", "arn:aws:s3:::b/ci/openid/v1/jwks"];
    expect(withPolicy({ ...read, Resource })).toEqual([]);
    expect(withPolicy({ ...read, Resource: [...Resource, "arn:aws:s3:::b/orders.csv"] })).toHaveLength(1);
  });
});

describe("a namespace that is privileged on purpose", () => {
  const labels = Object.fromEntries(
    ["enforce", "audit", "warn"].flatMap((mode) => [
      [`pod-security.kubernetes.io/${mode}`, "privileged"],
      [`pod-security.kubernetes.io/${mode}-version`, "v1.35"],
    ]),
  );
  const namespace = createResource("kubernetes:core/v1:Namespace", "agents", { metadata: { name: "agents", labels } });
  const container = { name: "agent", securityContext: { readOnlyRootFilesystem: true } };
  const pod = createResource("kubernetes:core/v1:Pod", "agent", {
    metadata: { namespace: "agents" },
    spec: { hostPID: true, hostNetwork: true, containers: [container] },
  });

  test("is one finding, on the workload if the stack shows it", () => {
    expect(find(["K8S-09", "K8S-10"], namespace)).toEqual([expect.stringContaining("enforce must be")]);
    expect(find(["K8S-09", "K8S-10"], namespace, pod)).toEqual([
      expect.stringContaining(
        "Pod violates the restricted Pod Security Standard in hostNetwork, hostPID, allowPrivilegeEscalation, capabilities.drop, seccompProfile.type, runAsNonRoot; these fields need a review even in a privileged namespace",
      ),
    ]);
  });
});

describe("a guard that is turned off", () => {
  const IDS = ["INF-16", "INF-23", "INF-24"];
  const ACLS = { blockPublicAcls: true, ignorePublicAcls: true };
  const ALL = { ...ACLS, blockPublicPolicy: true, restrictPublicBuckets: true };
  const sharing = "/ssm/documents/console/public-sharing-permission";

  test.each<[string, FixtureProperties, FixtureProperties]>([
    ["s3/bucketPublicAccessBlock", { ...ALL, ignorePublicAcls: false }, ALL],
    ["s3/bucketPublicAccessBlock", {}, ALL],
    ["s3/accountPublicAccessBlock", ACLS, ALL],
    ["s3/accessPoint", { publicAccessBlockConfiguration: { blockPublicPolicy: false } }, {}],
    ["ebs/snapshotBlockPublicAccess", { state: "unblocked" }, { state: "block-new-sharing" }],
    ["ec2/imageBlockPublicAccess", { state: "unblocked" }, { state: "block-new-sharing" }],
    [
      "ec2/vpcBlockPublicAccessOptions",
      { internetGatewayBlockMode: "off" },
      { internetGatewayBlockMode: "block-ingress" },
    ],
    [
      "emr/blockPublicAccessConfiguration",
      { blockPublicSecurityGroupRules: false },
      { blockPublicSecurityGroupRules: true },
    ],
    [
      "ssm/serviceSetting",
      { settingId: sharing, settingValue: "Enable" },
      { settingId: sharing, settingValue: "Disable" },
    ],
    ["ebs/encryptionByDefault", { enabled: false }, {}],
    ["ec2/instanceMetadataDefaults", { httpTokens: "optional" }, { httpTokens: "required" }],
    ["elasticache/cluster", { engine: "redis" }, { engine: "memcached" }],
    ["elasticache/cluster", { engine: "valkey" }, { replicationGroupId: "sessions" }],
    ["apigateway/methodSettings", { settings: { cachingEnabled: true } }, { settings: { metricsEnabled: true } }],
    ["ec2/launchConfiguration", {}, { rootBlockDevice: { encrypted: true } }],
  ])("%s fails with %j, and passes with %j", (kind, off, on) => {
    expect(find(IDS, createAwsResource(kind, off))).toEqual([expect.stringMatching(/^fail: /)]);
    expect(find(IDS, createAwsResource(kind, on))).toEqual([]);
  });

  test("a suspended GuardDuty detector fails", () => {
    const about = (enable: boolean): readonly string[] =>
      find(["MON-07"], createAwsResource("guardduty/detector", { enable })).filter((finding) =>
        finding.includes("enable must"),
      );
    expect([about(false), about(true)]).toEqual([["fail: enable must not be false"], []]);
  });

  test("a setting that is not known is undecided", () => {
    const block = createAwsResource("s3/bucketPublicAccessBlock", { ...ALL, blockPublicAcls: UNKNOWN_STRING });
    expect(find(IDS, block)).toEqual(["inconclusive: blockPublicAcls is not known"]);
  });

  const bucket = createAwsResource("s3/bucket");
  const open = createAwsResource("s3/bucketPublicAccessBlock", { bucket: toResourceId("made") }, "block");

  test("a bucket needs no block of its own if the account has one", () => {
    expect(find(IDS, bucket, open, createAwsResource("s3/accountPublicAccessBlock", ALL, "account"))).toEqual([]);
  });

  test("an OIDC issuer's bucket may be readable, and its account may allow that", () => {
    const statement = { Principal: "*", Action: "s3:GetObject", Resource: "arn:aws:s3:::b/openid/v1/jwks" };
    const policy = createAwsResource(
      "s3/bucketPolicy",
      { bucket: toResourceId("made"), policy: createIamPolicyJson(statement) },
      "policy",
    );
    const account = (inputs: FixtureProperties): UntypedStateResource =>
      createAwsResource("s3/accountPublicAccessBlock", inputs, "account");
    expect(find([...IDS, "ACC-12"], bucket, policy, open, account(ACLS))).toEqual([]);
    expect(find(IDS, bucket, policy, account({}))).toHaveLength(1);
  });

  test("a bucket with a public ACL is one finding", () => {
    const acl = createAwsResource("s3/bucketAcl", { bucket: toResourceId("made"), acl: "public-read" }, "acl");
    expect(find(IDS, bucket, acl, open)).toEqual(["fail: the value of acl makes the resource public"]);
  });
});

describe("an SSM parameter in plain text", () => {
  const about = (inputs: FixtureProperties, name?: string): readonly string[] =>
    find(["CRT-02"], createAwsResource("ssm/parameter", { type: "String", ...inputs }, name));

  test.each<[FixtureProperties, string]>([
    [{ name: "/shop/db/password", value: "$made-up" }, "value"],
    [{ name: "/shop/stripe/apiKey", insecureValue: "made-up" }, "insecureValue"],
    [{ name: "/shop/GITHUB_TOKEN", valueWo: UNKNOWN_STRING }, "valueWo"],
    [{ name: "/shop/db/url", insecureValue: "postgres://shop:made-up@db.example.com" }, "insecureValue"],
    [{ value: "made-up" }, "value"],
    [{ name: "/app/dev/token", value: "enabled-4711" }, "value"],
  ])("fails with %j", (inputs, property) => {
    expect(about(inputs, "db-password")).toEqual([`fail: ${property} holds a password`]);
  });

  test.each<FixtureProperties>([
    { name: "/app/dev/token", value: "enabled" },
    { name: "/app/dev/require-password", value: "Off" },
    { name: "/shop/db/host", value: "db.example.com" },
    { name: "/shop/password/min-length", value: "12" },
    { name: "/shop/cache/bypass", value: "images" },
    { name: "/shop/require-password", value: "true" },
    { name: "/shop/db/password", value: `arn:aws:secretsmanager:eu-central-1:${TEST_ACCOUNT_ID}:secret:db` },
  ])("passes with %j", (inputs) => {
    expect(about(inputs)).toEqual([]);
  });
});
