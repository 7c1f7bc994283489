/**
 * Describes the EC2 resource types: the VPC and its contents, the access methods, and instances. The deploy role's
 * permissions for them are in ec2-grants.ts.
 */
import { createHash } from "node:crypto";
import { crc32 } from "node:zlib";
import { ec2Grants } from "./ec2-grants";
import { joinInputs, outputArn } from "./ids";
import { chargeHourly, chargeMonthly, type Fee, type RegionalPrices } from "./prices";
import { column, equal, ifAny, nameTag, noneOf, raw, same } from "./query";
import {
  type AwsService,
  type AwsType,
  type AwsTypes,
  countItems,
  type IdForm,
  type Inputs,
  type Lookup,
  type Mock,
  readBlock,
} from "./service";

const TAGS = ["CreateTags", "DeleteTags"];
/**
 * The actions with which the provider adds an attachment to a transit gateway's default route tables. The provider
 * calls them if the gateway belongs to this account and doesn't add new attachments by itself.
 */
const GATEWAY_ROUTES = ["AssociateTransitGatewayRouteTable", "EnableTransitGatewayRouteTablePropagation"];
/**
 * The actions with which the provider deletes the network interfaces that Lambda keeps for a while after a Lambda
 * function is deleted. Their subnet and security group couldn't be deleted otherwise.
 */
const LEFT_INTERFACES = ["DescribeNetworkInterfaces", "DeleteNetworkInterface"];
/**
 * The KMS actions that EC2 calls on the volumes key, with the caller's permissions, to create a volume from an image's
 * snapshot.
 */
const VOLUME_KEY = [
  "kms:CreateGrant",
  "kms:Decrypt",
  "kms:DescribeKey",
  "kms:GenerateDataKeyWithoutPlaintext",
  "kms:ReEncryptFrom",
  "kms:ReEncryptTo",
];

/** The pattern of the hexadecimal part of an EC2 ID: eight digits in old accounts, and seventeen since 2016. */
const DIGITS = "(?:[0-9a-f]{8}|[0-9a-f]{17})";
const BELONGS_TO_VPC = "every VPC has one from the start: you can always clear it, and the next run adopts it again";

function matchId(prefix: string): IdForm {
  return { form: new RegExp(`^${prefix}-${DIGITS}$`), example: `${prefix}-0123456789abcdef0` };
}

function mockIdWith(prefix: string): (one: Mock) => string {
  return ({ hex }) => `${prefix}-${hex.slice(0, 17)}`;
}

/**
 * Describes an ID that EC2 assigns, such as vpc-0123456789abcdef0. If `kind` (the resource type in the ARN) is given,
 * the offline preview also outputs the ARN.
 */
function assignId(prefix: string, kind?: string): Pick<AwsType, "form" | "mockId" | "outputs"> {
  return { form: matchId(prefix), mockId: mockIdWith(prefix), ...(kind && { outputs: outputArn("ec2", `${kind}/`) }) };
}

/**
 * Builds a lookup for a resource type that EC2 finds with filters. `filters` maps each filter's name to its values, and
 * the inputs that those values refer to identify the resource.
 */
function findByFilters(operation: string, list: string, id: string, filters: Readonly<Record<string, string>>): Lookup {
  const filterArguments = Object.entries(filters).map(([name, values]) => `Name=${name},Values=${values}`);
  const inputPlaceholder = /^\{(.+?)(?:\.0)?\}$/;
  return {
    identity: Object.values(filters).flatMap((values) => inputPlaceholder.exec(values)?.[1] ?? []),
    command: `ec2 ${operation} --filters ${filterArguments.join(" ")}`,
    query: column(list, id),
  };
}

const NAMED = { "tag:Name": "{tags.Name}" } as const;
const IN_VPC = { "vpc-id": "{vpcId}" } as const;

