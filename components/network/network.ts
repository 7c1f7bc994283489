import * as ec2 from "@pulumi/aws/ec2";
import * as ec2transitgateway from "@pulumi/aws/ec2transitgateway";
import type * as pulumi from "@pulumi/pulumi";
import type { PolicyDocument } from "../../model/iam/iam-document";
import { formatCidrForResourceName } from "../../model/network/cidr";
import type { NetworkPlan, RoutePlan, RouteTablePlan } from "../../model/network/network";
import { formatSubnetTierAndZone, type SubnetPlan, type SubnetTier } from "../../model/network/subnet-tiers";
import type { Plan } from "../../model/plan";
import type { Roles } from "../access/roles";
import { Component, planned, tagged } from "../component";
import type { LogGroups } from "../monitoring/log-groups";
import { IncompletePlanError } from "../palisade-error";
import { type ClusterNetwork, ExistingNetwork } from "./existing-network";

export interface NetworkArgs {
  /** The plan of the VPC, from `plan.network`. */
  readonly network: NetworkPlan;
  /** The service name and the endpoint policy of the S3 gateway endpoint. */
  readonly s3: { readonly serviceName: string; readonly policy: PolicyDocument };
  /** ARN of the CloudWatch log group for the VPC's flow logs. */
  readonly flowLogGroupArn: pulumi.Input<string>;
  /** ARN of the IAM role that writes the flow logs. */
  readonly flowLogRoleArn: pulumi.Input<string>;
  /** The prefix of the resources' `Name` tags, which is `palisade-<environment>`. */
  readonly prefix: string;
  /** Tags for every resource: `plan.tags`. */
  readonly tags: Readonly<Record<string, string>>;
  /** Tags by which the AWS cloud controller manager finds the cluster's resources. */
  readonly clusterTags?: Readonly<Record<string, string>>;
}

const BALANCER_ROLES: Readonly<Partial<Record<SubnetTier, "elb" | "internal-elb">>> = {
  public: "elb",
  endpoints: "internal-elb",
};

/**
 * The VPC with its subnets, routes, NAT gateways, S3 gateway endpoint and flow log. The default security group, network
 * ACL and route table that AWS adds to the VPC are emptied.
 */
export class Network extends Component {
  /** ID of the VPC. */
  readonly vpcId: pulumi.Output<string>;
  /** ID of the VPC's default security group, which has no rules. */
  readonly defaultSecurityGroupId: pulumi.Output<string>;
  /** Subnet IDs by tier and zone letter, such as `worker-a`. */
  readonly subnetIds: Readonly<Record<string, pulumi.Output<string>>>;
  /**
   * IDs of the provisioning subnets, which are small subnets reserved for the `reconcile` Lambda function that
   * configures new control plane nodes. The IDs are exposed so that these subnets can be associated with the network
   * ACL of the management tier.
   */
  readonly provisioningSubnetIds: readonly pulumi.Output<string>[];
  /**
   * The internet gateway, for the `dependsOn` of internet-facing load balancers, which AWS rejects in a VPC without
   * one. The list is empty if the network is isolated or sends its outgoing traffic through a transit gateway.
   */
  readonly internetGateway: readonly ec2.InternetGateway[];
  /** ID of the S3 gateway endpoint's prefix list. Security group rules refer to it, because S3's addresses change. */
  readonly s3PrefixListId: pulumi.Output<string>;
  /** Public IP addresses of the NAT gateways. The list is empty if the VPC has none. */
  readonly natAddresses: readonly pulumi.Output<string>[];
  private readonly args: NetworkArgs;

