import * as ec2 from "@pulumi/aws/ec2";
import * as pulumi from "@pulumi/pulumi";
import { formatSubnetTierAndZone, type SubnetPlan, type SubnetTier } from "../../model/network/subnet-tiers";
import type { Plan } from "../../model/plan";
import { Component } from "../component";
import { IncompletePlanError } from "../palisade-error";

/** The VPC and subnet IDs that other components need, whether Palisade creates the VPC or another team owns it. */
export interface ClusterNetwork extends pulumi.ComponentResource {
  readonly vpcId: pulumi.Output<string>;
  /** ID of the VPC's default security group. It is undefined if another team owns the VPC. */
  readonly defaultSecurityGroupId?: pulumi.Output<string>;
  /** Subnet IDs by tier and zone letter, such as `worker-a`. */
  readonly subnetIds: Readonly<Record<string, pulumi.Output<string>>>;
  readonly provisioningSubnetIds: readonly pulumi.Output<string>[];
  /**
   * The internet gateway that internet-facing load balancers must wait for. The list is empty if the stack creates
   * none.
   */
  readonly internetGateway: readonly pulumi.Resource[];
  /** Public IP addresses of the NAT gateways. It is undefined if another team owns the VPC. */
  readonly natAddresses?: readonly pulumi.Output<string>[];
  readonly s3PrefixListId: pulumi.Output<string>;
  subnetIdsOf(segment: SubnetTier): pulumi.Output<string>[];
}

/**
 * Represents a VPC that another team owns. The component has no child resources, not even imported ones, so no update,
 * refresh or destroy can change the VPC.
 */
export class ExistingNetwork extends Component implements ClusterNetwork {
  readonly vpcId: pulumi.Output<string>;
  readonly subnetIds: Readonly<Record<string, pulumi.Output<string>>>;
  readonly provisioningSubnetIds: readonly pulumi.Output<string>[];
  readonly internetGateway: readonly pulumi.Resource[] = [];
  readonly s3PrefixListId: pulumi.Output<string>;
  readonly #subnets: readonly SubnetPlan[];

  constructor(name: string, vpcId: string, plan: Plan, opts?: pulumi.ComponentResourceOptions) {
    super("palisade:aws:ExistingNetwork", name, opts);
    const { account, endpoints, network } = plan;
    this.#subnets = network.segments.flatMap(({ subnets }) => subnets);
    this.vpcId = pulumi.output(vpcId);
    this.subnetIds = Object.fromEntries(
      this.#subnets.map((subnet) => [formatSubnetTierAndZone(subnet), getExistingSubnetId(subnet)]),
    );
    this.provisioningSubnetIds = network.provisioning.subnets.map(getExistingSubnetId);
    this.s3PrefixListId = ec2.getPrefixListOutput({ name: endpoints.s3.serviceName }, { parent: this }).id;
    // The VPC's ID, CIDR block and subnets are registered as outputs of this component, because no other resource in
    // the Pulumi state records them. A later `up` reads these outputs to detect whether the values in the stack file
    // have changed.
    const declared = { account, vpcId, vpcCidr: network.vpcCidr, subnets: network.declaredSubnets };
    this.registerOutputs({ ...declared, s3PrefixListId: this.s3PrefixListId });
  }

  subnetIdsOf(tier: SubnetTier): pulumi.Output<string>[] {
    return this.#subnets.filter((subnet) => subnet.segment === tier).map(getExistingSubnetId);
  }
}

function getExistingSubnetId({ id, segment, zone }: SubnetPlan): pulumi.Output<string> {
  if (id === undefined)
    throw new IncompletePlanError(
      `the ExistingNetwork component's arguments lack the ID of the existing ${segment} subnet in ${zone}`,
    );
  return pulumi.output(id);
}
