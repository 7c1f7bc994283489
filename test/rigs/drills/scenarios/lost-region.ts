import assert from "node:assert/strict";
import { DEFAULT_BASTION_AMI_NAME } from "../../../../cli/commands/init/defaults";
import { listRegionZones } from "../../../../config/schema/regions";
import { until } from "../../lab/until";
import { WORKLOAD_BY_PVC } from "../application/application";
import type { Sample } from "../application/samples";
import type { Drill } from "../drill";
import type { AwsCall, Reply } from "../moto";
import { RegionLoss } from "../region-loss";
import { replicateBackups, snapshotVolumes } from "../replication";
import { SlowCopies } from "../slow-copies";

const RUNBOOK = "lost-region";
const STANDBY = "drill2";
const REGION = "eu-west-1";
const PVC_COUNT = Object.keys(WORKLOAD_BY_PVC).length;
const MOST_COMMANDS = 6;
const EXIT_ON_SIGINT = 130;
const PROGRESS = /^(\[\d\/\d\]|Done|Not finished| +(FAILED|waiting:|\d+ of \d+ copies))/;
const IN_SHELL = `npx palisade shell ${STANDBY} -- npx palisade`;

export const populated = true;
export const settings = { "controlPlane.count": 1, "protection.disposable": true, "account.backupRegions": [REGION] };
export const pulumi = {};

/** What the standby must have. Times are readings of `Date.now()`. */
interface Saved {
  readonly volumes: Readonly<Record<string, string>>;
  readonly snapshotTime: number;
  /** The number of writes to Kubernetes before the backup. */
  readonly writes: number;
}

export async function run(drill: Drill): Promise<void> {
  const saved = await backUp(drill);
  const loss = await RegionLoss.begin(drill.site);
  const lossTime = Date.now();
  drill.say("fault", `${drill.site.plan.account.region} is gone, with nodes, volumes, ECR, buckets and Pulumi's state`);

  await createStandby(drill, loss);
  await failOver(drill, loss, lossTime);
  drill.mayLose = [saved.writes, drill.writer.count];
  await drill.reconnect();
  await checkData(drill, saved, lossTime);
  await checkSurroundings(drill, loss, lossTime);
  await checkDeployers(drill, saved);
  await checkRestores(drill, saved);
}

async function backUp(drill: Drill): Promise<Saved> {
  const { application, site, project, writer } = drill;
  await application.measure("a calm moment", () => drill.pause(10));
  const saved = { volumes: await application.readVolumes(), snapshotTime: Date.now(), writes: writer.count };
  assert.equal(new Set(Object.values(saved.volumes)).size, PVC_COUNT);
  assert.equal(await snapshotVolumes(site, project.fleet), PVC_COUNT);
  await drill.backUp();
  await replicateBackups(site);
  drill.say("aws", `simulated: the image, the backup and snapshots of ${PVC_COUNT} volumes are copied to ${REGION}`);
  await drill.pause();
  return saved;
}

async function createStandby(drill: Drill, loss: RegionLoss): Promise<void> {
  drill.site.fault = (call) => loss.answer(call) ?? searchCatalog(call);
  assert.doesNotMatch(await drill.follow(RUNBOOK, "--standby-of"), /unverified/);
  await drill.moveToStandby(STANDBY);
  drill.site.fault = (call) => loss.answer(call);
  await drill.follow(RUNBOOK, "palisade bootstrap");
}

/** moto has no AMIs, and lacks the region's newer instance types. This finds whatever `init` searches for. */
function searchCatalog({ action, body }: AwsCall): Reply | undefined {
  const form = new URLSearchParams(String(body));
  const wanted = [...form].flatMap(([key, value]) => (key.startsWith("Filter.1.Value.") ? value : []));
  const list = (name: string, items: readonly string[]): Reply => ({
    text: `<Response><${name}>${items.map((item) => `<item>${item}</item>`).join("")}</${name}></Response>`,
  });
  if (action === "ec2:DescribeImages") {
    const names = wanted.map((name) => (name.includes("*") ? DEFAULT_BASTION_AMI_NAME : name));
    return list(
      "imagesSet",
      names.map((name) => `<imageOwnerId>${form.get("Owner.1")}</imageOwnerId><name>${name}</name>`),
    );
  }
  if (action !== "ec2:DescribeInstanceTypeOfferings") return undefined;
  const offerings = listRegionZones(REGION).flatMap((zone) =>
    wanted.map((type) => `<instanceType>${type}</instanceType><location>${zone}</location>`),
  );
  return list("instanceTypeOfferingSet", offerings);
}

