/** The old region returns: the primary's pipeline runs, and the team removes it, while the standby serves. */
import assert from "node:assert/strict";
import { getResourceNameFromUrn } from "../../../../model/state";
import { until } from "../../lab/until";
import { Cloud } from "../../mock-cloud/cloud";
import { spellLogForwarderPatch } from "../application/application";
import type { Drill, Place } from "../drill";
import { readBlocks } from "../runbook";
import { serveFence } from "./fence";
import { getObjects, isGatewayRecord, listDataVolumes, REGION, triggerCronJob, waitForApi } from "./setup";

const GROUP = "aws:autoscaling/group:Group";
const FENCE = "failover prod2 --only-fence";

export async function tryFence(drill: Drill): Promise<void> {
  assert.match(await drill.follow("lost-region", FENCE, { code: 1 }), /prod IS NOT FENCED/);
  drill.say("check", "the fence fails while the region is lost");
}

/**
 * The region's APIs return before its instances do, and the operator repeats the fence. Each Site has a mock provider of
 * its own, so this also writes the standby's DNS record into the primary's, as AWS would show it.
 */
export async function returnRegion(drill: Drill, primary: Place): Promise<void> {
  const { site, project } = primary;
  const aliases = drill.project.fleet.listResources().find(isGatewayRecord)?.inputs["aliases"];
  assert.ok(aliases !== undefined);
  const cloud = new Cloud(site.file("cloud"));
  for (const one of cloud.resources.filter(isGatewayRecord))
    cloud.put({ ...one, inputs: { ...one.inputs, aliases }, outputs: { ...one.outputs, aliases } });
  project.fleet.onChange = async (change) => {
    assert.ok(!isGatewayRecord(change), "the old primary changes the standby's DNS record");
    assert.ok(change.type !== GROUP || change.inputs["maxSize"] === 0, "the old primary may start workers");
  };

  drill.say("aws", `${site.plan.account.region} answers again`);
  assert.ok(project.fleet.workers.size > 0);
  drill.site.fault = serveFence(primary);
  await drill.follow("lost-region", FENCE, { show: /fenced/i });
  drill.site.fault = undefined;
  drill.returnTo(primary);
  for (const name of site.instances.keys()) await site.cluster.lab.powerOn(name);
  await waitForApi(site);
  drill.say("aws", `the instances that are left have power again: ${[...site.instances.keys()].join(", ")}`);
}

/** The old control plane still creates the Job, but no worker runs its pod. */
export async function checkCronJob(drill: Drill): Promise<void> {
  const phase = "--output=jsonpath={.items[*].status.phase}";
  const listPhases = () => getObjects(drill.site, "pods", "--namespace=notes", "--selector=job-name", phase);
  assert.equal(await triggerCronJob(drill), "SuccessfulCreate");
  assert.ok(await until(async () => (await listPhases()) !== "", 60, 2));
  await drill.pause(20);
  assert.doesNotMatch(await listPhases(), /Running|Succeeded/);
  drill.say("check", "a due CronJob of the old primary gets no running pod");
}

export async function runPipeline(drill: Drill): Promise<void> {
  // A refresh would show the policies the selector with which the lab omits the log forwarder's pods.
  await drill.execute(spellLogForwarderPatch(null));
  await drill.follow("old-primary", "up prod --refresh");
  assert.deepEqual([...drill.site.instances.keys()], ["control-plane-a"]);
  drill.say("check", "up --refresh has started no worker, and has left the DNS record alone");
  assert.match(await drill.execute("npx palisade destroy prod --yes", { code: 2 }), /Nothing was deleted/);
  drill.say("check", "destroy refuses the protected environment");
}

export async function removePrimary(drill: Drill): Promise<void> {
  const { site } = drill;
  const block = readBlocks("old-primary", "sh", "prod").find((text) => text.includes("confirmRemoval")) ?? "false";
  drill.step(block.replaceAll(/[\s\\]+/g, " "));
  await drill.execute(block);
  for (const { VolumeId } of await listDataVolumes(site)) await site.account.ec2.deleteVolume({ VolumeId });
  drill.step("simulated: deletes the old volumes with the AWS CLI");
  await drill.follow("old-primary", "palisade destroy prod");
  const left = new Cloud(site.file("cloud")).outsideCluster;
  const kept = [`backups-volumes-${REGION}`, "keys-volumes", "web-load-balancer"];
  assert.deepEqual(left.map(({ urn }) => getResourceNameFromUrn(urn)).sort(), kept);
  assert.equal(site.instances.size, 0);
  drill.say("check", "of the old primary, only the standby's DNS record and the snapshots' KMS keys are left");
}
