/**
 * Tests which API calls raise which alarm, with any matcher of event patterns. The events are NOT RECORDED, but written
 * after AWS' API references and published CloudTrail records.
 */
import type { StackConfig } from "../../../config/schema/schema";
import { planAudit } from "../../../model/monitoring/audit";
import { limitToSecurityGroups } from "../../../model/monitoring/event-rules";
import { forwardingConfig, prodConfig } from "./environments";

const [HOME, BACKUP, GLOBAL] = ["eu-central-1", "eu-west-1", "us-east-1"];
const [OWN_GROUP, SECOND_GROUP, FOREIGN_GROUP] = [
  "sg-0000000000000000a",
  "sg-0000000000000000b",
  "sg-0000000000000000f",
];
const OWN_VPC = "vpc-0000000000000000a";
export const ISSUER_DOMAIN = "d111111abcdef8.cloudfront.net";

export const WATCHED_CONFIG: StackConfig = {
  ...forwardingConfig,
  access: { ...prodConfig.access, serviceAccountIssuer: `https://${ISSUER_DOMAIN}` },
};

type Call = readonly [action: string, role: string, region: string, detail: object];

const DENIED = { errorCode: "Client.UnauthorizedOperation" };
const onResource = (resourceId: string) => ({ requestParameters: { resourcesSet: { items: [{ resourceId }] } } });
const onLog = (name: string) => ({ requestParameters: { logGroupName: `/palisade/${name}` } });
const onRole = (name: string) => ({ requestParameters: { roleName: `palisade-${name}` } });
const errorMessage =
  "not authorized on resource: arn:aws:logs:eu-central-1:111122223333:log-group:/palisade/prod/trail:log-stream:";

const request = (requestParameters: object | null) => ({ requestParameters });
const invokedBy = (service: string) => ({ userIdentity: { invokedBy: `${service}.amazonaws.com` } });
const USER = { userIdentity: { type: "IAMUser" } };
const OMITTED = { omitted: true, originalSize: 150_000 };
const RULE_IDS = { securityGroupRuleIds: { items: [{ securityGroupRuleId: "sgr-1" }] } };
const FOREIGN_GROUPS = { groupSet: { items: [{ groupId: FOREIGN_GROUP }] } };
const onRules = (GroupId?: string) =>
  request({ ModifySecurityGroupRulesRequest: { GroupId, SecurityGroupRule: { SecurityGroupRuleId: "sgr-1" } } });
const onLoadBalancer = (name: string) =>
  request({
    loadBalancerArn: `arn:aws:elasticloadbalancing:eu-central-1:111122223333:loadbalancer/net/${name}/0123456789abcdef`,
    securityGroups: [FOREIGN_GROUP],
  });
const onFunction = (functionName: string) => request({ functionName });
const onBucket = (name: string) => request({ bucketName: `palisade-${name}` });
const onDistribution = (domainName: string) => ({
  ...request({ id: "E1" }),
  responseElements: { distribution: { domainName } },
});
const ACCESS_DENIED = { errorCode: "AccessDenied", ...request(null) };
const onSecret = (name: string) => request({ secretId: `/palisade/prod/${name}-1` });
const READ_SECRET = "secretsmanager:GetSecretValue";
const FUNCTION_ARN = "arn:aws:lambda:eu-central-1:111122223333:function:";
const [ISSUER, STATE] = ["prod-issuer-111122223333-eu-central-1", "state-prod-111122223333"];
const [NEW_CODE, NEW_SETTINGS] = [
  "lambda:UpdateFunctionCode20150331v2",
  "lambda:UpdateFunctionConfiguration20150331v2",
];

