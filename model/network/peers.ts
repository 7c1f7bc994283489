/** Resolves the peers of the port matrix to address blocks: a role to its tier, and an outside peer to its networks. */

import { listGatewayKinds } from "../../config/schema/gateways";
import type { StackConfig } from "../../config/schema/schema";
import { mergeCidrs } from "./cidr";
import { type DestinationPeer, planDestinations, toPeer } from "./destinations";
import { hasInterfaceEndpoints } from "./endpoints";
import { listEndpointCidrs } from "./existing-vpc";
import { ANY_CIDR, type NetworkPlan, segmentOf } from "./network";
import { type ExternalPeer, type Flow, ROLE_SEGMENTS, type Role } from "./ports";

/** Returns whether a peer of the port matrix is a role, which has its own security group and tier. */
export function isRole(peer: Flow["to"]): peer is Role {
  return peer in ROLE_SEGMENTS;
}

/** Returns whether a peer of the port matrix is an entry of `network.destinations`. */
export function isDestination(peer: Flow["to"]): peer is DestinationPeer {
  return peer.startsWith("destination:");
}

/** Returns the security group roles that exist in this configuration, in a stable order. */
export function activeRoles(config: StackConfig): readonly Role[] {
  const { access, applications } = config;
  const exists: Readonly<Partial<Record<Role, boolean>>> = {
    "api-public-load-balancer": access.api.exposure === "allow-list",
    "web-load-balancer": listGatewayKinds(applications).includes("internal"),
    "web-public-load-balancer": listGatewayKinds(applications).includes("public"),
    endpoint: hasInterfaceEndpoints(config) && config.network.vpcId === undefined,
  };
  const roles = Object.keys(ROLE_SEGMENTS).filter((name): name is Role => name in ROLE_SEGMENTS);
  return roles.filter((role) => exists[role] ?? true);
}

/**
 * Returns the address blocks of an external peer, without overlaps. S3 has public addresses that AWS changes. Security
 * groups refer to its prefix list instead, but network ACLs can't, so they allow any address.
 */
export function externalCidrs(config: StackConfig, peer: ExternalPeer): readonly string[] {
  const { access, logs } = config;
  switch (peer) {
    case "admin-network":
      return mergeCidrs(access.adminCidrs);
    case "api-client":
      return access.api.exposure === "allow-list" ? mergeCidrs(access.api.cidrs) : [];
    case "web-client":
      return mergeCidrs(config.applications.cidrs);
    case "web-public-client":
      return mergeCidrs(config.applications.allowList?.cidrs ?? []);
    case "siem":
      return mergeCidrs(logs.siem?.cidrs ?? []);
    case "registry-mirror":
      return mergeCidrs(config.registryMirrors.flatMap(({ cidrs }) => cidrs));
    case "existing-endpoint":
      return hasInterfaceEndpoints(config) ? listEndpointCidrs(config) : [];
    case "internet":
    case "s3":
      return [ANY_CIDR];
  }
}

/**
 * Returns the address blocks that a peer's packets come from or go to. A role has the blocks of its entire tier, so
 * that all zones are treated alike.
 */
export function peerCidrs(config: StackConfig, network: NetworkPlan, peer: Flow["to"]): readonly string[] {
  if (isDestination(peer)) return planDestinations(config).find((one) => toPeer(one) === peer)?.cidrs ?? [];
  return isRole(peer) ? segmentOf(network, ROLE_SEGMENTS[peer]).cidrs : externalCidrs(config, peer);
}

/**
 * Returns the additional flows that address-based filters see because the API's load balancers preserve client
 * addresses. A packet from a load balancer has the client as its source, and the target replies to that client.
 * Security groups need no rule for these flows, because they recognize the packet by the load balancer's group.
 */
export function preservedClientFlows(flows: readonly Flow[]): readonly Flow[] {
  const forwards = flows.filter(({ from }) => from === "api-load-balancer" || from === "api-public-load-balancer");
  return forwards.flatMap((forward) =>
    flows
      .filter((flow) => flow.to === forward.from)
      .map((flow) => ({ ...forward, id: `${flow.id}-preserved`, from: flow.from, reason: flow.reason })),
  );
}
