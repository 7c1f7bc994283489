/** IAM permissions of the reconcile function for restarting and reimaging control plane nodes. */
import type { StackConfig } from "../../config/schema";
import { keyAlias, viaService } from "../arns";
import { ISOLATED_TAG } from "../control-plane/cluster-target";
import { arn, partitionOf } from "../names";
import type { Statement } from "./iam-document";
import { allow } from "./role-policies";

const REIMAGE = "ec2:CreateReplaceRootVolumeTask";

export function listHealingStatements(config: StackConfig): readonly Statement[] {
  const { autoHeal = true, count } = config.controlPlane;
  // A single node reboots for changes in place.
  if (!autoHeal && count > 1) return [];
  const actions = ["ec2:RebootInstances", ...(autoHeal ? ["ec2:StartInstances", REIMAGE] : [])];
  const instances = arn(config, "ec2", "instance/*");
  return [
    allow("Repair", actions, instances, {
      StringEquals: {
        "aws:ResourceTag/palisade:environment": config.environment,
        "aws:ResourceTag/palisade:role": "control-plane",
      },
    }),
    {
      Sid: "KeepEvidence",
      Effect: "Deny",
      Action: actions,
      Resource: instances,
      Condition: { Null: { [`aws:ResourceTag/${ISOLATED_TAG}`]: "false" } },
    },
    ...(autoHeal ? listVolumeStatements(config) : []),
  ];
}

function listVolumeStatements(config: StackConfig): readonly Statement[] {
  const { region } = config.account;
  const volumes = arn(config, "ec2", "volume/*");
  const sources = ["image", "snapshot"].map((type) => `arn:${partitionOf(region)}:ec2:${region}::${type}/*`);
  return [
    // EC2 also authorizes the call against its instance.
    allow("NewRootVolume", [REIMAGE], [volumes, arn(config, "ec2", "replace-root-volume-task/*"), ...sources]),
    allow("TagRootVolume", ["ec2:CreateTags"], volumes, {
      StringEquals: { "ec2:CreateAction": "CreateReplaceRootVolumeTask" },
    }),
    // EC2 uses the key with the caller's permissions, also to start a stopped instance.
    allow(
      "RootVolumeKey",
      ["CreateGrant", "Decrypt", "DescribeKey", "GenerateDataKeyWithoutPlaintext", "ReEncryptFrom", "ReEncryptTo"].map(
        (name) => `kms:${name}`,
      ),
      arn(config, "kms", "key/*"),
      {
        StringEquals: { "kms:ViaService": viaService(config, "ec2") },
        BoolIfExists: { "kms:GrantIsForAWSResource": "true" },
        "ForAnyValue:StringEquals": { "kms:ResourceAliases": keyAlias(config, "volumes") },
      },
    ),
  ];
}
