/** Rejects a stack file that doesn't match its existing VPC, in the preview and again in the update. */
import * as pulumi from "@pulumi/pulumi";
import { formatProblem } from "../../config/error";
import type { StackConfig } from "../../config/schema/schema";
import { formatSkipSetting } from "../../model/change/skippable-checks";
import type { Plan } from "../../model/plan";
import { createClient } from "../../operations/aws-client";
import { requireCallerInAccount } from "../../operations/aws-identity";
import { ExpectedError } from "../../operations/expected-error";
import { isCheckSkipped } from "../../operations/skipped-checks";
import { throwIfDeploymentRejected } from "./cluster-watch";

/**
 * Compares the stack file with its existing VPC in AWS, and rejects the run if they don't match. If an `ExpectedError`
 * keeps the check from running, it only warns, so that it doesn't block a recovery.
 */
export async function checkExistingVpc(config: StackConfig, plan: Plan): Promise<void> {
  if (isCheckSkipped("vpc")) return;
  // The EC2 client is loaded only when it is needed, because it is slow to load.
  const { EC2 } = require("@aws-sdk/client-ec2") as typeof import("@aws-sdk/client-ec2");
  const { checkVpcAgainstStackFile } =
    require("../../operations/network/check-vpc") as typeof import("../../operations/network/check-vpc");
  const client = createClient(EC2, config.account);
  try {
    // The credentials' account is checked first, because in another account the VPC would seem to be missing. A wrong
    // account only causes a warning here, because the AWS provider rejects it later.
    await requireCallerInAccount(config.account);
    const { problems, warnings } = await checkVpcAgainstStackFile(client, config, plan);
    for (const warning of warnings) await pulumi.log.warn(formatProblem(warning));
    if (problems.length === 0) return;
    throwIfDeploymentRejected([
      ...problems.map(formatProblem),
      `For a repair that can't wait, set ${formatSkipSetting("vpc")}.`,
    ]);
  } catch (error) {
    if (!(error instanceof ExpectedError)) throw error;
    await pulumi.log.warn(`The stack file is not compared with ${config.network.vpcId}: ${error.message}`);
  } finally {
    client.destroy();
  }
}
