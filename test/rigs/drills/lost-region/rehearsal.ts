/** The quarter before the disaster: a rehearsal, its end, and a new release in the primary. */
import assert from "node:assert/strict";
import type { Drill } from "../drill";
import {
  getObjects,
  isGatewayRecord,
  listDataVolumes,
  PROGRESS,
  type Saved,
  STANDBY,
  searchCatalog,
  suspend,
  triggerCronJob,
} from "./setup";

export async function createStandby(drill: Drill): Promise<void> {
  await suspend(drill.site);
  drill.site.fault = searchCatalog;
  assert.doesNotMatch(await drill.follow("lost-region", "--standby-of prod"), /unverified/);
  drill.site.fault = undefined;
  await drill.moveToStandby(STANDBY);
  await drill.follow("lost-region", "palisade bootstrap prod2");
}

export async function rehearse(drill: Drill, saved: Saved): Promise<void> {
  const { application, project, site } = drill;
  // The client in `shop` reports its attempts to a server on the lab's internet.
  await drill.follow("rehearsal", "--allow-egress shop", { show: PROGRESS });
  assert.match(await getObjects(site, "ciliumclusterwidenetworkpolicies"), /^palisade-rehearsal /m);
  await application.waitUntilServing();
  assert.deepEqual(await application.readVolumes(), saved.volumes);
  assert.deepEqual(await application.findLostRows(0, saved.snapshotTime), []);
  assert.equal(await triggerCronJob(drill), "FailedCreate");
  assert.equal(await getObjects(site, "jobs", "--namespace=notes"), "");
  assert.deepEqual(project.fleet.listResources().filter(isGatewayRecord), []);
  drill.say("check", "the rehearsal serves the snapshots' data, with no DNS record, and a due CronJob starts no Job");

  const failover = `npx palisade failover ${STANDBY} --identity snapshots.txt --secrets-identity secrets.txt`;
  assert.match(await drill.execute(`${failover} --from-snapshots --yes`, { code: 2 }), /--end-rehearsal/);
  drill.say("check", "a real failover refuses to start on the rehearsal's data");
}

export async function endRehearsal(drill: Drill): Promise<void> {
  const { site } = drill;
  const countSnapshots = async () =>
    (await site.account.ec2.describeSnapshots({ OwnerIds: ["self"] })).Snapshots?.length;
  const snapshots = await countSnapshots();
  await drill.follow("rehearsal", "--end-rehearsal", { show: PROGRESS });
  const objects = await getObjects(site, "pods,pvc,deployments,statefulsets,cronjobs,secrets", "--all-namespaces");
  assert.match(objects, /^kube-system /m);
  assert.doesNotMatch(objects, /^(shop|office|notes) /m);
  assert.equal(await getObjects(site, "persistentvolumes"), "");
  assert.doesNotMatch(await getObjects(site, "ciliumclusterwidenetworkpolicies"), /palisade-rehearsal/);
  assert.deepEqual(await listDataVolumes(site), []);
  assert.equal(await countSnapshots(), snapshots);
  drill.say("check", "the rehearsal's workloads, Secrets and volumes are gone, and the primary's snapshots are not");
}

/** The team doesn't update the standby's stack file. */
export async function releaseNewImage(drill: Drill): Promise<void> {
  const { application } = drill;
  await application.publish(2);
  await drill.execute("npx palisade up prod");
  await application.install("upgrade");
  assert.equal(await application.exec("shop/db", "cat", "/etc/release"), "2");
  drill.say("shop", "the primary runs a newer image, and writes more rows");
}
