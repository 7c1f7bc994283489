/**
 * Finds the network interfaces of the resources in a VPC, and the part of the cluster that each belongs to. Also checks
 * that those parts are kept apart, and that instances are private.
 */

import { type Check, fail, inconclusive, type Judgement, judged, must, PASS, stackRule } from "../rule";
import {
  CLIENT_VPN,
  FUNCTION,
  INSTANCE,
  LAUNCH_TEMPLATE,
  LOAD_BALANCER,
  NETWORK_INTERFACE,
  SCALING_GROUP,
  SECURITY_GROUP_TYPES,
  SUBNET,
  VPC_ENDPOINT,
  VPN_ASSOCIATION,
} from "../stack/aws-types";
import { rolesByConfig } from "../stack/cluster";
import { isInTier } from "../stack/existing-vpc";
import {
  eachOf,
  oncePerStack,
  type Path,
  push,
  type Reference,
  type ResourceView,
  type StackView,
  tagOf,
} from "../stack/stack";
import { anyOf, at, elements, flag, isHidden, type Known, listOf, UNKNOWN, type Value } from "../stack/value";
import { addressBlock, type Block, blocksIn } from "./block";
import { routesOf } from "./routes";
import { roleOf } from "./security-group-rules";

const ATTACHMENT = "aws:ec2/networkInterfaceAttachment:NetworkInterfaceAttachment";
/**
 * The resource types that assign an Elastic IP address, with their properties that name the instance or network
 * interface.
 */
const ELASTIC = [
  { type: "aws:ec2/eip:Eip", instance: "instance", networkInterface: "networkInterface" },
  { type: "aws:ec2/eipAssociation:EipAssociation", instance: "instanceId", networkInterface: "networkInterfaceId" },
] as const;

/**
 * The kind of resource behind a network interface. A "caller", such as a Lambda function, only opens connections. An
 * "endpoint", such as a VPC endpoint or a database, only accepts them.
 */
export type InterfaceKind = "node" | "caller" | "balancer" | "endpoint" | "vpn-clients";

/** The network interfaces of one resource, such as an instance, an Auto Scaling group or a load balancer. */
export interface Interfaces {
  readonly kind: InterfaceKind;
  /**
   * The network interface or the resource that creates it, followed by the instance or Auto Scaling group that it is
   * part of, if any.
   */
  readonly resources: readonly ResourceView[];
  readonly subnets: Reference;
  /**
   * The interfaces' security groups. Undefined for a Network Load Balancer that was created without any, which lets all
   * traffic through.
   */
  readonly groups: Reference | undefined;
  /** The interfaces' fixed IP addresses. If the list is empty, they may have any address of their subnet. */
  readonly addresses: readonly Block[];
  /** Whether the interface has a public IP address, so that the internet can reach it if a route exists. */
  readonly publicAddress: Known<boolean>;
  /** True if the resource may have several network interfaces, which can connect to each other. */
  readonly several: boolean;
}

const FIXED = { addresses: [], publicAddress: false, several: false } as const;

/**
 * Returns the network interfaces in a stack: standalone ones, and those of instances, Auto Scaling groups, Lambda
 * functions, load balancers, VPC endpoints and Client VPN endpoints.
 */
export const interfacesOf = oncePerStack((stack): readonly Interfaces[] => [
  ...stack.ofType(NETWORK_INTERFACE).map((one) => ownInterface(stack, one)),
  ...stack.ofType(INSTANCE).flatMap((one) => instanceInterface(stack, one)),
  ...stack.ofType(SCALING_GROUP).flatMap((one) => scaledInterfaces(stack, one)),
  ...stack.ofType(FUNCTION).flatMap((one) => functionInterface(stack, one)),
  ...stack.ofType(LOAD_BALANCER).map((one) => balancerInterface(stack, one)),
  ...stack.ofType(VPC_ENDPOINT).flatMap((one) => endpointInterface(stack, one)),
  ...stack.ofType(CLIENT_VPN).flatMap((one) => vpnInterface(stack, one)),
]);

/** Returns the resources of the given types that any of several properties refers to. */
function refer(stack: StackView, from: ResourceView, types: readonly string[], ...paths: readonly Path[]): Reference {
  return joined(paths.map((path) => stack.refer(from, path, ...types)));
}

