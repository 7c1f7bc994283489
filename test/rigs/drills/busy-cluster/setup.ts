/** What the phases of the drill `busy-cluster` share. */
import assert from "node:assert/strict";
import type { Drill } from "../drill";
import { LabTargetGroup } from "../target-group";

/** A pool's only node is in the first zone, so every volume can move to every worker. */
export function listPools(count: number, settings: object = {}): readonly object[] {
  return ["general", "second"]
    .slice(0, count)
    .map((name) => ({ name, instanceType: "m7i.large", size: 1, min: 1, max: 1, ...settings }));
}

/** From now on, the API's load balancer follows registrations, and EC2 lets Talos shut down before it terminates. */
export async function prepareAws({ site, project }: Drill): Promise<void> {
  const addresses = site.plan.controlPlane.nodes.map(({ address }) => address);
  const group = new LabTargetGroup(site.cluster.lab.folder, addresses);
  site.fault = (call) => group.answer(call);
  project.fleet.shutsDown = true;
  await group.waitUntilHealthy(addresses);
}

/** Counts the application's failures during `work`, and checks that it has kept every volume and acknowledged row. */
export async function measure(drill: Drill, phase: string, work: () => Promise<unknown>): Promise<void> {
  const { application } = drill;
  const volumes = await application.readVolumes();
  const from = Date.now();
  await application.measure(phase, work);
  for (const line of describeOutages(drill, from)) drill.say("shop", line);
  assert.deepEqual(await application.readVolumes(), volumes);
  assert.deepEqual(await application.findLostRows(), []);
  drill.say("shop", `has all of its ${application.listAcknowledgedRows().length} acknowledged rows, and every volume`);
}

/** Failures that are closer together belong to one outage. */
const OUTAGE_GAP = 10_000;

/** Says when the attempts of each kind failed, so that the timeline shows the cause. */
function describeOutages(drill: Drill, from: number): readonly string[] {
  const outages: { readonly kind: string; readonly first: number; last: number; readonly errors: string[] }[] = [];
  for (const { kind, start, error } of drill.application.samples.toSorted((one, other) => one.start - other.start)) {
    if (start < from || error === undefined) continue;
    const outage = outages.find((one) => one.kind === kind && start - one.last < OUTAGE_GAP);
    if (outage === undefined) outages.push({ kind, first: start, last: start, errors: [error] });
    else {
      outage.last = start;
      outage.errors.push(error);
    }
  }
  return outages.map(
    ({ kind, first, last, errors }) =>
      `from ${drill.readClock(first)} s to ${drill.readClock(last)} s, ${errors.length} ${kind} failed: ${errors[0]?.slice(0, 100)}`,
  );
}
