/**
 * Manages control plane nodes as targets of the Kubernetes API's load balancers. When a node is replaced, its IP
 * address is deregistered. Pulumi registers each address only once, so the reconcile Lambda function registers it again
 * for the new instance.
 */
import {
  DeregisterTargetsCommand,
  DescribeTargetGroupsCommand,
  DescribeTargetHealthCommand,
  ElasticLoadBalancingV2Client,
  RegisterTargetsCommand,
} from "@aws-sdk/client-elastic-load-balancing-v2";
import type { ClusterStatus, ClusterTarget } from "../../model/control-plane/cluster-target";
import { callAwsWithErrorContext, getErrorName } from "../aws-call";
import { createClient } from "../aws-client";
import { StepError } from "../step-error";
import type { TargetGroupHealth, TargetGroupsClient } from "./cloud";
import type { ReconcileDependencies } from "./session";

/**
 * Finds the control plane nodes that serve the Kubernetes API but are missing from a target group. If `register` is
 * set, they are registered, and otherwise the returned status lists them as `unregistered`. A node is registered only
 * once its API server is ready, because the load balancer's TCP health check would let requests through before the node
 * can answer them.
 */
export async function reconcileApiLoadBalancerTargets(
  status: ClusterStatus,
  { controlPlanes }: ClusterTarget,
  { cloud: { targets }, log }: Pick<ReconcileDependencies, "cloud" | "log">,
  { register }: { readonly register: boolean },
): Promise<ClusterStatus> {
  const ready = controlPlanes.filter(({ identity }) =>
    status.controlPlanes.some((node) => node.identity === identity && node.state === "voting" && !node.apiDown),
  );
  if (ready.length === 0) return status;
  const missing = new Set<string>();
  try {
    for (const { arn, states } of await targets.list()) {
      for (const { identity, address } of ready) {
        const state = states[address];
        // A draining target isn't registered again, because its node may be in the middle of its removal.
        if (state === undefined && register) {
          await targets.register(arn, address);
          log({ step: "register", node: identity, what: "done" });
        } else if (state === undefined || state.endsWith("draining")) missing.add(identity);
      }
    }
  } catch (error) {
    if (!(error instanceof StepError)) throw error;
    const { step, message, next } = error;
    return { problem: { step, message, next }, ...status, unregistered: ready.map(({ identity }) => identity) };
  }
  return missing.size === 0 ? status : { ...status, unregistered: [...missing] };
}

/** Lists, registers and deregisters the targets of named target groups through the Elastic Load Balancing API. */
export class AwsTargetGroups implements TargetGroupsClient {
  readonly #names: readonly string[];
  readonly #port: number | undefined;
  readonly #client: ElasticLoadBalancingV2Client;

  /** Creates a client for the target groups with these names. If `port` is omitted, targets use their group's port. */
  constructor(region: string, names: readonly string[], port?: number) {
    this.#names = names;
    this.#port = port;
    this.#client = createClient(ElasticLoadBalancingV2Client, { region });
  }

  async list(arns?: readonly string[], id?: string): Promise<readonly TargetGroupHealth[]> {
    // An ARN ends in "targetgroup/<name>/<ID>".
    const selected =
      arns?.filter((arn) => this.#names.includes(arn.split("/")[1] ?? "")) ??
      (await Promise.all(this.#names.map((name) => this.#find(name)))).flat();
    return (await Promise.all(selected.map((arn) => this.#describe(arn, id)))).flat();
  }

  async register(arn: string, Id: string): Promise<void> {
    const command = new RegisterTargetsCommand({ TargetGroupArn: arn, Targets: [{ Id, Port: this.#port }] });
    await callAwsWithErrorContext("register", undefined, "elasticloadbalancing:RegisterTargets", () =>
      this.#client.send(command),
    );
  }

  async deregister(arn: string, Id: string): Promise<void> {
    const command = new DeregisterTargetsCommand({ TargetGroupArn: arn, Targets: [{ Id, Port: this.#port }] });
    await callAwsWithErrorContext("deregister", undefined, "elasticloadbalancing:DeregisterTargets", () =>
      this.#client.send(command),
    );
  }

  /**
   * Returns the ARN of the target group with this name, or an empty list if there is none. Nodes are created without
   * waiting for the load balancers, so a target group may not exist yet.
   */
  async #find(name: string): Promise<readonly string[]> {
    const command = new DescribeTargetGroupsCommand({ Names: [name] });
    const found = await readIfExists("DescribeTargetGroups", () => this.#client.send(command));
    return found?.TargetGroups?.flatMap(({ TargetGroupArn }) => TargetGroupArn ?? []) ?? [];
  }

  /** Returns an empty list for a deleted target group, which an Auto Scaling group may still list as attached. */
  async #describe(arn: string, Id: string | undefined): Promise<readonly TargetGroupHealth[]> {
    const Targets = Id === undefined ? undefined : [{ Id, Port: this.#port }];
    const command = new DescribeTargetHealthCommand({ TargetGroupArn: arn, Targets });
    const found = await readIfExists("DescribeTargetHealth", () => this.#client.send(command));
    if (found === undefined) return [];
    const entries = (found.TargetHealthDescriptions ?? [])
      .filter(({ TargetHealth }) => TargetHealth?.Reason !== "Target.NotRegistered")
      .map(({ Target, TargetHealth }) => [Target?.Id ?? "", TargetHealth?.State ?? "unavailable"] as const);
    return [{ arn, states: Object.fromEntries(entries) }];
  }
}

function readIfExists<T>(action: string, read: () => Promise<T>): Promise<T | undefined> {
  return callAwsWithErrorContext("find-targets", undefined, `elasticloadbalancing:${action}`, () =>
    read().catch((error: unknown) => {
      if (getErrorName(error).startsWith("TargetGroupNotFound")) return undefined;
      throw error;
    }),
  );
}
