/** Creates the Network Load Balancers and listeners that both the Kubernetes API and the application gateways use. */
import * as lb from "@pulumi/aws/lb";
import type * as pulumi from "@pulumi/pulumi";
import type { ApiLoadBalancerPlan } from "../../model/network/api-load-balancer";
import type { SecurityGroupOwner } from "../../model/network/security-groups";
import type { SubnetTier } from "../../model/network/subnet-tiers";
import type { BaseInfrastructure } from "../foundation";

type Tags = Readonly<Record<string, string>>;

/** The VPC, subnets and security group of a load balancer, and the resources that it must wait for. */
export interface LoadBalancerPlacement {
  readonly vpcId: pulumi.Input<string>;
  /** IDs of the subnets in the load balancer's tier, one per zone. */
  readonly subnetIds: readonly pulumi.Input<string>[];
  readonly securityGroupId: pulumi.Input<string>;
  /** Resources that must exist first: the internet gateway, if the load balancer is internet-facing. */
  readonly after: readonly pulumi.Resource[];
}

interface BalancerArgs extends LoadBalancerPlacement {
  readonly plan: Pick<ApiLoadBalancerPlan, "name" | "internal" | "deletionProtection">;
  readonly crossZone: boolean;
  readonly tags: Tags;
}

interface ListenerArgs {
  readonly balancer: lb.LoadBalancer;
  readonly port: number;
  readonly targets: lb.TargetGroup;
  readonly tags: Tags;
}

export function getLoadBalancerPlacement(
  { network, securityGroups }: BaseInfrastructure,
  plan: { readonly segment: SubnetTier; readonly role: SecurityGroupOwner; readonly internal: boolean },
): LoadBalancerPlacement {
  return {
    vpcId: network.vpcId,
    subnetIds: network.subnetIdsOf(plan.segment),
    securityGroupId: securityGroups.id(plan.role),
    after: plan.internal ? [] : network.internetGateway,
  };
}

export function createNetworkLoadBalancer(
  name: string,
  args: BalancerArgs,
  opts: pulumi.CustomResourceOptions,
): lb.LoadBalancer {
  const { plan } = args;
  return new lb.LoadBalancer(
    name,
    {
      name: plan.name,
      loadBalancerType: "network",
      internal: plan.internal,
      subnets: [...args.subnetIds],
      // A Network Load Balancer must get its security group at creation, because one that is created without any can
      // never get one.
      securityGroups: [args.securityGroupId],
      enforceSecurityGroupInboundRulesOnPrivateLinkTraffic: "on",
      enableCrossZoneLoadBalancing: args.crossZone,
      enableDeletionProtection: plan.deletionProtection,
      tags: args.tags,
    },
    { ...opts, dependsOn: [...args.after] },
  );
}

export function createTcpListener(
  name: string,
  { balancer, port, targets, tags }: ListenerArgs,
  opts: pulumi.CustomResourceOptions,
): void {
  const defaultActions = [{ type: "forward", targetGroupArn: targets.arn }];
  new lb.Listener(name, { loadBalancerArn: balancer.arn, port, protocol: "TCP", defaultActions, tags }, opts);
}
