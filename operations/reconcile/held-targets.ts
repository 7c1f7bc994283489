/**
 * Keeps the old workers that a stopped rollout holds in the gateways' target groups. Auto Scaling has deregistered them,
 * and takes more with each further change, so only failing successors might be left to serve.
 */
import type { Rollout } from "./rollout";
import type { WorkerGroupsClient } from "./worker-groups";

/** Registers the held workers, and deregisters those that are no longer held. */
export async function updateHeldTargets({ gateways }: WorkerGroupsClient, { groups, stop }: Rollout): Promise<void> {
  const waiting = groups.filter(({ leaving }) => leaving.length > 0);
  // Without a stop, now or earlier, no terminating worker is registered.
  if (waiting.length === 0 || (stop.held.length === 0 && stop.failed.length === 0 && stop.releasedAt === 0)) return;
  for (const { arn, states } of await gateways.list([...new Set(waiting.flatMap((group) => group.targetGroupArns))])) {
    const members = waiting.filter(({ targetGroupArns }) => targetGroupArns.includes(arn));
    for (const id of members.flatMap(({ leaving }) => leaving)) {
      const isRegistered = states[id] !== undefined && !states[id].endsWith("draining");
      if (stop.held.includes(id) && !isRegistered) await gateways.register(arn, id);
      else if (!stop.held.includes(id) && isRegistered) await gateways.deregister(arn, id);
    }
  }
}
