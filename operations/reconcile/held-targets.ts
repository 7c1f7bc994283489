/**
 * Keeps the old workers that a stopped rollout holds in the gateways' target groups. Auto Scaling has deregistered them,
 * and takes more with each further change, so only failing successors might be left to serve.
 */
import { readWaitingSince } from "../kubernetes/drain";
import type { Rollout } from "./rollout";
import type { WorkerGroupsClient } from "./worker-groups";
import { isCordoned } from "./worker-nodes";

/**
 * Registers the held workers, and deregisters those that are no longer held. Returns the IDs of the workers whose
 * connections a gateway is still draining.
 */
export async function updateHeldTargets(
  { gateways }: WorkerGroupsClient,
  { groups, workers, stop }: Rollout,
): Promise<readonly string[]> {
  const waiting = groups.filter(({ leaving }) => leaving.length > 0);
  const hasHeld = stop.held.length > 0 || stop.failed.length > 0 || stop.releasedAt > 0;
  // Without a stop, now or earlier, no terminating worker is registered.
  if (waiting.length === 0 || !hasHeld) return [];
  // A worker that the rollout has cordoned keeps its pods while it is held. Any other cordon, such as the one after a
  // Spot interruption warning, is the start of a drain.
  const emptied = workers
    .filter((worker) => isCordoned(worker) && readWaitingSince(worker.nodes) === undefined)
    .map(({ instance }) => instance.id);
  const connected: string[] = [];
  for (const { arn, states } of await gateways.list([...new Set(waiting.flatMap((group) => group.targetGroupArns))])) {
    const members = waiting.filter(({ targetGroupArns }) => targetGroupArns.includes(arn));
    for (const id of members.flatMap(({ leaving }) => leaving)) {
      const state = states[id];
      if (stop.held.includes(id)) {
        if (state === undefined && !emptied.includes(id)) await gateways.register(arn, id);
      } else if (state !== undefined) {
        if (!state.endsWith("draining")) await gateways.deregister(arn, id);
        connected.push(id);
      }
    }
  }
  return connected;
}
