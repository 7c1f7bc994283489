/** Builds the settings and triggers that Palisade's Lambda functions in the management tier have in common. */
import * as cloudwatch from "@pulumi/aws/cloudwatch";
import * as lambda from "@pulumi/aws/lambda";
import * as pulumi from "@pulumi/pulumi";
import type { LambdaFunctionShortName } from "../../model/arns";
import type { ReconcileTriggerPlan } from "../../model/control-plane/reconcile";
import { planned, tagged } from "../component";
import type { BaseInfrastructure } from "../foundation";

/** The code, network placement, IAM role and logging of a Lambda function in the management tier. */
export interface LambdaFunctionSettings {
  /** The Lambda function's archive, which contains the bundled code as `index.js`. */
  readonly code: pulumi.asset.Archive;
  /**
   * IDs of the Lambda function's subnets, one per zone: the provisioning subnets for the `reconcile` function, and the
   * management tier's subnets for the others.
   */
  readonly subnetIds: readonly pulumi.Input<string>[];
  readonly securityGroupId: pulumi.Input<string>;
  readonly roleArn: pulumi.Input<string>;
  /**
   * The role's inline IAM policies. They must exist first, because Lambda rejects a role that isn't allowed to connect
   * the function to its subnets.
   */
  readonly rolePolicies: readonly pulumi.Resource[];
  /** The resources that must exist before the Lambda function, if the same Pulumi run also invokes the function. */
  readonly prerequisites?: readonly pulumi.Resource[];
  readonly logGroupName: pulumi.Input<string>;
  /** ARN of the KMS key that encrypts the Lambda function's environment variables. */
  readonly keyArn: pulumi.Input<string>;
  readonly tags: Readonly<Record<string, string>>;
}

/** Returns the `lambda.Function` inputs that all of Palisade's Lambda functions share. */
export function toLambdaFunctionArgs(settings: LambdaFunctionSettings): lambda.FunctionArgs {
  return {
    runtime: "nodejs24.x",
    architectures: ["arm64"],
    code: settings.code,
    role: settings.roleArn,
    vpcConfig: { subnetIds: [...settings.subnetIds], securityGroupIds: [settings.securityGroupId] },
    kmsKeyArn: settings.keyArn,
    loggingConfig: { logFormat: "JSON", logGroup: settings.logGroupName },
  };
}

interface TriggerArgs {
  readonly rule: Omit<ReconcileTriggerPlan, "key">;
  readonly target: lambda.Function;
  readonly targetId: string;
  readonly tags: Readonly<Record<string, string>>;
}

/** Creates an EventBridge rule that invokes a Lambda function, with its target and its invoke permission. */
export function createEventBridgeTrigger(
  logicalName: string,
  trigger: TriggerArgs,
  opts: pulumi.CustomResourceOptions,
): void {
  const { name, arn, description, when } = trigger.rule;
  const rule = new cloudwatch.EventRule(
    logicalName,
    {
      name,
      description,
      ...("eventPattern" in when ? { eventPattern: JSON.stringify(when.eventPattern) } : when),
      // The state is set although it is the default, because the provider otherwise leaves a disabled rule as it is.
      state: "ENABLED",
      tags: tagged(trigger.tags, name),
    },
    opts,
  );
  const permission = new lambda.Permission(
    logicalName,
    {
      statementId: name,
      action: "lambda:InvokeFunction",
      function: trigger.target.name,
      principal: "events.amazonaws.com",
      sourceArn: arn,
    },
    opts,
  );
  new cloudwatch.EventTarget(
    logicalName,
    { rule: rule.name, targetId: trigger.targetId, arn: trigger.target.arn },
    { ...opts, dependsOn: [permission] },
  );
}

/**
 * Collects the settings of a Lambda function from the environment's base infrastructure. `key` is the function's short
 * name, such as "reconcile". `files` are added to the function's archive, beside the bundled code.
 */
export function buildLambdaFunctionSettings(
  base: BaseInfrastructure,
  key: LambdaFunctionShortName,
  files: pulumi.asset.AssetMap = {},
): LambdaFunctionSettings {
  const { plan, network, roles } = base;
  const role = key === "reconcile" ? "provisioning" : key;
  return {
    code: new pulumi.asset.AssetArchive({ "index.js": base.functionCode, ...files }),
    subnetIds: key === "reconcile" ? network.provisioningSubnetIds : network.subnetIdsOf("management"),
    securityGroupId: base.securityGroups.id("management-function"),
    roleArn: planned(roles.arns[role], `role ${role}`),
    rolePolicies: roles.policies[role] ?? [],
    logGroupName: planned(base.logGroups.names[key], `log group ${key}`),
    keyArn: base.keyArns["machine-configs"],
    tags: key === "reconcile" ? { ...plan.tags, "palisade:role": role } : plan.tags,
  };
}
