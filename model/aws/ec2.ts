/**
 * Describes the EC2 resource types: the VPC and its contents, the access methods, and instances. The deploy role's
 * permissions for them are in ec2-grants.ts.
 */
import { createHash } from "node:crypto";
import { crc32 } from "node:zlib";
import { buildEc2Grants } from "./ec2-grants";
import { createIdBuilderFromInputs, createMockArnOutputBuilder } from "./ids";
import {
  buildJmesPathFieldQuery,
  buildJmesPathNotInFilter,
  buildNameTagFilter,
  buildNumberOrBooleanEqualsFilter,
  buildQueryPrintingIdIfListMatches,
  buildStringEqualsFilter,
  quoteJmesPathString,
} from "./lookup-queries";
import { buildFeeFromHourlyPrice, buildMonthlyFee, type MonthlyFee, type RegionalPrices } from "./prices";
import {
  type AwsResourceType,
  type AwsResourceTypes,
  type AwsService,
  countArrayItems,
  type ImportIdFormat,
  type MockAwsResource,
  type OrphanedResourceLookup,
  type ResourceInputs,
  readNestedInputs,
} from "./service";

const TAG_ACTIONS = ["CreateTags", "DeleteTags"];
/**
 * The IAM actions with which the provider adds a VPC attachment to a transit gateway's default route tables. The
 * provider needs them if the gateway belongs to this account and doesn't add new attachments to those tables by itself.
 */
const TRANSIT_GATEWAY_ROUTE_ACTIONS = [
  "AssociateTransitGatewayRouteTable",
  "EnableTransitGatewayRouteTablePropagation",
];
/**
 * The actions with which the provider deletes the network interfaces that Lambda keeps for a while after a Lambda
 * function is deleted. Their subnet and security group couldn't be deleted otherwise.
 */
const LEFTOVER_INTERFACE_ACTIONS = ["DescribeNetworkInterfaces", "DeleteNetworkInterface"];
/**
 * The KMS actions that EC2 calls on the volumes key, with the caller's permissions, to create a volume from an image's
 * snapshot.
 */
const VOLUME_KEY_ACTIONS = [
  "kms:CreateGrant",
  "kms:Decrypt",
  "kms:DescribeKey",
  "kms:GenerateDataKeyWithoutPlaintext",
  "kms:ReEncryptFrom",
  "kms:ReEncryptTo",
];

/** The pattern of the hexadecimal part of an EC2 ID: eight digits in old accounts, and seventeen since 2016. */
const ID_DIGITS_PATTERN = "(?:[0-9a-f]{8}|[0-9a-f]{17})";
const DEFAULT_RESOURCE_NOTE =
  "every VPC has one from the start: you can always clear it, and the next run adopts it again";

function describeIdFormat(prefix: string): ImportIdFormat {
  return { form: new RegExp(`^${prefix}-${ID_DIGITS_PATTERN}$`), example: `${prefix}-0123456789abcdef0` };
}

function mockIdWith(prefix: string): (resource: MockAwsResource) => string {
  return ({ hex }) => `${prefix}-${hex.slice(0, 17)}`;
}

/**
 * Describes the import format and the mock value of an ID that EC2 assigns, such as vpc-0123456789abcdef0. If `kind`
 * (the resource type in the ARN) is given, the offline preview also outputs a mock ARN.
 */
function describeAssignedId(prefix: string, kind?: string): Pick<AwsResourceType, "form" | "mockId" | "outputs"> {
  return {
    form: describeIdFormat(prefix),
    mockId: mockIdWith(prefix),
    ...(kind && { outputs: createMockArnOutputBuilder("ec2", `${kind}/`) }),
  };
}

/**
 * Builds the AWS CLI lookup with which `recover` finds an EC2 resource through `--filters`. `filters` maps each
 * filter's name to its values. A value such as "{vpcId}" is a placeholder for an input of the resource, and those
 * inputs identify the resource.
 */
