/**
 * Describes the Secrets Manager resource types for the secrets bundle and the machine configurations, and the deploy
 * role's permissions for them.
 */

import { secretArnPattern } from "../arns";
import { grantCalls } from "../deploy-role/grant";
import { BUNDLE_SECRET, MACHINE_CONFIG_SECRET } from "../secrets";
import { EXAMPLE_UUID, matchArn, mockUuid } from "./ids";
import { chargeMonthly } from "./prices";
import { column, ifThere, nameTag, raw } from "./query";
import { type AwsService, type AwsTypes, countItems, listCalls } from "./service";

const SECRET = "secret:[\\w/+=.@-]+";
/** The length of the dash and the random characters that Secrets Manager appends to a secret's name in its ARN. */
const SECRET_SUFFIX = 7;

const TYPES: AwsTypes = {
  // The provider completes a secret's name with a timestamp. The suffix of the mock name has the same length.
  "aws:secretsmanager/secret:Secret": {
    calls: {
      create: ["CreateSecret", "TagResource"],
      read: ["DescribeSecret", "GetResourcePolicy"],
      update: ["UpdateSecret", "TagResource", "UntagResource", "kms:Decrypt", "kms:GenerateDataKey"],
      delete: ["DeleteSecret"],
    },
    form: matchArn("secretsmanager", SECRET, "secret:NAME-AbCdEf"),
    mockId: ({ arn, input, hex }) =>
      arn("secretsmanager", `secret:${input("namePrefix", "recorded-")}${hex.slice(0, 26)}-${hex.slice(-6)}`),
    outputs: (_, id) => ({ arn: id, name: id.split(":secret:")[1]?.slice(0, -SECRET_SUFFIX) ?? "" }),
    // The lookup doesn't find a secret that is scheduled for deletion, because list-secrets leaves those out.
    lookup: {
      identity: ["namePrefix"],
      command: "secretsmanager list-secrets --filters Key=name,Values={namePrefix}",
      query: (one) => column("SecretList", "ARN", nameTag(one)),
    },
    price: ({ replicas }) => [chargeMonthly("secrets in Secrets Manager", 0.4, 1 + countItems(replicas))],
  },
  "aws:secretsmanager/secretPolicy:SecretPolicy": {
    calls: {
      create: ["PutResourcePolicy"],
      read: ["GetResourcePolicy"],
      update: ["PutResourcePolicy"],
      delete: ["DeleteResourcePolicy"],
    },
    id: ({ input }) => input("secretArn"),
    lookup: {
      identity: ["secretArn"],
      command: "secretsmanager get-resource-policy --secret-id {secretArn}",
      query: (_, id) => ifThere("ResourcePolicy", id),
    },
  },
  "aws:secretsmanager/secretVersion:SecretVersion": {
    calls: {
      create: ["PutSecretValue", "kms:Decrypt", "kms:GenerateDataKey"],
      read: ["GetSecretValue", "kms:Decrypt"],
      update: ["PutSecretValue", "UpdateSecretVersionStage", "kms:Decrypt", "kms:GenerateDataKey"],
      delete: ["UpdateSecretVersionStage"],
    },
    form: matchArn("secretsmanager", `${SECRET}\\|[\\w-]{32,64}`, `secret:NAME-AbCdEf|${EXAMPLE_UUID}`),
    mockId: (one) => `${one.input("secretId")}|${mockUuid(one)}`,
    lookup: {
      identity: ["secretId"],
      command: "secretsmanager list-secret-version-ids --secret-id {secretId}",
      query: ({ input }) =>
        column(
          "Versions",
          `join('|', [${raw(input("secretId"))}, VersionId])`,
          "contains(VersionStages, 'AWSCURRENT')",
        ),
    },
  },
};

const grant = grantCalls("stores", "secretsmanager");

export const SECRETS_MANAGER: AwsService = {
  prefix: "secretsmanager",
  types: TYPES,
  grants: (config) => {
    const secrets = [BUNDLE_SECRET, MACHINE_CONFIG_SECRET].map((name) => secretArnPattern(config, name));
    return [grant("Secrets", listCalls(TYPES), secrets)];
  },
};