function describeSecurityGroupRule(direction: "Ingress" | "Egress"): AwsType {
  return {
    calls: {
      create: [`AuthorizeSecurityGroup${direction}`, "CreateTags"],
      read: ["DescribeSecurityGroupRules"],
      update: ["ModifySecurityGroupRules", ...TAGS],
      delete: [`RevokeSecurityGroup${direction}`],
    },
    ...assignId("sgr", "security-group-rule"),
    lookup: {
      // EC2 rejects a second security group rule with the same values in these fields, even if its description differs.
      identity: [
        "securityGroupId",
        "ipProtocol",
        "fromPort",
        "toPort",
        "cidrIpv4",
        "cidrIpv6",
        "prefixListId",
        "referencedSecurityGroupId",
      ],
      command: "ec2 describe-security-group-rules --filters Name=group-id,Values={securityGroupId}",
      query: ({ optional }) =>
        column(
          "SecurityGroupRules",
          "SecurityGroupRuleId",
          same("IsEgress", String(direction === "Egress")),
          equal("IpProtocol", optional("ipProtocol")),
          same("FromPort", optional("fromPort")),
          same("ToPort", optional("toPort")),
          equal("CidrIpv4", optional("cidrIpv4")),
          equal("CidrIpv6", optional("cidrIpv6")),
          equal("PrefixListId", optional("prefixListId")),
          equal("ReferencedGroupInfo.GroupId", optional("referencedSecurityGroupId")),
        ),
    },
  };
}