function buildLookupByFilters(
  operation: string,
  list: string,
  id: string,
  filters: Readonly<Record<string, string>>,
): OrphanedResourceLookup {
  const filterArguments = Object.entries(filters).map(([name, values]) => `Name=${name},Values=${values}`);
  const inputPlaceholder = /^\{(.+?)(?:\.0)?\}$/;
  return {
    identity: Object.values(filters).flatMap((values) => inputPlaceholder.exec(values)?.[1] ?? []),
    command: `ec2 ${operation} --filters ${filterArguments.join(" ")}`,
    query: buildJmesPathFieldQuery(list, id),
  };
}

const NAME_FILTER = { "tag:Name": "{tags.Name}" } as const;
const VPC_FILTER = { "vpc-id": "{vpcId}" } as const;

function describeSecurityGroupRule(direction: "Ingress" | "Egress"): AwsResourceType {
  return {
    calls: {
      create: [`AuthorizeSecurityGroup${direction}`, "CreateTags"],
      read: ["DescribeSecurityGroupRules"],
      update: ["ModifySecurityGroupRules", ...TAG_ACTIONS],
      delete: [`RevokeSecurityGroup${direction}`],
    },
    ...describeAssignedId("sgr", "security-group-rule"),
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
        buildJmesPathFieldQuery(
          "SecurityGroupRules",
          "SecurityGroupRuleId",
          buildNumberOrBooleanEqualsFilter("IsEgress", String(direction === "Egress")),
          buildStringEqualsFilter("IpProtocol", optional("ipProtocol")),
          buildNumberOrBooleanEqualsFilter("FromPort", optional("fromPort")),
          buildNumberOrBooleanEqualsFilter("ToPort", optional("toPort")),
          buildStringEqualsFilter("CidrIpv4", optional("cidrIpv4")),
          buildStringEqualsFilter("CidrIpv6", optional("cidrIpv6")),
          buildStringEqualsFilter("PrefixListId", optional("prefixListId")),
          buildStringEqualsFilter("ReferencedGroupInfo.GroupId", optional("referencedSecurityGroupId")),
        ),
    },
  };
}

