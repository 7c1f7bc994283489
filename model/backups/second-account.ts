/**
 * Plans the copy of the backups in a second AWS account. That account owns the bucket and the key, and the stack only
 * replicates into them.
 */
import type { StackConfig } from "../../config/schema/schema";
import { buildBucketArn, getPhysicalName } from "../names";

export interface SecondAccountPlan {
  readonly id: string;
  readonly region: string;
  readonly keyArn: string;
  readonly bucket: { readonly name: string; readonly arn: string };
}

/** The ID of the S3 replication rule that copies backups to the second account. */
export const SECOND_ACCOUNT_REPLICATION_RULE_ID = "second-account";

/**
 * Returns the name of the bucket in the second account. The name has "copy" instead of "backups", because after a
 * disaster that account may get an environment of the same name.
 */
export function getSecondAccountBucketName(config: StackConfig, account: string, region: string): string {
  return getPhysicalName(config, "copy", account, region);
}

export function planSecondAccount(config: StackConfig): SecondAccountPlan | undefined {
  const keyArn = config.backups?.secondAccount?.keyArn;
  if (keyArn === undefined) return undefined;
  const [, , , region = "", id = ""] = keyArn.split(":");
  const name = getSecondAccountBucketName(config, id, region);
  return { id, region, keyArn, bucket: { name, arn: buildBucketArn(config, name) } };
}
