/**
 * Predicts the requests with which a run creates its new AWS resources, and finds those that IAM is certain to deny.
 * Whatever isn't known about a request counts as allowed.
 */
import { getOwnProperty } from "../../config/read/schema-walk";
import { getArnPartition } from "../../config/schema/regions";
import { evaluatePermissionAgainstPolicy, type NeededPermission } from "../iam/policy-coverage";
import type { ParsedIamStatement } from "../iam/policy-statements";
import { IAM_ACTIONS_BY_RESOURCE_TYPE } from "./type-actions";

/** The inputs by which IAM policies tell the resources of a type apart. */
const IDENTIFYING_INPUTS = ["name", "bucket", "dashboardName", "zoneId", "region"] as const;

/** An AWS resource of the program or the state, with those of its identifying inputs that are known. */
export type AwsResourceIdentity = { readonly type: string } & Readonly<
  Partial<Record<(typeof IDENTIFYING_INPUTS)[number], string>>
>;

type Account = Readonly<Record<"id" | "region", string>>;
type Inputs = Readonly<Record<string, unknown>>;

/**
 * The IAM action that creates each type, and the last part of the ARN on which AWS authorizes it, with the input that
 * names the resource in braces. An input in brackets adds a path unless it has its default, and wildcards stand for what
 * AWS appends. The source is AWS' Service Authorization Reference. A type whose ARN has no name can't be checked.
 */
export const CREATION_BY_TYPE: Readonly<Record<string, readonly [action: string, resource: string]>> = {
  "aws:athena/workgroup:Workgroup": ["athena:CreateWorkGroup", "workgroup/{name}"],
  "aws:backup/vault:Vault": ["backup:CreateBackupVault", "backup-vault:{name}"],
  "aws:cloudwatch/dashboard:Dashboard": ["cloudwatch:PutDashboard", "dashboard/{dashboardName}"],
  "aws:cloudwatch/eventBus:EventBus": ["events:CreateEventBus", "event-bus/{name}"],
  "aws:cloudwatch/eventRule:EventRule": ["events:PutRule", "rule/[eventBusName]{name}"],
  "aws:cloudwatch/logGroup:LogGroup": ["logs:CreateLogGroup", "log-group:{name}*"],
  "aws:cloudwatch/logSubscriptionFilter:LogSubscriptionFilter": ["logs:PutSubscriptionFilter", "log-group:{logGroup}*"],
  "aws:cloudwatch/metricAlarm:MetricAlarm": ["cloudwatch:PutMetricAlarm", "alarm:{name}"],
  "aws:codebuild/project:Project": ["codebuild:CreateProject", "project/{name}"],
  "aws:dynamodb/table:Table": ["dynamodb:CreateTable", "table/{name}"],
  "aws:ecr/repository:Repository": ["ecr:CreateRepository", "repository/{name}"],
  "aws:elasticache/cluster:Cluster": ["elasticache:CreateCacheCluster", "cluster:{clusterId}"],
  "aws:elasticache/parameterGroup:ParameterGroup": ["elasticache:CreateCacheParameterGroup", "parametergroup:{name}"],
  "aws:elasticache/replicationGroup:ReplicationGroup": [
    "elasticache:CreateReplicationGroup",
    "replicationgroup:{replicationGroupId}",
  ],
  "aws:elasticache/serverlessCache:ServerlessCache": ["elasticache:CreateServerlessCache", "serverlesscache:{name}"],
  "aws:elasticache/subnetGroup:SubnetGroup": ["elasticache:CreateCacheSubnetGroup", "subnetgroup:{name}"],
  "aws:iam/policy:Policy": ["iam:CreatePolicy", "policy/[path]{name}"],
  "aws:iam/role:Role": ["iam:CreateRole", "role/[path]{name}"],
  "aws:iam/user:User": ["iam:CreateUser", "user/[path]{name}"],
  "aws:kinesis/firehoseDeliveryStream:FirehoseDeliveryStream": [
    "firehose:CreateDeliveryStream",
    "deliverystream/{name}",
  ],
  "aws:kinesis/stream:Stream": ["kinesis:CreateStream", "stream/{name}"],
  "aws:lambda/function:Function": ["lambda:CreateFunction", "function:{name}"],
  "aws:opensearch/domain:Domain": ["es:CreateDomain", "domain/{domainName}"],
  "aws:rds/cluster:Cluster": ["rds:CreateDBCluster", "cluster:{clusterIdentifier}"],
  "aws:rds/clusterInstance:ClusterInstance": ["rds:CreateDBInstance", "db:{identifier}"],
  "aws:rds/instance:Instance": ["rds:CreateDBInstance", "db:{identifier}"],
  "aws:rds/parameterGroup:ParameterGroup": ["rds:CreateDBParameterGroup", "pg:{name}"],
  "aws:rds/subnetGroup:SubnetGroup": ["rds:CreateDBSubnetGroup", "subgrp:{name}"],
  "aws:s3/bucket:Bucket": ["s3:CreateBucket", "{bucket}"],
  "aws:secretsmanager/secret:Secret": ["secretsmanager:CreateSecret", "secret:{name}-??????"],
  "aws:sfn/stateMachine:StateMachine": ["states:CreateStateMachine", "stateMachine:{name}"],
  "aws:sns/topic:Topic": ["sns:CreateTopic", "{name}"],
  "aws:sqs/queue:Queue": ["sqs:CreateQueue", "{name}"],
  "aws:ssm/parameter:Parameter": ["ssm:PutParameter", "parameter/{name}"],
};