/** The calls that must be reported, by the rule that reports them. */
const REPORTED: Readonly<Record<string, readonly Call[]>> = {
  "key-change": [["kms:ScheduleKeyDeletion", "prod-deploy", BACKUP, {}]],
  "secret-read": [
    [READ_SECRET, "admin", HOME, onSecret("talos-secrets")],
    [READ_SECRET, "a user", HOME, { ...USER, ...onSecret("machine-config-a") }],
    [READ_SECRET, "prod-restore-test", HOME, onSecret("talos-secrets")],
    [READ_SECRET, "prod-provisioning", HOME, ACCESS_DENIED],
    [READ_SECRET, "prod-etcd-backup", HOME, { ...onSecret("talos-secrets"), errorCode: "AccessDeniedException" }],
    ["kms:Sign", "prod-talosconfig", HOME, ACCESS_DENIED],
    ["kms:Sign", "prod-certificate-monitor", HOME, ACCESS_DENIED],
  ],
  "trail-change": [
    ["ec2:DeleteFlowLogs", "admin", HOME, {}],
    ["ec2:DeleteSnapshot", "admin", HOME, {}],
    ["ec2:DeleteSnapshot", "a user", BACKUP, { userIdentity: { type: "IAMUser" } }],
    ["ec2:DeleteSnapshot", "prod-pod-volumes", HOME, DENIED],
    ["ec2:DeleteSnapshot", "prod2-volume-snapshots", BACKUP, DENIED],
    ["ec2:ModifySnapshotAttribute", "admin", BACKUP, {}],
    ["ec2:CreateTags", "prod2-volume-snapshots", BACKUP, { ...DENIED, ...onResource("snap-1") }],
    ["ec2:DeleteTags", "admin", HOME, onResource("snap-1")],
    ["dlm:UpdateLifecyclePolicy", "prod-deploy", HOME, {}],
    ["dlm:DeleteLifecyclePolicy", "prod-deploy", HOME, {}],
    ["iam:UpdateAssumeRolePolicy", "prod-deploy", GLOBAL, onRole("prod-volume-snapshots")],
    ["iam:PutRolePolicy", "prod-deploy", GLOBAL, onRole("PROD-volume-snapshots")],
    ["iam:DeleteRole", "prod-deploy", GLOBAL, onRole("prod-volume-snapshots")],
    ["logs:DeleteLogGroup", "prod-deploy", HOME, onLog("prod/kubernetes-audit")],
    ["logs:DeleteLogStream", "prod-deploy", HOME, onLog("prod/kubernetes-audit")],
    ["logs:PutRetentionPolicy", "prod-deploy", HOME, onLog("prod/trail")],
    ["logs:DeleteLogGroup", "prod2-deploy", HOME, { errorMessage, requestParameters: null }],
    ["ec2:DeleteSnapshot", "CloudFormation", HOME, invokedBy("cloudformation")],
    ["ec2:DeleteSnapshot", "Systems Manager", BACKUP, invokedBy("ssm")],
    ["ec2:DeleteSnapshot", "Image Builder", HOME, { ...invokedBy("imagebuilder"), ...DENIED }],
    // This call is routine, but its record looks like an administrator's.
    ["ec2:DeleteSnapshot", "another cluster's EBS driver", HOME, request({ snapshotId: "snap-1" })],
  ],
  "security-group-change": [
    ["ec2:AuthorizeSecurityGroupIngress", "admin", HOME, request({ groupId: OWN_GROUP })],
    ["ec2:AuthorizeSecurityGroupIngress", "a user", HOME, { ...USER, ...request({ groupId: SECOND_GROUP }) }],
    ["ec2:AuthorizeSecurityGroupIngress", "admin", HOME, request({ groupName: "palisade-prod-worker" })],
    ["ec2:AuthorizeSecurityGroupIngress", "admin", HOME, request({ groupName: "Palisade-PROD-worker" })],
    ["ec2:AuthorizeSecurityGroupIngress", "admin", HOME, request(OMITTED)],
    ["ec2:AuthorizeSecurityGroupIngress", "admin", HOME, { ...DENIED, ...request(null) }],
    ["ec2:AuthorizeSecurityGroupEgress", "prod2-deploy", HOME, request({ groupId: OWN_GROUP })],
    ["ec2:RevokeSecurityGroupIngress", "admin", HOME, request(RULE_IDS)],
    ["ec2:RevokeSecurityGroupEgress", "admin", HOME, request({ groupId: OWN_GROUP, ...RULE_IDS })],
    [
      "ec2:DeleteSecurityGroup",
      "CloudFormation",
      HOME,
      { ...invokedBy("cloudformation"), ...request({ groupId: OWN_GROUP }) },
    ],
    ["ec2:ModifySecurityGroupRules", "admin", HOME, onRules(SECOND_GROUP)],
    ["ec2:ModifySecurityGroupRules", "admin", HOME, onRules()],
    ["ec2:CreateSecurityGroup", "admin", HOME, request({ groupName: "web", vpcId: OWN_VPC })],
    ["elasticloadbalancing:SetSecurityGroups", "admin", HOME, onLoadBalancer("palisade-prod-api")],
    ["elasticloadbalancing:SetSecurityGroups", "prod2-deploy", HOME, onLoadBalancer("palisade-prod-web-public")],
    ["ec2:ModifyNetworkInterfaceAttribute", "admin", HOME, request({ networkInterfaceId: "eni-1", ...FOREIGN_GROUPS })],
    ["ec2:ModifyInstanceAttribute", "admin", HOME, request({ instanceId: "i-1", ...FOREIGN_GROUPS })],
    ["ec2:ModifyInstanceAttribute", "admin", HOME, request({ instanceId: "i-1", attribute: "groupSet" })],
    ["ec2:ModifyInstanceAttribute", "admin", HOME, request({ instanceId: "i-1", userData: "<sensitiveDataRemoved>" })],
    [
      "ec2:ModifyInstanceAttribute",
      "admin",
      HOME,
      request({ instanceId: "i-1", attribute: "userData", value: "eA==" }),
    ],
  ],
  "trusted-resource-change": [
    [NEW_CODE, "shop-pipeline", HOME, onFunction("palisade-prod-etcd-backup")],
    [NEW_CODE, "a user", HOME, { ...USER, ...onFunction("111122223333:function:palisade-prod-reconcile") }],
    [NEW_CODE, "prod2-deploy", HOME, onFunction(`${FUNCTION_ARN}palisade-prod-talosconfig`)],
    [
      NEW_CODE,
      "admin",
      HOME,
      {
        ...onFunction(`${FUNCTION_ARN}palisade-prod-etcd-backup:$LATEST`),
        responseElements: { functionName: "palisade-prod-etcd-backup" },
      },
    ],
    [NEW_CODE, "admin", HOME, request(OMITTED)],
    [NEW_SETTINGS, "admin", HOME, onFunction("palisade-prod-restore-test")],
    ["lambda:AddPermission20150331v2", "admin", HOME, onFunction("palisade-prod-reconcile")],
    ["lambda:DeleteFunction20150331", "admin", HOME, onFunction("palisade-prod-certificate-monitor")],
    ["lambda:CreateFunction20150331", "admin", HOME, onFunction("palisade-prod-etcd-backup")],
    ["s3:PutBucketPolicy", "admin", HOME, onBucket(ISSUER)],
    ["s3:DeleteBucketPolicy", "admin", HOME, onBucket(ISSUER)],
    ["s3:PutBucketPolicy", "admin", HOME, onBucket(STATE)],
    ["s3:DeleteBucketPolicy", "prod2-deploy", HOME, onBucket(STATE)],
    ["s3:PutBucketLifecycle", "admin", HOME, onBucket(STATE)],
    ["s3:PutBucketLifecycle", "admin", HOME, request(OMITTED)],
    ["s3:DeleteBucket", "admin", HOME, onBucket(ISSUER)],
    ["cloudfront:UpdateDistribution", "prod2-deploy", GLOBAL, onDistribution(ISSUER_DOMAIN)],
    ["cloudfront:UpdateDistribution", "admin", GLOBAL, { ...request(OMITTED), responseElements: OMITTED }],
    ["cloudfront:UpdateDistribution2020_05_31", "admin", GLOBAL, onDistribution(ISSUER_DOMAIN)],
    ["cloudfront:UpdateDistributionWithStagingConfig", "admin", GLOBAL, onDistribution(ISSUER_DOMAIN)],
  ],
};

