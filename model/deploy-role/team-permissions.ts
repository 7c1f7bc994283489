/**
 * Builds the permissions that `account.deployPermissions` adds to the deploy role, for the resources that a team's
 * program creates beside the cluster.
 */
import type { StackConfig } from "../../config/schema/schema";
import { AWS_SERVICES } from "../aws/services";
import type { IamPolicyStatement } from "../iam/iam-document";
import { getPhysicalName } from "../names";
import { omitUndefined } from "../optional-properties";
import { listTypesInUrn } from "../state";
import type { NamedIamPolicy } from "./boundary";

const LOAD_BALANCER_TYPE = "aws:lb/loadBalancer:LoadBalancer";

export type Permissions = NonNullable<StackConfig["account"]["deployPermissions"]>;

/** Converts permission entries of the stack file to IAM Allow statements. */
export function toAllowStatements(permissions: Permissions): readonly Omit<IamPolicyStatement, "Sid">[] {
  return permissions.map(({ actions, resources, condition }) => ({
    Effect: "Allow",
    Action: actions,
    Resource: resources,
    ...omitUndefined({ Condition: condition }),
  }));
}

export function getDeployRoleInlinePolicyName(config: StackConfig): string {
  return getPhysicalName(config, "team-permissions");
}

/**
 * Builds the deploy role's inline policy from `account.deployPermissions`, or returns undefined if that has no entries.
 * The policy is inline because the role already has the 10 managed policies that IAM allows by default.
 */
export function buildDeployRoleInlinePolicy(config: StackConfig): NamedIamPolicy | undefined {
  const Statement = toAllowStatements(config.account.deployPermissions ?? []);
  if (Statement.length === 0) return undefined;
  return { name: getDeployRoleInlinePolicyName(config), document: { Version: "2012-10-17", Statement } };
}

/**
 * Describes the deploy role for the policy pack, which can't inspect the role because it isn't a resource of the stack.
 */
export function describeDeployRoleForPolicyPack(config: StackConfig): {
  readonly hasBoundary: boolean;
  readonly policy?: string;
} {
  const inline = buildDeployRoleInlinePolicy(config);
  return {
    hasBoundary: config.account.permissionsBoundaryArn !== undefined,
    ...(inline && { policy: JSON.stringify(inline.document) }),
  };
}

/**
 * Maps common modules of Pulumi's AWS provider to their IAM service prefixes, where the names differ. For example, the
 * module `efs` has the prefix `elasticfilesystem`.
 */
const IAM_PREFIXES_BY_MODULE: Readonly<Record<string, readonly string[]>> = {
  alb: ["elasticloadbalancing"],
  amp: ["aps"],
  apigatewayv2: ["apigateway"],
  cloudwatch: ["cloudwatch", "events", "logs"],
  cognito: ["cognito-identity", "cognito-idp"],
  docdb: ["rds"],
  ebs: ["ec2"],
  ec2transitgateway: ["ec2"],
  efs: ["elasticfilesystem"],
  lb: ["elasticloadbalancing"],
  msk: ["kafka"],
  neptune: ["rds"],
  opensearch: ["aoss", "es"],
  sesv2: ["ses"],
  sfn: ["states"],
  vpc: ["ec2"],
};

/** The other modules whose names aren't IAM service prefixes, even apart from hyphens. */
const MODULES_WITH_UNKNOWN_PREFIX = `
  appautoscaling applicationloadbalancing bcmdata bedrockfoundation bedrockmodel cfg chimesdkmediapipelines cloudcontrol
  cloudhsmv2 costexplorer customerprofiles directoryservice ec2clientvpn elasticsearch elb emr keyspaces
  kinesisanalyticsv2 lambdamicrovms location macie mailmanager mskconnect mwaa opensearchingest pinpoint
  resourcegroupstaggingapi route53recoverycontrol s3control serverlessrepository ssoadmin timestreamquery timestreamwrite
  vpn`.split(/\s+/);

/** Lists the IAM service prefixes that an AWS type may have, without hyphens. The list is empty if they aren't known. */
export function listServicePrefixes(type: string): readonly string[] {
  const [, module = ""] = /^aws:([^/:]+)/.exec(type) ?? [];
  if (MODULES_WITH_UNKNOWN_PREFIX.includes(module)) return [];
  const known = AWS_SERVICES.find(({ types }) => type in types);
  return (known ? [known.prefix] : (IAM_PREFIXES_BY_MODULE[module] ?? [module])).map(toServicePrefix);
}

/** Returns an action's service prefix without hyphens, which the names of Pulumi's modules lack. */
export function toServicePrefix(action: string): string {
  return action.replace(/:.*|-/g, "");
}

/** Returns whether a resource is part of the cluster, or of another component of Palisade such as a `PodRole`. */
export function isInPalisadeComponent(urn: string): boolean {
  return listTypesInUrn(urn).some((type) => type.startsWith("palisade:"));
}

/**
 * Returns whether the AWS service of a team's type has no entry in `account.deployPermissions`, so that the deploy
 * role can't create the type. EC2 resources that Palisade knows and KMS keys need no entry, because Palisade's
 * statements allow them by the environment's tag. Neither do Network Load Balancers whose names have the environment's
 * prefix, and their listeners. This doesn't check whether an entry has all the actions and ARNs that the provider
 * needs.
 */
export function lacksEntryForService(
  config: StackConfig,
  type: string,
  resources: readonly { readonly type: string; readonly inputs: Readonly<Record<string, unknown>> }[],
): boolean {
  const known = AWS_SERVICES.find(({ types }) => type in types);
  if (!type.startsWith("aws:") || known?.prefix === "ec2" || type === "aws:kms/key:Key") return false;
  const isCoveredBalancer =
    [LOAD_BALANCER_TYPE, "aws:lb/listener:Listener"].includes(type) &&
    resources
      .filter((other) => other.type === LOAD_BALANCER_TYPE)
      .every(
        ({ inputs }) =>
          inputs["loadBalancerType"] === "network" && String(inputs["name"]).startsWith(getPhysicalName(config, "")),
      );
  const services = (config.account.deployPermissions ?? []).flatMap(({ actions }) => actions.map(toServicePrefix));
  return !isCoveredBalancer && !listServicePrefixes(type).some((prefix) => services.includes(prefix));
}
