/** Security groups from the port matrix: one rule resource per flow, peer and direction. */
import type { StackConfig } from "../../config/schema/schema";
import { physicalName } from "../names";
import { cidrKey } from "./cidr";
import { type DestinationPeer, planDestinations } from "./destinations";
import { ANY_CIDR } from "./network";
import { activeRoles, externalCidrs, isDestination, isRole } from "./peers";
import type { Flow, Role } from "./ports";

/** Whose security group it is: a role's, or that of a destination in the VPC. */
export type GroupRole = Role | DestinationPeer;

export type RulePeer =
  | { readonly kind: "security-group"; readonly role: GroupRole }
  | { readonly kind: "cidr"; readonly cidr: string }
  | { readonly kind: "prefix-list"; readonly service: "s3" }
  | { readonly kind: "client-list"; readonly id: string };

export interface SecurityGroupRulePlan {
  /** Stable within its group and direction; part of logical names. */
  readonly key: string;
  readonly direction: "ingress" | "egress";
  readonly flowId: string;
  readonly protocol: "tcp" | "udp";
  readonly fromPort: number;
  readonly toPort: number;
  readonly peer: RulePeer;
  readonly description: string;
}

export interface SecurityGroupPlan {
  readonly role: GroupRole;
  readonly name: string;
  readonly description: string;
  readonly rules: readonly SecurityGroupRulePlan[];
}

/** A group's description can't be changed: AWS would replace the group, and every rule that refers to it. */
const DESCRIPTIONS: Readonly<Record<Role, string>> = {
  admin: "Administrators inside the VPC: SSM bastion and Client VPN associations",
  "api-load-balancer": "Internal load balancer of the Kubernetes API",
  "api-public-load-balancer": "Internet-facing load balancer of the Kubernetes API",
  "web-load-balancer": "Internal load balancer of applications",
  "web-public-load-balancer": "Internet-facing load balancer of applications",
  "control-plane": "Talos control planes",
  worker: "Talos workers",
  "management-function": "Functions that configure, back up and watch the cluster",
  endpoint: "Interface endpoints of AWS services",
};

/** A role as part of logical and physical names. */
export function toGroupKey(role: GroupRole): string {
  return role.replace(":", "-");
}

export function planSecurityGroups(config: StackConfig, flows: readonly Flow[]): readonly SecurityGroupPlan[] {
  const groups = [
    ...activeRoles(config).map((role) => ({ role, description: DESCRIPTIONS[role] })),
    ...planDestinations(config)
      .filter(({ segment }) => segment !== undefined)
      .map(({ name }) => ({ role: `destination:${name}` as const, description: `Destination ${name} of pods` })),
  ];
  return groups.map(({ role, description }) => ({
    role,
    name: physicalName(config, toGroupKey(role)),
    description,
    rules: distinct([
      ...flows.filter(({ to }) => to === role).flatMap((flow) => rulesOf(config, "ingress", flow, flow.from)),
      ...flows.filter(({ from }) => from === role).flatMap((flow) => rulesOf(config, "egress", flow, flow.to)),
      ...flows.filter(({ to }) => to === role && isDestination(to)).flatMap((flow) => planMemberRules(role, flow)),
    ]),
  }));
}

/** Lets an RDS proxy reach its database, and a load balancer its targets, if both have the destination's group. */
function planMemberRules(role: GroupRole, { id, protocol, fromPort, toPort }: Flow): readonly SecurityGroupRulePlan[] {
  return (["ingress", "egress"] as const).map((direction) => ({
    key: `members-${protocol}-${fromPort}`,
    direction,
    flowId: id,
    protocol,
    fromPort,
    toPort,
    peer: { kind: "security-group", role },
    description: "Resources of this destination connect to each other",
  }));
}

function rulesOf(
  config: StackConfig,
  direction: "ingress" | "egress",
  flow: Flow,
  peer: Flow["to"],
): readonly SecurityGroupRulePlan[] {
  const { id: flowId, protocol, fromPort, toPort, reason: description } = flow;
  const rule = { key: flowId, direction, flowId, protocol, fromPort, toPort, description };
  if (isRole(peer) || (isDestination(peer) && flow.destination?.segment !== undefined)) {
    return [{ ...rule, peer: { kind: "security-group", role: peer } }];
  }
  if (isDestination(peer) || flow.destination !== undefined) {
    // Without the destination's name: after a rename, Pulumi would create the same rule again before it deletes the old
    // one, and AWS refuses duplicates.
    return (peer === "internet" ? [ANY_CIDR] : (flow.destination?.cidrs ?? [])).map((cidr) => ({
      ...rule,
      key: `${protocol}-${fromPort}-${cidrKey(cidr)}`,
      peer: { kind: "cidr", cidr },
    }));
  }
  if (peer === "s3") return [{ ...rule, peer: { kind: "prefix-list", service: "s3" } }];
  const id = config.applications.allowList?.prefixListId;
  if (id !== undefined && flow.to === "web-public-load-balancer") {
    const description = "Networks of the prefix list reach applications";
    return [{ ...rule, key: `${flowId}-${id}`, description, peer: { kind: "client-list", id } }];
  }
  return externalCidrs(config, peer).map((cidr) => ({
    ...rule,
    // The internet is always the same block, so its key needs no address.
    key: peer === "internet" ? flowId : `${flowId}-${cidrKey(cidr)}`,
    peer: { kind: "cidr", cidr },
  }));
}

/**
 * AWS refuses a second rule with the same direction, protocol, ports and peer. Two flows can be that similar, for
 * example if a collector listens on 443.
 */
function distinct(rules: readonly SecurityGroupRulePlan[]): readonly SecurityGroupRulePlan[] {
  const seen = new Set<string>();
  return rules.filter(({ direction, protocol, fromPort, toPort, peer }) => {
    const identity = JSON.stringify([direction, protocol, fromPort, toPort, peer]);
    return !seen.has(identity) && seen.add(identity);
  });
}