const NETWORK: AwsTypes = {
  "aws:ec2/vpc:Vpc": {
    calls: {
      create: ["CreateVpc", "CreateTags", "ModifyVpcAttribute"],
      read: [
        "DescribeVpcs",
        "DescribeVpcAttribute",
        "DescribeNetworkAcls",
        "DescribeRouteTables",
        "DescribeSecurityGroups",
      ],
      update: ["ModifyVpcAttribute", ...TAGS],
      delete: ["DeleteVpc"],
    },
    ...assignId("vpc"),
    outputs: ({ arn }, id) => ({
      arn: arn("ec2", `vpc/${id}`),
      defaultNetworkAclId: id.replace("vpc-", "acl-"),
      defaultRouteTableId: id.replace("vpc-", "rtb-"),
      mainRouteTableId: id.replace("vpc-", "rtb-"),
      defaultSecurityGroupId: id.replace("vpc-", "sg-"),
    }),
    lookup: findByFilters("describe-vpcs", "Vpcs", "VpcId", { cidr: "{cidrBlock}", ...NAMED }),
  },
  "aws:ec2/subnet:Subnet": {
    calls: {
      create: ["CreateSubnet", "CreateTags"],
      read: ["DescribeSubnets"],
      update: ["ModifySubnetAttribute", ...TAGS],
      delete: ["DeleteSubnet", ...LEFT_INTERFACES],
    },
    ...assignId("subnet", "subnet"),
    lookup: findByFilters("describe-subnets", "Subnets", "SubnetId", { ...IN_VPC, "cidr-block": "{cidrBlock}" }),
  },
  "aws:ec2/internetGateway:InternetGateway": {
    calls: {
      create: ["CreateInternetGateway", "CreateTags", "AttachInternetGateway"],
      read: ["DescribeInternetGateways"],
      update: TAGS,
      delete: ["DetachInternetGateway", "DeleteInternetGateway"],
    },
    ...assignId("igw", "internet-gateway"),
    // An internet gateway is attached after its creation, so after an interruption it may have no VPC to filter by.
    lookup: {
      ...findByFilters("describe-internet-gateways", "InternetGateways", "InternetGatewayId", NAMED),
      note: "if it exists but is not attached, the next run attaches it",
    },
  },
  "aws:ec2/eip:Eip": {
    calls: {
      create: ["AllocateAddress", "CreateTags"],
      read: ["DescribeAddresses", "DescribeAddressesAttribute"],
      update: TAGS,
      delete: ["DisassociateAddress", "ReleaseAddress"],
    },
    ...assignId("eipalloc"),
    outputs: (_, id) => ({ allocationId: id, publicIp: "192.0.2.1" }),
    lookup: findByFilters("describe-addresses", "Addresses", "AllocationId", NAMED),
    price: () => [pricePublicAddresses(1)],
  },
  "aws:ec2/natGateway:NatGateway": {
    calls: {
      create: ["CreateNatGateway", "CreateTags"],
      read: ["DescribeNatGateways"],
      update: TAGS,
      delete: ["DeleteNatGateway"],
    },
    ...assignId("nat"),
    lookup: {
      identity: ["allocationId"],
      command:
        "ec2 describe-nat-gateways --filter Name=subnet-id,Values={subnetId} Name=state,Values=pending,available",
      query: ({ input }) =>
        column("NatGateways", "NatGatewayId", `NatGatewayAddresses[?AllocationId==${raw(input("allocationId"))}]`),
    },
    price: (_, { hour }) => [chargeHourly("NAT gateways", hour.natGateway)],
  },
  "aws:ec2/routeTable:RouteTable": {
    calls: {
      create: ["CreateRouteTable", "CreateTags"],
      read: ["DescribeRouteTables"],
      update: TAGS,
      delete: ["DisassociateRouteTable", "DeleteRouteTable"],
    },
    ...assignId("rtb", "route-table"),
    lookup: findByFilters("describe-route-tables", "RouteTables", "RouteTableId", { ...IN_VPC, ...NAMED }),
  },
  "aws:ec2/defaultRouteTable:DefaultRouteTable": {
    calls: { create: ["CreateTags"], read: ["DescribeRouteTables"], update: ["DeleteRoute", ...TAGS] },
    // `pulumi import` needs the ID of the VPC, not the ID of the route table.
    form: matchId("vpc"),
    mockId: ({ input }) => input("defaultRouteTableId"),
    lookup: {
      identity: ["defaultRouteTableId"],
      command: "ec2 describe-route-tables --route-table-ids {defaultRouteTableId}",
      query: column("RouteTables", "VpcId"),
      note: BELONGS_TO_VPC,
    },
  },
  "aws:ec2/route:Route": {
    calls: {
      create: ["CreateRoute"],
      read: ["DescribeRouteTables"],
      update: ["ReplaceRoute"],
      delete: ["DeleteRoute"],
    },
    id: joinInputs("_", "routeTableId", "destinationCidrBlock"),
    mockId: ({ input }) => `r-${input("routeTableId")}${crc32(input("destinationCidrBlock"))}`,
    lookup: {
      identity: ["routeTableId", "destinationCidrBlock"],
      command: "ec2 describe-route-tables --route-table-ids {routeTableId}",
      query: ({ input }, id) =>
        ifAny("RouteTables[].Routes[] | ", id, equal("DestinationCidrBlock", input("destinationCidrBlock"))),
    },
  },
  "aws:ec2/routeTableAssociation:RouteTableAssociation": {
    calls: {
      create: ["AssociateRouteTable"],
      read: ["DescribeRouteTables"],
      update: ["ReplaceRouteTableAssociation"],
      delete: ["DisassociateRouteTable"],
    },
    id: joinInputs("/", "subnetId", "routeTableId"),
    mockId: mockIdWith("rtbassoc"),
    lookup: {
      identity: ["subnetId"],
      command: "ec2 describe-route-tables --route-table-ids {routeTableId}",
      query: ({ input }, id) => ifAny("RouteTables[].Associations[] | ", id, equal("SubnetId", input("subnetId"))),
    },
  },
  "aws:ec2/networkAcl:NetworkAcl": {
    calls: {
      create: ["CreateNetworkAcl", "CreateTags", "ReplaceNetworkAclAssociation"],
      read: ["DescribeNetworkAcls"],
      update: ["ReplaceNetworkAclAssociation", ...TAGS],
      delete: ["ReplaceNetworkAclAssociation", "DeleteNetworkAcl"],
    },
    ...assignId("acl", "network-acl"),
    lookup: findByFilters("describe-network-acls", "NetworkAcls", "NetworkAclId", { ...IN_VPC, ...NAMED }),
  },
  "aws:ec2/defaultNetworkAcl:DefaultNetworkAcl": {
    calls: {
      create: ["DeleteNetworkAclEntry", "CreateTags"],
      read: ["DescribeNetworkAcls"],
      update: ["DeleteNetworkAclEntry", ...TAGS],
    },
    id: ({ input }) => input("defaultNetworkAclId"),
    lookup: {
      identity: ["defaultNetworkAclId"],
      command: "ec2 describe-network-acls --network-acl-ids {defaultNetworkAclId}",
      query: column("NetworkAcls", "NetworkAclId"),
      note: BELONGS_TO_VPC,
    },
  },
  "aws:ec2/networkAclRule:NetworkAclRule": {
    calls: { create: ["CreateNetworkAclEntry"], read: ["DescribeNetworkAcls"], delete: ["DeleteNetworkAclEntry"] },
    id: joinInputs(":", "networkAclId", "ruleNumber", "protocol", "egress"),
    mockId: ({ input }) =>
      `nacl-${crc32(["networkAclId", "ruleNumber", "egress", "protocol"].map((name) => `${input(name)}-`).join(""))}`,
    lookup: {
      identity: ["networkAclId", "egress", "ruleNumber"],
      command: "ec2 describe-network-acls --network-acl-ids {networkAclId}",
      query: ({ input }, id) =>
        ifAny(
          "NetworkAcls[].Entries[] | ",
          id,
          same("RuleNumber", input("ruleNumber")),
          same("Egress", input("egress")),
        ),
    },
  },
  // AWS gives each new security group a rule that allows all outgoing traffic. The provider revokes that rule on
  // creation.
  "aws:ec2/securityGroup:SecurityGroup": {
    calls: {
      create: ["CreateSecurityGroup", "CreateTags", "RevokeSecurityGroupEgress"],
      read: ["DescribeSecurityGroups"],
      update: TAGS,
      delete: ["DeleteSecurityGroup", ...LEFT_INTERFACES],
    },
    ...assignId("sg", "security-group"),
    lookup: findByFilters("describe-security-groups", "SecurityGroups", "GroupId", {
      ...IN_VPC,
      "group-name": "{name}",
    }),
  },
  "aws:ec2/defaultSecurityGroup:DefaultSecurityGroup": {
    calls: {
      create: ["CreateTags", "RevokeSecurityGroupIngress", "RevokeSecurityGroupEgress"],
      read: ["DescribeSecurityGroups", "DescribeSecurityGroupRules"],
      update: ["RevokeSecurityGroupIngress", "RevokeSecurityGroupEgress", ...TAGS],
    },
    form: matchId("sg"),
    // The mock ID equals the `defaultSecurityGroupId` output of the mock VPC.
    mockId: (one) => one.input("vpcId", mockIdWith("vpc")(one)).replace("vpc-", "sg-"),
    lookup: {
      ...findByFilters("describe-security-groups", "SecurityGroups", "GroupId", { ...IN_VPC, "group-name": "default" }),
      note: BELONGS_TO_VPC,
    },
  },
  "aws:vpc/securityGroupIngressRule:SecurityGroupIngressRule": describeSecurityGroupRule("Ingress"),
  "aws:vpc/securityGroupEgressRule:SecurityGroupEgressRule": describeSecurityGroupRule("Egress"),
  "aws:ec2/vpcEndpoint:VpcEndpoint": {
    calls: {
      create: ["CreateVpcEndpoint", "CreateTags", "route53:AssociateVPCWithHostedZone"],
      read: [
        "DescribeVpcEndpoints",
        "DescribePrefixLists",
        "DescribeNetworkInterfaces",
        "DescribeSecurityGroups",
        "DescribeSubnets",
        "DescribeVpcs",
      ],
      update: ["ModifyVpcEndpoint", ...TAGS],
      delete: ["DeleteVpcEndpoints"],
    },
    ...assignId("vpce"),
    outputs: ({ arn, input, hex }, id) => ({
      arn: arn("ec2", `vpc-endpoint/${id}`),
      ...(input("vpcEndpointType") === "Interface" ? {} : { prefixListId: `pl-${hex.slice(0, 8)}` }),
    }),
    lookup: findByFilters("describe-vpc-endpoints", "VpcEndpoints", "VpcEndpointId", {
      ...IN_VPC,
      "service-name": "{serviceName}",
      "vpc-endpoint-state": "pending,available",
    }),
    price: ({ vpcEndpointType, subnetIds }, { hour }) => {
      const zones = vpcEndpointType === "Interface" ? countItems(subnetIds) : 0;
      return [chargeHourly("interface endpoints, for each zone", hour.interfaceEndpoint, zones)];
    },
  },
  "aws:ec2/flowLog:FlowLog": {
    calls: {
      create: ["CreateFlowLogs", "CreateTags", "iam:PassRole"],
      read: ["DescribeFlowLogs"],
      update: TAGS,
      delete: ["DeleteFlowLogs"],
    },
    ...assignId("fl", "vpc-flow-log"),
    lookup: {
      identity: ["vpcId", "tags.Name"],
      command: "ec2 describe-flow-logs --filter Name=resource-id,Values={vpcId} Name=tag:Name,Values={tags.Name}",
      query: column("FlowLogs", "FlowLogId"),
    },
  },
  "aws:ec2/getPrefixList:getPrefixList": {
    calls: { read: ["DescribePrefixLists"] },
    answer: ({ name = "", prefixListId }) => ({
      id: String(prefixListId ?? `pl-${digest(String(name)).slice(0, 8)}`),
      name: String(name),
    }),
  },
};

