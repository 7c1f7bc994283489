/**
 * Client VPN, which moto lacks. It only describes resources that are given as Pulumi's inputs, and creates none, because
 * the provider waits minutes for each association. The elements are those of the EC2 API Reference.
 */
import type { PropertyMap, StateResource } from "../../../model/state";
import type { AwsCall, Reply } from "../drills/moto";

type Resource = Pick<StateResource, "type" | "id" | "inputs">;

function renderXml(value: unknown): string {
  if (Array.isArray(value)) return value.map((item) => renderXml({ item })).join("");
  if (typeof value !== "object" || value === null) return String(value);
  const entries = Object.entries(value).filter(([, child]) => child !== undefined);
  return entries.map(([name, child]) => `<${name}>${renderXml(child)}</${name}>`).join("");
}

function describeEndpoint({ id, inputs = {} }: Resource): object {
  const { authenticationOptions, connectionLogOptions, dnsServers, securityGroupIds, tags, ...sameNames } = inputs;
  const { enabled, cloudwatchLogGroup, cloudwatchLogStream } = connectionLogOptions as PropertyMap;
  return {
    ...sameNames,
    clientVpnEndpointId: id,
    status: { code: "available" },
    authenticationOptions: (authenticationOptions as readonly PropertyMap[]).map((option) => {
      const { type, rootCertificateChainArn: clientRootCertificateChain, samlProviderArn } = option;
      return samlProviderArn === undefined
        ? { type, mutualAuthentication: { clientRootCertificateChain } }
        : { type, federatedAuthentication: { samlProviderArn } };
    }),
    connectionLogOptions: {
      Enabled: enabled,
      CloudwatchLogGroup: cloudwatchLogGroup,
      CloudwatchLogStream: cloudwatchLogStream,
    },
    dnsServer: dnsServers,
    securityGroupIdSet: securityGroupIds,
    tagSet: Object.entries(tags ?? {}).map(([key, value]) => ({ key, value })),
  };
}

function describeAssociation({ id, inputs: { clientVpnEndpointId, subnetId } = {} }: Resource): object {
  return { associationId: id, clientVpnEndpointId, targetNetworkId: subnetId, status: { code: "associated" } };
}

function describeRule({ inputs = {} }: Resource): object {
  const { clientVpnEndpointId, description, accessGroupId, authorizeAllGroups = false, targetNetworkCidr } = inputs;
  return {
    clientVpnEndpointId,
    description,
    groupId: accessGroupId,
    accessAll: authorizeAllGroups,
    destinationCidr: targetNetworkCidr,
    status: { code: "active" },
  };
}

/** Answers a call that names the resource by each of its identifiers, and leaves any other call to moto. */
export function describeClientVpnResource({ action, body }: AwsCall, resource: Resource): Reply | undefined {
  const asked = [...new URLSearchParams(String(body)).values()];
  const { clientVpnEndpointId, targetNetworkCidr } = resource.inputs ?? {};
  const reply = (list: string, describe: (resource: Resource) => object, names: readonly unknown[]): Reply => {
    const items = names.every((name) => asked.includes(String(name))) ? [describe(resource)] : [];
    return { text: renderXml({ Response: { [list]: items } }) };
  };
  switch (action) {
    case "ec2:DescribeClientVpnEndpoints":
      return reply("clientVpnEndpoint", describeEndpoint, [resource.id]);
    case "ec2:DescribeClientVpnTargetNetworks":
      return reply("clientVpnTargetNetworks", describeAssociation, [clientVpnEndpointId, resource.id]);
    case "ec2:DescribeClientVpnAuthorizationRules":
      return reply("authorizationRule", describeRule, [clientVpnEndpointId, targetNetworkCidr]);
    default:
      return undefined;
  }
}