function joined(references: readonly Reference[]): Reference {
  return {
    resources: [...new Set(references.flatMap(({ resources }) => resources))],
    external: references.some(({ external }) => external),
    externalIds: references.flatMap(({ externalIds }) => externalIds),
    unknown: references.some(({ unknown }) => unknown),
  };
}

/** Returns the network interface resources that an instance names, or that are attached to it separately. */
function interfacesOfInstance(stack: StackView, instance: ResourceView): readonly ResourceView[] {
  const named = [["primaryNetworkInterface"], ...eachOf(instance, "networkInterfaces")];
  const paths = named.map((path) => [...path, "networkInterfaceId"]);
  const attachments = stack.referrers(instance, ATTACHMENT, "instanceId").resources;
  const found = [
    ...refer(stack, instance, [NETWORK_INTERFACE], ...paths).resources,
    ...attachments.flatMap((one) => stack.refer(one, ["networkInterfaceId"], NETWORK_INTERFACE).resources),
    ...stack.referrers(instance, NETWORK_INTERFACE, "attachments", 0, "instance").resources,
  ];
  return [...new Set(found)];
}

/** Maps each attached network interface resource to its instance. */
const holders = oncePerStack(
  (stack) =>
    new Map(
      stack.ofType(INSTANCE).flatMap((instance) => interfacesOfInstance(stack, instance).map((one) => [one, instance])),
    ),
);

function ownInterface(stack: StackView, one: ResourceView): Interfaces {
  const holder = holders(stack).get(one);
  const resources = [one, ...(holder === undefined ? [] : [holder])];
  const subnets = refer(stack, one, [SUBNET], ["subnetId"]);
  return {
    kind: "node",
    resources,
    subnets,
    groups: refer(stack, one, SECURITY_GROUP_TYPES, ["securityGroups"]),
    addresses: addressesAt(one.props, "privateIp", "privateIps"),
    // A standalone network interface gets no public address at launch, unless its instance asks for one.
    publicAddress: anyOf([
      ...resources.map((target) => hasElasticAddress(stack, target)),
      isPublicAtLaunch(at(holder?.props, "associatePublicIpAddress") ?? false, subnets),
    ]),
    several: false,
  };
}

/** Returns the network interface that EC2 creates for an instance, unless the instance names its own interfaces. */
function instanceInterface(stack: StackView, instance: ResourceView): readonly Interfaces[] {
  const { props } = instance;
  const listed = elements(at(props, "networkInterfaces"));
  // An instance that names its network interfaces is skipped, because those are listed as resources of their own.
  if (at(props, "primaryNetworkInterface") !== undefined || (!isHidden(listed) && listed.length > 0)) return [];
  const subnets = refer(stack, instance, [SUBNET], ["subnetId"]);
  const groups = refer(stack, instance, SECURITY_GROUP_TYPES, ["vpcSecurityGroupIds"], ["securityGroups"]);
  const launched = isPublicAtLaunch(at(props, "associatePublicIpAddress"), subnets);
  return [
    {
      kind: "node",
      resources: [instance],
      subnets,
      // An instance with a launch template may get more security groups from it, so its groups are not fully known.
      groups: at(props, "launchTemplate") === undefined ? groups : { ...groups, unknown: true },
      addresses: addressesAt(props, "privateIp", "secondaryPrivateIps"),
      publicAddress: anyOf([hasElasticAddress(stack, instance), launched]),
      several: false,
    },
  ];
}

/**
 * Returns the property paths at which an Auto Scaling group names a launch template, including mixed instances
 * overrides.
 */
export function templatePaths({ props }: ResourceView): readonly Path[] {
  const mixed = ["mixedInstancesPolicy", "launchTemplate"];
  const overrides = elements(at(props, ...mixed, "overrides"));
  const inner = isHidden(overrides) ? [] : overrides.map((_, index) => [...mixed, "overrides", index]);
  return [
    ["launchTemplate"],
    ...[mixed, ...inner].map((path): Path => [...path, "launchTemplateSpecification"]),
  ].filter((path) => at(props, ...path) !== undefined);
}

function templatesOf(stack: StackView, group: ResourceView): readonly ResourceView[] {
  const names = ["id", "name", "launchTemplateId", "launchTemplateName"];
  const paths = templatePaths(group).flatMap((path) => names.map((name) => [...path, name]));
  return refer(stack, group, [LAUNCH_TEMPLATE], ...paths).resources;
}

