/**
 * Builds the deploy role's statements for EC2. The IDs of EC2 resources aren't known before they exist, so the
 * statements identify the environment's resources by tag.
 */

import { arnPartition } from "../../config/schema/regions";
import type { StackConfig } from "../../config/schema/schema";
import type { Tier } from "../../config/schema/vpc-schema";
import { calledIn, ENVIRONMENT_TAG, type Grant, grantCalls, keepsTag, made, own, staysOwn } from "../deploy-role/grant";
import type { ConditionBlock } from "../iam/iam-document";
import { arn } from "../names";

const READS = [
  "DescribeAccountAttributes",
  "DescribeAddresses",
  "DescribeAddressesAttribute",
  "DescribeAvailabilityZones",
  "DescribeClientVpnEndpoints",
  "DescribeFlowLogs",
  "DescribeIamInstanceProfileAssociations",
  "DescribeImages",
  "DescribeInstanceCreditSpecifications",
  "DescribeInstanceTypes",
  "DescribeInstances",
  "DescribeInternetGateways",
  "DescribeLaunchTemplateVersions",
  "DescribeLaunchTemplates",
  "DescribeNatGateways",
  "DescribeNetworkAcls",
  "DescribeNetworkInterfaces",
  "DescribePrefixLists",
  "DescribeRouteTables",
  "DescribeSecurityGroupRules",
  "DescribeSecurityGroups",
  "DescribeSubnets",
  "DescribeTags",
  "DescribeTransitGatewayVpcAttachments",
  "DescribeTransitGateways",
  "DescribeVolumes",
  "DescribeVolumesModifications",
  "DescribeVpcEndpoints",
  "DescribeVpcPeeringConnections",
  "DescribeVpcs",
  "GetTransitGatewayRouteTableAssociations",
  "GetTransitGatewayRouteTablePropagations",
];

/**
 * The EC2 actions that create resources, grouped by statement ID.
 *
 * AWS also authorizes such an action against the parent in which the new resource is created, and that parent needs the
 * environment's tag (`OWNED_RESOURCE_ACTIONS`). Each group leaves out the parent types of its own actions, so that a
 * tag in the request can never make up for a missing tag on the parent.
 */
const MAKING: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  // Each group maps an action to the resource type that the action creates.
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

/**
 * The EC2 actions that are allowed on resources with the environment's tag. The list starts with the creating actions
 * that refer to an existing resource, followed by the actions that change, read or delete a resource.
 */
const ON_OWN = [
  "CreateSubnet",
  "CreateSecurityGroup",
  "CreateRouteTable",
  "CreateNetworkAcl",
  "CreateNatGateway",
  "CreateVpcEndpoint",
  "CreateTransitGatewayVpcAttachment",
  "CreateClientVpnEndpoint",
  "CreateNetworkInterface",
  "CreateFlowLogs",
  "RunInstances",
  "AuthorizeSecurityGroupIngress",
  "AuthorizeSecurityGroupEgress",
  "AssignPrivateIpAddresses",
  "AssociateClientVpnTargetNetwork",
  "AssociateIamInstanceProfile",
  "AssociateRouteTable",
  "AssociateTransitGatewayRouteTable",
  "AttachInternetGateway",
  "AuthorizeClientVpnIngress",
  "CreateLaunchTemplateVersion",
  "CreateNetworkAclEntry",
  "CreateRoute",
  "DeleteClientVpnEndpoint",
  "DeleteFlowLogs",
  "DeleteInternetGateway",
  "DeleteLaunchTemplate",
  "DeleteNatGateway",
  "DeleteNetworkAcl",
  "DeleteNetworkAclEntry",
  "DeleteNetworkInterface",
  "DeleteRoute",
  "DeleteRouteTable",
  "DeleteSecurityGroup",
  "DeleteSubnet",
  "DeleteTransitGatewayVpcAttachment",
  "DeleteVpc",
  "DeleteVpcEndpoints",
  "DescribeClientVpnAuthorizationRules",
  "DescribeClientVpnTargetNetworks",
  "DescribeInstanceAttribute",
  "DescribeVpcAttribute",
  "DetachInternetGateway",
  "DetachNetworkInterface",
  "DisassociateAddress",
  "DisassociateClientVpnTargetNetwork",
  "DisassociateIamInstanceProfile",
  "DisassociateRouteTable",
  "EnableTransitGatewayRouteTablePropagation",
  "GetSecurityGroupsForVpc",
  "ModifyClientVpnEndpoint",
  "ModifyInstanceAttribute",
  "ModifyInstanceMetadataOptions",
  "ModifyLaunchTemplate",
  "ModifyNetworkInterfaceAttribute",
  "ModifySecurityGroupRules",
  "ModifySubnetAttribute",
  "ModifyTransitGatewayVpcAttachment",
  "ModifyVolume",
  "ModifyVpcAttribute",
  "ModifyVpcEndpoint",
  "MonitorInstances",
  "ReleaseAddress",
  "ReplaceIamInstanceProfileAssociation",
  "ReplaceNetworkAclAssociation",
  "ReplaceRoute",
  "ReplaceRouteTableAssociation",
  "RevokeClientVpnIngress",
  "RevokeSecurityGroupEgress",
  "RevokeSecurityGroupIngress",
  "StartInstances",
  "StopInstances",
  "TerminateInstances",
  "UnassignPrivateIpAddresses",
  "UnmonitorInstances",
];