const WAYS_IN: AwsTypes = {
  "aws:ec2transitgateway/vpcAttachment:VpcAttachment": {
    calls: {
      create: [
        "CreateTransitGatewayVpcAttachment",
        "CreateTags",
        "DescribeTransitGateways",
        ...GATEWAY_ROUTES,
        "iam:CreateServiceLinkedRole",
      ],
      read: [
        "DescribeTags",
        "DescribeTransitGatewayVpcAttachments",
        "DescribeTransitGateways",
        "GetTransitGatewayRouteTableAssociations",
        "GetTransitGatewayRouteTablePropagations",
      ],
      update: ["ModifyTransitGatewayVpcAttachment", ...GATEWAY_ROUTES, ...TAGS],
      delete: ["DeleteTransitGatewayVpcAttachment"],
    },
    ...assignId("tgw-attach"),
    lookup: findByFilters(
      "describe-transit-gateway-vpc-attachments",
      "TransitGatewayVpcAttachments",
      "TransitGatewayAttachmentId",
      {
        "transit-gateway-id": "{transitGatewayId}",
        ...IN_VPC,
        state: "initiating,pending,pendingAcceptance,modifying,available",
      },
    ),
    price: (_, { hour }) => [chargeHourly("Transit Gateway attachments", hour.transitAttachment)],
  },
  "aws:ec2clientvpn/endpoint:Endpoint": {
    calls: {
      create: ["CreateClientVpnEndpoint", "CreateTags", "iam:CreateServiceLinkedRole"],
      read: ["DescribeClientVpnEndpoints"],
      update: ["ModifyClientVpnEndpoint", ...TAGS],
      delete: ["DeleteClientVpnEndpoint"],
    },
    ...assignId("cvpn-endpoint"),
    outputs: ({ arn, region }, id) => ({
      arn: arn("ec2", `client-vpn-endpoint/${id}`),
      dnsName: `*.${id}.prod.clientvpn.${region}.amazonaws.com`,
    }),
    lookup: {
      identity: ["tags.Name"],
      command: "ec2 describe-client-vpn-endpoints",
      query: (one) =>
        column("ClientVpnEndpoints", "ClientVpnEndpointId", nameTag(one), noneOf("Status.Code", "deleting", "deleted")),
    },
  },
  "aws:ec2clientvpn/networkAssociation:NetworkAssociation": {
    calls: {
      create: ["AssociateClientVpnTargetNetwork"],
      read: ["DescribeClientVpnTargetNetworks"],
      delete: ["DisassociateClientVpnTargetNetwork"],
    },
    form: {
      form: new RegExp(`^cvpn-endpoint-${DIGITS},cvpn-assoc-${DIGITS}$`),
      example: "cvpn-endpoint-0123456789abcdef0,cvpn-assoc-0123456789abcdef0",
    },
    mockId: mockIdWith("cvpn-assoc"),
    lookup: {
      identity: ["clientVpnEndpointId", "subnetId"],
      command: "ec2 describe-client-vpn-target-networks --client-vpn-endpoint-id {clientVpnEndpointId}",
      query: ({ input }) =>
        column(
          "ClientVpnTargetNetworks",
          "join(',', [ClientVpnEndpointId, AssociationId])",
          equal("TargetNetworkId", input("subnetId")),
          noneOf("Status.Code", "association-failed", "disassociating", "disassociated"),
        ),
    },
    price: (_, { hour }) => [chargeHourly("Client VPN, for each zone", hour.clientVpnSubnet)],
  },
  "aws:ec2clientvpn/authorizationRule:AuthorizationRule": {
    calls: {
      create: ["AuthorizeClientVpnIngress"],
      read: ["DescribeClientVpnAuthorizationRules"],
      delete: ["RevokeClientVpnIngress"],
    },
    id: ({ optional }) =>
      ["clientVpnEndpointId", "targetNetworkCidr", "accessGroupId"].flatMap((name) => optional(name) ?? []).join(","),
    lookup: {
      identity: ["clientVpnEndpointId", "targetNetworkCidr", "accessGroupId"],
      command: "ec2 describe-client-vpn-authorization-rules --client-vpn-endpoint-id {clientVpnEndpointId}",
      query: ({ input, optional }, id) =>
        ifAny(
          "AuthorizationRules",
          id,
          equal("DestinationCidr", input("targetNetworkCidr")),
          equal("GroupId", optional("accessGroupId")) ?? same("AccessAll", "true"),
          noneOf("Status.Code", "failed", "revoking"),
        ),
    },
  },
};

