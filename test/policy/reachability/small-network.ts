/** Random networks small enough to send every packet that matters, as a description and as the resources that make it. */
import fc from "fast-check";
import type { UntypedStateResource } from "../../../cli/evaluate/state-view";
import { createResource, type FixtureProperties, toResourceId } from "../../support/policy/fixture";
import {
  EGRESS_RULE_TOKEN,
  INGRESS_RULE_TOKEN,
  SECURITY_GROUP_RULE_TOKEN,
  SECURITY_GROUP_TOKEN,
} from "../../support/policy/openings";

export type Protocol = "tcp" | "udp" | "icmp" | "-1";

export interface GroupRule {
  readonly direction: "ingress" | "egress";
  readonly protocol: Protocol;
  readonly from: number;
  readonly to: number;
  /** A block, or the number of a group. */
  readonly peer: string | number;
  readonly spelling: "inline" | "separate" | "vpc";
}

export interface AclEntry {
  readonly direction: "ingress" | "egress";
  readonly number: number;
  readonly allows: boolean;
  readonly protocol: Protocol;
  readonly from: number;
  readonly to: number;
  readonly block: string;
}

export interface SmallNetwork {
  readonly internetGateway: boolean;
  readonly groups: readonly { readonly rules: readonly GroupRule[] }[];
  readonly subnets: readonly {
    /** Undefined: the one that AWS makes with the VPC, which lets everything through. */
    readonly acl: readonly AclEntry[] | undefined;
    /** Where 0.0.0.0/0 leads. */
    readonly outside: "internet" | "nat" | "nowhere";
    /** 192.168.0.0/16 is behind a transit gateway. */
    readonly site: boolean;
  }[];
  /** Subnet of the transit gateway's attachment; undefined: of another stack. */
  readonly attachment: number | undefined;
  /** Subnet of the NAT gateway. */
  readonly nat: number;
  readonly nodes: readonly {
    readonly subnet: number;
    readonly groups: readonly number[];
    readonly isPublic: boolean;
  }[];
  readonly balancer:
    | {
        readonly subnet: number;
        readonly group: number | undefined;
        readonly internal: boolean;
        readonly listens: number;
        readonly target: number;
        readonly port: number;
        readonly preserves: boolean;
      }
    | undefined;
}

const BLOCKS = [
  ...["0.0.0.0/0", "0.0.0.0/1", "128.0.0.0/1", "10.0.0.0/16", "10.0.0.0/24", "10.0.1.0/24", "10.0.1.11/32"],
  ...["192.168.0.0/16", "192.168.3.0/24", "203.0.113.0/24", "203.0.113.7/32"],
];
const PORTS = [0, 22, 443, 1023, 1024, 2379, 10250, 32768, 50000, 60999, 65535];
/** Addresses outside, one for each way that blocks and routes tell them apart. */
export const OUTSIDE = [
  "8.8.8.8",
  "203.0.113.7",
  "203.0.113.9",
  "192.168.3.4",
  "192.168.4.4",
  "172.16.1.1",
  "150.1.1.1",
];

const protocol = fc.constantFrom<Protocol>("tcp", "tcp", "tcp", "udp", "icmp", "-1");
const EVERY_PORT = { from: 0, to: 65535 };
const range = fc.oneof(
  fc.constant(EVERY_PORT),
  fc
    .tuple(fc.constantFrom(...PORTS), fc.constantFrom(...PORTS))
    .map(([a, b]) => ({ from: Math.min(a, b), to: Math.max(a, b) })),
);
// Wide ones more often than not: where nothing flows nothing is tested.
const block = fc.oneof(fc.constantFrom("0.0.0.0/0", "10.0.0.0/16"), fc.constantFrom(...BLOCKS));
const direction = fc.constantFrom("ingress" as const, "egress" as const);

const groupRule = fc
  .record({
    direction,
    protocol,
    range,
    peer: fc.oneof(block, fc.nat(1)),
    spelling: fc.constantFrom("inline" as const, "separate" as const, "vpc" as const),
  })
  .map(({ range: ports, ...rest }): GroupRule => ({ ...rest, ...ports }));
const aclEntry = fc
  .record({
    direction,
    protocol,
    range,
    allows: fc.constantFrom(true, true, false),
    block,
    number: fc.integer({ min: 1, max: 99 }),
  })
  .map(({ range: ports, ...rest }): AclEntry => ({ ...rest, ...ports }));

