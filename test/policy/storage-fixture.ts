/** Buckets, keys and trails that pass every rule about them, to be changed one property at a time. */
import type { UntypedStateResource } from "../../cli/evaluate/state-view";
import { createResource, type FixtureProperties, toResourceId } from "../support/policy/fixture";

const REGION = "eu-central-1";

export const BUCKET = "aws:s3/bucket:Bucket";

export function key(name: string, inputs: FixtureProperties = {}): UntypedStateResource {
  return createResource("aws:kms/key:Key", name, { region: REGION, ...inputs });
}

/** A resource beside the bucket of that name. */
export function setting(type: string, bucket: string, inputs: FixtureProperties): UntypedStateResource {
  const token = `aws:s3/${type.charAt(0).toLowerCase()}${type.slice(1)}:${type}`;
  return createResource(token, bucket, { bucket: toResourceId(bucket), ...inputs });
}

export interface BucketParts {
  readonly bucket?: FixtureProperties;
  /** Inputs by the type of the setting; null: there is none. */
  readonly settings?: Readonly<Record<string, FixtureProperties | null>>;
}

/** Private, versioned, locked and encrypted with the key that is named like it. */
export function bucket(
  name: string,
  { bucket: inputs = {}, settings = {} }: BucketParts = {},
): readonly UntypedStateResource[] {
  const all: Readonly<Record<string, FixtureProperties | null>> = {
    BucketVersioning: { versioningConfiguration: { status: "Enabled" } },
    BucketPublicAccessBlock: {
      blockPublicAcls: true,
      blockPublicPolicy: true,
      ignorePublicAcls: true,
      restrictPublicBuckets: true,
    },
    BucketObjectLockConfiguration: { rule: { defaultRetention: { mode: "GOVERNANCE", days: 400 } } },
    BucketServerSideEncryptionConfiguration: encryption(toResourceId(name)),
    ...settings,
  };
  return [
    createResource(BUCKET, name, { bucket: `test-${name}`, region: REGION, objectLockEnabled: true, ...inputs }),
    ...Object.entries(all).flatMap(([type, given]) => (given === null ? [] : [setting(type, name, given)])),
  ];
}

export function encryption(keyId: string): FixtureProperties {
  return { rules: [{ applyServerSideEncryptionByDefault: { sseAlgorithm: "aws:kms", kmsMasterKeyId: keyId } }] };
}

export const MANAGEMENT = { fieldSelectors: [{ field: "eventCategory", equals: ["Management"] }] };

export function objectsOf(arn: string, ...more: readonly FixtureProperties[]): FixtureProperties {
  return {
    fieldSelectors: [
      { field: "eventCategory", equals: ["Data"] },
      { field: "resources.type", equals: ["AWS::S3::Object"] },
      { field: "resources.ARN", startsWiths: [arn] },
      ...more,
    ],
  };
}

export const NO_DELIVERIES = { field: "eventName", notEquals: ["PutObject"] };

/** Of every region and event; its files are in bucket "audit", and the key is that of name "logs". */
export function trail(inputs: FixtureProperties = {}): UntypedStateResource {
  return createResource("aws:cloudtrail/trail:Trail", "trail", {
    s3BucketName: toResourceId("audit"),
    kmsKeyId: toResourceId("logs"),
    isMultiRegionTrail: true,
    enableLogFileValidation: true,
    cloudWatchLogsGroupArn: "arn:aws:logs:eu-central-1:111122223333:log-group:trail:*",
    advancedEventSelectors: [
      MANAGEMENT,
      objectsOf("arn:aws:s3:::test-backups/"),
      objectsOf("arn:aws:s3:::test-audit/", NO_DELIVERIES),
    ],
    ...inputs,
  });
}