const MACHINES: AwsTypes = {
  "aws:ec2/networkInterface:NetworkInterface": {
    calls: {
      create: ["CreateNetworkInterface", "CreateTags"],
      read: ["DescribeNetworkInterfaces"],
      update: ["ModifyNetworkInterfaceAttribute", "AssignPrivateIpAddresses", "UnassignPrivateIpAddresses", ...TAGS],
      delete: ["DetachNetworkInterface", "DeleteNetworkInterface"],
    },
    ...assignId("eni", "network-interface"),
    lookup: findByFilters("describe-network-interfaces", "NetworkInterfaces", "NetworkInterfaceId", {
      "subnet-id": "{subnetId}",
      "addresses.private-ip-address": "{privateIps.0}",
    }),
  },
  "aws:ec2/instance:Instance": {
    calls: {
      create: [
        "RunInstances",
        "CreateTags",
        "MonitorInstances",
        "iam:PassRole",
        "iam:GetInstanceProfile",
        ...VOLUME_KEY,
      ],
      read: [
        "DescribeInstances",
        "DescribeInstanceAttribute",
        "DescribeInstanceCreditSpecifications",
        "DescribeInstanceTypes",
        "DescribeImages",
        "DescribeSubnets",
        "DescribeTags",
        "DescribeVolumes",
        "DescribeVpcs",
      ],
      update: [
        "ModifyInstanceAttribute",
        "ModifyInstanceMetadataOptions",
        "MonitorInstances",
        "UnmonitorInstances",
        "StopInstances",
        "StartInstances",
        "ModifyVolume",
        "DescribeVolumesModifications",
        "DescribeIamInstanceProfileAssociations",
        "AssociateIamInstanceProfile",
        "DisassociateIamInstanceProfile",
        "ReplaceIamInstanceProfileAssociation",
        "iam:PassRole",
        ...TAGS,
      ],
      delete: ["ModifyInstanceAttribute", "TerminateInstances"],
    },
    ...assignId("i", "instance"),
    // The lookup filters by state, because a terminated instance keeps its name for about an hour.
    lookup: findByFilters("describe-instances", "Reservations[].Instances", "InstanceId", {
      ...NAMED,
      "instance-state-name": "pending,running,stopping,stopped",
    }),
    price: (inputs, prices) => [
      ...priceInstance(inputs["instanceType"], inputs["monitoring"] === true, prices),
      ...priceVolume(readBlock(inputs, "rootBlockDevice"), prices),
    ],
  },
  "aws:ec2/launchTemplate:LaunchTemplate": {
    calls: {
      create: ["CreateLaunchTemplate", "CreateTags"],
      read: ["DescribeLaunchTemplates", "DescribeLaunchTemplateVersions"],
      update: ["CreateLaunchTemplateVersion", "ModifyLaunchTemplate", ...TAGS],
      delete: ["DeleteLaunchTemplate"],
    },
    ...assignId("lt"),
    outputs: ({ arn }, id) => ({ arn: arn("ec2", `launch-template/${id}`), latestVersion: 1, defaultVersion: 1 }),
    lookup: findByFilters("describe-launch-templates", "LaunchTemplates", "LaunchTemplateId", {
      "launch-template-name": "{name}",
    }),
  },
  "aws:ec2/getAmi:getAmi": {
    calls: { read: ["DescribeImages"] },
    answer: (args) => {
      const id = `ami-${digest(JSON.stringify(args)).slice(0, 17)}`;
      return { id, imageId: id, rootDeviceName: "/dev/xvda" };
    },
  },
  "aws:ec2/getInstance:getInstance": {
    calls: {
      read: [
        "DescribeInstances",
        "DescribeInstanceAttribute",
        "DescribeInstanceCreditSpecifications",
        "DescribeInstanceTypes",
        "DescribeTags",
        "DescribeVolumes",
      ],
    },
  },
  "aws:ec2/getInstances:getInstances": { calls: { read: ["DescribeInstances"] } },
};

