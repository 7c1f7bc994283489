import assert from "node:assert/strict";
import { listPools } from "../busy-cluster/setup";
import type { Drill, Place, Scenario } from "../drill";
import {
  checkData,
  checkDeployers,
  checkRestores,
  checkSurroundings,
  failOver,
  interruptFailover,
  updateStandby,
} from "../lost-region/failover";
import { checkCronJob, removePrimary, returnRegion, runPipeline, tryFence } from "../lost-region/old-primary";
import { RegionLoss } from "../lost-region/region-loss";
import { createStandby, endRehearsal, rehearse, releaseNewImage } from "../lost-region/rehearsal";
import { backUp, REGION, resume, STANDBY, suspend } from "../lost-region/setup";
import { ACTIVE_STANDBY_SETTINGS, returnToFirstRegion } from "../lost-region/way-back";
import "../program/single-control-plane";
import type { Settings } from "../site";

const PRODUCTION_SETTINGS: Settings = {
  "controlPlane.count": 1,
  "logs.retentionDays": 400,
  "protection.deletionProtection": true,
};

export const populated = true;
export const environment = "prod";
export const settings = { ...PRODUCTION_SETTINGS, "account.backupRegions": [REGION] };
export const pulumi = {};

/** The way back runs only alone, and without real add-ons, which would take most of its time. */
export const phases: Readonly<Record<string, Scenario>> = {
  "way-back": {
    environment: STANDBY,
    settings: { ...PRODUCTION_SETTINGS, ...ACTIVE_STANDBY_SETTINGS, workers: listPools(1) },
    pulumi: { "application:namespace": "shop" },
    run: returnToFirstRegion,
  },
};

export async function run(drill: Drill): Promise<void> {
  const { application, writer } = drill;
  const primary: Place = { site: drill.site, project: drill.project };
  const older = await backUp(drill);
  await createStandby(drill);
  const standby: Place = { site: drill.site, project: drill.project };
  const rehearsalStart = Date.now();
  await rehearse(drill, older);
  await endRehearsal(drill);
  const rehearsalEnd = Date.now();

  await suspend(standby.site);
  await resume(drill, primary);
  await releaseNewImage(drill);
  const newer = await backUp(drill);
  const loss = await RegionLoss.begin(primary.site);
  drill.say("fault", `${loss.region} is gone, with nodes, volumes, ECR, buckets and Pulumi's state`);

  await resume(drill, standby);
  await updateStandby(drill, loss);
  await interruptFailover(drill, loss);
  await failOver(drill, loss);
  drill.mayLose = [newer.writes, writer.count];
  await drill.reconnect();
  await checkData(drill, newer, [rehearsalStart, rehearsalEnd], loss);
  await checkSurroundings(drill, loss);
  await tryFence(drill);

  const { requests } = await application.measure("the old region's return and removal", async () => {
    await returnRegion(drill, primary);
    await checkCronJob(drill);
    await runPipeline(drill);
    await removePrimary(drill);
  });
  // Two clusters and the engine saturate two cores, so a single request can exceed its five seconds.
  assert.ok(requests.failures <= requests.attempts / 100, JSON.stringify(requests));
  drill.returnTo(standby);
  await drill.follow("old-primary", "Pulumi.prod.yaml");
  await checkDeployers(drill, newer);
  await checkRestores(drill, newer);
}