/**
 * The resource types that have no tags at first, and that the provider tags afterwards: a VPC's default resources, and
 * the root volumes of instances.
 */
const TAGGED_LATER = ["network-acl", "route-table", "security-group", "volume"] as const;
const UNTAGGED = { Null: { [`aws:ResourceTag/${ENVIRONMENT_TAG}`]: "true" } } as const;

const ec2 = grantCalls("ec2-new", "ec2");
const onOwn = grantCalls("ec2-own", "ec2");

/** Builds the deploy role's statements for EC2 resources. */
export function ec2Grants(config: StackConfig): readonly Grant[] {
  const { vpcId } = config.network;
  const { transitGatewayId } = config.access;
  const of = (type: string) => arn(config, "ec2", `${type}/*`);
  // The pattern is "*" instead of "*/*", because IAM evaluators disagree on whether an ARN's resource type can be a
  // wildcard.
  const anyType = arn(config, "ec2", "*");
  const orUntagged = { StringEqualsIfExists: { [`aws:RequestTag/${ENVIRONMENT_TAG}`]: config.environment } };
  const making = Object.values(MAKING).flatMap((types) => Object.keys(types));
  return [
    onOwn("Read", READS, "*", calledIn([config.account.region])),
    ...Object.entries(MAKING).map(([sid, types]) =>
      ec2(sid, Object.keys(types), [...new Set(Object.values(types))].map(of), made(config)),
    ),
    onOwn("Own", ON_OWN, anyType, own(config)),
    // Besides the environment's own resources, a launch needs the image, and a volume and a network interface that
    // don't exist yet.
    ...launchSources(config),
    ec2("LaunchWithNew", ["RunInstances"], [of("network-interface"), of("volume")], {
      ...UNTAGGED,
      ...orUntagged,
      ...limitSubnets(config, NODE_TIERS),
    }),
    ...(vpcId === undefined ? [] : grantExistingVpc(config, vpcId)),
    // Auto Scaling first tries a launch from the group's template, whose tags don't include the environment's tag. So
    // the launch template itself must belong to the environment.
    ec2("LaunchFromTemplate", ["RunInstances"], of("instance"), {
      Null: { "ec2:LaunchTemplate": "false" },
      ...orUntagged,
    }),
    ec2("TagLaunched", ["CreateTags"], ["instance", "volume", "network-interface"].map(of), {
      StringEquals: { "ec2:CreateAction": "RunInstances" },
      ...orUntagged,
    }),
    ec2("TagMade", ["CreateTags"], anyType, made(config, { "ec2:CreateAction": [...new Set(making)] })),
    ec2("TagOwn", ["CreateTags"], anyType, staysOwn(config)),
    // In an existing VPC only volumes may be tagged later, because the tag would let the role take over that VPC's
    // route tables, network ACLs and security groups.
    ec2("TagLater", ["CreateTags"], (vpcId === undefined ? TAGGED_LATER : ["volume"]).map(of), {
      ...made(config),
      ...UNTAGGED,
    }),
    ec2("UntagOwn", ["DeleteTags"], anyType, keepsTag(own(config))),
    // The provider empties a VPC's default network ACL before tagging it, so this is allowed on untagged network ACLs.
    ...(vpcId === undefined ? [ec2("EmptyDefaultAcl", ["DeleteNetworkAclEntry"], of("network-acl"), UNTAGGED)] : []),
    // The network interfaces that Lambda leaves behind have no tags. EC2 doesn't delete an interface that is in use.
    // The deletions of a subnet and of a security group both delete the same interface, so for the second call the
    // interface is gone and has no resource type.
    ec2("DeleteLeft", ["DeleteNetworkInterface"], anyType, {
      ...UNTAGGED,
      ...limitSubnets(config, ["management", "provisioning"]),
    }),
    // An association or attachment disappears with the NAT gateway, instance or subnet that the provider has already
    // deleted. EC2 then finds no resource and no tag, and would deny the call instead of answering "not found". Every
    // existing address, interface, instance, subnet, route table and internet gateway has one of the condition keys
    // below.
    ec2("DisassociateGone", ["DetachNetworkInterface", "DisassociateAddress", "DisassociateRouteTable"], anyType, {
      Null: {
        ...UNTAGGED.Null,
        "ec2:AllocationId": "true",
        "ec2:InstanceID": "true",
        "ec2:InternetGatewayID": "true",
        "ec2:Vpc": "true",
      },
    }),
    ...(transitGatewayId === undefined ? [] : buildTransitGatewayGrants(config, transitGatewayId)),
  ];
}

