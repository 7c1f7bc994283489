/** The deploy role's statements for EC2. The IDs of its resources aren't known before they exist, so tags identify the environment. */

import { arnPartition } from "../../config/schema/regions";
import type { StackConfig } from "../../config/schema/schema";
import type { Tier } from "../../config/schema/vpc-schema";
import { calledIn, ENVIRONMENT_TAG, type Grant, grantCalls, keepsTag, made, own, staysOwn } from "../deploy-role/grant";
import type { ConditionBlock } from "../iam/iam-document";
import { arn } from "../names";

const READS =
  "DescribeAccountAttributes DescribeAddresses DescribeAddressesAttribute DescribeAvailabilityZones DescribeClientVpnEndpoints DescribeFlowLogs DescribeIamInstanceProfileAssociations DescribeImages DescribeInstanceCreditSpecifications DescribeInstanceTypes DescribeInstances DescribeInternetGateways DescribeLaunchTemplateVersions DescribeLaunchTemplates DescribeNatGateways DescribeNetworkAcls DescribeNetworkInterfaces DescribePrefixLists DescribeRouteTables DescribeSecurityGroupRules DescribeSecurityGroups DescribeSubnets DescribeTags DescribeTransitGatewayVpcAttachments DescribeTransitGateways DescribeVolumes DescribeVolumesModifications DescribeVpcEndpoints DescribeVpcPeeringConnections DescribeVpcs GetTransitGatewayRouteTableAssociations GetTransitGatewayRouteTablePropagations";

/**
 * AWS also checks a creating action against the resource that the new one is created in, which needs the environment's
 * tag (`ON_OWN`). Each group leaves out the types that its own actions create resources in. So a tag in the request can
 * never replace a missing tag on the resource.
 */
const MAKING: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  // By statement ID: what is created, by the action that creates it.
  MakeRoots: {
    CreateVpc: "vpc",
    CreateInternetGateway: "internet-gateway",
    AllocateAddress: "elastic-ip",
    CreateLaunchTemplate: "launch-template",
  },
  MakeInVpc: {
    CreateSubnet: "subnet",
    CreateSecurityGroup: "security-group",
    CreateRouteTable: "route-table",
    CreateNetworkAcl: "network-acl",
  },
  MakeInSubnets: {
    CreateNatGateway: "natgateway",
    CreateVpcEndpoint: "vpc-endpoint",
    CreateTransitGatewayVpcAttachment: "transit-gateway-attachment",
    CreateClientVpnEndpoint: "client-vpn-endpoint",
    CreateNetworkInterface: "network-interface",
    AuthorizeSecurityGroupIngress: "security-group-rule",
    AuthorizeSecurityGroupEgress: "security-group-rule",
  },
  MakeFlowLogs: { CreateFlowLogs: "vpc-flow-log" },
  MakeInstances: { RunInstances: "instance" },
};

/** First the creations that refer to an existing resource, then everything that changes or deletes one. */
const ON_OWN =
  "CreateSubnet CreateSecurityGroup CreateRouteTable CreateNetworkAcl CreateNatGateway CreateVpcEndpoint CreateTransitGatewayVpcAttachment CreateClientVpnEndpoint CreateNetworkInterface CreateFlowLogs RunInstances AuthorizeSecurityGroupIngress AuthorizeSecurityGroupEgress AssignPrivateIpAddresses AssociateClientVpnTargetNetwork AssociateIamInstanceProfile AssociateRouteTable AssociateTransitGatewayRouteTable AttachInternetGateway AuthorizeClientVpnIngress CreateLaunchTemplateVersion CreateNetworkAclEntry CreateRoute DeleteClientVpnEndpoint DeleteFlowLogs DeleteInternetGateway DeleteLaunchTemplate DeleteNatGateway DeleteNetworkAcl DeleteNetworkAclEntry DeleteNetworkInterface DeleteRoute DeleteRouteTable DeleteSecurityGroup DeleteSubnet DeleteTransitGatewayVpcAttachment DeleteVpc DeleteVpcEndpoints DescribeClientVpnAuthorizationRules DescribeClientVpnTargetNetworks DescribeInstanceAttribute DescribeVpcAttribute DetachInternetGateway DetachNetworkInterface DisassociateAddress DisassociateClientVpnTargetNetwork DisassociateIamInstanceProfile DisassociateRouteTable EnableTransitGatewayRouteTablePropagation GetSecurityGroupsForVpc ModifyClientVpnEndpoint ModifyInstanceAttribute ModifyInstanceMetadataOptions ModifyLaunchTemplate ModifyNetworkInterfaceAttribute ModifySecurityGroupRules ModifySubnetAttribute ModifyTransitGatewayVpcAttachment ModifyVolume ModifyVpcAttribute ModifyVpcEndpoint MonitorInstances ReleaseAddress ReplaceIamInstanceProfileAssociation ReplaceNetworkAclAssociation ReplaceRoute ReplaceRouteTableAssociation RevokeClientVpnIngress RevokeSecurityGroupEgress RevokeSecurityGroupIngress StartInstances StopInstances TerminateInstances UnassignPrivateIpAddresses UnmonitorInstances";

