/** Lists the AWS services whose resources Palisade creates. */

import { AUTO_SCALING } from "./auto-scaling";
import { CLOUDTRAIL } from "./cloudtrail";
import { CLOUDWATCH } from "./cloudwatch";
import { DLM } from "./dlm";
import { EC2 } from "./ec2";
import { EVENTS } from "./events";
import { GUARDDUTY } from "./guardduty";
import { IAM } from "./iam";
import { KMS } from "./kms";
import { LAMBDA } from "./lambda";
import { LOAD_BALANCING } from "./load-balancing";
import { LOGS } from "./logs";
import { ROUTE53 } from "./route53";
import { S3 } from "./s3";
import { SECRETS_MANAGER } from "./secrets-manager";
import type { AwsService, AwsTypes } from "./service";
import { SNS } from "./sns";
import { SSM } from "./ssm";

/**
 * The AWS services that Palisade uses, in the order of the deploy role's statements. The order matters because merged
 * statements keep the Sid of the first statement.
 */
export const AWS_SERVICES: readonly AwsService[] = [
  EC2,
  LOAD_BALANCING,
  AUTO_SCALING,
  ROUTE53,
  LOGS,
  SSM,
  CLOUDTRAIL,
  SNS,
  EVENTS,
  GUARDDUTY,
  KMS,
  S3,
  SECRETS_MANAGER,
  LAMBDA,
  CLOUDWATCH,
  DLM,
  IAM,
];

/** The resource types and data sources of all services, keyed by Pulumi type token. */
export const AWS_TYPES: AwsTypes = Object.fromEntries(AWS_SERVICES.flatMap(({ types }) => Object.entries(types)));