  constructor(name: string, args: NetworkArgs, opts?: pulumi.ComponentResourceOptions) {
    super("palisade:aws:Network", name, opts);
    this.args = args;
    const vpc = this.createVpc();
    this.vpcId = vpc.id;
    this.defaultSecurityGroupId = vpc.defaultSecurityGroupId;
    this.lockDefaults(vpc);
    this.createFlowLog();
    this.subnetIds = this.createSubnets();
    const routeTables = this.createRouteTables();
    this.provisioningSubnetIds = args.network.provisioning.subnets.map(
      (plan) => this.createProvisioningSubnet(plan, routeTables).id,
    );
    this.internetGateway = this.createInternetGateway();
    const [gateway] = this.internetGateway;
    const nat = gateway === undefined ? {} : this.createNatGateways(gateway);
    this.natAddresses = Object.values(nat).map(({ address }) => address.publicIp);
    this.createRoutes(routeTables, nat);
    this.s3PrefixListId = this.createS3Endpoint(routeTables).prefixListId;
    this.registerOutputs({ vpcId: this.vpcId, subnetIds: this.subnetIds, s3PrefixListId: this.s3PrefixListId });
  }

  private buildTags(key: string, extra: Readonly<Record<string, string>> = {}): Record<string, string> {
    return tagged(this.args.tags, `${this.args.prefix}-${key}`, extra);
  }

  private createVpc(): ec2.Vpc {
    return new ec2.Vpc(
      this.name,
      {
        cidrBlock: this.args.network.vpcCidr,
        // Private DNS for interface endpoints and the private hosted zone need both DNS support and DNS hostnames.
        enableDnsSupport: true,
        enableDnsHostnames: true,
        tags: this.buildTags("vpc"),
      },
      this.child(),
    );
  }

  /**
   * Empties the default security group, network ACL and route table that AWS gives every VPC. The defaults are
   * permissive, and nothing should come to rely on them.
   */
  private lockDefaults(vpc: ec2.Vpc): void {
    new ec2.DefaultSecurityGroup(
      `${this.name}-default`,
      { vpcId: vpc.id, ingress: [], egress: [], tags: this.buildTags("default-locked") },
      this.child(),
    );
    new ec2.DefaultNetworkAcl(
      `${this.name}-default`,
      {
        defaultNetworkAclId: vpc.defaultNetworkAclId,
        ingress: [],
        egress: [],
        tags: this.buildTags("default-locked"),
      },
      // Changes to `subnetIds` are ignored, because AWS associates a subnet that loses its own ACL with the default
      // ACL, and this program should not undo that.
      this.child({ ignoreChanges: ["subnetIds"] }),
    );
    new ec2.DefaultRouteTable(
      `${this.name}-default`,
      { defaultRouteTableId: vpc.defaultRouteTableId, routes: [], tags: this.buildTags("default-locked") },
      this.child(),
    );
  }

  private createFlowLog(): void {
    new ec2.FlowLog(
      this.name,
      {
        vpcId: this.vpcId,
        trafficType: this.args.network.flowLog.trafficType,
        maxAggregationInterval: this.args.network.flowLog.aggregationSeconds,
        logDestinationType: "cloud-watch-logs",
        logDestination: this.args.flowLogGroupArn,
        iamRoleArn: this.args.flowLogRoleArn,
        tags: this.buildTags("flow-log"),
      },
      this.child(),
    );
  }

  private createSubnets(): Network["subnetIds"] {
    const planned = this.args.network.segments.flatMap((segment) => segment.subnets);
    return Object.fromEntries(
      planned.map((subnet) => [
        formatSubnetTierAndZone(subnet),
        this.createSubnet(formatSubnetTierAndZone(subnet), subnet, this.buildLoadBalancerTags(subnet)).id,
      ]),
    );
  }

  private createSubnet(key: string, subnet: SubnetPlan, tags: Readonly<Record<string, string>>): ec2.Subnet {
    return new ec2.Subnet(
      `${this.name}-${key}`,
      {
        vpcId: this.vpcId,
        cidrBlock: subnet.cidr,
        availabilityZone: subnet.zone,
        mapPublicIpOnLaunch: false,
        tags: this.buildTags(key, { "palisade:segment": subnet.segment, ...tags }),
      },
      this.child(),
    );
  }

