/**
 * Compares each entry of `network.destinations` in the stack file with the resources, such as databases, that use its
 * security group.
 */
import {
  findServicePort,
  listAllServices,
  listDestinationPeers,
  listServiceInterfaces,
  SUBNET_GROUP_TYPES,
} from "../reachability/managed-services";
import { fail, inconclusive, type Judgement, judged } from "../rule";
import type { PortMatrix } from "../stack/environment";
import { isInTier } from "../stack/existing-vpc";
import type { StackView } from "../stack/stack";
import { interfacesOf } from "./interfaces";

/**
 * Reports the managed services in the database subnets that have no security group of a declared destination, because
 * no pod can reach them.
 */
export function checkDatabaseSubnets(stack: StackView): readonly Judgement[] {
  const message =
    "is in the database subnets without a destination's security group; attach cluster.network.destinations[NAME].securityGroupId";
  return listAllServices(stack).flatMap(({ resources: [resource], subnets, groups }) => {
    const isInside = subnets.resources.some((subnet) => isInTier(subnet, "database"));
    if (resource === undefined || !isInside || listDestinationPeers(groups?.resources).length > 0) return [];
    return judged(resource.urn, [groups?.unknown ? inconclusive("its security groups are not known") : fail(message)]);
  });
}

/**
 * Reports database and cache subnet groups without subnets. AWS would reject them only during `up`, after the cluster
 * has been created.
 */
export function checkSubnetGroups(stack: StackView): readonly Judgement[] {
  const message =
    'has no subnets; databaseSubnetIds is empty until network.destinations has one with "subnets: database"';
  return stack
    .ofType(...SUBNET_GROUP_TYPES)
    .filter(({ props: { subnetIds } }) => Array.isArray(subnetIds) && subnetIds.length === 0)
    .flatMap(({ urn }) => judged(urn, [fail(message)]));
}

/**
 * Checks that the resources with a destination's security group are in its subnets and listen on its ports, and that it
 * declares no unused port. Network policies allow only those subnets and ports, so pods can't reach anything else.
 */
export function checkDestinations(stack: StackView, { destinations = [], segments }: PortMatrix): readonly Judgement[] {
  const interfaces = [...interfacesOf(stack), ...listServiceInterfaces(stack)];
  return destinations.flatMap(({ name, peer, protocol, ports }, index) => {
    const key = `network.destinations[${index}]`;
    const segment = segments.get(peer);
    const members = interfaces.flatMap(({ resources: [resource], groups, subnets }) => {
      const peers = listDestinationPeers(groups?.resources);
      return resource === undefined || !peers.includes(peer)
        ? []
        : { resource, subnets, peers, port: findServicePort(resource) };
    });
    const listened = members.map(({ port }) => port);
    const unused = listened.includes(undefined) ? [] : ports.filter((port) => !listened.includes(port));
    return members.flatMap(({ resource, subnets, peers, port }, position) => {
      const outside = subnets.resources.find((subnet) => !isInTier(subnet, segment));
      const isOpen = destinations.some(
        (one) => peers.includes(one.peer) && one.protocol === "tcp" && one.ports.some((open) => open === port),
      );
      const problems = [
        outside !== undefined &&
          `is in subnet ${outside.name}, but ${name} is in the ${segment} subnets; move it, or change ${key}.subnets`,
        port !== undefined &&
          !isOpen &&
          `listens on ${port}/tcp, which the security group of ${name} blocks; add it to ${key}.ports`,
        position === 0 &&
          unused.length > 0 &&
          `nothing in ${name} listens on ${unused.join(", ")}/${protocol}; remove it from ${key}.ports`,
      ];
      const failures = problems.filter((problem) => problem !== false).map((problem) => fail(problem));
      return judged(resource.urn, failures);
    });
  });
}
