/** Builds the IAM permissions with which the `reconcile` Lambda function starts and reboots control plane nodes. */
import type { StackConfig } from "../../config/schema/schema";
import { keyAlias, viaService } from "../arns";
import { ISOLATED_TAG } from "../control-plane/cluster-target";
import { own } from "../deploy-role/grant";
import { arn } from "../names";
import { allow, type Statement } from "./iam-document";

/**
 * Builds the statements for rebooting control plane nodes and, with `controlPlane.autoHeal`, for starting them.
 * Isolated nodes are excluded, to preserve evidence.
 */
export function listHealingStatements(config: StackConfig): readonly Statement[] {
  const { autoHeal, count } = config.controlPlane;
  // A single control plane node needs the reboot permission even without `autoHeal`, because it reboots for in-place
  // changes.
  if (!autoHeal && count > 1) return [];
  const actions = ["ec2:RebootInstances", ...(autoHeal ? ["ec2:StartInstances"] : [])];
  const instances = arn(config, "ec2", "instance/*");
  return [
    allow("Repair", actions, instances, own(config, { "aws:ResourceTag/palisade:role": "control-plane" })),
    {
      Sid: "KeepEvidence",
      Effect: "Deny",
      Action: actions,
      Resource: instances,
      Condition: { Null: { [`aws:ResourceTag/${ISOLATED_TAG}`]: "false" } },
    },
    ...(autoHeal ? [allowVolumeKey(config)] : []),
  ];
}

/**
 * Builds the statement for the volumes key. To start an instance, EC2 creates a grant for its encrypted volume with the
 * caller's permissions.
 */
function allowVolumeKey(config: StackConfig): Statement {
  return allow("RootVolumeKey", ["kms:CreateGrant", "kms:Decrypt", "kms:DescribeKey"], arn(config, "kms", "key/*"), {
    StringEquals: { "kms:ViaService": viaService(config, "ec2") },
    BoolIfExists: { "kms:GrantIsForAWSResource": "true" },
    "ForAnyValue:StringEquals": { "kms:ResourceAliases": keyAlias(config, "volumes") },
  });
}
