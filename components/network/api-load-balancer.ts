import * as lb from "@pulumi/aws/lb";
import * as pulumi from "@pulumi/pulumi";
import type { ApiLoadBalancerPlan } from "../../model/network/api-load-balancer";
import { Component, tagged } from "../component";
import type { Foundation } from "../foundation";
import { Dns } from "./dns";
import { createBalancer, createTcpListener, placeBalancer } from "./network-load-balancer";

export interface ApiLoadBalancerArgs {
  /** An entry of `plan.apiLoadBalancers`. */
  readonly loadBalancer: ApiLoadBalancerPlan;
  /** ID of the VPC. */
  readonly vpcId: pulumi.Input<string>;
  /** Subnets of the plan's segment, one per zone. */
  readonly subnetIds: readonly pulumi.Input<string>[];
  /** ID of the security group to attach. */
  readonly securityGroupId: pulumi.Input<string>;
  /** What must exist first: the internet gateway, if the load balancer is internet-facing. */
  readonly after: readonly pulumi.Resource[];
  /** Control planes by identity and planned address. */
  readonly targets: readonly { readonly identity: string; readonly address: string }[];
  /** Subnets of the targets. AWS rejects an address that is in no subnet yet. */
  readonly targetSubnetIds?: readonly pulumi.Input<string>[];
  /** Tags for every resource: `plan.tags`. */
  readonly tags: Readonly<Record<string, string>>;
}

/** A network load balancer for port 6443 only. */
export class ApiLoadBalancer extends Component {
  /** DNS name of the load balancer. */
  readonly dnsName: pulumi.Output<string>;
  /** ID of the Route 53 hosted zone that has its name. */
  readonly zoneId: pulumi.Output<string>;

  constructor(name: string, args: ApiLoadBalancerArgs, opts?: pulumi.ComponentResourceOptions) {
    super("palisade:aws:ApiLoadBalancer", name, opts);
    const { loadBalancer: plan } = args;
    const tags = tagged(args.tags, plan.name, { "palisade:role": plan.role });
    // No access logs: TCP listeners write none. The API server's audit log has the callers, and the flow log has the
    // connections.
    const balancer = createBalancer(name, { ...args, plan, crossZone: plan.crossZone, tags }, this.child());
    const targets = this.targetGroup(args, tags);
    createTcpListener(name, { balancer, port: plan.port, targets, tags }, this.child());
    this.dnsName = balancer.dnsName;
    this.zoneId = balancer.zoneId;
    this.registerOutputs({ dnsName: this.dnsName, zoneId: this.zoneId });
  }

  private targetGroup(args: ApiLoadBalancerArgs, tags: Record<string, string>): lb.TargetGroup {
    const { loadBalancer: plan } = args;
    const group = new lb.TargetGroup(
      this.name,
      {
        name: plan.targetGroupName,
        vpcId: args.vpcId,
        targetType: "ip",
        protocol: "TCP",
        port: plan.port,
        preserveClientIp: String(plan.preserveClientIp),
        // A node is deregistered before it leaves etcd. Watches never end by themselves, so they are closed after the delay.
        connectionTermination: true,
        deregistrationDelay: 30,
        // TCP, not HTTPS on /readyz: anonymous requests are off, so the API server would answer 401 and count as unhealthy.
        healthCheck: {
          protocol: "TCP",
          port: String(plan.port),
          interval: 10,
          healthyThreshold: 2,
          unhealthyThreshold: 2,
        },
        tags,
      },
      this.child(),
    );
    // An output passes on the resources that it comes from.
    const dependsOn = pulumi.output(args.targetSubnetIds).apply((): pulumi.Resource[] => []);
    for (const target of args.targets) {
      // By planned address, which the function `reconcile` registers again after a replacement.
      new lb.TargetGroupAttachment(
        `${this.name}-${target.identity}`,
        { targetGroupArn: group.arn, targetId: target.address, port: plan.port },
        this.child({ dependsOn }),
      );
    }
    return group;
  }
}

/** Also creates the API's DNS record for the internal one. Returns their DNS names by key. */
export function createApiLoadBalancers(
  base: Foundation,
  opts: pulumi.ComponentResourceOptions,
): Readonly<Record<string, pulumi.Output<string>>> {
  const { apiLoadBalancers, controlPlane, dns, tags } = base.plan;
  const names: Record<string, pulumi.Output<string>> = {};
  const targets = { targets: controlPlane.nodes, targetSubnetIds: base.network.subnetIdsOf("control-plane") };
  for (const loadBalancer of apiLoadBalancers) {
    const args = { loadBalancer, ...placeBalancer(base, loadBalancer), ...targets, tags };
    const created = new ApiLoadBalancer(`api-load-balancer-${loadBalancer.key}`, args, opts);
    names[loadBalancer.key] = created.dnsName;
    if (loadBalancer.key === "internal") new Dns("dns", { dns, vpcId: args.vpcId, loadBalancer: created, tags }, opts);
  }
  return names;
}