  private createProvisioningSubnet(planned: SubnetPlan, routeTables: readonly CreatedRouteTable[]): ec2.Subnet {
    const key = `provisioning-${planned.zoneKey}`;
    const subnet = this.createSubnet(key, planned, { "palisade:role": "provisioning" });
    const routes = routeTables.find(
      ({ plan }) => plan.segment === planned.segment && plan.zoneKeys.includes(planned.zoneKey),
    );
    if (routes === undefined)
      throw new IncompletePlanError(`the Network component's arguments lack a route table for ${key}`);
    this.associateRouteTable(key, routes.table.id, subnet.id);
    return subnet;
  }

  private associateRouteTable(key: string, routeTableId: pulumi.Input<string>, subnetId: pulumi.Input<string>): void {
    new ec2.RouteTableAssociation(`${this.name}-${key}`, { routeTableId, subnetId }, this.child());
  }

  /**
   * Returns the tags by which Kubernetes controllers recognize a subnet for load balancers, such as
   * `kubernetes.io/role/elb`. Only the subnets of the public and endpoints tiers get these tags.
   */
  private buildLoadBalancerTags({ segment }: SubnetPlan): Readonly<Record<string, string>> {
    const role = BALANCER_ROLES[segment];
    return role === undefined ? {} : { ...this.args.clusterTags, [`kubernetes.io/role/${role}`]: "1" };
  }

  private createRouteTables(): readonly CreatedRouteTable[] {
    return this.args.network.routeTables.map((plan) => {
      const table = new ec2.RouteTable(
        `${this.name}-${plan.key}`,
        { vpcId: this.vpcId, tags: this.buildTags(plan.key, { "palisade:segment": plan.segment }) },
        this.child(),
      );
      for (const zoneKey of plan.zoneKeys) {
        const key = formatSubnetTierAndZone({ segment: plan.segment, zoneKey });
        this.associateRouteTable(key, table.id, getCreatedResource(this.subnetIds, key));
      }
      return { plan, table };
    });
  }

  private createRoutes(routeTables: readonly CreatedRouteTable[], nat: NatGatewaysByZone): void {
    const attachment = this.attachTransitGateway();
    for (const { plan, table } of routeTables) {
      for (const route of plan.routes) {
        new ec2.Route(
          `${this.name}-${plan.key}-${formatCidrForResourceName(route.cidr)}`,
          { routeTableId: table.id, destinationCidrBlock: route.cidr, ...this.resolveTarget(route, nat) },
          // A route to the transit gateway waits for the VPC attachment, which it needs but doesn't refer to.
          this.child({ dependsOn: route.target.kind === "transit-gateway" ? attachment : [] }),
        );
      }
    }
  }

  private attachTransitGateway(): pulumi.Resource[] {
    const { transitGateway } = this.args.network;
    if (transitGateway === undefined) return [];
    const inputs = {
      transitGatewayId: transitGateway.id,
      vpcId: this.vpcId,
      subnetIds: this.subnetIdsOf(transitGateway.segment),
      dnsSupport: "enable",
      tags: this.buildTags("transit"),
    };
    return [new ec2transitgateway.VpcAttachment(`${this.name}-transit`, inputs, this.child())];
  }

  private resolveTarget({ target }: RoutePlan, nat: NatGatewaysByZone): Partial<ec2.RouteArgs> {
    const [gateway] = this.internetGateway;
    switch (target.kind) {
      case "internet-gateway":
        if (gateway === undefined)
          throw new IncompletePlanError(
            "the Network component's arguments have a route to an internet gateway, but no such gateway",
          );
        return { gatewayId: gateway.id };
      case "nat-gateway":
        return { natGatewayId: getCreatedResource(nat, target.zoneKey).natGateway.id };
      case "transit-gateway":
        return { transitGatewayId: target.id };
      case "existing":
        throw new IncompletePlanError(
          "the Network component's arguments have a route for an existing VPC, whose routes only its owner manages",
        );
      case "peering":
        return { vpcPeeringConnectionId: target.id };
    }
  }

