/** Finds a team's resources that the deploy role lacks permissions for, and the entries that would give them. */
import { getArnPartition } from "../../config/schema/regions";
import type { StackConfig } from "../../config/schema/schema";
import { allowActions } from "../iam/iam-document";
import { evaluatePermissionAgainstPolicy } from "../iam/policy-coverage";
import { type ParsedIamStatement, parseIdentityPolicy } from "../iam/policy-statements";
import { getLogGroupOrSecretName } from "../names";
import { getResourceNameFromUrn } from "../state";
import { buildClusterAccessGrants } from "./access-grants";
import { identifyAwsResource, listDeniedCreations } from "./creations";
import { buildIncidentGrants } from "./incident-grants";
import { buildGrantsForAllAwsServices } from "./policies";
import { buildStateBackendGrants } from "./state-grants";
import {
  findTypesWithoutDeployPermission,
  isInPalisadeComponent,
  listServicePrefixes,
  type Permissions,
  toAllowStatements,
  toServicePrefix,
} from "./team-permissions";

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

/** A resource of the program, as an offline preview records it. */
export interface NamedResource {
  readonly type: string;
  readonly urn: string;
  readonly inputs: Readonly<Record<string, unknown>>;
  readonly propertyDependencies?: Readonly<Record<string, readonly string[]>> | undefined;
  readonly importID?: string;
}

/** Permissions that the deploy role lacks for a resource. */
export interface MissingPermissions {
  readonly urn: string;
  /** What is missing, as the end of a sentence that begins with "the deploy role". */
  readonly problem: string;
  /** Whether IAM is certain to deny the resource's creation to the role that `bootstrap` writes. */
  readonly isCertain: boolean;
  /** The input whose change makes a deployed resource need the permissions too. */
  readonly input?: string;
  /** The entries to add to `account.deployPermissions`, as far as they are known. */
  readonly entries: Permissions;
}

type Policy = readonly ParsedIamStatement[];

/**
 * Lists the permissions that the deploy role lacks for a team's resources. Whatever isn't known counts as allowed: a
 * generated or secret name, the region, the account and conditions.
 */
export function findMissingPermissions(
  config: StackConfig,
  resources: readonly NamedResource[],
): readonly MissingPermissions[] {
  const types = findTypesWithoutDeployPermission(config, resources);
  const team = parseIdentityPolicy({ Statement: toAllowStatements(config.account.deployPermissions ?? []) });
  let own: Policy | undefined;
  return resources.flatMap((resource): readonly MissingPermissions[] => {
    const { type, urn, importID } = resource;
    const lacksService = types.includes(type);
    const creation = describeCreation(resource);
    if (isInPalisadeComponent(urn) || (!lacksService && (creation === undefined || importID))) return [];
    own ??= listOwnStatements(config);
    const general = `has no IAM permissions for your ${type}`;
    if (creation === undefined || importID) {
      const isCertain = !importID && isTypeDenied(config, own, team, resource);
      return [{ urn, problem: general, isCertain, entries: [] }];
    }
    const { action, input, name, autoName, toPath } = creation;
    const isDenied = (policy: Policy, pattern: string): boolean =>
      deniesAll(policy, action, `arn:*:${action.split(":")[0]}:*:*:${toPath(pattern)}`);
    const further = listFurtherEntries(config, resource).filter(({ actions, resources: arns }) =>
      actions.some((one) => arns.every((arn) => deniesAll(team, one, toAnyPlace(arn)))),
    );
    if (isDenied(team, name ?? "*")) {
      const isCertain = isDenied(own, name ?? autoName);
      if (!isCertain && name !== undefined) return [];
      const problem = lacksService ? general : `lacks ${action}${name === undefined ? "" : ` for the name ${name}`}`;
      const entries = [...proposeEntries(config, resource, action, name && toPath(name)), ...further];
      return [{ urn, problem, isCertain, input, entries }];
    }
    // The account may have the service-linked role already.
    const actions = further.flatMap((entry) => entry.actions).filter((one) => one !== "iam:CreateServiceLinkedRole");
    if (actions.length === 0) return [];
    const isCertain = actions.includes("secretsmanager:CreateSecret");
    const problem = `lacks permissions that RDS needs beside ${action}`;
    return [{ urn, problem, isCertain, input: "manageMasterUserPassword", entries: further }];
  });
}

/** Widens an ARN to every region and account. "db:*" becomes a name that only an entry for all instances matches. */
function toAnyPlace(arn: string): string {
  return arn.replace(/^(?:[^:]*:){5}/, "arn:*:*:*:*:").replace(/:db:\*$/, ":db:~");
}

function deniesAll(policy: Policy, action: string, resource: string): boolean {
  return evaluatePermissionAgainstPolicy(policy, { action, resource, conditions: [], context: {} }) === "none";
}

/** Returns every Allow statement that `bootstrap` may write beside the team's entries. */
function listOwnStatements(config: StackConfig): Policy {
  const grants = [
    ...buildGrantsForAllAwsServices(config),
    ...buildClusterAccessGrants(config),
    ...buildIncidentGrants(config),
    ...buildStateBackendGrants(config, {}),
  ].filter(({ effect }) => effect !== "Deny");
  const Statement = grants.map(({ actions, resources, condition }) => allowActions("", actions, resources, condition));
  return parseIdentityPolicy({ Statement });
}