async function failOver(drill: Drill, loss: RegionLoss, lossTime: number): Promise<void> {
  const { application, site, project } = drill;
  const copies = new SlowCopies(site);
  const interruption = new AbortController();
  site.fault = async (call) => {
    const reply = loss.answer(call) ?? (await copies.answer(call));
    // The command has started every copy before one is complete, and has had the time to show its progress.
    if (call.action === "ec2:CopySnapshot" && copies.sources.length === PVC_COUNT)
      setTimeout(() => interruption.abort(), 5_000);
    return reply;
  };
  const firstVisits: Sample[] = [];
  project.fleet.onChange = async ({ type, urn }) => {
    if (type !== "aws:route53/record:Record" || !urn.endsWith("::web-load-balancer")) return;
    const visit = await application.visit();
    firstVisits.push(visit);
    drill.say("aws", `the gateway's DNS record is written. A request at this moment: ${visit.result ?? visit.error}`);
  };

  const options = { show: PROGRESS, interruption: interruption.signal, code: EXIT_ON_SIGINT };
  await drill.follow(RUNBOOK, "palisade failover", options);
  drill.say("operator", `has pressed Ctrl-C while ${copies.sources.length} snapshots were being copied`);
  const { stdout } = await site.cluster.kubectl(["get", "pods,pvc", "--all-namespaces", "--no-headers"]);
  assert.match(stdout, /^kube-system /m);
  assert.doesNotMatch(stdout, /^(shop|office|notes) /m);
  assert.equal(firstVisits.length, 0, "the DNS record was written before the volumes were restored");
  copies.complete();

  await drill.follow(RUNBOOK, "palisade failover", { show: PROGRESS });
  assert.equal(copies.sources.length, PVC_COUNT, "the second run has started copies again");
  const [visit] = firstVisits;
  assert.match(visit?.result ?? "", /^\d+ rows$/, "the application did not serve when the DNS record was written");
  assert.ok(drill.steps <= MOST_COMMANDS);
  const seconds = Math.round(((visit?.end ?? 0) - lossTime) / 1000);
  drill.say("result", `the application answers in ${REGION}, ${seconds} s and ${drill.steps} commands after the loss`);
}

async function checkData(drill: Drill, { volumes, snapshotTime }: Saved, lossTime: number): Promise<void> {
  const { application, site } = drill;
  await application.waitUntilServing();
  const rows = application.listAcknowledgedRows(0, snapshotTime);
  assert.notEqual(rows.length, 0);
  assert.deepEqual(await application.findLostRows(0, snapshotTime), []);
  const lost = await application.findLostRows(snapshotTime, lossTime);
  drill.say("shop", `has all ${rows.length} rows from before the snapshot, and has lost ${lost.length} later ones`);

  assert.deepEqual(await application.readVolumes(), volumes);
  // The driver learns a volume type's limit of IOPS from a dry run.
  const created = listPodCalls(drill, "pod-volumes", "ec2:CreateVolume").filter((form) => !form.has("DryRun"));
  assert.ok(created.length >= PVC_COUNT && created.every((form) => form.has("SnapshotId")), "a volume began empty");
  const path = "--output=jsonpath={.spec.resources.requests.storage}";
  assert.equal((await site.cluster.kubectl(["get", "pvc/reports", "--namespace=office", path])).stdout, "500Mi");
  drill.say("shop", `all ${PVC_COUNT} PVCs have their contents, and the EBS driver has created no empty volume`);
}

/** Returns the parameters of the calls that pods have made with a role of the current Site. */
function listPodCalls({ application }: Drill, role: string, action: string): readonly URLSearchParams[] {
  return (application.services.aws.requests.get(role) ?? []).flatMap(([call]) =>
    call.action === action ? new URLSearchParams(String(call.body)) : [],
  );
}

