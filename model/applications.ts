/** How requests reach applications: a network load balancer that leads to one pool, and the names of the applications. */
import type { StackConfig, WorkerPool } from "../config/schema/schema";
import { physicalName } from "./names";
import { ROLE_SEGMENTS } from "./network/peers";
import type { Role } from "./network/ports";
import type { SegmentName } from "./network/segments";

export interface ApplicationsPlan {
  readonly loadBalancer: {
    /** At most 32 characters (limit of Elastic Load Balancing), for the target group too. */
    readonly name: string;
    readonly role: Role;
    readonly internal: boolean;
    readonly segment: SegmentName;
    readonly port: 443;
    readonly deletionProtection: boolean;
  };
  /** Worker pool whose nodes are the targets. */
  readonly pool: string;
  /** Port on those nodes. */
  readonly gatewayPort: 8443;
  /** Applications have names directly below it. */
  readonly domain: string;
  /** Public Route 53 zone with the domain. */
  readonly hostedZoneId?: string;
}

/** Label of the nodes that requests come to. */
export const GATEWAY_NODES = { "palisade/gateway": "true" } as const;

/** Labels of a pool's nodes: its own, and the gateway's if requests come to it. */
export function labelsOf(config: StackConfig, { name, labels }: WorkerPool): Readonly<Record<string, string>> {
  return planApplications(config)?.pool === name ? { ...labels, ...GATEWAY_NODES } : labels;
}

/** Undefined if nobody outside the cluster may reach applications. */
export function planApplications(config: StackConfig): ApplicationsPlan | undefined {
  const { exposure, pool, domain, hostedZoneId } = config.applications;
  // The configuration is only valid with both.
  if (exposure === "none" || pool === undefined || domain === undefined) return undefined;
  const internal = exposure === "networks";
  const role = internal ? "web-load-balancer" : "web-public-load-balancer";
  return {
    loadBalancer: {
      // Different names: when the exposure changes, the new one is made before the old one is deleted.
      name: physicalName(config, internal ? "web" : "web-public"),
      role,
      internal,
      segment: ROLE_SEGMENTS[role],
      port: 443,
      deletionProtection: config.protection.deletionProtection,
    },
    pool,
    gatewayPort: 8443,
    domain,
    ...(hostedZoneId === undefined ? {} : { hostedZoneId }),
  };
}