const ROUTINE: readonly Call[] = [
  [READ_SECRET, "prod-provisioning", HOME, onSecret("machine-config-a")],
  [READ_SECRET, "prod-deploy", HOME, onSecret("machine-config-a")],
  [READ_SECRET, "prod-etcd-backup", HOME, { ...onSecret("talos-secrets"), errorCode: "ThrottlingException" }],
  [READ_SECRET, "prod-pod-shop", HOME, ACCESS_DENIED],
  ["kms:Sign", "prod-talosconfig", HOME, request({ keyId: "1" })],
  ["kms:Sign", "prod-eu-talosconfig", HOME, ACCESS_DENIED],
  ["kms:Decrypt", "prod-talosconfig", HOME, ACCESS_DENIED],
  ["ec2:DeleteSnapshot", "prod-volume-snapshots", HOME, {}],
  ["ec2:DeleteSnapshot", "prod-volume-snapshots", BACKUP, {}],
  ["ec2:DeleteSnapshot", "prod2-volume-snapshots", BACKUP, {}],
  ["ec2:DeleteSnapshot", "prod-pod-volumes", HOME, { errorCode: "Client.InvalidSnapshot.NotFound" }],
  ["ec2:DeleteSnapshot", "AWS Backup", HOME, { userIdentity: { invokedBy: "backup.amazonaws.com" } }],
  ["ec2:CreateTags", "prod-volume-snapshots", HOME, onResource("snap-1")],
  ["ec2:DeleteTags", "prod-deploy", HOME, onResource("vol-1")],
  ["ec2:CreateVolume", "admin", BACKUP, {}],
  ["ec2:DeleteVolume", "admin", BACKUP, {}],
  ["dlm:CreateLifecyclePolicy", "prod-deploy", HOME, {}],
  ["iam:PutRolePolicy", "prod-deploy", GLOBAL, onRole("prod-pod-shop")],
  ["iam:PutRolePolicy", "prod2-deploy", GLOBAL, onRole("prod2-volume-snapshots")],
  ["iam:TagRole", "prod-deploy", GLOBAL, onRole("prod-volume-snapshots")],
  ["logs:CreateLogStream", "prod-pod-logs", HOME, onLog("prod/kubernetes-audit")],
  ["logs:DeleteLogGroup", "prod-deploy", HOME, onLog("prod/namespace-shop")],
  ["logs:DeleteLogGroup", "prod-eu-deploy", HOME, onLog("prod-eu/kubernetes-audit")],
  ["ec2:DeleteSnapshot", "Image Builder", HOME, invokedBy("imagebuilder")],
  ["ec2:DeleteSnapshot", "Inspector", HOME, invokedBy("agentless.inspector2")],
  ["ec2:DeleteSnapshot", "Inspector", BACKUP, invokedBy("agentless.inspector2")],
  ["ec2:AuthorizeSecurityGroupIngress", "prod-deploy", HOME, request({ groupId: OWN_GROUP })],
  ["ec2:AuthorizeSecurityGroupIngress", "neighbor", HOME, request({ groupId: FOREIGN_GROUP })],
  ["ec2:AuthorizeSecurityGroupIngress", "neighbor", HOME, request({ groupName: "web" })],
  ["ec2:RevokeSecurityGroupIngress", "neighbor", HOME, request({ groupId: FOREIGN_GROUP, ...RULE_IDS })],
  ["ec2:ModifySecurityGroupRules", "neighbor", HOME, onRules(FOREIGN_GROUP)],
  ["ec2:CreateSecurityGroup", "neighbor", HOME, request({ groupName: "web", vpcId: "vpc-1" })],
  ["ec2:CreateSecurityGroup", "prod-deploy", HOME, request({ groupName: "web", vpcId: OWN_VPC })],
  ["elasticloadbalancing:SetSecurityGroups", "prod-deploy", HOME, onLoadBalancer("palisade-prod-api")],
  ["elasticloadbalancing:SetSecurityGroups", "prod2-deploy", HOME, onLoadBalancer("palisade-prod2-api")],
  ["elasticloadbalancing:SetSecurityGroups", "neighbor", HOME, onLoadBalancer("k8s-shop-web")],
  ["ec2:DeleteSecurityGroup", "neighbor", HOME, request({ groupId: FOREIGN_GROUP })],
  [
    "ec2:ModifyNetworkInterfaceAttribute",
    "neighbor",
    HOME,
    request({ networkInterfaceId: "eni-1", attachment: { deleteOnTermination: true } }),
  ],
  ["ec2:ModifyInstanceAttribute", "neighbor", HOME, request({ instanceId: "i-1", sourceDestCheck: { value: false } })],
  [
    "ec2:ModifyInstanceAttribute",
    "neighbor",
    HOME,
    request({ instanceId: "i-1", attribute: "instanceType", value: "m7g.large" }),
  ],
  [NEW_CODE, "prod-deploy", HOME, onFunction("palisade-prod-etcd-backup")],
  [NEW_CODE, "shop-pipeline", HOME, onFunction("palisade-prod-shop")],
  [NEW_CODE, "prod-eu-deploy", HOME, onFunction(`${FUNCTION_ARN}palisade-prod-eu-etcd-backup`)],
  [NEW_CODE, "shop-pipeline", HOME, { errorCode: "AccessDenied", ...request(null) }],
  ["lambda:AddPermission20150331v2", "prod-deploy", HOME, onFunction("palisade-prod-reconcile")],
  ["lambda:AddPermission20150331v2", "shop-pipeline", HOME, onFunction("palisade-prod-shop")],
  ["lambda:GetFunction20150331v2", "admin", HOME, onFunction("palisade-prod-etcd-backup")],
  ["s3:PutBucketPolicy", "prod-deploy", HOME, onBucket(ISSUER)],
  ["s3:PutBucketPolicy", "admin", HOME, onBucket("state-prod2-111122223333")],
  // CloudFront's events reach the home region's rules unfiltered if that region is us-east-1.
  ["cloudfront:CreateFunction", "shop-pipeline", HOME, request({ name: "redirect" })],
  ["cloudfront:DeleteFunction", "shop-pipeline", HOME, request({ name: "redirect" })],
  ["lightsail:UpdateDistribution", "shop-pipeline", GLOBAL, request({ distributionName: "shop" })],
  ["cloudfront:UpdateDistributionTenant", "shop-pipeline", GLOBAL, request({ id: "dt_1" })],
  ["cloudfront:UpdateDistribution", "shop-pipeline", GLOBAL, onDistribution("d222222abcdef8.cloudfront.net")],
  [
    "cloudfront:UpdateDistribution",
    "shop-pipeline",
    GLOBAL,
    { errorCode: "PreconditionFailed", responseElements: null },
  ],
];