export const smallNetworks: fc.Arbitrary<SmallNetwork> = fc.record({
  internetGateway: fc.boolean(),
  groups: fc.array(fc.record({ rules: fc.array(groupRule, { minLength: 1, maxLength: 6 }) }), {
    minLength: 2,
    maxLength: 2,
  }),
  subnets: fc.array(
    fc.record({
      acl: fc.option(fc.uniqueArray(aclEntry, { maxLength: 6, selector: ({ number }) => number }), { nil: undefined }),
      outside: fc.constantFrom("internet" as const, "nat" as const, "nowhere" as const),
      site: fc.boolean(),
    }),
    { minLength: 2, maxLength: 2 },
  ),
  attachment: fc.option(fc.nat(1), { nil: undefined }),
  nat: fc.nat(1),
  nodes: fc.array(
    fc.record({
      subnet: fc.nat(1),
      groups: fc.uniqueArray(fc.nat(1), { minLength: 1, maxLength: 2 }),
      isPublic: fc.boolean(),
    }),
    { minLength: 1, maxLength: 3 },
  ),
  balancer: fc.option(
    fc.record({
      subnet: fc.nat(1),
      group: fc.option(fc.nat(1), { nil: undefined }),
      internal: fc.boolean(),
      listens: fc.constantFrom(443, 50000),
      target: fc.nat(0),
      port: fc.constantFrom(443, 10250),
      preserves: fc.boolean(),
    }),
    { nil: undefined },
  ),
});

export const subnetBlock = (subnet: number) => `10.0.${subnet}.0/24`;
export const nodeAddress = ({ nodes }: SmallNetwork, node: number) => `10.0.${nodes[node]?.subnet}.${11 + node}`;

/** One that no block names for itself. */
export const balancerAddress = ({ balancer }: SmallNetwork) => `10.0.${balancer?.subnet ?? 0}.200`;

export const natAddress = ({ nat }: SmallNetwork) => `10.0.${nat}.250`;

/** The stack that makes it, rules in the spelling that each has. */
export function resourcesOf(network: SmallNetwork): readonly UntypedStateResource[] {
  const vpcId = toResourceId("vpc");
  return [
    createResource("aws:ec2/vpc:Vpc", "vpc", { cidrBlock: "10.0.0.0/16" }),
    ...(network.internetGateway
      ? [createResource("aws:ec2/internetGateway:InternetGateway", "gateway", { vpcId })]
      : []),
    createResource("aws:ec2/natGateway:NatGateway", "nat", { subnetId: toResourceId(`subnet-${network.nat}`) }),
    ...(network.attachment === undefined
      ? []
      : [
          createResource("aws:ec2transitgateway/vpcAttachment:VpcAttachment", "attachment", {
            ...{ vpcId, transitGatewayId: "tgw-1", subnetIds: [toResourceId(`subnet-${network.attachment}`)] },
          }),
        ]),
    ...network.groups.flatMap(({ rules }, index) => groupResources(rules, index)),
    ...network.subnets.flatMap((subnet, index) => subnetResources(subnet, index, vpcId)),
    ...network.nodes.map((node, index) =>
      createResource("aws:ec2/instance:Instance", `node-${index}`, {
        subnetId: toResourceId(`subnet-${node.subnet}`),
        vpcSecurityGroupIds: node.groups.map((group) => toResourceId(`group-${group}`)),
        privateIp: nodeAddress(network, index),
        associatePublicIpAddress: node.isPublic,
      }),
    ),
    ...balancerResources(network.balancer),
  ];
}

function groupResources(rules: readonly GroupRule[], index: number): readonly UntypedStateResource[] {
  const own = rules.map((rule, place) => ({ rule, place }));
  const inline = (wanted: GroupRule["direction"]) =>
    own
      .filter(({ rule }) => rule.spelling === "inline" && rule.direction === wanted)
      .map(({ rule: { protocol: name, from, to, peer } }) => ({
        protocol: name,
        fromPort: from,
        toPort: to,
        ...(typeof peer === "string" ? { cidrBlocks: [peer] } : { securityGroups: [toResourceId(`group-${peer}`)] }),
      }));
  return [
    createResource(SECURITY_GROUP_TOKEN, `group-${index}`, { ingress: inline("ingress"), egress: inline("egress") }),
    ...own.flatMap(({ rule, place }) => ruleResource(rule, index, place)),
  ];
}