/** These exist without tags at first: a VPC's defaults, and the root volumes of instances, which the provider tags afterwards. */
const TAGGED_LATER = ["network-acl", "route-table", "security-group", "volume"] as const;
const UNTAGGED = { Null: { [`aws:ResourceTag/${ENVIRONMENT_TAG}`]: "true" } } as const;

const ec2 = grantCalls("ec2-new", "ec2");
const onOwn = grantCalls("ec2-own", "ec2");

export function ec2Grants(config: StackConfig): readonly Grant[] {
  const { vpcId } = config.network;
  const { transitGatewayId } = config.access;
  const of = (type: string) => arn(config, "ec2", `${type}/*`);
  // Not "*/*": evaluators disagree on whether the resource type of an ARN can be a wildcard.
  const anyType = arn(config, "ec2", "*");
  const orUntagged = { StringEqualsIfExists: { [`aws:RequestTag/${ENVIRONMENT_TAG}`]: config.environment } };
  const making = Object.values(MAKING).flatMap((types) => Object.keys(types));
  return [
    onOwn("Read", READS, "*", calledIn([config.account.region])),
    ...Object.entries(MAKING).map(([sid, types]) =>
      ec2(sid, Object.keys(types).join(" "), [...new Set(Object.values(types))].map(of), made(config)),
    ),
    onOwn("Own", ON_OWN, anyType, own(config)),
    // What a launch needs besides the environment's own resources: the image, and a volume and an interface that don't exist yet.
    ...launchSources(config),
    ec2("LaunchWithNew", "RunInstances", [of("network-interface"), of("volume")], {
      ...UNTAGGED,
      ...orUntagged,
      ...limitSubnets(config, NODE_TIERS),
    }),
    ...(vpcId === undefined ? [] : grantExistingVpc(config, vpcId)),
    // Auto Scaling first tries a launch from the group's template, whose tags don't include the environment's. So the
    // template itself must belong to the environment.
    ec2("LaunchFromTemplate", "RunInstances", of("instance"), {
      Null: { "ec2:LaunchTemplate": "false" },
      ...orUntagged,
    }),
    ec2("TagLaunched", "CreateTags", ["instance", "volume", "network-interface"].map(of), {
      StringEquals: { "ec2:CreateAction": "RunInstances" },
      ...orUntagged,
    }),
    ec2("TagMade", "CreateTags", anyType, made(config, { "ec2:CreateAction": [...new Set(making)] })),
    ec2("TagOwn", "CreateTags", anyType, staysOwn(config)),
    // In an existing VPC, the tag would make its route tables, network ACLs and security groups the environment's.
    ec2("TagLater", "CreateTags", (vpcId === undefined ? TAGGED_LATER : ["volume"]).map(of), {
      ...made(config),
      ...UNTAGGED,
    }),
    ec2("UntagOwn", "DeleteTags", anyType, keepsTag(own(config))),
    // The provider empties a VPC's default network ACL before it tags it.
    ...(vpcId === undefined ? [ec2("EmptyDefaultAcl", "DeleteNetworkAclEntry", of("network-acl"), UNTAGGED)] : []),
    // Lambda's interfaces have no tags. EC2 doesn't delete an interface that is in use. A subnet and a security group both
    // delete the same one, so for the second it is gone, and has no type.
    ec2("DeleteLeft", "DeleteNetworkInterface", anyType, {
      ...UNTAGGED,
      ...limitSubnets(config, ["management", "provisioning"]),
    }),
    // An association or attachment ends with the NAT gateway, instance or subnet that the provider has already deleted.
    // EC2 finds no resource, so no tag, and would deny the call instead of answering "not found". Every address, interface,
    // instance, subnet, route table and internet gateway that exists has one of these keys.
    ec2("DisassociateGone", "DetachNetworkInterface DisassociateAddress DisassociateRouteTable", anyType, {
      Null: {
        ...UNTAGGED.Null,
        "ec2:AllocationId": "true",
        "ec2:InstanceID": "true",
        "ec2:InternetGatewayID": "true",
        "ec2:Vpc": "true",
      },
    }),
    ...(transitGatewayId === undefined
      ? []
      : [
          // It may belong to another account and be shared with this one.
          ec2("Attach", "CreateTransitGatewayVpcAttachment", nameShared(config, `transit-gateway/${transitGatewayId}`)),
          ec2(
            // The gateway's own route tables. Only an attachment of the environment can be entered there (`Own`).
            "AttachToRoutes",
            "AssociateTransitGatewayRouteTable EnableTransitGatewayRouteTablePropagation",
            of("transit-gateway-route-table"),
          ),
        ]),
  ];
}

