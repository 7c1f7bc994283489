/**
 * Lists what the readers of the cluster's keys trust. Whoever changes one of these resources gets the keys, or the
 * roles of all pods, without reading a secret. The bucket policies, the alarm and the policy pack all use this list.
 */

import type { StackConfig } from "../../config/schema/schema";
import { getLambdaFunctionName, LAMBDA_FUNCTION_SHORT_NAMES } from "../arns";
import { getBucketName, getStateBucketName, PROJECT_NAME } from "../names";
import { getTokenIssuerUrl, hasCloudFrontIssuer } from "../token-issuer";

export interface TrustedResource {
  /** What messages call the resource. */
  readonly what: string;
  /** What a change gives its author. It completes "Whoever changes it can ...". */
  readonly consequence: string;
  /** The prefix of the IAM actions. CloudTrail's event source is `<service>.amazonaws.com`. */
  readonly service: "cloudfront" | "lambda" | "s3";
  /** The IAM actions that change the resource, with their prefix. */
  readonly actions: readonly string[];
  /**
   * The beginnings of the names of the CloudTrail events that raise an alarm. Lambda appends an API version, as in
   * "UpdateFunctionCode20150331v2". The list is empty if a bucket policy denies the actions instead.
   */
  readonly eventPrefixes: readonly string[];
  /** Patterns for the resource's ARN in any environment, partition, region and account. */
  readonly arnPatterns: readonly string[];
  /** Lists the environment's function names or bucket names, or the domain name of its distribution. */
  readonly listNames: (config: StackConfig) => readonly string[];
}

const OBJECT_CHANGES = {
  service: "s3",
  // Without the last two, another bucket could replicate into this one.
  actions: ["s3:PutObject", "s3:DeleteObject", "s3:DeleteObjectVersion", "s3:ReplicateObject", "s3:ReplicateDelete"],
  eventPrefixes: [],
} as const;

/**
 * The changes that lift a bucket's denial, or that remove objects in spite of it. They aren't denied, so that an
 * administrator can always repair the policy. ACLs aren't listed, because no ACL overrides a denial.
 */
const BUCKET_CHANGES = {
  service: "s3",
  actions: ["s3:PutBucketPolicy", "s3:DeleteBucketPolicy", "s3:PutLifecycleConfiguration", "s3:DeleteBucket"],
  // "DeleteBucket" also matches DeleteBucketPolicy, and the removal of any other setting.
  eventPrefixes: ["PutBucketPolicy", "PutBucketLifecycle", "DeleteBucket"],
} as const;

/** A function's configuration includes its role, layers and environment variables, each of which can run other code. */
const FUNCTION_CHANGES = ["CreateFunction", "DeleteFunction", "UpdateFunctionCode", "UpdateFunctionConfiguration"];

/**
 * AddPermission gives nobody the keys, so the gate doesn't report it, but it lets another account send requests to
 * `reconcile`. The updates share a prefix, because the largest event pattern is within 30 characters of its quota.
 */
const FUNCTION_EVENTS = ["AddPermission", "CreateFunction", "DeleteFunction", "UpdateFunction"];

/** Another origin or a CloudFront function takes one of these calls, and so does disabling before a deletion. */
const DISTRIBUTION_CHANGES = ["UpdateDistribution", "UpdateDistributionWithStagingConfig"];

const ISSUER_BUCKETS = `arn:*:s3:::${PROJECT_NAME}-*-issuer-*`;
const STATE_BUCKETS = `arn:*:s3:::${PROJECT_NAME}-state-*`;
const ISSUER_CONSEQUENCE = "assume the IAM role of any pod";
const STATE_CONSEQUENCE = "run code as the deploy role";

const listIssuerBuckets = (config: StackConfig): readonly string[] => [getBucketName(config, "issuer")];
/** A team protects its own backend itself. */
const listStateBuckets = (config: StackConfig): readonly string[] =>
  config.account.backend === undefined ? [getStateBucketName(config)] : [];

export const TRUSTED_RESOURCES = {
  functions: {
    what: "Palisade's Lambda functions",
    consequence: "read the cluster's CA keys",
    service: "lambda",
    actions: FUNCTION_CHANGES.map((action) => `lambda:${action}`),
    eventPrefixes: FUNCTION_EVENTS,
    arnPatterns: LAMBDA_FUNCTION_SHORT_NAMES.map((key) => `arn:*:lambda:*:*:function:${PROJECT_NAME}-*-${key}`),
    listNames: (config) => LAMBDA_FUNCTION_SHORT_NAMES.map((key) => getLambdaFunctionName(config, key)),
  },
  issuerObjects: {
    what: "the OIDC issuer's files",
    consequence: ISSUER_CONSEQUENCE,
    ...OBJECT_CHANGES,
    arnPatterns: [`${ISSUER_BUCKETS}/*`],
    listNames: listIssuerBuckets,
  },
  issuerBucket: {
    what: "the OIDC issuer's bucket",
    consequence: ISSUER_CONSEQUENCE,
    ...BUCKET_CHANGES,
    arnPatterns: [ISSUER_BUCKETS],
    listNames: listIssuerBuckets,
  },
  issuerDistribution: {
    what: "the OIDC issuer's CloudFront distribution",
    consequence: ISSUER_CONSEQUENCE,
    service: "cloudfront",
    actions: DISTRIBUTION_CHANGES.map((action) => `cloudfront:${action}`),
    eventPrefixes: DISTRIBUTION_CHANGES,
    // A distribution's ID is random, and the stack file has only its domain name.
    arnPatterns: ["arn:*:cloudfront::*:distribution/*"],
    listNames: (config) => (hasCloudFrontIssuer(config) ? [getTokenIssuerUrl(config).replace("https://", "")] : []),
  },
  stateObjects: {
    what: "Pulumi's state",
    consequence: STATE_CONSEQUENCE,
    ...OBJECT_CHANGES,
    arnPatterns: [`${STATE_BUCKETS}/.pulumi/*`],
    listNames: listStateBuckets,
  },
  stateBucket: {
    what: "the state bucket",
    consequence: STATE_CONSEQUENCE,
    ...BUCKET_CHANGES,
    arnPatterns: [STATE_BUCKETS],
    listNames: listStateBuckets,
  },
} as const satisfies Readonly<Record<string, TrustedResource>>;

/** Returns whether the state's writers are limited, and whether changes of the other resources raise an alarm. */
export function protectsTrustedResources(config: StackConfig): boolean {
  return config.protection.namedWriters;
}
