import type { IAM } from "@aws-sdk/client-iam";
import { ignoreMissingOrDenied } from "../../operations/aws-error";

/** Returns one of the account's IAM quotas, or undefined if the caller may not read it. */
export async function readIamQuota(iam: IAM, name: string): Promise<number | undefined> {
  // IAM returns these quotas, although the SDK's type of the map lacks them.
  const summary: Readonly<Record<string, number>> | undefined = (
    await iam.getAccountSummary().catch(ignoreMissingOrDenied)
  )?.SummaryMap;
  return summary?.[name];
}