/** Builds the statements for attaching the VPC to a transit gateway. */
function buildTransitGatewayGrants(config: StackConfig, transitGatewayId: string): readonly Grant[] {
  return [
    // The transit gateway may belong to another account that shares it with this account.
    ec2("Attach", ["CreateTransitGatewayVpcAttachment"], nameShared(config, `transit-gateway/${transitGatewayId}`)),
    // The role may change the transit gateway's route tables, but the statement `Own` limits these calls to the
    // environment's attachments.
    ec2(
      "AttachToRoutes",
      ["AssociateTransitGatewayRouteTable", "EnableTransitGatewayRouteTablePropagation"],
      arn(config, "ec2", "transit-gateway-route-table/*"),
    ),
  ];
}

const NODE_TIERS: readonly Tier[] = ["control-plane", "worker", "management"];

/**
 * Returns an ARN pattern that matches an EC2 resource in any account, because the ARN of a shared VPC or subnet
 * contains its owner's account. The IDs are unique in the region.
 */
function nameShared({ account: { region } }: StackConfig, resource: string): string {
  return `arn:${arnPartition(region)}:ec2:${region}:*:${resource}`;
}

function listSubnetArns(config: StackConfig, tiers: readonly Tier[]): readonly string[] {
  const ids = (config.network.subnets ?? []).flatMap(({ tier, id }) => (tiers.includes(tier) ? [id] : []));
  return [...new Set(ids)].sort().map((id) => nameShared(config, `subnet/${id}`));
}

/**
 * Returns a condition that limits a statement to the subnets of the given tiers in an existing VPC, so that it doesn't
 * cover other teams' untagged network interfaces. The condition is empty if Palisade creates the VPC.
 */
function limitSubnets(config: StackConfig, tiers: readonly Tier[]): ConditionBlock {
  return config.network.vpcId === undefined ? {} : { ArnLikeIfExists: { "ec2:Subnet": listSubnetArns(config, tiers) } };
}

/**
 * Builds the statements for an existing VPC and its subnets, which lack the environment's tag. The deploy role may only
 * create its own resources in them.
 */
function grantExistingVpc(config: StackConfig, vpcId: string): readonly Grant[] {
  return [
    ec2("InVpc", ["CreateSecurityGroup", "GetSecurityGroupsForVpc"], nameShared(config, `vpc/${vpcId}`)),
    ec2("InSubnets", ["CreateNetworkInterface", "RunInstances"], listSubnetArns(config, NODE_TIERS)),
  ];
}

/**
 * Builds the statements with which `up` reads an existing VPC to compare it with the stack file. No resource of the
 * stack needs these reads. Returns no statements if Palisade creates the VPC.
 */
export function grantVpcReads(config: StackConfig): readonly Grant[] {
  const { vpcId } = config.network;
  if (vpcId === undefined) return [];
  const lists = [
    "DescribeDhcpOptions",
    "DescribeNetworkAcls",
    "DescribeNetworkInterfaces",
    "DescribeRouteTables",
    "DescribeSubnets",
    "DescribeVpcEndpoints",
    "DescribeVpcs",
  ];
  return [
    ec2("ReadVpc", lists, "*", calledIn([config.account.region])),
    ec2("ReadVpcAttributes", ["DescribeVpcAttribute"], nameShared(config, `vpc/${vpcId}`)),
  ];
}

/**
 * Builds the statements that allow launching instances from images and snapshots, whose ARNs have no account. They
 * allow public images, and images that the configuration names by ID or by another owner. Snapshots may belong to any
 * other account, because AWS doesn't report which are public. Other images and snapshots of this account need the
 * environment's tag.
 */
function launchSources(config: StackConfig): readonly Grant[] {
  const { id: account, region } = config.account;
  const source = (type: string, id = "*") => `arn:${arnPartition(region)}:ec2:${region}::${type}/${id}`;
  const run = (sid: string, resources: Grant["resources"], condition?: Grant["condition"]) =>
    onOwn(sid, ["RunInstances"], resources, condition);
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
