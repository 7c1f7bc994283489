/** Lists the ways to shorten a permissions boundary that is too large even when it is compacted. */
import type { StackConfig } from "../../config/schema/schema";
import type { StatementWithoutSid } from "../iam/iam-document";
import { getBucketName, getLogGroupOrSecretName, getPhysicalName } from "../names";

type Widening = (statement: StatementWithoutSid) => StatementWithoutSid;

/**
 * Returns the widenings, the most harmless first. None gives access to more snapshots. Only the two for
 * Route 53's changes reach beyond the environment, to the TXT records of ACME challenges.
 */
export function listWidenings(config: StackConfig): readonly Widening[] {
  const prefix = getPhysicalName(config);
  const backups = getBucketName(config, "backups");
  const inAnyRegion = getBucketName(config, "backups", "");
  const path = getLogGroupOrSecretName(config, "");
  return [
    // An environment's name is unique in its account, so a name or a tag identifies a resource without its region.
    replaceInResources(
      /^(arn:[^:]+:(?:autoscaling|elasticloadbalancing|lambda|logs|secretsmanager|ssm)):[^:]+/,
      "$1:*",
    ),
    forActions(/^ec2:(?:GetConsoleOutput|\w+Instances)$|^ssm:(?:Resume|Terminate)Session$/, allowAnyResource),
    forActions(/^(?:cloudwatch:DescribeAlarms|logs:DescribeLogGroups|route53:GetChange)$/, allowAnyResource),
    // The boundary's Deny statement keeps these two from other environments, including one such as "prod-eu".
    forActions(/^ec2:\w+(?:NetworkInterface|PrivateIpAddresses)$/, allowAnyResource),
    replaceInResources(new RegExp(`(:function:|:targetgroup/)${prefix}-.*`), `$1${prefix}-*`),
    forActions(/^s3:Replicate/, replaceInResources(new RegExp(`${inAnyRegion}.*`), `${inAnyRegion}*`)),
    // The bucket's policy still names who may write under each prefix.
    forActions(/^s3:/, ({ Condition: _, ...statement }) =>
      replaceInResources(new RegExp(`${backups}.*`), `${backups}*`)(statement),
    ),
    replaceInResources(/:secret:.*/, `:secret:${path}*`),
    forActions(/^route53:ListResourceRecordSets$/, allowAnyResource),
    forActions(/^logs:FilterLogEvents$/, replaceInResources(/:log-group:.*/, `:log-group:${path}*`)),
    forActions(/^route53:Change/, allowAnyChallenge),
    forActions(/^route53:Change/, allowAnyResource),
    // This allows nothing more, because credentials work in one partition. It saves much only in AWS GovCloud (US).
    replaceInResources(/^arn:[^:]+/, "arn:*"),
  ];
}

function forActions(pattern: RegExp, widen: Widening): Widening {
  return (statement) =>
    [statement.Action].flat().every((action) => pattern.test(action)) ? widen(statement) : statement;
}

function replaceInResources(pattern: RegExp, replacement: string): Widening {
  return (statement) => ({
    ...statement,
    Resource: [...new Set([statement.Resource].flat().map((resource) => resource.replace(pattern, replacement)))],
  });
}

function allowAnyResource(statement: StatementWithoutSid): StatementWithoutSid {
  return { ...statement, Resource: "*" };
}

function allowAnyChallenge(statement: StatementWithoutSid): StatementWithoutSid {
  const records = {
    "route53:ChangeResourceRecordSetsNormalizedRecordNames": "_acme-challenge.*",
    "route53:ChangeResourceRecordSetsRecordTypes": "TXT",
  };
  return { ...statement, Condition: { "ForAllValues:StringLike": records } };
}