async function checkSurroundings(drill: Drill, loss: RegionLoss, lossTime: number): Promise<void> {
  const { application, site, project } = drill;
  const role = `${site.plan.prefix}-pod-client`;
  const calls = application.samples.filter(({ kind, start }) => kind === "awsCalls" && start > lossTime);
  assert.deepEqual([...new Set(calls.map((call) => call.role?.split("/")[1]))], [role]);
  assert.deepEqual([...new Set(calls.flatMap(({ result }) => result?.split("/")[1] ?? []))], [role]);
  assert.deepEqual([...application.services.aws.rejectedTokens], []);
  drill.say("shop", `the client has only ever had the role ${role}, and calls AWS with it`);

  const registry = `${site.plan.account.id}.dkr.ecr.${REGION}.amazonaws.com`;
  const path = "--output=jsonpath={.items[*].spec.containers[*].image}";
  const images = (await site.cluster.kubectl(["get", "pods", "--all-namespaces", path])).stdout.split(" ");
  const hosts = images.filter((image) => image.includes("/shop/")).map((image) => image.split("/")[0]);
  assert.deepEqual(hosts, Array(PVC_COUNT + 1).fill(registry));
  assert.ok(application.services.readRequests().includes(`200 GET ${registry}/v2/shop/application/blobs/`));
  const regions = new Set(project.fleet.listResources().map(({ region }) => region));
  assert.ok(regions.has(REGION) && !regions.has(loss.region), "the standby has a resource in the lost region");
  assert.deepEqual(loss.calls, []);
  drill.say("shop", `every pod has its image from ECR in ${REGION}, and no command has called the lost region`);
}

/** Helm, Pulumi and Flux must have adopted their PVCs. */
async function checkDeployers(drill: Drill, { volumes }: Saved): Promise<void> {
  const { application } = drill;
  const since = Date.now();
  await drill.execute(application.spellHelm("upgrade"));
  drill.say("check", "helm upgrade succeeds, and restarts the database");
  await application.omitLogForwarder();
  const output = await drill.execute(`npx palisade up ${STANDBY}`);
  // The lab installs empty charts for these three add-ons, so `up` warns of them. All others must be ready.
  assert.doesNotMatch(output, /An add-on is not ready:\s+\S+\/\S+\s+has/);
  assert.match(output, /An add-on is not ready: not installed: metrics-server, falco,\s+cluster-autoscaler\s+Next:/);
  assert.doesNotMatch(output, /\d+ (?:to )?(?:create|update|replace|delete)/, "a second up has changed resources");
  drill.say("check", "a second up succeeds, and changes nothing");
  await drill.execute("kubectl wait kustomization/applications --namespace shop --for condition=Ready --timeout 120s");
  await application.waitUntilServing();
  assert.deepEqual(await application.findLostRows(since), []);
  assert.deepEqual(await application.readVolumes(), volumes);
  await drill.execute(`${IN_SHELL} backups ${STANDBY} --now --test`);
  drill.say("check", "the new cluster's backup passes the restore test");
}

/** The smaller accidents, on PVCs that have been restored once already. */
async function checkRestores(drill: Drill, { volumes }: Saved): Promise<void> {
  const { application, site, project } = drill;
  assert.equal(await snapshotVolumes(site, project.fleet), PVC_COUNT);
  await application.exec("office/data-ledger-0", "sh", "-c", "echo damaged >/data/id");
  await drill.execute("kubectl delete namespace notes --timeout 300s");
  // The environment is disposable, so the driver deletes the volume.
  const isDeleted = async (): Promise<boolean> =>
    !(await site.cluster.kubectl(["get", "persistentvolumes"])).stdout.includes("notes/notes");
  assert.ok(await until(isDeleted, 300, 2));
  drill.say("fault", "the StatefulSet's volume has bad data, and the namespace notes is deleted with its volume");

  for (const command of [
    `restore-volume ${STANDBY} office/data-ledger-0 --replace`,
    `restore-namespace ${STANDBY} notes --identity snapshots.txt`,
  ]) {
    drill.step(`npx palisade ${command}`);
    await drill.execute(`${IN_SHELL} ${command}`, { show: PROGRESS });
  }
  await application.waitUntilServing();
  assert.deepEqual(await application.readVolumes(), volumes);
  drill.say("shop", "both PVCs have their contents again");
}
