/**
 * Builds physical names, ARNs and tags. Names that other systems refer to are fixed here, so that IAM policy documents
 * are complete in a preview.
 */

import { getArnPartition } from "../config/schema/regions";
import type { StackConfig } from "../config/schema/schema";

export const PROJECT_NAME = "palisade";

/** Returns the physical name of a resource in AWS: "palisade-<environment>-<parts>". */
export function getPhysicalName(config: Pick<StackConfig, "environment">, ...parts: readonly string[]): string {
  return [PROJECT_NAME, config.environment, ...parts].join("-");
}

/** Returns the name of a CloudWatch log group or a Secrets Manager secret: "/palisade/<environment>/<name>". */
export function getLogGroupOrSecretName(config: StackConfig, name: string): string {
  return `/${PROJECT_NAME}/${config.environment}/${name}`;
}

/** Returns the name of an S3 bucket. The name includes the account and the region, so that it is globally unique. */
export function getBucketName(config: StackConfig, purpose: string, region = config.account.region): string {
  return `${getPhysicalName(config, purpose)}-${config.account.id}-${region}`;
}

/** Builds an ARN in the environment's account. Pass an empty `region` for a global service. */
export function buildArn(
  config: StackConfig,
  service: string,
  resource: string,
  region = config.account.region,
): string {
  return `arn:${getArnPartition(config.account.region)}:${service}:${region}:${config.account.id}:${resource}`;
}

export function buildRoleArn(config: StackConfig, name: string): string {
  return buildArn(config, "iam", `role/${name}`, "");
}

export function buildBucketArn(config: StackConfig, name: string): string {
  return `arn:${getArnPartition(config.account.region)}:s3:::${name}`;
}

/**
 * Returns the ARN of the account root. As a policy's principal it delegates to IAM, so that, for example, the account's
 * IAM administrators can administer keys.
 */
export function getAccountRootArn(config: StackConfig): string {
  return buildArn(config, "iam", "root", "");
}

/**
 * Returns the tag by which the AWS cloud controller recognizes the cluster's resources. The controller exits if its own
 * instance lacks the tag, and doesn't count an untagged node as part of the cluster. The tag's key contains the
 * cluster's name.
 */
export function getClusterTags(config: Pick<StackConfig, "environment">): Readonly<Record<string, string>> {
  return { [`kubernetes.io/cluster/${getPhysicalName(config)}`]: "owned" };
}

/** Returns the tags for every taggable resource. The `Name` tag is added for each resource and may change freely. */
export function getBaseTags(config: StackConfig): Readonly<Record<string, string>> {
  return {
    ...config.tags,
    "palisade:environment": config.environment,
    "palisade:managed-by": PROJECT_NAME,
  };
}

/** Returns the domain of the private DNS names that EC2 gives instances, which are also the nodes' names. */
export function getEc2PrivateDnsDomain(region: string): string {
  return region === "us-east-1" ? "ec2.internal" : `${region}.compute.internal`;
}

/** Returns the name of the S3 bucket that holds Pulumi's state. */
export function getStateBucketName({ account, environment }: Pick<StackConfig, "account" | "environment">): string {
  return account.stateBucket ?? `palisade-state-${environment}-${account.id}`;
}
