import * as lambda from "@pulumi/aws/lambda";
import * as pulumi from "@pulumi/pulumi";
import { CLUSTER_TARGET_ENV_VARIABLE, type ClusterTarget } from "../../model/control-plane/cluster-target";
import type { ReconcileLambdaPlan } from "../../model/control-plane/reconcile";
import { Component, planned, tagged } from "../component";
import { createEventBridgeTrigger, type LambdaFunctionSettings, toLambdaFunctionArgs } from "./management-function";

export interface ReconcileFunctionArgs extends LambdaFunctionSettings {
  readonly reconcile: ReconcileLambdaPlan;
  /** ARNs of the secrets that contain the machine configurations, by the control plane node's letter, such as "a". */
  readonly configArns: Readonly<Record<string, pulumi.Input<string>>>;
}

/**
 * The timeout of the `reconcile` Lambda function. It is long because the removal of an etcd member waits for a backup
 * and the load balancers. Other calls end within a minute.
 */
const TIMEOUT_SECONDS = 900;
/**
 * The memory of the `reconcile` Lambda function. Lambda assigns CPU time in proportion to memory, and most of the work
 * is TLS and a cold start.
 */
const MEMORY_MIB = 512;

/**
 * The `reconcile` Lambda function, which joins control plane nodes to the cluster, and its EventBridge triggers.
 *
 * The function has no reserved concurrency, so several calls may run at once, which does no harm. Reserving concurrency
 * is avoided because a new AWS account has only ten concurrent executions for all of its functions.
 */
export class ReconcileFunction extends Component {
  readonly function: lambda.Function;

  constructor(name: string, args: ReconcileFunctionArgs, opts?: pulumi.ComponentResourceOptions) {
    super("palisade:aws:ReconcileFunction", name, opts);
    const { reconcile, tags } = args;
    this.function = new lambda.Function(
      name,
      {
        ...toLambdaFunctionArgs(args),
        name: reconcile.name,
        description: reconcile.description,
        handler: "index.handler",
        memorySize: MEMORY_MIB,
        timeout: TIMEOUT_SECONDS,
        environment: { variables: { [CLUSTER_TARGET_ENV_VARIABLE]: pulumi.jsonStringify(buildClusterTarget(args)) } },
        tags: tagged(tags, reconcile.name),
      },
      this.child({ dependsOn: [...args.rolePolicies, ...(args.prerequisites ?? [])] }),
    );
    for (const rule of reconcile.triggers) {
      const trigger = { rule, target: this.function, targetId: "reconcile", tags };
      createEventBridgeTrigger(`${name}-${rule.key.replace(/^reconcile-/, "")}`, trigger, this.child());
    }
    this.registerOutputs({ functionArn: this.function.arn });
  }
}

/**
 * Returns the plan's description of the cluster, with the ARN of each control plane node's configuration secret added.
 */
function buildClusterTarget({ reconcile, configArns }: ReconcileFunctionArgs): pulumi.Output<ClusterTarget> {
  const { target } = reconcile;
  const controlPlanes = target.controlPlanes.map((node) => ({
    ...node,
    configSecret: planned(configArns[node.identity], `machine configuration of control plane ${node.identity}`),
  }));
  return pulumi.output(controlPlanes).apply((resolvedNodes) => ({ ...target, controlPlanes: resolvedNodes }));
}
