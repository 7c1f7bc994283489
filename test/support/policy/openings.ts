/** Writes a security group rule in each form that the AWS provider offers. */
import type { UntypedStateResource } from "../../../cli/evaluate/state-view";
import { createResource, type FixtureProperties, toResourceId } from "./fixture";

export interface SecurityGroupOpening {
  readonly protocol?: string | number;
  readonly from?: number | string;
  readonly to?: number | string;
  readonly peer:
    | { readonly cidr: string }
    | { readonly ipv6: string }
    | { readonly prefixList: string }
    /** The ID of a security group. */
    | { readonly group: string }
    | "self";
}

export const SECURITY_GROUP_TOKEN = "aws:ec2/securityGroup:SecurityGroup";
export const DEFAULT_SECURITY_GROUP_TOKEN = "aws:ec2/defaultSecurityGroup:DefaultSecurityGroup";
export const SECURITY_GROUP_RULE_TOKEN = "aws:ec2/securityGroupRule:SecurityGroupRule";
export const INGRESS_RULE_TOKEN = "aws:vpc/securityGroupIngressRule:SecurityGroupIngressRule";
export const EGRESS_RULE_TOKEN = "aws:vpc/securityGroupEgressRule:SecurityGroupEgressRule";

export function createSecurityGroupResource(
  role: string | undefined,
  inputs: FixtureProperties = {},
): UntypedStateResource {
  const tags = role === undefined ? {} : { tags: { "palisade:role": role } };
  return createResource(SECURITY_GROUP_TOKEN, role ?? "no-role", { ...tags, ...inputs });
}

const ports = ({ from, to }: SecurityGroupOpening): FixtureProperties => ({
  ...(from === undefined ? {} : { fromPort: from }),
  ...(to === undefined ? {} : { toPort: to }),
});

export interface OpeningVariant {
  readonly spelling: string;
  /** The security group, and the rule's resource unless the rule is inline. */
  readonly resources: readonly UntypedStateResource[];
  /** The name of the resource that a finding is about. */
  readonly at: string;
}

/** Returns the three forms of an opening in the security group of a role. */
export function listOpeningVariants(
  role: string,
  opening: SecurityGroupOpening,
  direction: "ingress" | "egress" = "ingress",
): readonly OpeningVariant[] {
  const own = createSecurityGroupResource(role);
  const securityGroupId = toResourceId(role);
  const protocol = opening.protocol ?? "tcp";
  return [
    {
      spelling: "inline",
      resources: [
        createSecurityGroupResource(role, {
          [direction]: [{ protocol, ...ports(opening), ...inlinePeer(opening.peer) }],
        }),
      ],
      at: role,
    },
    {
      spelling: "SecurityGroupRule",
      resources: [
        own,
        createResource(SECURITY_GROUP_RULE_TOKEN, "rule", {
          type: direction,
          securityGroupId,
          protocol,
          ...ports(opening),
          ...separatePeer(opening.peer),
        }),
      ],
      at: "rule",
    },
    {
      spelling: direction === "ingress" ? "vpc.SecurityGroupIngressRule" : "vpc.SecurityGroupEgressRule",
      resources: [
        own,
        createResource(direction === "ingress" ? INGRESS_RULE_TOKEN : EGRESS_RULE_TOKEN, "rule", {
          securityGroupId,
          ipProtocol: protocol,
          ...ports(opening),
          ...vpcPeer(opening.peer, securityGroupId),
        }),
      ],
      at: "rule",
    },
  ];
}

function inlinePeer(peer: SecurityGroupOpening["peer"]): FixtureProperties {
  if (peer === "self") return { self: true };
  if ("cidr" in peer) return { cidrBlocks: [peer.cidr] };
  if ("ipv6" in peer) return { ipv6CidrBlocks: [peer.ipv6] };
  return "prefixList" in peer ? { prefixListIds: [peer.prefixList] } : { securityGroups: [peer.group] };
}

function separatePeer(peer: SecurityGroupOpening["peer"]): FixtureProperties {
  return peer !== "self" && "group" in peer ? { sourceSecurityGroupId: peer.group } : inlinePeer(peer);
}

function vpcPeer(peer: SecurityGroupOpening["peer"], own: string): FixtureProperties {
  if (peer === "self") return { referencedSecurityGroupId: own };
  if ("cidr" in peer) return { cidrIpv4: peer.cidr };
  if ("ipv6" in peer) return { cidrIpv6: peer.ipv6 };
  return "prefixList" in peer ? { prefixListId: peer.prefixList } : { referencedSecurityGroupId: peer.group };
}