const NETWORK_TYPES: AwsResourceTypes = {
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
      update: ["ModifyVpcAttribute", ...TAG_ACTIONS],
      delete: ["DeleteVpc"],
    },
    ...describeAssignedId("vpc"),
    outputs: ({ arn }, id) => ({
      arn: arn("ec2", `vpc/${id}`),
      defaultNetworkAclId: id.replace("vpc-", "acl-"),
      defaultRouteTableId: id.replace("vpc-", "rtb-"),
      mainRouteTableId: id.replace("vpc-", "rtb-"),
      defaultSecurityGroupId: id.replace("vpc-", "sg-"),
    }),
    lookup: buildLookupByFilters("describe-vpcs", "Vpcs", "VpcId", { cidr: "{cidrBlock}", ...NAME_FILTER }),
  },
  "aws:ec2/subnet:Subnet": {
    calls: {
      create: ["CreateSubnet", "CreateTags"],
      read: ["DescribeSubnets"],
      update: ["ModifySubnetAttribute", ...TAG_ACTIONS],
      delete: ["DeleteSubnet", ...LEFTOVER_INTERFACE_ACTIONS],
    },
    ...describeAssignedId("subnet", "subnet"),
    lookup: buildLookupByFilters("describe-subnets", "Subnets", "SubnetId", {
      ...VPC_FILTER,
      "cidr-block": "{cidrBlock}",
    }),
  },
  "aws:ec2/internetGateway:InternetGateway": {
    calls: {
      create: ["CreateInternetGateway", "CreateTags", "AttachInternetGateway"],
      read: ["DescribeInternetGateways"],
      update: TAG_ACTIONS,
      delete: ["DetachInternetGateway", "DeleteInternetGateway"],
    },
    ...describeAssignedId("igw", "internet-gateway"),
    // The lookup filters only by name, because an internet gateway is attached after its creation, so after an
    // interrupted run it may have no VPC to filter by.
    lookup: {
      ...buildLookupByFilters("describe-internet-gateways", "InternetGateways", "InternetGatewayId", NAME_FILTER),
      note: "if it exists but is not attached, the next run attaches it",
    },
  },
  "aws:ec2/eip:Eip": {
    calls: {
      create: ["AllocateAddress", "CreateTags"],
      read: ["DescribeAddresses", "DescribeAddressesAttribute"],
      update: TAG_ACTIONS,
      delete: ["DisassociateAddress", "ReleaseAddress"],
    },
    ...describeAssignedId("eipalloc"),
    outputs: (_, id) => ({ allocationId: id, publicIp: "192.0.2.1" }),
    lookup: buildLookupByFilters("describe-addresses", "Addresses", "AllocationId", NAME_FILTER),
    price: () => [estimatePublicIpMonthlyFee(1)],
  },
  "aws:ec2/natGateway:NatGateway": {
    calls: {
      create: ["CreateNatGateway", "CreateTags"],
      read: ["DescribeNatGateways"],
      update: TAG_ACTIONS,
      delete: ["DeleteNatGateway"],
    },
    ...describeAssignedId("nat"),
    lookup: {
      identity: ["allocationId"],
      command:
        "ec2 describe-nat-gateways --filter Name=subnet-id,Values={subnetId} Name=state,Values=pending,available",
      query: ({ input }) =>
        buildJmesPathFieldQuery(
          "NatGateways",
          "NatGatewayId",
          `NatGatewayAddresses[?AllocationId==${quoteJmesPathString(input("allocationId"))}]`,
        ),
    },
    price: (_, { hour }) => [buildFeeFromHourlyPrice("NAT gateways", hour.natGateway)],
  },
  "aws:ec2/routeTable:RouteTable": {
    calls: {
      create: ["CreateRouteTable", "CreateTags"],
      read: ["DescribeRouteTables"],
      update: TAG_ACTIONS,
      delete: ["DisassociateRouteTable", "DeleteRouteTable"],
    },
    ...describeAssignedId("rtb", "route-table"),
    lookup: buildLookupByFilters("describe-route-tables", "RouteTables", "RouteTableId", {
      ...VPC_FILTER,
      ...NAME_FILTER,
    }),
  },
  "aws:ec2/defaultRouteTable:DefaultRouteTable": {
    calls: { create: ["CreateTags"], read: ["DescribeRouteTables"], update: ["DeleteRoute", ...TAG_ACTIONS] },
    id: ({ input }) => input("defaultRouteTableId"),
    lookup: {
      identity: ["defaultRouteTableId"],
      command: "ec2 describe-route-tables --route-table-ids {defaultRouteTableId}",
      query: buildJmesPathFieldQuery("RouteTables", "RouteTableId"),
      note: DEFAULT_RESOURCE_NOTE,
    },
  },
  "aws:ec2/route:Route": {
    calls: {
      create: ["CreateRoute"],
      read: ["DescribeRouteTables"],
      update: ["ReplaceRoute"],
      delete: ["DeleteRoute"],
    },
    id: createIdBuilderFromInputs("_", "routeTableId", "destinationCidrBlock"),
    storedId: ({ input }) => `r-${input("routeTableId")}${crc32(input("destinationCidrBlock"))}`,
    lookup: {
      identity: ["routeTableId", "destinationCidrBlock"],
      command: "ec2 describe-route-tables --route-table-ids {routeTableId}",
      query: ({ input }, id) =>
        buildQueryPrintingIdIfListMatches(
          "RouteTables[].Routes[] | ",
          id,
          buildStringEqualsFilter("DestinationCidrBlock", input("destinationCidrBlock")),
        ),
    },
  },
  "aws:ec2/routeTableAssociation:RouteTableAssociation": {
    calls: {
      create: ["AssociateRouteTable"],
      read: ["DescribeRouteTables"],
      update: ["ReplaceRouteTableAssociation"],
      delete: ["DisassociateRouteTable"],
    },
    ...describeAssignedId("rtbassoc"),
    lookup: {
      identity: ["subnetId"],
      command: "ec2 describe-route-tables --route-table-ids {routeTableId}",
      query: ({ input }) =>
        buildJmesPathFieldQuery(
          "RouteTables[].Associations[] | ",
          "RouteTableAssociationId",
          buildStringEqualsFilter("SubnetId", input("subnetId")),
        ),
    },
  },
  "aws:ec2/networkAcl:NetworkAcl": {
    calls: {
      create: ["CreateNetworkAcl", "CreateTags", "ReplaceNetworkAclAssociation"],
      read: ["DescribeNetworkAcls"],
      update: ["ReplaceNetworkAclAssociation", ...TAG_ACTIONS],
      delete: ["ReplaceNetworkAclAssociation", "DeleteNetworkAcl"],
    },
    ...describeAssignedId("acl", "network-acl"),
    lookup: buildLookupByFilters("describe-network-acls", "NetworkAcls", "NetworkAclId", {
      ...VPC_FILTER,
      ...NAME_FILTER,
    }),
  },
  "aws:ec2/defaultNetworkAcl:DefaultNetworkAcl": {
    calls: {
      create: ["DeleteNetworkAclEntry", "CreateTags"],
      read: ["DescribeNetworkAcls"],
      update: ["DeleteNetworkAclEntry", ...TAG_ACTIONS],
    },
    id: ({ input }) => input("defaultNetworkAclId"),
    lookup: {
      identity: ["defaultNetworkAclId"],
      command: "ec2 describe-network-acls --network-acl-ids {defaultNetworkAclId}",
      query: buildJmesPathFieldQuery("NetworkAcls", "NetworkAclId"),
      note: DEFAULT_RESOURCE_NOTE,
    },
  },
  "aws:ec2/networkAclRule:NetworkAclRule": {
    calls: { create: ["CreateNetworkAclEntry"], read: ["DescribeNetworkAcls"], delete: ["DeleteNetworkAclEntry"] },
    id: createIdBuilderFromInputs(":", "networkAclId", "ruleNumber", "protocol", "egress"),
    storedId: ({ input }) =>
      `nacl-${crc32(["networkAclId", "ruleNumber", "egress", "protocol"].map((name) => `${input(name)}-`).join(""))}`,
    lookup: {
      identity: ["networkAclId", "egress", "ruleNumber"],
      command: "ec2 describe-network-acls --network-acl-ids {networkAclId}",
      query: ({ input }, id) =>
        buildQueryPrintingIdIfListMatches(
          "NetworkAcls[].Entries[] | ",
          id,
          buildNumberOrBooleanEqualsFilter("RuleNumber", input("ruleNumber")),
          buildNumberOrBooleanEqualsFilter("Egress", input("egress")),
        ),
    },
  },
  // Creating a security group needs RevokeSecurityGroupEgress, because the provider revokes the rule for all outgoing
  // traffic that AWS gives each new group.
  "aws:ec2/securityGroup:SecurityGroup": {
    calls: {
      create: ["CreateSecurityGroup", "CreateTags", "RevokeSecurityGroupEgress"],
      read: ["DescribeSecurityGroups"],
      update: TAG_ACTIONS,
      delete: ["DeleteSecurityGroup", ...LEFTOVER_INTERFACE_ACTIONS],
    },
    ...describeAssignedId("sg", "security-group"),
    lookup: {
      ...buildLookupByFilters("describe-security-groups", "SecurityGroups", "GroupId", {
        ...VPC_FILTER,
        "group-name": "{name}",
      }),
      note: "if it exists, it may still allow all egress, so the next up stops and prints the command that deletes it",
    },
  },
  "aws:ec2/defaultSecurityGroup:DefaultSecurityGroup": {
    calls: {
      create: ["CreateTags", "RevokeSecurityGroupIngress", "RevokeSecurityGroupEgress"],
      read: ["DescribeSecurityGroups", "DescribeSecurityGroupRules"],
      update: ["RevokeSecurityGroupIngress", "RevokeSecurityGroupEgress", ...TAG_ACTIONS],
    },
    form: describeIdFormat("sg"),
    // The mock ID equals the `defaultSecurityGroupId` output of the mock VPC.
    mockId: (resource) => resource.input("vpcId", mockIdWith("vpc")(resource)).replace("vpc-", "sg-"),
    lookup: {
      ...buildLookupByFilters("describe-security-groups", "SecurityGroups", "GroupId", {
        ...VPC_FILTER,
        "group-name": "default",
      }),
      note: DEFAULT_RESOURCE_NOTE,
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
      update: ["ModifyVpcEndpoint", ...TAG_ACTIONS],
      delete: ["DeleteVpcEndpoints"],
    },
    ...describeAssignedId("vpce"),
    outputs: ({ arn, input, hex }, id) => ({
      arn: arn("ec2", `vpc-endpoint/${id}`),
      ...(input("vpcEndpointType") === "Interface" ? {} : { prefixListId: `pl-${hex.slice(0, 8)}` }),
    }),
    lookup: buildLookupByFilters("describe-vpc-endpoints", "VpcEndpoints", "VpcEndpointId", {
      ...VPC_FILTER,
      "service-name": "{serviceName}",
      "vpc-endpoint-state": "pending,available",
    }),
    price: ({ vpcEndpointType, subnetIds }, { hour }) => {
      const zones = vpcEndpointType === "Interface" ? countArrayItems(subnetIds) : 0;
      return [buildFeeFromHourlyPrice("interface endpoints, for each zone", hour.interfaceEndpoint, zones)];
    },
  },
  "aws:ec2/flowLog:FlowLog": {
    calls: {
      create: ["CreateFlowLogs", "CreateTags", "iam:PassRole"],
      read: ["DescribeFlowLogs"],
      update: TAG_ACTIONS,
      delete: ["DeleteFlowLogs"],
    },
    ...describeAssignedId("fl", "vpc-flow-log"),
    lookup: {
      identity: ["vpcId", "tags.Name"],
      command: "ec2 describe-flow-logs --filter Name=resource-id,Values={vpcId} Name=tag:Name,Values={tags.Name}",
      query: buildJmesPathFieldQuery("FlowLogs", "FlowLogId"),
    },
  },
  "aws:ec2/getPrefixList:getPrefixList": {
    calls: { read: ["DescribePrefixLists"] },
    answer: ({ name = "", prefixListId }) => ({
      id: String(prefixListId ?? `pl-${sha256Hex(String(name)).slice(0, 8)}`),
      name: String(name),
    }),
  },
};