function scaledInterfaces(stack: StackView, group: ResourceView): readonly Interfaces[] {
  const subnets = refer(stack, group, [SUBNET], ["vpcZoneIdentifiers"]);
  const templates = templatesOf(stack, group);
  if (templates.length === 0) {
    // Without a launch template in the stack, the instances' security groups and public addresses are not known.
    const groups = { resources: [], external: false, externalIds: [], unknown: true };
    return [
      { kind: "node", resources: [group], subnets, groups, addresses: [], publicAddress: UNKNOWN, several: true },
    ];
  }
  return templates.flatMap((template) => {
    const listed = elements(at(template.props, "networkInterfaces"));
    const places: readonly Path[] =
      isHidden(listed) || listed.length === 0 ? [[]] : listed.map((_, index) => ["networkInterfaces", index]);
    return places.map((path): Interfaces => {
      const keys = ["securityGroups", "vpcSecurityGroupIds"].map((key) => [...path, key]);
      const groups = refer(stack, template, SECURITY_GROUP_TYPES, ...keys);
      const launched = at(template.props, ...path, "associatePublicIpAddress");
      return {
        kind: "node",
        resources: [template, group],
        subnets,
        groups: isHidden(listed) ? { ...groups, unknown: true } : groups,
        addresses: [],
        publicAddress: isPublicAtLaunch(launched, subnets),
        several: true,
      };
    });
  });
}

function functionInterface(stack: StackView, one: ResourceView): readonly Interfaces[] {
  if (at(one.props, "vpcConfig", "subnetIds") === undefined) return [];
  const subnets = refer(stack, one, [SUBNET], ["vpcConfig", "subnetIds"]);
  const groups = refer(stack, one, SECURITY_GROUP_TYPES, ["vpcConfig", "securityGroupIds"]);
  return [{ ...FIXED, kind: "caller", resources: [one], subnets, groups, several: true }];
}

function balancerInterface(stack: StackView, one: ResourceView): Interfaces {
  const mapped = eachOf(one, "subnetMappings").map((path) => [...path, "subnetId"]);
  const isUnguarded = at(one.props, "loadBalancerType") === "network" && eachOf(one, "securityGroups").length === 0;
  const internal = flag(one.props["internal"]);
  return {
    ...FIXED,
    kind: "balancer",
    resources: [one],
    subnets: refer(stack, one, [SUBNET], ["subnets"], ...mapped),
    groups: isUnguarded ? undefined : refer(stack, one, SECURITY_GROUP_TYPES, ["securityGroups"]),
    publicAddress: isHidden(internal) ? UNKNOWN : internal !== true,
  };
}

function endpointInterface(stack: StackView, one: ResourceView): readonly Interfaces[] {
  if (at(one.props, "vpcEndpointType") !== "Interface") return [];
  const subnets = refer(stack, one, [SUBNET], ["subnetIds"]);
  const groups = refer(stack, one, SECURITY_GROUP_TYPES, ["securityGroupIds"]);
  return [{ ...FIXED, kind: "endpoint", resources: [one], subnets, groups }];
}

/**
 * Returns the network interfaces of a Client VPN endpoint. Clients' addresses are translated to addresses of the
 * associated subnets, so security groups and network ACLs treat the clients as interfaces there.
 */
function vpnInterface(stack: StackView, one: ResourceView): readonly Interfaces[] {
  const associations = stack.referrers(one, VPN_ASSOCIATION, "clientVpnEndpointId").resources;
  if (associations.length === 0) return [];
  const subnets = joined(associations.map((association) => refer(stack, association, [SUBNET], ["subnetId"])));
  const groups = refer(stack, one, SECURITY_GROUP_TYPES, ["securityGroupIds"]);
  return [{ ...FIXED, kind: "vpn-clients", resources: [one], subnets, groups, several: true }];
}

function hasElasticAddress(stack: StackView, target: ResourceView): Known<boolean> {
  return anyOf(
    ELASTIC.map((one) => {
      const property = target.type === INSTANCE ? one.instance : one.networkInterface;
      const { resources, unknown } = stack.referrers(target, one.type, property);
      return resources.length > 0 || (unknown ? UNKNOWN : false);
    }),
  );
}

/**
 * Returns whether an instance gets a public IP address at launch. Its `associatePublicIpAddress` decides if it is set,
 * and otherwise the `mapPublicIpOnLaunch` of its subnets.
 */
