/** Times the reachability proof on a synthetic network with 1,000 security group rules. */

import { reachableFlows } from "../../cli/evaluate/flows";
import { outputsView, type StateResource } from "../../cli/evaluate/state-view";
import { heading, progress, table } from "../../cli/lib/terminal";
import { StackView } from "../../policy/stack/stack";
import { measureCpu, spreadOf } from "./process-run";

const RULES = 1000;
const ROLES = 20;
const ZONES = 3;
const ROUNDS = 15;

type Inputs = Readonly<Record<string, unknown>>;

function resource(type: string, name: string, inputs: Inputs): StateResource {
  return { urn: `urn:pulumi:bench::palisade::${type}::${name}`, type, id: name, inputs, outputs: inputs };
}

/**
 * Builds a network of roles, each with its own security group, subnets and network ACL. Half of the security group
 * rules name another group, and the rest name a CIDR block outside or inside the VPC.
 */
function network(): readonly StateResource[] {
  const roles = Array.from({ length: ROLES }, (_, index) => index);
  const rules = Array.from({ length: RULES }, (_, index): StateResource => {
    const direction = index % 2 === 0 ? "Ingress" : "Egress";
    // Rules come in pairs, because a flow needs an egress rule of one group and an ingress rule of the other.
    const pair = [(index >> 1) % ROLES, ((index >> 1) * 7 + 3) % ROLES];
    const [own = 0, other = 0] = direction === "Ingress" ? pair : pair.toReversed();
    const cidrIpv4 = index % 8 < 4 ? `203.0.${index % 250}.0/24` : `10.0.${other * ZONES}.0/24`;
    const peer = index % 4 < 2 ? { referencedSecurityGroupId: `group-${other}` } : { cidrIpv4 };
    const port = 1000 + (index >> 2);
    return resource(`aws:vpc/securityGroup${direction}Rule:SecurityGroup${direction}Rule`, `rule-${index}`, {
      ...{ securityGroupId: `group-${own}`, ipProtocol: "tcp", fromPort: port, toPort: port + 20 },
      ...peer,
    });
  });
  return [
    resource("aws:ec2/vpc:Vpc", "vpc", { cidrBlock: "10.0.0.0/16" }),
    resource("aws:ec2/internetGateway:InternetGateway", "gateway", { vpcId: "vpc" }),
    resource("aws:ec2/routeTable:RouteTable", "table", {
      vpcId: "vpc",
      routes: [{ cidrBlock: "0.0.0.0/0", gatewayId: "gateway" }],
    }),
    ...roles.flatMap((role) => [
      resource("aws:ec2/securityGroup:SecurityGroup", `group-${role}`, { vpcId: "vpc" }),
      resource("aws:ec2/networkAcl:NetworkAcl", `acl-${role}`, {
        subnetIds: Array.from({ length: ZONES }, (_, zone) => `subnet-${role}-${zone}`),
        ingress: [
          { ruleNo: 1, action: "allow", protocol: "tcp", fromPort: 1024, toPort: 65535, cidrBlock: "0.0.0.0/0" },
        ],
        egress: [{ ruleNo: 1, action: "allow", protocol: "tcp", fromPort: 443, toPort: 65535, cidrBlock: "0.0.0.0/0" }],
      }),
      ...Array.from({ length: ZONES }, (_, zone) => placesOf(role, zone)).flat(),
    ]),
    ...rules,
  ];
}

/** Returns a role's subnet in one zone, with its route table association and an instance. */
function placesOf(role: number, zone: number): readonly StateResource[] {
  const name = `${role}-${zone}`;
  return [
    resource("aws:ec2/subnet:Subnet", `subnet-${name}`, {
      vpcId: "vpc",
      cidrBlock: `10.0.${role * ZONES + zone}.0/24`,
    }),
    resource("aws:ec2/routeTableAssociation:RouteTableAssociation", `association-${name}`, {
      subnetId: `subnet-${name}`,
      routeTableId: "table",
    }),
    resource("aws:ec2/instance:Instance", `node-${name}`, {
      subnetId: `subnet-${name}`,
      vpcSecurityGroupIds: [`group-${role}`],
      associatePublicIpAddress: zone === 0,
    }),
  ];
}

export function reachabilityReport(runs: number): string {
  const resources = network().map((one) => outputsView(one));
  const milliseconds: number[] = [];
  let flows = 0;
  for (let round = 0; round <= Math.max(runs, ROUNDS); round++) {
    progress(`proving, round ${round} ...`);
    // Each round gets a new `StackView`, because the view caches what has been proven.
    const stack = new StackView(resources);
    const elapsed = measureCpu(() => {
      flows = reachableFlows(stack).length;
    });
    // The first round includes compilation, and isn't counted.
    if (round > 0) milliseconds.push(elapsed);
  }
  const { min, median, max } = spreadOf(milliseconds);
  return `${[
    heading("Reachability proof (ms of processor time; the goal is 100)"),
    table(
      [
        { title: "RULES", width: 9 },
        { title: "INTERFACES", width: 12 },
        { title: "FLOWS", width: 9 },
        { title: "MIN", width: 8 },
        { title: "MEDIAN", width: 8 },
        { title: "MAX", width: 8 },
      ],
      [[RULES, ROLES * ZONES, flows, ...[min, median, max].map(Math.round)].map(String)],
    ),
  ].join("\n")}\n`;
}