const ACCESS_TYPES: AwsResourceTypes = {
  "aws:ec2transitgateway/vpcAttachment:VpcAttachment": {
    calls: {
      create: [
        "CreateTransitGatewayVpcAttachment",
        "CreateTags",
        "DescribeTransitGateways",
        ...TRANSIT_GATEWAY_ROUTE_ACTIONS,
        "iam:CreateServiceLinkedRole",
      ],
      read: [
        "DescribeTags",
        "DescribeTransitGatewayVpcAttachments",
        "DescribeTransitGateways",
        "GetTransitGatewayRouteTableAssociations",
        "GetTransitGatewayRouteTablePropagations",
      ],
      update: ["ModifyTransitGatewayVpcAttachment", ...TRANSIT_GATEWAY_ROUTE_ACTIONS, ...TAG_ACTIONS],
      delete: ["DeleteTransitGatewayVpcAttachment"],
    },
    ...describeAssignedId("tgw-attach"),
    lookup: buildLookupByFilters(
      "describe-transit-gateway-vpc-attachments",
      "TransitGatewayVpcAttachments",
      "TransitGatewayAttachmentId",
      {
        "transit-gateway-id": "{transitGatewayId}",
        ...VPC_FILTER,
        state: "initiating,pending,pendingAcceptance,modifying,available",
      },
    ),
    price: (_, { hour }) => [buildFeeFromHourlyPrice("Transit Gateway attachments", hour.transitAttachment)],
  },
  "aws:ec2clientvpn/endpoint:Endpoint": {
    calls: {
      create: ["CreateClientVpnEndpoint", "CreateTags", "iam:CreateServiceLinkedRole"],
      read: ["DescribeClientVpnEndpoints"],
      update: ["ModifyClientVpnEndpoint", ...TAG_ACTIONS],
      delete: ["DeleteClientVpnEndpoint"],
    },
    ...describeAssignedId("cvpn-endpoint"),
    outputs: ({ arn, region }, id) => ({
      arn: arn("ec2", `client-vpn-endpoint/${id}`),
      dnsName: `*.${id}.prod.clientvpn.${region}.amazonaws.com`,
    }),
    lookup: {
      identity: ["tags.Name"],
      command: "ec2 describe-client-vpn-endpoints",
      query: (resource) =>
        buildJmesPathFieldQuery(
          "ClientVpnEndpoints",
          "ClientVpnEndpointId",
          buildNameTagFilter(resource),
          buildJmesPathNotInFilter("Status.Code", "deleting", "deleted"),
        ),
    },
  },
  "aws:ec2clientvpn/networkAssociation:NetworkAssociation": {
    calls: {
      create: ["AssociateClientVpnTargetNetwork"],
      read: ["DescribeClientVpnTargetNetworks"],
      delete: ["DisassociateClientVpnTargetNetwork"],
    },
    ...describeAssignedId("cvpn-assoc"),
    lookup: {
      identity: ["clientVpnEndpointId", "subnetId"],
      command: "ec2 describe-client-vpn-target-networks --client-vpn-endpoint-id {clientVpnEndpointId}",
      query: ({ input }) =>
        buildJmesPathFieldQuery(
          "ClientVpnTargetNetworks",
          "AssociationId",
          buildStringEqualsFilter("TargetNetworkId", input("subnetId")),
          buildJmesPathNotInFilter("Status.Code", "association-failed", "disassociating", "disassociated"),
        ),
    },
    price: (_, { hour }) => [buildFeeFromHourlyPrice("Client VPN, for each zone", hour.clientVpnSubnet)],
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
        buildQueryPrintingIdIfListMatches(
          "AuthorizationRules",
          id,
          buildStringEqualsFilter("DestinationCidr", input("targetNetworkCidr")),
          buildStringEqualsFilter("GroupId", optional("accessGroupId")) ??
            buildNumberOrBooleanEqualsFilter("AccessAll", "true"),
          buildJmesPathNotInFilter("Status.Code", "failed", "revoking"),
        ),
    },
  },
};

