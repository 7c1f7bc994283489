/**
 * Plans how requests reach applications: each gateway has a Network Load Balancer, whose targets are the nodes of one
 * worker pool.
 */

import { type ConfiguredGateway, listGateways } from "../config/schema/gateways";
import type { StackConfig, WorkerPool } from "../config/schema/schema";
import { getStandbyStage } from "../config/schema/standby-schema";
import { GATEWAY_LOAD_BALANCER_SUFFIXES } from "./control-plane/cluster-target";
import { getPhysicalName } from "./names";
import { getPortMatrixServicePort, type SecurityGroupRole, SUBNET_TIER_BY_SECURITY_GROUP_ROLE } from "./network/ports";
import type { SubnetTier } from "./network/subnet-tiers";

export interface GatewayPlan extends ConfiguredGateway {
  readonly loadBalancer: {
    /** The name of the load balancer and of its target group. Elastic Load Balancing allows at most 32 characters. */
    readonly name: string;
    readonly role: SecurityGroupRole;
    readonly internal: boolean;
    readonly segment: SubnetTier;
    readonly port: 443;
    readonly deletionProtection: boolean;
  };
  /** The worker pool whose nodes are the load balancer's targets. */
  readonly pool: string;
  /** The port on which the gateway listens on the pool's nodes. */
  readonly gatewayPort: number;
  /** The node port to which the load balancer sends its health check. It leads to `gatewayPort` while Envoy is ready. */
  readonly healthCheckPort: number;
  /** The set identifier that distinguishes this gateway's weighted DNS records from another cluster's. */
  readonly recordSetId: string;
  /**
   * True if the gateway's DNS records may overwrite existing records. This is set for a standby environment, which
   * takes over the primary's records at the end of a failover.
   */
  readonly overwritesRecords?: true;
}

/**
 * The path that the load balancer's health check requests from Envoy. Envoy answers 404 until it has accepted its
 * routes, including the teams' routes, so the check passes only on a node that can route requests.
 */
export const GATEWAY_HEALTH_CHECK_PATH = "/palisade-health";

/**
 * How long Envoy keeps serving after its pod is deleted (model/add-ons/envoy-restart.ts). The health check fails after
 * 30 seconds at most. The rest is for the load balancer to act on that, and for open requests to complete.
 */
export const GATEWAY_DRAIN_SECONDS = 60;
/** The longest time that Envoy's drain may take, including the wait for a Cilium agent that is restarting. */
export const MAX_GATEWAY_DRAIN_SECONDS = 180;

/** The settings of the gateways' target groups. Times are in seconds. */
export const GATEWAY_TARGET_GROUP_SETTINGS = {
  deregistrationDelay: 120,
  // By default, a load balancer resets the connections of a target that becomes unhealthy, as a draining Envoy does.
  targetHealthState: {
    enableUnhealthyConnectionTermination: false,
    unhealthyDrainingInterval: MAX_GATEWAY_DRAIN_SECONDS,
  },
  healthCheck: {
    protocol: "HTTPS",
    path: GATEWAY_HEALTH_CHECK_PATH,
    matcher: "302",
    interval: 10,
    timeout: 5,
    healthyThreshold: 2,
    unhealthyThreshold: 2,
  },
} as const;

/** The label of the nodes that receive requests from the gateways' load balancers. */
export const GATEWAY_NODE_LABELS = { "palisade/gateway": "true" } as const;

/** Returns the labels of a pool's nodes: the pool's own labels, and the gateway label if the pool runs the gateways. */
export function getPoolNodeLabels(config: StackConfig, { name, labels }: WorkerPool): Readonly<Record<string, string>> {
  return planGateways(config)[0]?.pool === name ? { ...labels, ...GATEWAY_NODE_LABELS } : labels;
}

/**
 * Plans the gateways and their load balancers. The list is empty if nobody outside the cluster may reach applications.
 */
export function planGateways(config: StackConfig): readonly GatewayPlan[] {
  const { account, applications, protection } = config;
  const { pool } = applications;
  if (pool === undefined) return [];
  return listGateways(applications).map((gateway) => {
    const role = gateway.kind === "internal" ? "web-load-balancer" : "web-public-load-balancer";
    return {
      ...gateway,
      ...(getStandbyStage(config) !== "active" && { dnsRecord: "none" as const }),
      ...(config.standby !== undefined && { overwritesRecords: true as const }),
      loadBalancer: {
        name: getPhysicalName(config, GATEWAY_LOAD_BALANCER_SUFFIXES[gateway.kind][gateway.isFirst ? 0 : 1]),
        role,
        internal: gateway.kind === "internal",
        segment: SUBNET_TIER_BY_SECURITY_GROUP_ROLE[role],
        port: 443,
        deletionProtection: protection.deletionProtection,
      },
      pool,
      gatewayPort: getPortMatrixServicePort(gateway.isFirst ? "gateway" : "second-gateway"),
      healthCheckPort: getPortMatrixServicePort(gateway.isFirst ? "gateway-health" : "second-gateway-health"),
      recordSetId: `${getPhysicalName(config)}-${account.region}-${account.id}`,
    };
  });
}
