/** Changes a state as a refresh does, in the form that test/e2e/providers/additions.providers.ts gets. */
import type { UntypedStateResource } from "../../../cli/evaluate/state-view";
import type { FixtureProperties } from "./fixture";

/**
 * Copies each separately declared rule, route and policy into the outputs of its security group, network ACL, route
 * table or role.
 */
export function copyMembersIntoOutputs(resources: readonly UntypedStateResource[]): readonly UntypedStateResource[] {
  return resources.map((resource) => {
    const list = (type: string, key: string, id: unknown = resource.id): readonly FixtureProperties[] =>
      resources
        .filter((one) => one.type.endsWith(`:${type}`) && one.inputs[key] === id)
        .map(({ inputs, outputs }) => ({ ...inputs, ...outputs }));
    const listRules = (type: string): readonly FixtureProperties[] =>
      list(type, "securityGroupId").map(
        ({ ipProtocol, fromPort, toPort, description, cidrIpv4, prefixListId, referencedSecurityGroupId: peer }) => ({
          protocol: ipProtocol,
          fromPort,
          toPort,
          description,
          cidrBlocks: [cidrIpv4 ?? []].flat(),
          prefixListIds: [prefixListId ?? []].flat(),
          securityGroups: peer && peer !== resource.id ? [peer] : [],
          self: peer === resource.id,
        }),
      );
    const listEntries = (isEgress: boolean): readonly FixtureProperties[] =>
      list("NetworkAclRule", "networkAclId")
        .filter(({ egress }) => egress === isEgress)
        .map(({ ruleNumber, ruleAction, ...rest }) => ({ ...rest, ruleNo: ruleNumber, action: ruleAction }));
    const name = resource.inputs["name"];
    const copies = {
      SecurityGroup: { ingress: listRules("SecurityGroupIngressRule"), egress: listRules("SecurityGroupEgressRule") },
      NetworkAcl: { ingress: listEntries(false), egress: listEntries(true) },
      RouteTable: {
        routes: list("Route", "routeTableId").map(({ destinationCidrBlock, ...rest }) => ({
          ...rest,
          cidrBlock: destinationCidrBlock,
        })),
      },
      Role: {
        inlinePolicies: list("RolePolicy", "role", name),
        managedPolicyArns: list("RolePolicyAttachment", "role", name).map(({ policyArn }) => policyArn),
      },
    }[resource.type.replace(/^aws:.*:/, "")];
    // Entries that the resource declares inline are already among its outputs.
    return { ...resource, outputs: { ...copies, ...resource.outputs } };
  });
}
