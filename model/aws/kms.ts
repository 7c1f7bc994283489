/** Describes the KMS resource types, and the deploy role's permissions to manage and use the environment's keys. */
import { createECDH, createHash, createPublicKey } from "node:crypto";
import type { StackConfig } from "../../config/schema/schema";
import { KEY_PURPOSES, keyAlias, viaService } from "../arns";
import {
  arnsIn,
  calledIn,
  type Grant,
  grantCalls,
  keepsTag,
  keyRegions,
  limitToNew,
  made,
  own,
  staysOwn,
} from "../deploy-role/grant";
import { arn } from "../names";
import { EXAMPLE_UUID, mockUuid, outputArn, UUID } from "./ids";
import { chargeMonthly, type Fee } from "./prices";
import { column, findByName } from "./query";
import type { AwsService, AwsTypes, Inputs, Outputs } from "./service";

/** The monthly fee of one KMS key. The first two yearly rotations of a key add a dollar each, which isn't included. */
export const KEY_FEE: Fee = chargeMonthly("KMS keys", 1);

const TYPES: AwsTypes = {
  "aws:kms/key:Key": {
    calls: {
      create: ["CreateKey", "TagResource", "PutKeyPolicy", "EnableKeyRotation"],
      read: ["DescribeKey", "GetKeyPolicy", "GetKeyRotationStatus", "ListResourceTags"],
      update: [
        "UpdateKeyDescription",
        "PutKeyPolicy",
        "EnableKey",
        "EnableKeyRotation",
        "TagResource",
        "UntagResource",
      ],
      delete: ["ScheduleKeyDeletion", "DescribeKey"],
    },
    // A key's ID is a UUID, or has the prefix "mrk-" for a multi-Region key.
    form: { form: new RegExp(`^(?:${UUID}|mrk-[0-9a-f]{32})$`), example: EXAMPLE_UUID },
    mockId: mockUuid,
    outputs: ({ arn }, id) => ({ arn: arn("kms", `key/${id}`), keyId: id }),
    // The lookup uses the tagging API, because KMS can't search keys by tag. `idOf` extracts the ID from the ARN, which
    // the AWS CLI can't do.
    lookup: {
      identity: ["tags.Name"],
      command:
        "resourcegroupstaggingapi get-resources --resource-type-filters kms:key --tag-filters Key=Name,Values={tags.Name}",
      query: column("ResourceTagMappingList", "ResourceARN"),
      idOf: (line) => line.replace(/^arn:.*:key\//, ""),
      note: "a key with a scheduled deletion does not count (aws kms describe-key --key-id ID shows it)",
    },
    price: () => [KEY_FEE],
  },
  "aws:kms/alias:Alias": {
    calls: { create: ["CreateAlias"], read: ["ListAliases"], update: ["UpdateAlias"], delete: ["DeleteAlias"] },
    id: ({ name }) => name("name", "alias/recorded"),
    outputs: outputArn("kms", ""),
    lookup: findByName("kms list-aliases", "Aliases", "AliasName"),
  },
  "aws:kms/getPublicKey:getPublicKey": { calls: { read: ["GetPublicKey"] }, answer: mockPublicKey },
};

/**
 * Derives a P-256 public key from a key's ID, for the offline preview. Any point of the curve works, as long as the
 * same key always gets the same point.
 */
function mockPublicKey({ keyId }: Inputs): Outputs {
  const pair = createECDH("prime256v1");
  pair.setPrivateKey(createHash("sha256").update(String(keyId)).digest());
  const point = pair.getPublicKey();
  const part = (from: number) => point.subarray(from, from + 32).toString("base64url");
  const key = createPublicKey({ format: "jwk", key: { kty: "EC", crv: "P-256", x: part(1), y: part(33) } });
  return { publicKey: key.export({ type: "spki", format: "der" }).toString("base64") };
}

const grant = grantCalls("keys", "kms");

export const KMS: AwsService = {
  prefix: "kms",
  types: TYPES,
  grants: (config) => [...keyGrants(config), ...keyUseGrants(config)],
};

/**
 * Builds the statements for creating and administering KMS keys. A key's policy delegates administration to IAM
 * (model/iam/key-policies.ts), and the key's tag identifies the environment that owns it.
 */
function keyGrants(config: StackConfig): readonly Grant[] {
  const regions = keyRegions(config);
  const keys = arnsIn(config, regions, "kms", "key/*");
  const aliases = [
    ...KEY_PURPOSES.map((purpose) => arn(config, "kms", keyAlias(config, purpose))),
    ...arnsIn(config, config.account.backupRegions, "kms", keyAlias(config, "backups")),
    ...arnsIn(config, config.account.backupRegions, "kms", keyAlias(config, "volumes")),
  ];
  return [
    grant("KeyMake", ["CreateKey"], "*", {
      StringEquals: { ...made(config)["StringEquals"], ...calledIn(regions)["StringEquals"] },
    }),
    grant("KeyTagMade", ["TagResource"], "*", limitToNew(config, regions)),
    grant(
      "KeyOwn",
      [
        "CreateAlias",
        "DeleteAlias",
        "DescribeKey",
        "EnableKey",
        "EnableKeyRotation",
        "GetKeyPolicy",
        "GetKeyRotationStatus",
        "GetPublicKey",
        "ListResourceTags",
        "PutKeyPolicy",
        "ScheduleKeyDeletion",
        "UpdateAlias",
        "UpdateKeyDescription",
      ],
      keys,
      own(config),
    ),
    grant("KeyTagOwn", ["TagResource"], keys, staysOwn(config)),
    grant("KeyUntag", ["UntagResource"], keys, keepsTag(own(config))),
    grant("KeyAliases", ["CreateAlias", "DeleteAlias", "UpdateAlias"], aliases),
    grant("KeyReads", ["ListAliases"], "*", calledIn(regions)),
  ];
}

/**
 * Builds the statements for using KMS keys. They allow no direct use, only use through EC2, Secrets Manager or Lambda
 * on the deploy role's behalf.
 */
function keyUseGrants(config: StackConfig): readonly Grant[] {
  const keys = arn(config, "kms", "key/*");
  const through = (service: string) => own(config, { "kms:ViaService": viaService(config, service) });
  return [
    grant(
      "VolumeKey",
      ["Decrypt", "DescribeKey", "GenerateDataKeyWithoutPlaintext", "ReEncryptFrom", "ReEncryptTo"],
      keys,
      through("ec2"),
    ),
    grant("VolumeKeyGrants", ["CreateGrant"], keys, {
      ...through("ec2"),
      Bool: { "kms:GrantIsForAWSResource": "true" },
    }),
    grant("SecretKeys", ["Decrypt", "GenerateDataKey"], keys, through("secretsmanager")),
    grant("VariableKeys", ["CreateGrant", "Decrypt", "Encrypt"], keys, through("lambda")),
  ];
}
