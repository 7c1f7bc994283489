import * as iam from "@pulumi/aws/iam";
import * as kms from "@pulumi/aws/kms";
import type * as pulumi from "@pulumi/pulumi";
import type { SegmentedNetworkArgs } from "../../config/schema/segmented-network-args";
import { planSegmentedNetwork, type SegmentedNetworkPlan } from "../../model/network/segmented-network";
import { roleArgs } from "../access/roles";
import { Component, planned, tagged } from "../component";
import { LogGroups } from "../monitoring/log-groups";
import { keyArgs } from "../storage/keys";
import { InterfaceEndpoints } from "./interface-endpoints";
import { Network, type NetworkArgs } from "./network";
import { NetworkAcls } from "./network-acls";
import { SecurityGroups } from "./security-groups";

/**
 * A VPC for a team's own Talos nodes: subnets by tier, routes, NAT gateways, endpoints, encrypted flow logs, and the
 * security groups and network ACLs of the port matrix. It needs no stack file. The arguments are plain values and not
 * outputs, because they decide which resources exist.
 */
export class SegmentedNetwork extends Component {
  /** ID of the VPC. */
  readonly vpcId: pulumi.Output<string>;
  /**
   * Subnet IDs by tier and zone letter, such as `worker-a`. The tiers are `public`, `control-plane`, `worker`,
   * `management` and `endpoints`.
   */
  readonly subnetIds: Readonly<Record<string, pulumi.Output<string>>>;
  /** IDs of the security groups. */
  readonly securityGroupIds: {
    /** For control plane nodes, in the `control-plane` subnets. */
    readonly controlPlane: pulumi.Output<string>;
    /** For workers, in the `worker` subnets. */
    readonly worker: pulumi.Output<string>;
    /** For the internal load balancer of the Kubernetes API, in the `endpoints` subnets. */
    readonly apiLoadBalancer: pulumi.Output<string>;
    /** For a bastion or a runner in the `management` subnets, which alone reaches the Talos API. */
    readonly admin: pulumi.Output<string>;
  };

  constructor(name: string, args: SegmentedNetworkArgs, opts?: pulumi.ComponentResourceOptions) {
    // Invalid arguments throw before anything is registered.
    const plan = planSegmentedNetwork(name, args);
    super("palisade:aws:SegmentedNetwork", name, opts);
    const { prefix, tags, endpoints } = plan;
    const child = { parent: this };
    const destination = this.createFlowLogDestination(plan);
    const network = new Network(name, { network: plan.network, s3: endpoints.s3, ...destination, prefix, tags }, child);
    const { vpcId, s3PrefixListId } = network;
    new NetworkAcls(
      name,
      { acls: plan.networkAcls, vpcId, subnetIdsOf: (tier) => network.subnetIdsOf(tier), prefix, tags },
      child,
    );
    const groups = new SecurityGroups(name, { groups: plan.securityGroups, vpcId, s3PrefixListId, tags }, child);
    if (endpoints.interfaces.length > 0) {
      const placement = { vpcId, subnetIds: network.subnetIdsOf("endpoints"), securityGroupId: groups.id("endpoint") };
      new InterfaceEndpoints(name, { endpoints: endpoints.interfaces, ...placement, prefix, tags }, child);
    }
    this.vpcId = vpcId;
    this.subnetIds = network.subnetIds;
    this.securityGroupIds = {
      controlPlane: groups.id("control-plane"),
      worker: groups.id("worker"),
      apiLoadBalancer: groups.id("api-load-balancer"),
      admin: groups.id("admin"),
    };
    this.registerOutputs({ vpcId, subnetIds: this.subnetIds, securityGroupIds: this.securityGroupIds });
  }

  /** Creates the flow log's log group, KMS key and IAM role. `Keys` and `Roles` would add those of an environment. */
  private createFlowLogDestination({
    flowLog: { key, logGroup, role, protect },
    tags,
  }: SegmentedNetworkPlan): Pick<NetworkArgs, "flowLogGroupArn" | "flowLogRoleArn"> {
    const name = `${this.name}-flow-logs`;
    const { arn: keyArn, keyId } = new kms.Key(name, keyArgs(key, tags), this.child({ protect }));
    new kms.Alias(name, { name: key.alias, targetKeyId: keyId }, this.child());
    const logGroups = new LogGroups(this.name, { logGroups: [logGroup], keyArn, tags, protect }, { parent: this });
    const roleTags = tagged(tags, role.name, { "palisade:role": role.key });
    const writer = new iam.Role(name, roleArgs(role, roleTags), this.child());
    for (const policy of role.policies) {
      const inputs = { name: policy.name, role: writer.name, policy: JSON.stringify(policy.document) };
      new iam.RolePolicy(`${name}-${policy.name}`, inputs, this.child());
    }
    return { flowLogGroupArn: planned(logGroups.arns["flow-logs"], "log group flow-logs"), flowLogRoleArn: writer.arn };
  }
}
