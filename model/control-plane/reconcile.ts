/**
 * Plans the `reconcile` Lambda function, which joins control plane nodes to the cluster: its input and its triggers.
 */

import { isEnabled } from "../../config/schema/add-ons-schema";
import type { StackConfig } from "../../config/schema/schema";
import { CLUSTER_MARKERS, functionArn, functionName } from "../arns";
import { defined } from "../defined";
import type { ClusterPlan } from "../machine/plan";
import { arn, bucketName, physicalName } from "../names";
import { planApiLoadBalancers } from "../network/api-load-balancer";
import type { ControlPlaneNodePlan } from "../nodes";
import type { ClusterTarget, ControlPlaneTarget, Releases } from "./cluster-target";

/**
 * The heartbeat timeout of the lifecycle hook that delays a worker's termination while the worker is drained. AWS keeps
 * an instance waiting for at most 100 timeouts, and at most 48 hours. A destroy can delete the Lambda function's
 * trigger before the Auto Scaling groups, and then waits for one timeout.
 */
export const DRAIN_SECONDS = { protected: 1800, disposable: 420 } as const;
/** How long a new worker may take to become Ready. In a new cluster, this includes waiting for the add-ons. */
export const ARRIVAL_SECONDS = 1800;

/**
 * The `ClusterTarget` as far as it is known at preview. It lacks the ARNs of secrets, because AWS chooses their
 * suffixes.
 */
export interface PlannedTarget extends Omit<ClusterTarget, "controlPlanes"> {
  readonly controlPlanes: readonly Omit<ControlPlaneTarget, "configSecret">[];
}

/** An EventBridge rule that invokes the `reconcile` Lambda function. */
export interface TriggerPlan {
  readonly key: `reconcile-${string}`;
  readonly name: string;
  readonly arn: string;
  readonly description: string;
  readonly when: { readonly eventPattern: Readonly<Record<string, unknown>> } | { readonly scheduleExpression: string };
}

/** The plan of the `reconcile` Lambda function: its name, its cluster target and its EventBridge rules. */
export interface ReconcilePlan {
  readonly name: string;
  readonly arn: string;
  readonly description: string;
  readonly target: PlannedTarget;
  readonly releases: Releases;
  readonly triggers: readonly TriggerPlan[];
}

/** Plans the `reconcile` Lambda function, with its cluster target and the EventBridge rules that invoke it. */
export function planReconcile(
  config: StackConfig,
  cluster: Pick<ClusterPlan, "name" | "endpoint">,
  nodes: readonly ControlPlaneNodePlan[],
): ReconcilePlan {
  return {
    name: functionName(config, "reconcile"),
    arn: functionArn(config, "reconcile"),
    description: "Configures control planes, starts etcd once, and replaces members that are gone",
    releases: { talos: config.talos.version, kubernetes: config.kubernetes.version },
    target: {
      version: 1,
      environment: config.environment,
      region: config.account.region,
      clusterName: cluster.name,
      endpoint: cluster.endpoint,
      controlPlanes: nodes.map(({ identity, name, address, isUnavailable }) => ({
        identity,
        name,
        address,
        ...defined({ isUnavailable }),
      })),
      markerBucket: bucketName(config, "backups"),
      markerPrefix: CLUSTER_MARKERS,
      autoHeal: config.controlPlane.autoHeal,
      ...(isEnabled(config, "falco") ? {} : { withoutFalco: true }),
      ...(isEnabled(config, "logs") ? {} : { withoutLogForwarder: true }),
      targetGroups: planApiLoadBalancers(config).map(({ targetGroupName }) => targetGroupName),
      ...(config.backups === undefined ? {} : { backupFunction: functionName(config, "etcd-backup") }),
    },
    triggers: [
      trigger(config, "reconcile-instances", "An instance started: it may be a control plane", {
        // EC2's state-change event has no tags, so the rule matches every instance, and the Lambda function looks up
        // whether the instance is one of the cluster's.
        eventPattern: {
          source: ["aws.ec2"],
          "detail-type": ["EC2 Instance State-change Notification"],
          detail: { state: ["running"] },
        },
      }),
      trigger(config, "reconcile-arrivals", "A worker was launched: its group waits until it is Ready", {
        eventPattern: { source: ["aws.autoscaling"], "detail-type": ["EC2 Instance-launch Lifecycle Action"] },
      }),
      trigger(config, "reconcile-departures", "AWS reclaims a Spot Instance: it may be a worker", {
        eventPattern: { source: ["aws.ec2"], "detail-type": ["EC2 Spot Instance Interruption Warning"] },
      }),
      trigger(config, "reconcile-drains", "Drains terminating workers, one at a time", {
        scheduleExpression: "rate(1 minute)",
      }),
      trigger(config, "reconcile-schedule", "Control planes are looked after, whatever event was missed", {
        scheduleExpression: "rate(5 minutes)",
      }),
      trigger(config, "reconcile-health", "Publishes the metrics of the health alarms, and starts repairs", {
        scheduleExpression: "rate(1 minute)",
      }),
    ],
  };
}

function trigger(
  config: StackConfig,
  key: TriggerPlan["key"],
  description: string,
  when: TriggerPlan["when"],
): TriggerPlan {
  const name = physicalName(config, key);
  return { key, name, arn: arn(config, "events", `rule/${name}`), description, when };
}