/** Describes the request that creates a resource of a type in `CREATION_BY_TYPE`. `name` is set if it is fixed. */
export function describeCreation({ type, urn, inputs, propertyDependencies }: NamedResource) {
  const [action, format] = CREATION_BY_TYPE[type] ?? [];
  if (action === undefined || format === undefined) return undefined;
  const input = /\{(\w+)\}/.exec(format)?.[1] ?? "";
  const value = inputs[input];
  const parent = /\[(\w+)\]/.exec(format)?.[1] ?? "";
  return {
    action,
    input,
    name: typeof value === "string" && !propertyDependencies?.[input]?.length ? value : undefined,
    autoName: value === undefined && !(`${input}Prefix` in inputs) ? `${getResourceNameFromUrn(urn)}-*` : "*",
    toPath: (name: string): string =>
      format
        .replace(/\[\w+\]/, ["/", "default", undefined].includes(inputs[parent] as string | undefined) ? "" : "*/")
        .replace(`/{${input}}`, () => `/${name.replace(/^\//, "")}`)
        .replace(`{${input}}`, () => name),
  };
}

/**
 * Returns whether no statement can allow a type whose service has no entry. If the type's action isn't known, any write
 * in a service of a similar name may be the one, such as in s3express for the module s3.
 */
function isTypeDenied(config: StackConfig, own: Policy, team: Policy, resource: NamedResource): boolean {
  const { type, inputs, propertyDependencies } = resource;
  const fixed = Object.entries(inputs).filter(([input]) => !propertyDependencies?.[input]?.length);
  const known = identifyAwsResource(type, Object.fromEntries(fixed));
  if (known.length > 0) return listDeniedCreations(config.account, [...own, ...team], known).length > 0;
  const writes = [...own, ...team]
    .flatMap(({ actions }) => actions)
    .filter((one) => !/:(?:Describe|Get|List)/.test(one));
  const prefixes = listServicePrefixes(type);
  return prefixes.length > 0 && !writes.some((one) => prefixes.some((start) => toServicePrefix(one).startsWith(start)));
}

function buildResourceArn({ account }: StackConfig, { inputs }: NamedResource, service: string, path: string): string {
  const { region = account.region } = inputs;
  const isGlobal = service === "iam" || service === "s3" || path.startsWith("dashboard/");
  const place = [isGlobal ? "" : typeof region === "string" ? region : "*", service === "s3" ? "" : account.id];
  return ["arn", getArnPartition(account.region), service, ...place, path].join(":");
}

/**
 * Proposes an entry with all actions of the service on the one resource. There is none for IAM, where that would let the
 * role become an administrator.
 */
function proposeEntries(config: StackConfig, resource: NamedResource, action: string, path?: string): Permissions {
  const [service = ""] = action.split(":");
  const toArn = (rest: string): string => buildResourceArn(config, resource, service, rest);
  if (action === "logs:PutSubscriptionFilter") {
    const { destinationArn } = resource.inputs;
    const groups = toArn(path ?? `log-group:${getLogGroupOrSecretName(config, "*")}`);
    const destinations = String(destinationArn).includes(":logs:") ? [String(destinationArn)] : [];
    return [{ actions: ["logs:*SubscriptionFilter*"], resources: [groups, ...destinations] }];
  }
  if (path === undefined || service === "iam") return [];
  const { finalSnapshotIdentifier: snapshot } = resource.inputs;
  const snapshots = path.startsWith("db:") && typeof snapshot === "string" ? [`snapshot:${snapshot}`] : [];
  return [{ actions: [`${service}:*`], resources: [path, ...snapshots].map(toArn) }];
}

/** Lists the entries that an RDS instance needs on other resources than itself, as in examples/shop. */
function listFurtherEntries(config: StackConfig, resource: NamedResource): Permissions {
  const { type, inputs } = resource;
  if (type !== "aws:rds/instance:Instance") return [];
  const allow = (service: string, actions: readonly string[], ...paths: readonly string[]): Permissions[number] => ({
    actions: actions.map((action) => `${service}:${action}`),
    resources: paths.map((path) => buildResourceArn(config, resource, service, path)),
  });
  const forPassword = [
    allow("secretsmanager", ["CreateSecret", "TagResource"], "secret:rds!db-*"),
    allow("kms", ["DescribeKey"], "key/*"),
  ];
  return [
    ...(inputs["optionGroupName"] && inputs["parameterGroupName"]
      ? []
      : [allow("rds", ["CreateDBInstance", "ModifyDBInstance"], "og:default*", "pg:default*")]),
    allow("rds", ["DescribeDBInstances"], "db:*"),
    ...(inputs["manageMasterUserPassword"] === true ? forPassword : []),
    allow("iam", ["CreateServiceLinkedRole"], "role/aws-service-role/rds.amazonaws.com/*"),
  ];
}
