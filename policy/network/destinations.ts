/**
 * Compares each entry of `network.destinations` in the stack file with the resources, such as databases, that use its
 * security group.
 */

import { fail, type PolicyResult, toPolicyResults, undecided } from "../definition";
import {
  findServicePort,
  listEgressDestinationTags,
  listEnisOfEgressDestinations,
  listManagedServiceInterfaces,
  SUBNET_GROUP_TYPES,
} from "../reachability/managed-services";
import type { DeclaredPortMatrix } from "../stack/environment";
import { isSubnetInTier } from "../stack/existing-vpc";
import type { StackView } from "../stack/stack";
import { listNetworkInterfaces } from "./interfaces";

/**
 * Reports the managed services, such as databases, that are in the database subnets but don't have the security group
 * of an entry of `network.destinations`. No pod can reach such a service.
 */
export function reportUnreachableDatabaseSubnetServices(stack: StackView): readonly PolicyResult[] {
  const message =
    "is in the database subnets, but has no security group of network.destinations, so pods can't reach it";
  return listManagedServiceInterfaces(stack).flatMap(({ resources: [resource], subnets, groups }) => {
    const isInside = subnets.resources.some((subnet) => isSubnetInTier(subnet, "database"));
    if (resource === undefined || !isInside || listEgressDestinationTags(groups?.resources).length > 0) return [];
    const advice =
      "Declare it in network.destinations in the stack file. In your program, attach that entry's security group, cluster.network.destinations[NAME].securityGroupId.";
    return toPolicyResults(resource.urn, [
      groups?.unknown
        ? undecided(
            "is in the database subnets, and the IDs of its security groups are not known before deployment, so pods may be unable to reach it",
            advice,
          )
        : fail(message, advice),
    ]);
  });
}

/**
 * Reports database and cache subnet groups without subnets. AWS would reject them only during `up`, after the cluster
 * has been created.
 */
export function reportEmptySubnetGroups(stack: StackView): readonly PolicyResult[] {
  const message =
    'has no subnets; databaseSubnetIds is empty until an entry in network.destinations has "subnets: database"';
  return stack
    .ofType(...SUBNET_GROUP_TYPES)
    .filter(({ props: { subnetIds } }) => Array.isArray(subnetIds) && subnetIds.length === 0)
    .flatMap(({ urn }) =>
      toPolicyResults(urn, [
        fail(message, 'Add an entry with "subnets: database" to network.destinations in the stack file.'),
      ]),
    );
}

/**
 * Compares each entry of the stack file's `network.destinations` with the resources, such as databases, that use the
 * entry's security group. It checks that:
 * - the resources are in the entry's subnets
 * - the resources listen on ports that the entry lists
 * - the entry lists no port on which none of the resources listens
 *
 * Network policies allow only the entry's subnets and ports, so pods can't reach a resource anywhere else.
 */
export function checkDestinationSubnetsAndPortsMatch(
  stack: StackView,
  { destinations = [], segments }: DeclaredPortMatrix,
): readonly PolicyResult[] {
  const interfaces = [...listNetworkInterfaces(stack), ...listEnisOfEgressDestinations(stack)];
  return destinations.flatMap(({ name, peer, protocol, ports }, index) => {
    const key = `network.destinations[${index}]`;
    const tier = segments.get(peer);
    const members = interfaces.flatMap(({ resources: [resource], groups, subnets }) => {
      const peers = listEgressDestinationTags(groups?.resources);
      return resource === undefined || !peers.includes(peer)
        ? []
        : { resource, subnets, peers, port: findServicePort(resource) };
    });
    const listeningPorts = members.map(({ port }) => port);
    const unused = listeningPorts.includes(undefined) ? [] : ports.filter((port) => !listeningPorts.includes(port));
    return members.flatMap(({ resource, subnets, peers, port }, position) => {
      const outside = subnets.resources.find((subnet) => !isSubnetInTier(subnet, tier));
      const isOpen = destinations.some(
        (destination) =>
          peers.includes(destination.peer) &&
          destination.protocol === "tcp" &&
          destination.ports.some((open) => open === port),
      );
      const problems = [
        outside !== undefined &&
          fail(
            `is in subnet ${outside.name}, but its entry ${name} in network.destinations names the ${tier} subnets`,
            `Move the resource to the ${tier} subnets, or change ${key}.subnets in the stack file.`,
          ),
        port !== undefined &&
          !isOpen &&
          fail(
            `listens on ${port}/tcp, but its entry ${name} in network.destinations doesn't open that port`,
            `Add ${port} to ${key}.ports in the stack file.`,
          ),
        position === 0 &&
          unused.length > 0 &&
          fail(
            `the entry ${name} in network.destinations opens ${unused.join(", ")}/${protocol}, on which no resource in that entry's security group listens`,
            `Remove ${unused.join(", ")} from ${key}.ports in the stack file.`,
          ),
      ];
      const failures = problems.filter((problem) => problem !== false);
      return toPolicyResults(resource.urn, failures);
    });
  });
}