function isPublicAtLaunch(own: Value | undefined, { resources, external, unknown }: Reference): Known<boolean> {
  const said = flag(own);
  if (isHidden(said)) return UNKNOWN;
  if (said !== undefined) return said;
  const given = resources.map(({ props }) => flag(props["mapPublicIpOnLaunch"]));
  return anyOf([
    ...given.map((value) => (isHidden(value) ? UNKNOWN : value === true)),
    (external || unknown) && UNKNOWN,
  ]);
}

/** Returns the IP addresses in the given properties as single-address blocks, or none if any of them is not known. */
function addressesAt(props: Value, ...keys: readonly string[]): readonly Block[] {
  const texts = keys.flatMap((key) => listOf(at(props, key)));
  return blocksIn(texts, addressBlock) ?? [];
}

/** A part of the cluster that needs its own subnets and security group. The values appear in messages. */
export type Part = "control plane nodes" | "workers" | "administration" | "load balancers";

/** The part of the cluster for each value of the `palisade:role` tag. */
const PARTS: Readonly<Record<string, Part>> = {
  "control-plane": "control plane nodes",
  worker: "workers",
  admin: "administration",
  bastion: "administration",
  "management-function": "administration",
};
/** The role that a security group without a `palisade:role` tag gets from the part of the cluster that uses it. */
const ROLES: Readonly<Record<Part, string>> = {
  "control plane nodes": "control-plane",
  workers: "worker",
  administration: "admin",
  "load balancers": "api-load-balancer",
};

/** Matches the names that users commonly give to a bastion host. Palisade's own bastion also has a role tag. */
const BASTION = /bastion|jump[-_ ]?(?:host|box|server)/i;

/**
 * Returns whether a resource is an instance whose name, `Name` tag or `palisade:role` tag marks it as a bastion host.
 */
export function isBastion({ type, name, props }: ResourceView): boolean {
  const texts = [name, at(props, "tags", "palisade:role"), at(props, "tags", "Name")];
  return type === INSTANCE && texts.some((text) => typeof text === "string" && BASTION.test(text));
}

/** The network interfaces of one resource, with the part of the cluster that it belongs to. */
export interface PartInterfaces extends Interfaces {
  readonly part: Part;
}

/** Returns the network interfaces of control plane nodes, workers, administration and load balancers. */
export const partInterfaces = oncePerStack((stack): readonly PartInterfaces[] =>
  interfacesOf(stack).flatMap((one) => {
    const part = partOf(stack, one);
    return part === undefined ? [] : [{ ...one, part }];
  }),
);

/**
 * Returns the part of the cluster that network interfaces belong to, or undefined if they belong to none. An instance
 * is identified by its role tag, else by its machine configuration, else by its name.
 */
function partOf(stack: StackView, { kind, resources }: Interfaces): Part | undefined {
  if (kind === "balancer") return "load balancers";
  if (kind === "vpn-clients") return "administration";
  if (kind !== "node") return undefined;
  const roles = resources.map((one) => tagOf(one, "palisade:role")).filter((role) => typeof role === "string");
  const role = roles[0] ?? resources.flatMap(({ urn }) => rolesByConfig(stack).get(urn) ?? [])[0];
  if (role !== undefined) return PARTS[role];
  return resources.some(isBastion) ? "administration" : undefined;
}

/** Maps each security group to the parts of the cluster that use it. */
const partsByGroup = oncePerStack((stack) => {
  const parts = new Map<ResourceView, Set<Part>>();
  for (const { part, groups } of partInterfaces(stack))
    for (const group of groups?.resources ?? []) parts.set(group, (parts.get(group) ?? new Set()).add(part));
  return parts;
});

/**
 * Returns the role of a security group, such as "worker": its `palisade:role` tag, or else the role of the part of the
 * cluster that uses it. Returns undefined for an untagged group that no part or several parts use.
 */
export function groupRole(stack: StackView, group: ResourceView | undefined): string | undefined {
  const [only, ...others] = (group && partsByGroup(stack).get(group)) ?? [];
  return roleOf(group) ?? (only === undefined || others.length > 0 ? undefined : ROLES[only]);
}

/**
 * Returns whether a security group belongs to workers, by use or by its role tag, so that its members are not only
 * control plane nodes.
 */
export function hasWorkers(stack: StackView, group: ResourceView): boolean {
  return partsByGroup(stack).get(group)?.has("workers") === true || roleOf(group) === "worker";
}

