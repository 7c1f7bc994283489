/** The rules and routes that the AWS provider copies into the outputs of their security group, network ACL or route table when it reads it. */
import type { PropertyMap, PropertyValue } from "../../../model/state";
import type { Cloud, CloudResource } from "./cloud";

export function readMemberCopies(cloud: Cloud, { type, id, outputs }: CloudResource): PropertyMap {
  const listMembers = (kind: string, reference: string): readonly PropertyMap[] =>
    cloud.resources
      .filter((one) => one.type.endsWith(`:${kind}`) && one.inputs[reference] === id)
      .map(({ inputs }) => inputs);
  if (type.endsWith(":SecurityGroup")) {
    const listRules = (kind: string, own: PropertyValue = []) => [
      ...(own as readonly PropertyValue[]),
      ...listMembers(kind, "securityGroupId").map((rule) => copyRule(rule, id)),
    ];
    return {
      ingress: listRules("SecurityGroupIngressRule", outputs["ingress"]),
      egress: listRules("SecurityGroupEgressRule", outputs["egress"]),
    };
  }
  if (type.endsWith(":NetworkAcl")) {
    const listEntries = (isEgress: boolean) =>
      listMembers("NetworkAclRule", "networkAclId")
        .filter(({ egress }) => (egress === true) === isEgress)
        .map(({ networkAclId: _, egress: __, ruleNumber = 0, ruleAction = "", ...rest }) => ({
          ...rest,
          ruleNo: ruleNumber,
          action: ruleAction,
        }));
    return { ingress: listEntries(false), egress: listEntries(true) };
  }
  if (!type.endsWith(":RouteTable")) return {};
  const routes = listMembers("Route", "routeTableId");
  return {
    routes: routes.map(({ routeTableId: _, destinationCidrBlock = "", ...rest }) => ({
      ...rest,
      cidrBlock: destinationCidrBlock,
    })),
  };
}

function copyRule(rule: PropertyMap, groupId: string): PropertyMap {
  const toList = (name: string) => (rule[name] === undefined ? [] : [rule[name]]);
  return {
    protocol: rule["ipProtocol"] ?? "-1",
    fromPort: rule["fromPort"] ?? 0,
    toPort: rule["toPort"] ?? 0,
    description: rule["description"] ?? "",
    cidrBlocks: toList("cidrIpv4"),
    prefixListIds: toList("prefixListId"),
    securityGroups: toList("referencedSecurityGroupId").filter((peer) => peer !== groupId),
    self: rule["referencedSecurityGroupId"] === groupId,
  };
}
