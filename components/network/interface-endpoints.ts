import * as ec2 from "@pulumi/aws/ec2";
import type * as pulumi from "@pulumi/pulumi";
import type { InterfaceEndpointPlan } from "../../model/network/endpoints";
import { Component, tagged } from "../component";
import type { BaseInfrastructure } from "../foundation";

export interface InterfaceEndpointsArgs {
  /** The plans of the interface endpoints, from `plan.endpoints`. */
  readonly endpoints: readonly InterfaceEndpointPlan[];
  /** ID of the VPC. */
  readonly vpcId: pulumi.Input<string>;
  /**
   * IDs of the subnets in the endpoints tier, one per zone, because AWS allows an endpoint one network interface per
   * zone.
   */
  readonly subnetIds: readonly pulumi.Input<string>[];
  /** ID of the security group to attach. */
  readonly securityGroupId: pulumi.Input<string>;
  /** The prefix of the resources' `Name` tags, which is `palisade-<environment>`. */
  readonly prefix: string;
  /** Tags for every resource: `plan.tags`. */
  readonly tags: Readonly<Record<string, string>>;
}

/**
 * VPC interface endpoints, which give AWS services private addresses. With private DNS the services keep their usual
 * names, so clients need no change.
 */
export class InterfaceEndpoints extends Component {
  /** The VPC endpoints, for `dependsOn`. */
  readonly resources: readonly ec2.VpcEndpoint[];

  constructor(name: string, args: InterfaceEndpointsArgs, opts?: pulumi.ComponentResourceOptions) {
    super("palisade:aws:InterfaceEndpoints", name, opts);
    this.resources = args.endpoints.map(
      (plan) =>
        new ec2.VpcEndpoint(
          `${name}-${plan.service}`,
          {
            vpcId: args.vpcId,
            vpcEndpointType: "Interface",
            serviceName: plan.serviceName,
            subnetIds: [...args.subnetIds],
            securityGroupIds: [args.securityGroupId],
            privateDnsEnabled: true,
            policy: JSON.stringify(plan.policy),
            tags: tagged(args.tags, `${args.prefix}-${plan.service}`),
          },
          this.child(),
        ),
    );
    this.registerOutputs({});
  }
}

/** Creates the VPC interface endpoints that the plan has, and returns them. */
export function createInterfaceEndpoints(
  { plan, network, securityGroups }: BaseInfrastructure,
  opts: pulumi.ComponentResourceOptions,
): readonly pulumi.Resource[] {
  if (plan.endpoints.interfaces.length === 0) return [];
  return new InterfaceEndpoints(
    "interface-endpoints",
    {
      endpoints: plan.endpoints.interfaces,
      vpcId: network.vpcId,
      subnetIds: network.subnetIdsOf("endpoints"),
      securityGroupId: securityGroups.id("endpoint"),
      prefix: plan.prefix,
      tags: plan.tags,
    },
    opts,
  ).resources;
}
