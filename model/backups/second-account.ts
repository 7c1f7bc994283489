/** The copy of the backups in another AWS account. That account owns the bucket and the key: the stack only replicates. */
import type { StackConfig } from "../../config/schema/schema";
import { bucketArn, physicalName } from "../names";

export interface SecondAccountPlan {
  readonly id: string;
  readonly region: string;
  readonly keyArn: string;
  readonly bucket: { readonly name: string; readonly arn: string };
}

/** ID of the replication rule. */
export const SECOND_ACCOUNT = "second-account";

/** Not "backups": the second account may get an environment of the same name after a disaster. */
export function nameCopyBucket(config: StackConfig, account: string, region: string): string {
  return physicalName(config, "copy", account, region);
}

export function planSecondAccount(config: StackConfig): SecondAccountPlan | undefined {
  const keyArn = config.backups?.secondAccount?.keyArn;
  if (keyArn === undefined) return undefined;
  const [, , , region = "", id = ""] = keyArn.split(":");
  const name = nameCopyBucket(config, id, region);
  return { id, region, keyArn, bucket: { name, arn: bucketArn(config, name) } };
}
