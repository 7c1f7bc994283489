import * as lb from "@pulumi/aws/lb";
import type * as pulumi from "@pulumi/pulumi";
import { GATEWAY_TARGET_GROUP_SETTINGS } from "../../model/applications";
import type { LoadBalancerPlan, TargetGroupPlan } from "../../model/network/load-balancers";
import { Component, tagged } from "../component";
import type { BaseInfrastructure } from "../foundation";
import type { DeclaredLoadBalancer } from "./load-balancer-outputs";

/**
 * The target groups of all entries of `network.loadBalancers`. A group's Pulumi name leaves out its entry's name, so
 * that renaming an entry keeps its groups.
 */
class LoadBalancerTargets extends Component {
  readonly loadBalancers: Readonly<Record<string, DeclaredLoadBalancer>>;

  constructor(name: string, base: BaseInfrastructure, opts: pulumi.ComponentResourceOptions) {
    super("palisade:aws:LoadBalancerTargets", name, opts);
    const describe = (plan: LoadBalancerPlan): DeclaredLoadBalancer => ({
      securityGroupId: base.securityGroups.id(plan.role),
      subnetIds: base.network.subnetIdsOf(plan.segment),
      internal: plan.segment === "endpoints",
      targetGroupArns: Object.fromEntries(
        plan.targetGroups.map((group) => [group.nodePort, this.createTargetGroup(base, plan, group).arn]),
      ),
    });
    this.loadBalancers = Object.fromEntries(base.plan.loadBalancers.map((plan) => [plan.name, describe(plan)]));
    this.registerOutputs({});
  }

  private createTargetGroup(
    { network, plan }: BaseInfrastructure,
    { role }: LoadBalancerPlan,
    { name, nodePort, protocol, healthPath = "/", proxyProtocol = false }: TargetGroupPlan,
  ): lb.TargetGroup {
    const { interval, timeout, healthyThreshold, unhealthyThreshold } = GATEWAY_TARGET_GROUP_SETTINGS.healthCheck;
    const healthCheck = { protocol, interval, timeout, healthyThreshold, unhealthyThreshold };
    return new lb.TargetGroup(
      `${this.name}-${protocol.toLowerCase()}-${nodePort}`,
      {
        name,
        vpcId: network.vpcId,
        targetType: "instance",
        protocol,
        port: nodePort,
        deregistrationDelay: GATEWAY_TARGET_GROUP_SETTINGS.deregistrationDelay,
        // AWS preserves client addresses for TCP by default. The workers' network ACL and routes would then have to
        // carry replies to every client.
        ...(protocol === "TCP"
          ? { preserveClientIp: "false", proxyProtocolV2: proxyProtocol, healthCheck }
          : { healthCheck: { ...healthCheck, path: healthPath, matcher: "200" } }),
        tags: tagged(plan.tags, name, { "palisade:role": role }),
      },
      this.child(),
    );
  }
}

/** Creates the target groups of `network.loadBalancers`, and returns what the program needs, by the entries' names. */
export function createLoadBalancerTargets(
  base: BaseInfrastructure,
  opts: pulumi.ComponentResourceOptions,
): Readonly<Record<string, DeclaredLoadBalancer>> {
  return base.plan.loadBalancers.length === 0 ? {} : new LoadBalancerTargets("targets", base, opts).loadBalancers;
}
