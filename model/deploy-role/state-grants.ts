/** Pulumi's own state and secrets: what `pulumi` itself reads and writes, whatever the program creates. */
import type { StackConfig } from "../../config/schema/schema";
import { bucketArn, PROJECT } from "../names";
import { type Grant, granting } from "./grant";

export interface StateBackend {
  /** Bucket of `pulumi login s3://<bucket>`. */
  readonly bucket: string;
  /** `name` in Pulumi.yaml, which is part of every path in the bucket. */
  readonly project?: string;
  /** ARN of the key that encrypts the bucket. */
  readonly stateKeyArn: string;
  /** ARN of the key behind the stack's `secretsprovider`, used with the encryption context `stack=<environment>`. */
  readonly configKeyArn: string;
}

/** The folder that Pulumi 3 uses in the bucket. `meta.yaml` records the layout for all projects. */
const FOLDER = ".pulumi";

/** Actions that administer a key; none that uses it. */
const KEY_CHANGES =
  "CreateAlias CreateGrant DeleteAlias DisableKey DisableKeyRotation EnableKey EnableKeyRotation PutKeyPolicy ScheduleKeyDeletion TagResource UntagResource UpdateAlias UpdateKeyDescription";

export function stateGrants(config: StackConfig, backend: StateBackend): readonly Grant[] {
  const bucket = bucketArn(config, backend.bucket);
  const stack = `${backend.project ?? PROJECT}/${config.environment}`;
  const region = backend.stateKeyArn.split(":")[3] ?? "";
  const state = granting("state");
  return [
    // Also without a prefix: S3 reports a missing object as missing, not as forbidden, only if the caller has this
    // right, which it checks without a prefix.
    state("StateList", "s3", "ListBucket", bucket, {
      StringLikeIfExists: { "s3:prefix": [FOLDER, `${FOLDER}/*`] },
    }),
    // Read only. Pulumi would create the file if it were missing, and a wrong one would stop every environment in the bucket.
    state("StateLayout", "s3", "GetObject", `${bucket}/${FOLDER}/meta.yaml`),
    state(
      "State",
      "s3",
      "DeleteObject GetObject PutObject",
      [
        `stacks/${stack}.json*`,
        `stacks/${stack}.pulumi-tags`,
        `history/${stack}/*`,
        `backups/${stack}/*`,
        `locks/organization/${stack}/*`,
      ].map((path) => `${bucket}/${FOLDER}/${path}`),
    ),
    state("StateKey", "kms", "Decrypt GenerateDataKey", backend.stateKeyArn, {
      StringEquals: { "kms:ViaService": `s3.${region}.amazonaws.com` },
    }),
    state("ConfigKey", "kms", "Decrypt Encrypt", backend.configKeyArn, {
      StringEquals: { "kms:EncryptionContext:stack": config.environment },
    }),
    // Applies whatever tags these keys get: losing one means losing the state, or every secret in it.
    {
      ...state("NeverTheirKeys", "kms", KEY_CHANGES, [backend.stateKeyArn, backend.configKeyArn]),
      effect: "Deny",
    },
  ];
}