/** The same part of the ARN for further types of model/aws. A team's entries aren't checked against these. */
const OTHER_PATHS_BY_TYPE: Readonly<Record<string, string>> = {
  "aws:cloudtrail/trail:Trail": "trail/{name}",
  "aws:iam/instanceProfile:InstanceProfile": "instance-profile/{name}",
  "aws:kms/alias:Alias": "{name}",
  "aws:route53/record:Record": "hostedzone/{zoneId}",
  "aws:ssm/document:Document": "document/{name}",
};

/**
 * Describes the request that creates a resource, if its action is known. `input` is the input that names it. Only the
 * first create action of a type counts, because the provider sends the others only for some inputs.
 */
export function describeCreation(type: string, inputs: Inputs) {
  const [action = IAM_ACTIONS_BY_RESOURCE_TYPE[type]?.create[0], format = OTHER_PATHS_BY_TYPE[type] ?? ""] =
    CREATION_BY_TYPE[type] ?? [];
  if (action === undefined) return undefined;
  const input = /\{(\w+)\}/.exec(format)?.[1] ?? "";
  const parent = /\[(\w+)\]/.exec(format)?.[1] ?? "";
  const toPath = (name: string): string =>
    format
      .replace(/\[\w+\]/, ["/", "default", undefined].includes(inputs[parent] as string | undefined) ? "" : "*/")
      .replace(`/{${input}}`, () => `/${name.replace(/^\//, "")}`)
      .replace(`{${input}}`, () => name);
  const toRequest = (account: Account, name: string): NeededPermission => {
    const resource = format === "" ? "*" : buildResourceArn(account, inputs, action.replace(/:.*/, ""), toPath(name));
    return { action, resource, conditions: [], context: predictContext(type, inputs) };
  };
  return { action, input, toPath, toRequest };
}

export function buildResourceArn(account: Account, inputs: Inputs, service: string, path: string): string {
  const { region = account.region } = inputs;
  const hasAccount = service !== "s3" && service !== "route53";
  const isGlobal = !hasAccount || service === "iam" || path.startsWith("dashboard/");
  const place = [isGlobal ? "" : typeof region === "string" ? region : "*", hasAccount ? account.id : ""];
  return ["arn", getArnPartition(account.region), service, ...place, path].join(":");
}

/** Returns the identity of a resource in a list, which is empty if model/aws doesn't describe the type. */
export function identifyAwsResource(type: string, inputs: unknown): readonly AwsResourceIdentity[] {
  if (!(type in IAM_ACTIONS_BY_RESOURCE_TYPE)) return [];
  const entries = IDENTIFYING_INPUTS.map((key) => [key, getOwnProperty(inputs, key)]);
  return [{ type, ...Object.fromEntries(entries.filter(([, value]) => typeof value === "string")) }];
}

/** Returns the planned resources that differ from every deployed one, and that the run must therefore create. */
export function listNewResources(
  planned: readonly AwsResourceIdentity[],
  deployed: readonly AwsResourceIdentity[],
): readonly AwsResourceIdentity[] {
  const mayBeSame = (first: AwsResourceIdentity, second: AwsResourceIdentity): boolean =>
    first.type === second.type &&
    IDENTIFYING_INPUTS.every(
      (key) => first[key] === undefined || second[key] === undefined || first[key] === second[key],
    );
  return planned.filter((resource) => !deployed.some((other) => mayBeSame(resource, other)));
}

/** Returns the creations that the statements certainly deny, each as an action and the resource's name. */
export function listDeniedCreations(
  account: Account,
  statements: readonly ParsedIamStatement[],
  resources: readonly AwsResourceIdentity[],
): readonly string[] {
  const distinct = new Map(resources.map((resource) => [JSON.stringify(resource), resource]));
  const denied = [...distinct.values()].flatMap((resource) => {
    const creation = describeCreation(resource.type, resource);
    if (creation === undefined) return [];
    const request = creation.toRequest(account, String(getOwnProperty(resource, creation.input) ?? "*"));
    if (evaluatePermissionAgainstPolicy(statements, request) !== "none") return [];
    const name = creation.input && (resource.name ?? resource.bucket ?? resource.dashboardName);
    return name ? `${request.action} for ${name}` : request.action;
  });
  return [...new Set(denied)];
}

function predictContext(type: string, { name }: Inputs): NeededPermission["context"] {
  if (type !== "aws:route53/record:Record" || typeof name !== "string") return {};
  return { "route53:changeresourcerecordsetsnormalizedrecordnames": [name.replace("*", "\\052")] };
}
