import * as cloudwatch from "@pulumi/aws/cloudwatch";
import type * as pulumi from "@pulumi/pulumi";
import type { LogGroupShortName } from "../../model/arns";
import type { LogGroupPlan } from "../../model/monitoring/audit";
import type { Plan } from "../../model/plan";
import { Component, tagged } from "../component";
import { whenResolved } from "../when-resolved";

export interface LogGroupsArgs {
  /** The plans of the log groups, from `plan.audit.logGroups`. */
  readonly logGroups: readonly LogGroupPlan[];
  /**
   * ARN of the KMS key that encrypts logs. Its key policy names the log groups by an ARN pattern, so the key can exist
   * before them.
   */
  readonly keyArn: pulumi.Input<string>;
  /** Tags for every resource: `plan.tags`. */
  readonly tags: Readonly<Record<string, string>>;
  /**
   * Whether to set Pulumi's `protect` option on the log groups, so that a configuration change can't delete earlier
   * logs.
   */
  readonly protect: boolean;
  /** Longer retention periods than the plan's, in days, by the log group's full name. */
  readonly raisedRetentions?: Readonly<Record<string, number>> | Promise<Readonly<Record<string, number>>>;
}

/**
 * The name and ARN of a CloudWatch log group. Both are outputs of the resource, so that whatever uses them is created
 * after the log group.
 */
export interface LogGroupNameAndArn {
  readonly name: pulumi.Output<string>;
  readonly arn: pulumi.Output<string>;
}

/**
 * A value for each log group that exists. The namespaces' keys are not `Partial`, because that would add `undefined` to
 * the type of `Object.values`, and programs that iterate over the log groups would not compile.
 */
type ByLogGroup<Value> = Partial<Record<Exclude<LogGroupShortName, `namespace-${string}`>, Value>> &
  Record<`namespace-${string}`, Value>;

/**
 * The environment's log groups, by their short names. `gateway`, `kubernetes-audit` and `nodes` exist unless the stack
 * file turns off the optional part that they belong to. The others may be missing. The log group of an entry of
 * `logs.namespaces` has a name such as `namespace-shop`.
 */
export type LogGroupsByKey = Readonly<
  Record<"gateway" | "kubernetes-audit" | "nodes", LogGroupNameAndArn> & ByLogGroup<LogGroupNameAndArn>
>;

/** The environment's CloudWatch log groups, encrypted with a KMS key and with the retention periods of the plan. */
export class LogGroups extends Component {
  /** ARNs of the log groups, by short name, such as `kubernetes-audit`. */
  readonly arns: Readonly<ByLogGroup<pulumi.Output<string>>>;
  /** Full names of the log groups, by short name, such as `kubernetes-audit`. */
  readonly names: Readonly<ByLogGroup<pulumi.Output<string>>>;

  constructor(name: string, args: LogGroupsArgs, opts?: pulumi.ComponentResourceOptions) {
    super("palisade:aws:LogGroups", name, opts);
    const arns: ByLogGroup<pulumi.Output<string>> = {};
    const names: ByLogGroup<pulumi.Output<string>> = {};
    for (const plan of args.logGroups) {
      const group = new cloudwatch.LogGroup(
        `${name}-${plan.key}`,
        {
          name: plan.name,
          kmsKeyId: args.keyArn,
          retentionInDays: whenResolved(args.raisedRetentions, (raised) => raised?.[plan.name] ?? plan.retentionDays),
          tags: tagged(args.tags, plan.name, { "palisade:role": plan.key }),
        },
        this.child({ protect: args.protect }),
      );
      arns[plan.key] = group.arn;
      names[plan.key] = group.name;
    }
    this.arns = arns;
    this.names = names;
    // The next run finds out from these values whether the stack file has changed.
    const retentionDays = Object.fromEntries(args.logGroups.map((plan) => [plan.name, plan.retentionDays]));
    this.registerOutputs({ arns, names, retentionDays });
  }

  /** Returns the `name` and `arn` of each log group, by short name, such as `kubernetes-audit`. */
  listByKey(): LogGroupsByKey {
    const entries = Object.entries(this.names).map(([key, name]) => [
      key,
      { name, arn: this.arns[key as LogGroupShortName] },
    ]);
    return Object.fromEntries(entries) as LogGroupsByKey;
  }
}

export function createLogGroups(
  { audit, storage, tags }: Plan,
  keyArn: pulumi.Input<string>,
  raisedRetentions: NonNullable<LogGroupsArgs["raisedRetentions"]>,
  opts: pulumi.ComponentResourceOptions,
): LogGroups {
  const args = { logGroups: audit.logGroups, keyArn, tags, protect: storage.protect, raisedRetentions };
  return new LogGroups("log-groups", args, opts);
}
