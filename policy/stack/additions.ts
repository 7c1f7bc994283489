/**
 * Finds rules, routes and IAM policies that were added outside Pulumi. These are resources of their own, so such an
 * addition changes only the outputs of its security group, network ACL, route table or role. A refresh doesn't report
 * that (pulumi/pulumi#16072).
 */
import { createHash } from "node:crypto";
import { DIRECTIONS } from "../kubernetes/network-policies";
import { eachRule, must } from "../rule";
import { ROLE, SECURITY_GROUP } from "./aws-types";
import { allOf, anyOf, at, isHidden, type Known, listOf, UNKNOWN, type Value } from "./value";

/** The values that identify a rule, route or IAM policy. */
type Entry = readonly Value[];

/** Describes how to list the entries of a security group, route table, network ACL or role. */
interface Container {
  /** Lists the entries that exist in AWS, from the container's outputs. */
  readonly list: (props: Value) => readonly Entry[];
  /**
   * The resource types that declare entries, each with the property that names the container and a function that lists
   * the entries.
   */
  readonly members: readonly (readonly [type: string, property: string, list: (props: Value) => readonly Entry[]])[];
}

const PROTOCOLS: Readonly<Record<string, string>> = { "-1": "all", 1: "icmp", 6: "tcp", 17: "udp", 58: "icmpv6" };
const PEERS = `cidrBlocks ipv6CidrBlocks prefixListIds securityGroups sourceSecurityGroupId
  cidrIpv4 cidrIpv6 prefixListId referencedSecurityGroupId`;
const DESTINATIONS = "cidrBlock ipv6CidrBlock destinationCidrBlock destinationIpv6CidrBlock destinationPrefixListId";

/**
 * Returns the non-empty values of the properties in `keys`, which are separated by white space. Lists are flattened.
 */
function pick(props: Value, keys: string): readonly Value[] {
  return keys.split(/\s+/).flatMap((key) => listOf(at(props, key)).filter((value) => value !== ""));
}

function isSameEntry(entry: Entry, other: Entry): Known<boolean> {
  return allOf(
    entry.map((value, index) => (isHidden(value) || isHidden(other[index]) ? UNKNOWN : value === other[index])),
  );
}

const listAs = (kind: string, keys: string) => (props: Value) => pick(props, keys).map((value): Entry => [kind, value]);

/**
 * Returns one entry for each peer of a security group rule, because the provider merges rules that differ only in their
 * peers.
 */
function listRules(direction: Value, rule: Value, group = at(rule, "securityGroupId")): readonly Entry[] {
  const given = String(pick(rule, "protocol ipProtocol")[0]).toLowerCase();
  const protocol = PROTOCOLS[given] ?? given;
  // Ports are compared only for TCP, UDP and ICMP. For other protocols they are 0, -1 or missing, depending on the
  // resource type.
  const ports: Entry = /^(?:tcp|udp|icmp|icmpv6)$/.test(protocol)
    ? [at(rule, "fromPort") ?? 0, at(rule, "toPort") ?? 0]
    : [];
  return [...pick(rule, PEERS), ...(at(rule, "self") === true ? listOf(group) : [])]
    .map((peer): Value => (typeof peer === "string" ? peer.replace(/^\d+\/(?=sg-)/, "") : peer))
    .map((peer) => [direction, "rule", protocol, ...ports, peer]);
}

/** The resource types that can get entries outside Pulumi, each with the functions that list its entries. */
export const CONTAINERS: Readonly<Record<string, Container>> = {
  [SECURITY_GROUP]: {
    list: (group) =>
      DIRECTIONS.flatMap((way) => pick(group, way).flatMap((one) => listRules(way, one, at(group, "id")))),
    members: [
      ["vpc/securityGroupIngressRule:SecurityGroupIngressRule", "securityGroupId", (one) => listRules("ingress", one)],
      ["vpc/securityGroupEgressRule:SecurityGroupEgressRule", "securityGroupId", (one) => listRules("egress", one)],
      ["ec2/securityGroupRule:SecurityGroupRule", "securityGroupId", (one) => listRules(at(one, "type") ?? "", one)],
    ],
  },
  // The provider's `routes` output leaves out local and propagated routes, and those of gateway endpoints.
  "aws:ec2/routeTable:RouteTable": {
    list: (table) => pick(table, "routes").flatMap(listAs("route to", DESTINATIONS)),
    members: [["ec2/route:Route", "routeTableId", listAs("route to", DESTINATIONS)]],
  },
  "aws:ec2/networkAcl:NetworkAcl": {
    list: (acl) => DIRECTIONS.flatMap((way) => pick(acl, way).flatMap(listAs(`${way} rule`, "ruleNo"))),
    members: [
      [
        "ec2/networkAclRule:NetworkAclRule",
        "networkAclId",
        (one) => listAs(at(one, "egress") === true ? "egress rule" : "ingress rule", "ruleNumber")(one),
      ],
    ],
  },
  [ROLE]: {
    list: (role) => [
      ...pick(role, "inlinePolicies").flatMap(listAs("inline policy", "name")),
      ...listAs("policy", "managedPolicyArns")(role),
    ],
    members: [
      ["iam/rolePolicy:RolePolicy", "role", listAs("inline policy", "name")],
      ["iam/rolePolicyAttachment:RolePolicyAttachment", "role", listAs("policy", "policyArn")],
      ["iam/policyAttachment:PolicyAttachment", "roles", listAs("policy", "policyArn")],
    ],
  },
};

/**
 * Reports rules, routes and IAM policies that exist in AWS but not in the stack. Only `gate --state` runs this policy.
 * In the pack it would reject an `up` that removes a rule, because the rule's group keeps the outputs of the last
 * refresh. Its messages may quote values, because these come from AWS and not from the program.
 */
export const additionsRule = eachRule({
  id: "INF-25",
  name: "resources-must-have-no-additions",
  since: "0.4.0",
  statement: "Palisade's security groups, route tables, network ACLs and roles have only what the stack declares",
  severity: "high",
  remediation: "Delete it in AWS, or import it: up leaves it in place. If it is already gone, run pulumi refresh.",
  types: Object.keys(CONTAINERS),
  check: (resource, stack) => {
    const container = CONTAINERS[resource.type];
    const isInPalisadeComponent = /(?:^|\$)palisade:/.test(resource.urn.split("::")[2] ?? "");
    if (container === undefined || !isInPalisadeComponent) return undefined;
    const declared = container.members.flatMap(([type, property, list]) =>
      stack.referrers(resource, `aws:${type}`, property).resources.flatMap(({ props }) => list(props)),
    );
    return container.list(resource.props).map((entry) => {
      const matches = (other: Entry) => isSameEntry(entry, other);
      const text = entry.map((value) => (isHidden(value) ? "[secret]" : value)).join(" ");
      const digest = `sha256:${createHash("sha256").update(text).digest("hex").slice(0, 32)}`;
      return { ...must(anyOf(declared.map(matches)), `${text} must be declared in the stack (${digest})`), digest };
    });
  },
});
