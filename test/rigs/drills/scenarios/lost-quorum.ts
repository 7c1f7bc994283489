import { randomBytes } from "node:crypto";
import { rmSync } from "node:fs";
import type { Drill } from "../drill";
import { TalosApiAlarm } from "../talos-api-alarm";
import { OUTSIDE_VPC, startBastion } from "../tunnel";

export const pulumi = {};

const BALLAST = { count: 6, bytes: 500_000 };
const SILENCE_AFTER_BYTES = 1_000_000;

export async function run(drill: Drill): Promise<void> {
  const { site, writer } = drill;
  for (const name of ["identities", "snapshots.txt", "secrets.txt"])
    for (const path of [drill.project.file(name), site.file(name)]) rmSync(path, { recursive: true, force: true });
  drill.say("fault", "the age identities are lost");
  const tunnels = await startBastion(site);
  const alarm = new TalosApiAlarm(site);
  await addBallast(drill);
  await drill.backUp();
  // Without a quorum, the survivor's API server retries in a loop. On AWS, that takes no CPU from the command.
  await site.cluster.lab.limitToOneCore("control-plane-c");
  await drill.pause();
  const saved = writer.count - 1;
  alarm.readLogs();
  drill.say("fault", "control plane nodes a and b lose power");
  // The operator's ten seconds begin with the fault, not when the lab has cleaned up after the nodes.
  await Promise.all([drill.pause(10), ...["a", "b"].map((one) => site.cluster.lab.kill(`control-plane-${one}`))]);
  // Two members acknowledge a write, so the survivor may lack the last one.
  drill.mayLose = [saved, writer.count];
  drill.say("fault", "the tunnel will go silent after the first megabyte of the upload");
  tunnels.silenceAfter(SILENCE_AFTER_BYTES);
  let done: number | undefined;
  const output = await drill.follow("lost-quorum", "rebuild", {
    fill: { "npx palisade": `${OUTSIDE_VPC} npx palisade` },
    show: /^(\[\d|Reading|Done)|starts over/,
    onLine: (line) => {
      // A node's log is gone once the command has replaced its disk.
      if (/^\[\d/.test(line)) alarm.readLogs();
      if (line.startsWith("Done")) done = Date.now();
    },
  });
  if (tunnels.isSilencePending || !output.includes("the upload stalled"))
    throw new Error("the upload met no silent tunnel");
  await drill.follow("lost-quorum", "--refresh");
  requireNoFailedWrite(drill, done);
  drill.say("alarm", `none of ${await alarm.requireSilence()} lines of the Talos API's logs raises alert-talos-api`);
}

/** Adds data that doesn't compress, so that the upload takes several seconds. */
async function addBallast({ writer }: Drill): Promise<void> {
  for (let index = 0; index < BALLAST.count; index++) {
    const binaryData = { bytes: randomBytes(BALLAST.bytes).toString("base64") };
    const object = { metadata: { name: `ballast-${index}` }, binaryData };
    const { status } = await writer.api.ask("POST", "/api/v1/namespaces/default/configmaps", object);
    if (status !== 201) throw new Error(`creating a ConfigMap failed with status ${status}`);
  }
}

function requireNoFailedWrite(drill: Drill, done: number | undefined): void {
  if (done === undefined) throw new Error('rebuild did not print "Done"');
  const seconds = drill.writer.failures.filter((time) => time > done).map((time) => drill.readClock(time));
  if (seconds.length > 0) throw new Error(`writes failed after "Done", at ${seconds.join(", ")} s`);
  drill.say("client", 'no write has failed since "Done"');
}