const CASES = [
  ...Object.entries(REPORTED).flatMap(([key, calls]) => calls.map((call) => ({ call, expected: [key] }))),
  ...ROUTINE.map((call) => ({ call, expected: [] as string[] })),
].map(({ call: [action, role, region, detail], expected }, index) => {
  const [service, eventName] = action.split(":");
  const userName = `palisade-${role}`;
  const userIdentity = {
    sessionContext: { sessionIssuer: { userName, arn: `arn:aws:iam::111122223333:role/${userName}` } },
  };
  const event = {
    source: `aws.${service}`,
    "detail-type": "AWS API Call via CloudTrail",
    detail: { eventSource: `${service}.amazonaws.com`, eventName, userIdentity, ...detail },
  };
  return { action, role, region, event, expected, index };
});

/** The records of the calls to CloudFront, and whether each must be reported. */
export const CLOUDFRONT_RECORDS = CASES.filter(({ action }) => action.startsWith("cloudfront:")).map(
  ({ event, expected }) => ({ record: event.detail, isReported: expected.length > 0 }),
);

/** Declares a test for each call. `match` returns for each pattern, given as JSON, whether it matches each event. */
export function testAlarmEvents(match: (patterns: readonly string[], events: readonly object[]) => boolean[][]): void {
  const { rules, forwardings } = planAudit(WATCHED_CONFIG);
  const deployed = [...rules.map((rule) => ({ region: HOME, rule })), ...forwardings];
  let results: boolean[][];
  beforeAll(() => {
    const patterns = deployed.map(({ rule }) =>
      limitToSecurityGroups(rule.pattern, [OWN_GROUP, SECOND_GROUP], OWN_VPC),
    );
    results = match(
      patterns,
      CASES.map(({ event }) => event),
    );
  });

  it.each(CASES)("$action by $role in $region raises $expected (call $index)", ({ region, expected, index }) => {
    const listMatches = (place: string) =>
      deployed.filter((one, row) => one.region === place && results[row]?.[index]).map(({ rule }) => rule.key);
    const arrives = region === HOME || listMatches(region).length > 0;
    expect(arrives ? listMatches(HOME) : []).toEqual(expected);
  });
}