export const segments = stackRule({
  id: "INF-02",
  name: "parts-of-a-cluster-must-be-apart",
  since: "0.2.0",
  statement: "Control plane nodes, workers, administration and load balancers share no subnet and no security group",
  severity: "high",
  references: ["NSA Kubernetes Hardening Guide: network separation"],
  remediation: "Give each of them its own subnets and security group.",
  judge: (stack) => {
    const parts = partInterfaces(stack);
    if (!parts.some(({ part }) => part === "control plane nodes" || part === "workers")) return [];
    return [
      ...shared(parts, "subnet", listUnsharedSubnets),
      ...shared(parts, "security group", ({ groups }) => groups),
      ...parts.flatMap(({ resources, subnets, groups }) => [
        ...unseen(resources, "subnets", subnets),
        ...unseen(resources, "security groups", groups),
      ]),
    ];
  },
});

/**
 * Returns the subnets that a part of the cluster must have to itself. Load balancers may share an existing subnet that
 * is declared for both the management and the endpoints tier, because they belong there.
 */
function listUnsharedSubnets({ part, subnets }: PartInterfaces): Reference {
  if (part !== "load balancers") return subnets;
  const isBoth = (subnet: ResourceView) => isInTier(subnet, "management") && isInTier(subnet, "endpoints");
  return { ...subnets, resources: subnets.resources.filter((subnet) => !isBoth(subnet)) };
}

/**
 * Checks that no subnet, or no security group, is used by two parts of the cluster. A finding is reported on the subnet
 * or group, or on the first resource that uses it if it is not in the stack.
 */
function shared(
  parts: readonly PartInterfaces[],
  what: string,
  referenceOf: (one: PartInterfaces) => Reference | undefined,
): readonly Judgement[] {
  const users = new Map<string, PartInterfaces[]>();
  for (const one of parts) {
    const { resources = [], externalIds = [] } = referenceOf(one) ?? {};
    for (const id of [...resources.map(({ urn }) => urn), ...externalIds]) push(users, id, one);
  }
  return [...users].flatMap(([id, own]) => {
    const names = [...new Set(own.map(({ part }) => part))].sort();
    const isOurs = id.startsWith("urn:");
    const text = isOurs ? "is" : `has a ${what} from outside the stack that is`;
    const urn = isOurs ? id : (own[0]?.resources[0]?.urn ?? id);
    return judged(urn, [must(names.length < 2, `${text} shared by ${names.join(" and ")}`)]);
  });
}

/** Returns an undecided result for a resource whose subnets or security groups are not known. */
function unseen([first]: readonly ResourceView[], what: string, reference: Reference | undefined) {
  if (first === undefined || reference?.unknown !== true) return [];
  return judged(first.urn, [inconclusive(`its ${what} are not known`)]);
}

export const privateNodes = stackRule({
  id: "INF-01",
  name: "nodes-must-be-in-private-subnets",
  since: "0.2.0",
  statement: "Instances are in private subnets only, and nothing gives them a public address",
  severity: "critical",
  references: ["AWS FSBP EC2.9", "AWS FSBP EC2.15", "AWS FSBP EC2.25", "AWS FSBP AutoScaling.5"],
  remediation:
    "Use subnets without a route to an internet gateway and without mapPublicIpOnLaunch, set associatePublicIpAddress: false, and give no instance an elastic address.",
  judge: (stack) =>
    interfacesOf(stack).flatMap(({ resources, subnets, publicAddress }) => {
      const node = resources.findLast(({ type }) => type === INSTANCE || type === SCALING_GROUP);
      if (node === undefined) return [];
      const isPrivate = publicAddress === UNKNOWN ? UNKNOWN : !publicAddress;
      return judged(node.urn, [must(isPrivate, "must not have a public address"), ...checkSubnets(stack, subnets)]);
    }),
});

/** Checks that none of an instance's subnets has a route to an internet gateway. */
function checkSubnets(stack: StackView, { resources, external, unknown }: Reference): readonly Check[] {
  if (external || unknown) return [inconclusive("is in a subnet that is not in the stack or not known")];
  if (resources.length === 0) return [inconclusive("names no subnet, so AWS chooses one, which may be public")];
  return resources.map((subnet) => {
    const toInternet = routesOf(stack).leadsToInternet(subnet);
    if (toInternet === undefined) return inconclusive(`the stack does not show the routes of subnet ${subnet.name}`);
    return toInternet ? fail(`subnet ${subnet.name} has a route to an internet gateway`) : PASS;
  });
}
