import * as cloudwatch from "@pulumi/aws/cloudwatch";
import * as sns from "@pulumi/aws/sns";
import * as pulumi from "@pulumi/pulumi";
import type { AuditPlan } from "../../model/monitoring/audit";
import {
  type EventForwardingPlan,
  type EventRulePlan,
  limitToSecurityGroups,
} from "../../model/monitoring/event-rules";
import { omitUndefined } from "../../model/optional-properties";
import { Component, tagged } from "../component";
import { IncompletePlanError } from "../palisade-error";

export interface AlarmsArgs {
  /** The plan of the SNS topic, from `plan.audit.topic`. */
  readonly topic: AuditPlan["topic"];
  /** The EventBridge rules that send events to the topic, from `plan.audit.rules`. */
  readonly rules: AuditPlan["rules"];
  /**
   * The EventBridge rules that forward events from other regions to the environment's own region, from
   * `plan.audit.forwardings`.
   */
  readonly forwardings: AuditPlan["forwardings"];
  /** ARN of the `event-forwarding` IAM role. It is required if `forwardings` isn't empty. */
  readonly forwardingRoleArn?: pulumi.Input<string>;
  /** IDs of the environment's security groups. Without them, a change of any group in the region raises an alarm. */
  readonly securityGroupIds?: readonly pulumi.Input<string>[];
  /** ID of the VPC that Palisade creates. Without it, a new security group in any VPC raises an alarm. */
  readonly vpcId?: pulumi.Input<string>;
  /** ARN of the KMS key that encrypts the alarm topic. */
  readonly keyArn: pulumi.Input<string>;
  /**
   * The HTTPS URL that alarms are posted to. Anyone who knows the URL can post to it, so it must be a secret output.
   */
  readonly webhook?: pulumi.Output<string>;
  /** Tags for every resource: `plan.tags`. */
  readonly tags: Readonly<Record<string, string>>;
}

const needsSecurityGroupIds = ({ key }: EventRulePlan): boolean => key === "security-group-change";

/** The SNS topic for alarms, its subscriptions, and the EventBridge rules that send events to it. */
export class Alarms extends Component {
  /** ARN of the SNS topic. */
  readonly topicArn: pulumi.Output<string>;

  constructor(name: string, args: AlarmsArgs, opts?: pulumi.ComponentResourceOptions) {
    super("palisade:aws:Alarms", name, opts);
    const topic = new sns.Topic(
      name,
      { name: args.topic.name, kmsMasterKeyId: args.keyArn, tags: tagged(args.tags, args.topic.name) },
      this.child(),
    );
    new sns.TopicPolicy(name, { arn: topic.arn, policy: JSON.stringify(args.topic.policy) }, this.child());
    this.topicArn = topic.arn;
    this.createSubscriptions(args);
    for (const rule of args.rules) {
      const { name: ruleName } = this.createEventRule(rule, args);
      new cloudwatch.EventTarget(
        `${name}-${rule.key}`,
        {
          rule: ruleName,
          targetId: "alarm-topic",
          arn: topic.arn,
          inputTransformer: rule.message,
        },
        this.child(),
      );
    }
    for (const forwarding of args.forwardings) this.createForwarding(forwarding, args);
    // The pattern with the groups' IDs is unknown in a first preview, so the policy pack evaluates the planned one.
    const plannedPatterns = Object.fromEntries(
      args.rules.filter(needsSecurityGroupIds).map((rule) => [rule.name, JSON.stringify(rule.pattern)]),
    );
    this.registerOutputs({ topicArn: this.topicArn, plannedPatterns });
  }

  private createSubscriptions(args: AlarmsArgs): void {
    for (const email of args.topic.emails) {
      new sns.TopicSubscription(
        `${this.name}-${email}`,
        { topic: this.topicArn, protocol: "email", endpoint: email },
        this.child(),
      );
    }
    if (args.webhook === undefined) return;
    new sns.TopicSubscription(
      `${this.name}-webhook`,
      { topic: this.topicArn, protocol: "https", endpoint: args.webhook },
      this.child({ additionalSecretOutputs: ["endpoint"] }),
    );
  }

  private createEventRule(
    rule: EventRulePlan,
    { securityGroupIds = [], vpcId, tags }: AlarmsArgs,
    region?: string,
  ): cloudwatch.EventRule {
    return new cloudwatch.EventRule(
      region === undefined ? `${this.name}-${rule.key}` : `${this.name}-${rule.key}-${region}`,
      {
        name: rule.name,
        description: rule.description,
        eventPattern: needsSecurityGroupIds(rule)
          ? pulumi
              .all([pulumi.all([...securityGroupIds]), vpcId])
              .apply(([ids, vpc]) => limitToSecurityGroups(rule.pattern, ids, vpc))
          : JSON.stringify(rule.pattern),
        state: rule.state,
        ...omitUndefined({ region }),
        tags: tagged(tags, rule.name),
      },
      this.child(),
    );
  }

  private createForwarding(plan: EventForwardingPlan, args: AlarmsArgs): void {
    const { forwardingRoleArn } = args;
    if (forwardingRoleArn === undefined)
      throw new IncompletePlanError(
        "the Alarms component's arguments lack forwardingRoleArn, which it needs to forward events from another region",
      );
    const { region } = plan;
    const rule = this.createEventRule(plan.rule, args, region);
    new cloudwatch.EventTarget(
      `${this.name}-${plan.rule.key}-${region}`,
      { rule: rule.name, targetId: "home-bus", arn: plan.targetBusArn, roleArn: forwardingRoleArn, region },
      this.child(),
    );
  }
}
