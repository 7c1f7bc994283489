/**
 * Checks with AWS the instance types whose family Palisade doesn't know. Otherwise EC2 would reject a type that it
 * doesn't offer only after the node has been stopped.
 */
import * as pulumi from "@pulumi/pulumi";
import type { Plan } from "../../model/plan";
import { createClient } from "../../operations/aws-client";
import { ExpectedError } from "../../operations/expected-error";
import { throwIfDeploymentRejected } from "./cluster-watch";

/**
 * Rejects the run if the plan has an instance type that Palisade doesn't know and AWS doesn't offer. If an
 * `ExpectedError` keeps the check from running, it only warns, so that it doesn't block a recovery.
 */
export async function checkUnknownInstanceTypes({ unknownTypes, account }: Plan): Promise<void> {
  if (unknownTypes.length === 0) return;
  // The EC2 client is loaded only when it is needed, because it is slow to load.
  const { EC2 } = require("@aws-sdk/client-ec2") as typeof import("@aws-sdk/client-ec2");
  const { findInstanceTypeProblems } =
    require("../../operations/instance-types") as typeof import("../../operations/instance-types");
  const client = createClient(EC2, account);
  try {
    throwIfDeploymentRejected(await findInstanceTypeProblems(client, unknownTypes, account.region));
  } catch (error) {
    if (!(error instanceof ExpectedError)) throw error;
    await pulumi.log.warn(
      `Palisade could not look up the stack file's instance types in EC2, and continues without checking them: ${error.message}`,
    );
  } finally {
    client.destroy();
  }
}