const NODE_TIERS: readonly Tier[] = ["control-plane", "worker", "management"];

/** The ARN of a shared VPC or subnet has its owner's account. Their IDs are unique in the region. */
function nameShared({ account: { region } }: StackConfig, resource: string): string {
  return `arn:${arnPartition(region)}:ec2:${region}:*:${resource}`;
}

function listSubnetArns(config: StackConfig, tiers: readonly Tier[]): readonly string[] {
  const ids = (config.network.subnets ?? []).flatMap(({ tier, id }) => (tiers.includes(tier) ? [id] : []));
  return [...new Set(ids)].sort().map((id) => nameShared(config, `subnet/${id}`));
}

/** Keeps a grant for untagged interfaces away from those of other teams, elsewhere in an existing VPC. */
function limitSubnets(config: StackConfig, tiers: readonly Tier[]): ConditionBlock {
  return config.network.vpcId === undefined ? {} : { ArnLikeIfExists: { "ec2:Subnet": listSubnetArns(config, tiers) } };
}

/** An existing VPC and its subnets lack the environment's tag. The role may only put its own resources into them. */
function grantExistingVpc(config: StackConfig, vpcId: string): readonly Grant[] {
  return [
    ec2("InVpc", "CreateSecurityGroup GetSecurityGroupsForVpc", nameShared(config, `vpc/${vpcId}`)),
    ec2("InSubnets", "CreateNetworkInterface RunInstances", listSubnetArns(config, NODE_TIERS)),
  ];
}

/** What `up` compares with the stack file. The stack has no resource that would need these. */
export function grantVpcReads(config: StackConfig): readonly Grant[] {
  const { vpcId } = config.network;
  if (vpcId === undefined) return [];
  const lists =
    "DescribeDhcpOptions DescribeNetworkAcls DescribeNetworkInterfaces DescribeRouteTables DescribeSubnets DescribeVpcEndpoints DescribeVpcs";
  return [
    ec2("ReadVpc", lists, "*", calledIn([config.account.region])),
    ec2("ReadVpcAttributes", "DescribeVpcAttribute", nameShared(config, `vpc/${vpcId}`)),
  ];
}

/**
 * Images and snapshots have ARNs without an account. Allowed are public images, and those that the configuration names
 * by ID or by another owner. Snapshots may belong to any other account, because AWS doesn't say which are public. In
 * this account, both need the environment's tag.
 */
function launchSources(config: StackConfig): readonly Grant[] {
  const { id: account, region } = config.account;
  const source = (type: string, id = "*") => `arn:${arnPartition(region)}:ec2:${region}::${type}/${id}`;
  const run = (sid: string, resources: Grant["resources"], condition?: Grant["condition"]) =>
    onOwn(sid, "RunInstances", resources, condition);
  const images = [config.talos, config.access.bastion, ...config.workers].flatMap((part) => part?.image ?? []);
  const named = new Set(images.flatMap((image) => ("id" in image ? [source("image", image.id)] : [])));
  const owners = new Set(images.flatMap((image) => ("id" in image || image.owner === account ? [] : [image.owner])));
  return [
    run("LaunchFromPublic", source("image"), { Bool: { "ec2:Public": "true" } }),
    ...(named.size === 0 ? [] : [run("LaunchFromNamed", [...named])]),
    ...(owners.size === 0
      ? []
      : [run("LaunchFromOwners", source("image"), { StringEquals: { "ec2:Owner": [...owners] } })]),
    run("LaunchFromOthers", source("snapshot"), { StringNotEquals: { "ec2:Owner": account } }),
    run("LaunchFromOwn", [source("image"), source("snapshot")], own(config)),
  ];
}
