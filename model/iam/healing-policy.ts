/** IAM permissions of the reconcile function for starting and rebooting control plane nodes. */
import type { StackConfig } from "../../config/schema/schema";
import { keyAlias, viaService } from "../arns";
import { ISOLATED_TAG } from "../control-plane/cluster-target";
import { own } from "../deploy-role/grant";
import { arn } from "../names";
import { allow, type Statement } from "./iam-document";

export function listHealingStatements(config: StackConfig): readonly Statement[] {
  const { autoHeal, count } = config.controlPlane;
  // A single node reboots for changes in place.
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

/** To start an instance, EC2 creates a grant for its encrypted volume with the caller's permissions. */
function allowVolumeKey(config: StackConfig): Statement {
  return allow("RootVolumeKey", ["kms:CreateGrant", "kms:Decrypt", "kms:DescribeKey"], arn(config, "kms", "key/*"), {
    StringEquals: { "kms:ViaService": viaService(config, "ec2") },
    BoolIfExists: { "kms:GrantIsForAWSResource": "true" },
    "ForAnyValue:StringEquals": { "kms:ResourceAliases": keyAlias(config, "volumes") },
  });
}
