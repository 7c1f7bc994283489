/** A network team's VPC on moto. */
import type { EC2 } from "@aws-sdk/client-ec2";

export interface WantedSubnet {
  readonly zone: string;
  readonly cidr: string;
  readonly tags?: Readonly<Record<string, string>>;
}

export async function createVpc(ec2: EC2, CidrBlock: string): Promise<string> {
  const VpcId = (await ec2.createVpc({ CidrBlock })).Vpc?.VpcId ?? "";
  await ec2.modifyVpcAttribute({ VpcId, EnableDnsHostnames: { Value: true } });
  return VpcId;
}

export async function createSubnet(ec2: EC2, VpcId: string, { zone, cidr, tags }: WantedSubnet): Promise<string> {
  const Tags = Object.entries(tags ?? {}).map(([Key, Value]) => ({ Key, Value }));
  const { Subnet } = await ec2.createSubnet({
    VpcId,
    AvailabilityZone: zone,
    CidrBlock: cidr,
    ...(Tags.length === 0 ? {} : { TagSpecifications: [{ ResourceType: "subnet", Tags }] }),
  });
  return Subnet?.SubnetId ?? "";
}

export interface BuiltVpc {
  readonly vpcId: string;
  /** Subnet ids by tier. */
  readonly subnets: Readonly<Record<string, readonly string[]>>;
  /** Route table ids by tier. */
  readonly tables: Readonly<Record<string, string>>;
}

/** Does what the text of `palisade vpc-request` says, and nothing else. A transit gateway leads to all other networks. */
export async function buildRequest(ec2: EC2, request: string, { tagged = true } = {}): Promise<BuiltVpc> {
  const [, subnetText = "", routeText = "", endpointText = "", , aclText = ""] = request.split(/^\d\. .*$/m);
  const VpcId = await createVpc(ec2, /from\s+([\d./]+\d)/.exec(request)?.[1] ?? "");
  const subnets: Record<string, string[]> = {};
  for (const [, tier = "", zone = "", cidr = ""] of subnetText.matchAll(/^ {2}(\S+) +(\S+\d[a-z]) +([\d./]+)$/gm)) {
    const id = await createSubnet(ec2, VpcId, { zone, cidr, tags: tagged ? { "palisade:segment": tier } : {} });
    subnets[tier] = [...(subnets[tier] ?? []), id];
  }
  const listGroups = (text: string) =>
    [...text.matchAll(/^ {2}([a-z, -]+):\n((?: {4}.*\n)+)/gm)].map(([, names = "", body = ""]) => {
      const tiers = names.split(", ");
      return { tiers, ids: tiers.flatMap((tier) => subnets[tier] ?? []), body };
    });

  const TransitGatewayId = (await ec2.createTransitGateway({})).TransitGateway?.TransitGatewayId;
  const GatewayId = (await ec2.createInternetGateway({})).InternetGateway?.InternetGatewayId;
  await ec2.attachInternetGateway({ InternetGatewayId: GatewayId, VpcId });
  const tables: Record<string, string> = {};
  const RouteTableIds: string[] = [];
  for (const { tiers, ids, body } of listGroups(routeText)) {
    const RouteTableId = (await ec2.createRouteTable({ VpcId })).RouteTable?.RouteTableId ?? "";
    for (const tier of tiers) tables[tier] = RouteTableId;
    for (const SubnetId of ids) await ec2.associateRouteTable({ RouteTableId, SubnetId });
    for (const [, DestinationCidrBlock, target] of body.matchAll(/^ {4}([\d./]+) +(.*)$/gm)) {
      const gateway = target === "an internet gateway" ? { GatewayId } : { TransitGatewayId };
      await ec2.createRoute({ RouteTableId, DestinationCidrBlock, ...gateway });
    }
    if (/S3 +the gateway endpoint$/m.test(body)) RouteTableIds.push(RouteTableId);
  }

  for (const [ServiceName] of endpointText.matchAll(/com\.amazonaws\.[\w.-]*\w/g)) {
    if (!ServiceName.endsWith(".s3")) {
      const placement = { SubnetIds: subnets["endpoints"], PrivateDnsEnabled: true };
      await ec2.createVpcEndpoint({ VpcId, ServiceName, VpcEndpointType: "Interface", ...placement });
    } else if (RouteTableIds.length > 0) {
      await ec2.createVpcEndpoint({ VpcId, ServiceName, VpcEndpointType: "Gateway", RouteTableIds });
    }
  }

  const { NetworkAcls = [] } = await ec2.describeNetworkAcls({ Filters: [{ Name: "vpc-id", Values: [VpcId] }] });
  for (const { ids, body } of listGroups(aclText)) {
    const NetworkAclId = (await ec2.createNetworkAcl({ VpcId })).NetworkAcl?.NetworkAclId;
    for (const [index, entries] of body.split("Outbound").entries()) {
      for (const [, rule, name = "", from, to = from, CidrBlock] of entries.matchAll(ACL_ENTRY)) {
        await ec2.createNetworkAclEntry({
          ...{ NetworkAclId, Egress: index === 1, RuleNumber: Number(rule), RuleAction: "allow", CidrBlock },
          Protocol: { tcp: "6", udp: "17", icmp: "1" }[name],
          ...(name === "icmp"
            ? { IcmpTypeCode: { Type: Number(from), Code: Number(to) } }
            : { PortRange: { From: Number(from), To: Number(to) } }),
        });
      }
    }
    for (const { SubnetId = "", NetworkAclAssociationId } of NetworkAcls.flatMap((acl) => acl.Associations ?? [])) {
      if (!ids.includes(SubnetId)) continue;
      await ec2.replaceNetworkAclAssociation({ AssociationId: NetworkAclAssociationId, NetworkAclId });
    }
  }
  return { vpcId: VpcId, subnets, tables };
}

const ACL_ENTRY = /^ {4}(\d+) +(\w+) +(\d+)(?:[-/](\d+))? +(\S+)$/gm;
