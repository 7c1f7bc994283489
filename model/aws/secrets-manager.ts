/**
 * Describes the Secrets Manager resource types for the secrets bundle and the machine configurations, and the deploy
 * role's permissions for them.
 */

import { getSecretArnPattern } from "../arns";
import { createServiceGrantBuilder } from "../deploy-role/grant";
import { MACHINE_CONFIG_SECRET_PREFIX, SECRETS_BUNDLE_NAME_PREFIX } from "../secrets";
import { buildArnImportIdFormat, deriveMockUuid, EXAMPLE_UUID } from "./ids";
import {
  buildJmesPathFieldQuery,
  buildNameTagFilter,
  buildQueryPrintingIdIfFieldExists,
  quoteJmesPathString,
} from "./lookup-queries";
import { buildMonthlyFee } from "./prices";
import { type AwsResourceTypes, type AwsService, countArrayItems, listSameServiceIamActionsForTypes } from "./service";

const SECRET_RESOURCE_PATTERN = "secret:[\\w/+=.@-]+";
/** The length of the dash and the random characters that Secrets Manager appends to a secret's name in its ARN. */
const SECRET_SUFFIX_LENGTH = 7;

const TYPES: AwsResourceTypes = {
  // The provider appends a timestamp to a secret's `namePrefix`. The mock ID below appends a suffix of the same length
  // instead.
  "aws:secretsmanager/secret:Secret": {
    calls: {
      create: ["CreateSecret", "TagResource"],
      read: ["DescribeSecret", "GetResourcePolicy"],
      update: ["UpdateSecret", "TagResource", "UntagResource", "kms:Decrypt", "kms:GenerateDataKey"],
      delete: ["DeleteSecret"],
    },
    form: buildArnImportIdFormat("secretsmanager", SECRET_RESOURCE_PATTERN, "secret:NAME-AbCdEf"),
    mockId: ({ arn, input, hex }) =>
      arn("secretsmanager", `secret:${input("namePrefix", "recorded-")}${hex.slice(0, 26)}-${hex.slice(-6)}`),
    outputs: (_, id) => ({ arn: id, name: id.split(":secret:")[1]?.slice(0, -SECRET_SUFFIX_LENGTH) ?? "" }),
    // The lookup doesn't find a secret that is scheduled for deletion, because list-secrets leaves those out.
    lookup: {
      identity: ["namePrefix"],
      command: "secretsmanager list-secrets --filters Key=name,Values={namePrefix}",
      query: (resource) => buildJmesPathFieldQuery("SecretList", "ARN", buildNameTagFilter(resource)),
    },
    price: ({ replicas }) => [buildMonthlyFee("secrets in Secrets Manager", 0.4, 1 + countArrayItems(replicas))],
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
      query: (_, id) => buildQueryPrintingIdIfFieldExists("ResourcePolicy", id),
    },
  },
  "aws:secretsmanager/secretVersion:SecretVersion": {
    calls: {
      create: ["PutSecretValue", "kms:Decrypt", "kms:GenerateDataKey"],
      read: ["GetSecretValue", "kms:Decrypt"],
      update: ["PutSecretValue", "UpdateSecretVersionStage", "kms:Decrypt", "kms:GenerateDataKey"],
      delete: ["UpdateSecretVersionStage"],
    },
    form: buildArnImportIdFormat(
      "secretsmanager",
      `${SECRET_RESOURCE_PATTERN}\\|[\\w-]{32,64}`,
      `secret:NAME-AbCdEf|${EXAMPLE_UUID}`,
    ),
    mockId: (resource) => `${resource.input("secretId")}|${deriveMockUuid(resource)}`,
    lookup: {
      identity: ["secretId"],
      command: "secretsmanager list-secret-version-ids --secret-id {secretId}",
      query: ({ input }) =>
        buildJmesPathFieldQuery(
          "Versions",
          `join('|', [${quoteJmesPathString(input("secretId"))}, VersionId])`,
          "contains(VersionStages, 'AWSCURRENT')",
        ),
    },
  },
};

const grant = createServiceGrantBuilder("stores", "secretsmanager");

export const SECRETS_MANAGER_SERVICE: AwsService = {
  prefix: "secretsmanager",
  types: TYPES,
  grants: (config) => {
    const secrets = [SECRETS_BUNDLE_NAME_PREFIX, MACHINE_CONFIG_SECRET_PREFIX].map((name) =>
      getSecretArnPattern(config, name),
    );
    return [grant("Secrets", listSameServiceIamActionsForTypes(TYPES), secrets)];
  },
};
