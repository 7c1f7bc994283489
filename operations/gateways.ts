/**
 * Checks whether the targets of the gateways' load balancers are healthy. A target is a node that serves a gateway, and
 * the load balancer checks it by requesting one of the gateway's routes.
 */
import type { Plan } from "../model/plan";
import { abbreviateList } from "./health-readings";
import { AwsTargetGroups } from "./reconcile/api-targets";

/**
 * Returns whether every gateway's target group has a healthy target and no failing one, and a summary of the targets.
 * Targets that are registering or draining don't count as failing, because every rolling update has them.
 */
export async function checkGatewayTargetHealth(
  region: string,
  gateways: Plan["gateways"],
): Promise<readonly [isOk: boolean, detail: string]> {
  const results = await Promise.all(
    gateways.map(async ({ kind, loadBalancer }) => {
      const [group] = await new AwsTargetGroups(region, [loadBalancer.name]).list();
      if (group === undefined) return { isOk: false, detail: `${kind}: no target group ${loadBalancer.name}` };
      const targets = Object.entries(group.states);
      const notHealthy = targets.filter(([, state]) => state !== "healthy");
      const healthy = targets.length - notHealthy.length;
      return {
        isOk: healthy > 0 && notHealthy.every(([, state]) => state === "initial" || state === "draining"),
        detail: abbreviateList([
          `${kind}: ${healthy} of ${targets.length} healthy`,
          ...notHealthy.map((idAndState) => idAndState.join(" ")),
        ]),
      };
    }),
  );
  return [results.every(({ isOk }) => isOk), results.map(({ detail }) => detail).join("; ")];
}
