/** Network load balancers for the Kubernetes API: always an internal one, plus an internet-facing one if there is an allow-list. */
import type { StackConfig } from "../../config/schema/schema";
import { physicalName } from "../names";
import { ROLE_SEGMENTS, type Role } from "./ports";
import type { SegmentName } from "./segments";

export interface ApiLoadBalancerPlan {
  readonly key: "internal" | "public";
  /** At most 32 characters (limit of Elastic Load Balancing), which an environment name of 12 characters uses up exactly. */
  readonly name: string;
  /** At most 32 characters. */
  readonly targetGroupName: string;
  readonly role: Role;
  readonly internal: boolean;
  /** Its interfaces are in this segment's subnets in every zone. */
  readonly segment: SegmentName;
  readonly port: 6443;
  /**
   * On, so that the API server's audit log has the caller's address, not the load balancer's. A target that calls
   * itself through the load balancer would break, but the port matrix lets no control plane call one; nodes use
   * KubePrism.
   */
  readonly preserveClientIp: true;
  readonly crossZone: true;
  readonly deletionProtection: boolean;
}

export function planApiLoadBalancers(config: StackConfig): readonly ApiLoadBalancerPlan[] {
  const internal = plan(config, "internal");
  return config.access.api.exposure === "allow-list" ? [internal, plan(config, "public")] : [internal];
}

function plan(config: StackConfig, key: ApiLoadBalancerPlan["key"]): ApiLoadBalancerPlan {
  const part = key === "internal" ? "api" : "api-public";
  const role = `${part}-load-balancer` as const;
  return {
    key,
    name: physicalName(config, part),
    targetGroupName: physicalName(config, part),
    role,
    internal: key === "internal",
    segment: ROLE_SEGMENTS[role],
    port: 6443,
    preserveClientIp: true,
    crossZone: true,
    deletionProtection: config.protection.deletionProtection,
  };
}