function ruleResource(rule: GroupRule, group: number, place: number): readonly UntypedStateResource[] {
  const { peer } = rule;
  const shared = { securityGroupId: toResourceId(`group-${group}`), fromPort: rule.from, toPort: rule.to };
  const name = `rule-${group}-${place}`;
  if (rule.spelling === "inline") return [];
  if (rule.spelling === "separate") {
    const from =
      typeof peer === "string" ? { cidrBlocks: [peer] } : { sourceSecurityGroupId: toResourceId(`group-${peer}`) };
    return [
      createResource(SECURITY_GROUP_RULE_TOKEN, name, {
        ...shared,
        type: rule.direction,
        protocol: rule.protocol,
        ...from,
      }),
    ];
  }
  const from =
    typeof peer === "string" ? { cidrIpv4: peer } : { referencedSecurityGroupId: toResourceId(`group-${peer}`) };
  const type = rule.direction === "ingress" ? INGRESS_RULE_TOKEN : EGRESS_RULE_TOKEN;
  return [createResource(type, name, { ...shared, ipProtocol: rule.protocol, ...from })];
}

function subnetResources(
  { acl, outside, site }: SmallNetwork["subnets"][number],
  index: number,
  vpcId: string,
): readonly UntypedStateResource[] {
  const subnetId = toResourceId(`subnet-${index}`);
  const routeTableId = toResourceId(`table-${index}`);
  const route = (name: string, inputs: FixtureProperties) =>
    createResource("aws:ec2/route:Route", `${name}-${index}`, { routeTableId, ...inputs });
  const everywhere = { destinationCidrBlock: "0.0.0.0/0" };
  const ways = {
    internet: [route("out", { ...everywhere, gatewayId: "igw-1" })],
    nat: [route("out", { ...everywhere, natGatewayId: toResourceId("nat") })],
    nowhere: [],
  };
  const out = ways[outside];
  const behind = site ? [route("site", { destinationCidrBlock: "192.168.0.0/16", transitGatewayId: "tgw-1" })] : [];
  return [
    createResource("aws:ec2/subnet:Subnet", `subnet-${index}`, {
      vpcId,
      cidrBlock: subnetBlock(index),
      availabilityZone: "a",
    }),
    createResource("aws:ec2/routeTable:RouteTable", `table-${index}`, { vpcId }),
    createResource("aws:ec2/routeTableAssociation:RouteTableAssociation", `association-${index}`, {
      subnetId,
      routeTableId,
    }),
    // The narrowest route decides, whichever was written first.
    ...(index === 0 ? [...out, ...behind] : [...behind, ...out]),
    ...(acl === undefined
      ? []
      : [createResource("aws:ec2/networkAcl:NetworkAcl", `acl-${index}`, { vpcId, subnetIds: [subnetId] })]),
    ...(acl ?? []).map((entry) =>
      createResource("aws:ec2/networkAclRule:NetworkAclRule", `entry-${index}-${entry.number}`, {
        networkAclId: toResourceId(`acl-${index}`),
        egress: entry.direction === "egress",
        ruleNumber: entry.number,
        ruleAction: entry.allows ? "allow" : "deny",
        protocol: entry.protocol,
        cidrBlock: entry.block,
        fromPort: entry.from,
        toPort: entry.to,
      }),
    ),
  ];
}

function balancerResources(balancer: SmallNetwork["balancer"]): readonly UntypedStateResource[] {
  if (balancer === undefined) return [];
  const { subnet, group, internal, listens, target, port, preserves } = balancer;
  const targetGroupArn = toResourceId("targets");
  return [
    createResource("aws:lb/loadBalancer:LoadBalancer", "balancer", {
      loadBalancerType: "network",
      internal,
      subnets: [toResourceId(`subnet-${subnet}`)],
      ...(group === undefined ? {} : { securityGroups: [toResourceId(`group-${group}`)] }),
    }),
    createResource("aws:lb/targetGroup:TargetGroup", "targets", {
      protocol: "TCP",
      port,
      preserveClientIp: String(preserves),
    }),
    createResource("aws:lb/targetGroupAttachment:TargetGroupAttachment", "target", {
      targetGroupArn,
      targetId: toResourceId(`node-${target}`),
    }),
    createResource("aws:lb/listener:Listener", "listener", {
      loadBalancerArn: toResourceId("balancer"),
      protocol: "TCP",
      port: listens,
      defaultActions: [{ type: "forward", targetGroupArn }],
    }),
  ];
}