  private createInternetGateway(): readonly ec2.InternetGateway[] {
    if (!this.args.network.internetGateway) return [];
    return [new ec2.InternetGateway(this.name, { vpcId: this.vpcId, tags: this.buildTags("internet") }, this.child())];
  }

  private createNatGateways(gateway: ec2.InternetGateway): NatGatewaysByZone {
    const createNatGateway = (zoneKey: string) => {
      const key = `nat-${zoneKey}`;
      // The Elastic IP and the NAT gateway wait for the internet gateway. Neither refers to it, but AWS rejects both in
      // a VPC without one.
      const afterGateway = this.child({ dependsOn: [gateway] });
      const address = new ec2.Eip(`${this.name}-${key}`, { domain: "vpc", tags: this.buildTags(key) }, afterGateway);
      const natGateway = new ec2.NatGateway(
        `${this.name}-${key}`,
        {
          connectivityType: "public",
          allocationId: address.allocationId,
          subnetId: getCreatedResource(this.subnetIds, `public-${zoneKey}`),
          tags: this.buildTags(key),
        },
        afterGateway,
      );
      return { address, natGateway };
    };
    return Object.fromEntries(this.args.network.natZoneKeys.map((zoneKey) => [zoneKey, createNatGateway(zoneKey)]));
  }

  private createS3Endpoint(routeTables: readonly CreatedRouteTable[]): ec2.VpcEndpoint {
    return new ec2.VpcEndpoint(
      `${this.name}-s3`,
      {
        vpcId: this.vpcId,
        vpcEndpointType: "Gateway",
        serviceName: this.args.s3.serviceName,
        policy: JSON.stringify(this.args.s3.policy),
        routeTableIds: routeTables.filter(({ plan }) => plan.s3Gateway).map(({ table }) => table.id),
        tags: this.buildTags("s3"),
      },
      this.child(),
    );
  }

  /** Returns the IDs of a tier's subnets, one per zone. The list is empty if the network doesn't have the tier. */
  subnetIdsOf(segment: SubnetTier): pulumi.Output<string>[] {
    return this.args.network.segments
      .filter((candidate) => candidate.name === segment)
      .flatMap((candidate) =>
        candidate.subnets.map((subnet) => getCreatedResource(this.subnetIds, formatSubnetTierAndZone(subnet))),
      );
  }
}

type NatGatewaysByZone = Readonly<Record<string, { readonly address: ec2.Eip; readonly natGateway: ec2.NatGateway }>>;

interface CreatedRouteTable {
  readonly plan: RouteTablePlan;
  readonly table: ec2.RouteTable;
}

function getCreatedResource<T>(resourcesByKey: Readonly<Record<string, T>>, key: string): T {
  const resource = resourcesByKey[key];
  if (resource === undefined)
    throw new IncompletePlanError(`the Network component's arguments refer to an undefined resource named "${key}"`);
  return resource;
}

/** Creates the VPC, or a component that only refers to it if the stack file names an existing VPC. */
export function createNetwork(
  plan: Plan,
  roles: Roles,
  logGroups: LogGroups,
  opts: pulumi.ComponentResourceOptions,
): ClusterNetwork {
  const { vpcId } = plan.network;
  if (vpcId !== undefined) return new ExistingNetwork("network", vpcId, plan, opts);
  return new Network(
    "network",
    {
      network: plan.network,
      s3: plan.endpoints.s3,
      flowLogGroupArn: planned(logGroups.arns["flow-logs"], "log group flow-logs"),
      flowLogRoleArn: planned(roles.arns["flow-logs"], "role flow-logs"),
      prefix: plan.prefix,
      tags: plan.tags,
      clusterTags: plan.clusterTags,
    },
    opts,
  );
}