export const EC2: AwsService = { prefix: "ec2", types: { ...NETWORK, ...WAYS_IN, ...MACHINES }, grants: ec2Grants };

function digest(text: string): string {
  return createHash("sha256").update(text).digest("hex");
}

export function pricePublicAddresses(count: number): Fee {
  return chargeHourly("public IPv4 addresses", 0.005, count);
}

/** Returns the fees of one instance: its hours and, if `monitored` is true, detailed monitoring. */
export function priceInstance(type: unknown, monitored: boolean, prices: RegionalPrices): readonly Fee[] {
  if (typeof type !== "string") return [chargeMonthly("instances of an unknown type", undefined)];
  return [
    chargeHourly(`${type} instances`, prices.instanceHour(type)),
    // Detailed monitoring publishes seven metrics for each instance, at 0.30 USD a month each.
    chargeMonthly("detailed monitoring of instances", 2.1, monitored ? 1 : 0),
  ];
}

/**
 * Returns the fees of an EBS volume. A volume without a size, such as the bastion's, has the size of its image. That is
 * a few GiB, and isn't counted.
 */
export function priceVolume(disk: Inputs, { gp3Month }: RegionalPrices): readonly Fee[] {
  const { volumeSize, volumeType, iops, throughput } = disk;
  if (typeof volumeSize !== "number") return [];
  if (volumeType !== "gp3") return [chargeMonthly("disks that are not gp3", undefined)];
  const above = (value: unknown, included: number) => (typeof value === "number" ? Math.max(0, value - included) : 0);
  return [
    chargeMonthly("GiB of gp3 disks", gp3Month.gib, volumeSize),
    chargeMonthly("IOPS of disks above 3000", gp3Month.iops, above(iops, 3000)),
    chargeMonthly("MiB/s of disks above 125", gp3Month.throughput, above(throughput, 125)),
  ];
}