const INSTANCE_TYPES: AwsResourceTypes = {
  "aws:ec2/networkInterface:NetworkInterface": {
    calls: {
      create: ["CreateNetworkInterface", "CreateTags"],
      read: ["DescribeNetworkInterfaces"],
      update: [
        "ModifyNetworkInterfaceAttribute",
        "AssignPrivateIpAddresses",
        "UnassignPrivateIpAddresses",
        ...TAG_ACTIONS,
      ],
      delete: ["DetachNetworkInterface", "DeleteNetworkInterface"],
    },
    ...describeAssignedId("eni", "network-interface"),
    lookup: buildLookupByFilters("describe-network-interfaces", "NetworkInterfaces", "NetworkInterfaceId", {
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
        ...VOLUME_KEY_ACTIONS,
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
        ...TAG_ACTIONS,
      ],
      delete: ["ModifyInstanceAttribute", "TerminateInstances"],
    },
    ...describeAssignedId("i", "instance"),
    // The lookup filters by state, because a terminated instance keeps its name for about an hour.
    lookup: buildLookupByFilters("describe-instances", "Reservations[].Instances", "InstanceId", {
      ...NAME_FILTER,
      "instance-state-name": "pending,running,stopping,stopped",
    }),
    price: (inputs, prices) => [
      ...estimateInstanceMonthlyFees(inputs["instanceType"], inputs["monitoring"] === true, prices),
      ...estimateVolumeMonthlyFees(readNestedInputs(inputs, "rootBlockDevice"), prices),
    ],
  },
  "aws:ec2/launchTemplate:LaunchTemplate": {
    calls: {
      create: ["CreateLaunchTemplate", "CreateTags"],
      read: ["DescribeLaunchTemplates", "DescribeLaunchTemplateVersions"],
      update: ["CreateLaunchTemplateVersion", "ModifyLaunchTemplate", ...TAG_ACTIONS],
      delete: ["DeleteLaunchTemplate"],
    },
    ...describeAssignedId("lt"),
    outputs: ({ arn }, id) => ({ arn: arn("ec2", `launch-template/${id}`), latestVersion: 1, defaultVersion: 1 }),
    lookup: buildLookupByFilters("describe-launch-templates", "LaunchTemplates", "LaunchTemplateId", {
      "launch-template-name": "{name}",
    }),
  },
  "aws:ec2/getAmi:getAmi": {
    calls: { read: ["DescribeImages"] },
    answer: (args) => {
      const id = `ami-${sha256Hex(JSON.stringify(args)).slice(0, 17)}`;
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

export const EC2_SERVICE: AwsService = {
  prefix: "ec2",
  types: { ...NETWORK_TYPES, ...ACCESS_TYPES, ...INSTANCE_TYPES },
  grants: buildEc2Grants,
};

function sha256Hex(text: string): string {
  return createHash("sha256").update(text).digest("hex");
}

export function estimatePublicIpMonthlyFee(count: number): MonthlyFee {
  return buildFeeFromHourlyPrice("public IPv4 addresses", 0.005, count);
}

/** Returns the fees of one instance: its hours and, if `monitored` is true, detailed monitoring. */
export function estimateInstanceMonthlyFees(
  type: unknown,
  monitored: boolean,
  prices: RegionalPrices,
): readonly MonthlyFee[] {
  if (typeof type !== "string") return [buildMonthlyFee("instances of an unknown type", undefined)];
  return [
    buildFeeFromHourlyPrice(`${type} instances`, prices.instanceHour(type)),
    // Detailed monitoring publishes seven metrics for each instance, at 0.30 USD a month each.
    buildMonthlyFee("detailed monitoring of instances", 2.1, monitored ? 1 : 0),
  ];
}

/**
 * Returns the fees of an EBS volume. A volume without a size, such as the bastion's, has the size of its image. That is
 * a few GiB, and isn't counted.
 */
export function estimateVolumeMonthlyFees(disk: ResourceInputs, { gp3Month }: RegionalPrices): readonly MonthlyFee[] {
  const { volumeSize, volumeType, iops, throughput } = disk;
  if (typeof volumeSize !== "number") return [];
  if (volumeType !== "gp3") return [buildMonthlyFee("disks that are not gp3", undefined)];
  const countAbove = (value: unknown, included: number) =>
    typeof value === "number" ? Math.max(0, value - included) : 0;
  return [
    buildMonthlyFee("GiB of gp3 disks", gp3Month.gib, volumeSize),
    buildMonthlyFee("IOPS of disks above 3000", gp3Month.iops, countAbove(iops, 3000)),
    buildMonthlyFee("MiB/s of disks above 125", gp3Month.throughput, countAbove(throughput, 125)),
  ];
}
