/** What the phases of the drill `lost-region` share. */
import assert from "node:assert/strict";
import { DEFAULT_BASTION_AMI_NAME } from "../../../../cli/stack-file/defaults";
import { listRegionZones } from "../../../../config/schema/regions";
import { until } from "../../lab/until";
import { WORKLOAD_BY_PVC } from "../application/application";
import type { Drill, Place } from "../drill";
import type { AwsCall, Reply } from "../moto";
import { LEAP_DAY } from "../program/objects";
import { replicateBackups, snapshotVolumes } from "../replication";
import { BACKUP_REGION } from "../runbook";
import type { Site } from "../site";

export const STANDBY = "prod2";
export const REGION = BACKUP_REGION;
export const PVC_COUNT = Object.keys(WORKLOAD_BY_PVC).length;
export const PROGRESS = /^(\[\d+\/\d+\]|Done|Not finished| +(FAILED|waiting:|took ))/;

/** What the standby must have. Times are readings of `Date.now()`. */
export interface Saved {
  readonly volumes: Readonly<Record<string, string>>;
  readonly snapshotTime: number;
  /** The number of writes to Kubernetes before the backup. */
  readonly writes: number;
}

export async function backUp(drill: Drill): Promise<Saved> {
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

/** Freezes the nodes of a cluster that the next steps don't use, because two cores don't carry both. */
export async function suspend({ cluster, instances }: Site): Promise<void> {
  for (const name of instances.keys()) await cluster.lab.hang(name);
}

/** Continues on a suspended cluster. Its controllers have lost their leases, and restart. */
export async function resume(drill: Drill, place: Place): Promise<void> {
  const { cluster, instances } = place.site;
  drill.returnTo(place);
  drill.application.select(place.site);
  for (const name of instances.keys()) await cluster.lab.resume(name);
  await waitForApi(place.site);
}

export async function waitForApi({ cluster }: Site): Promise<void> {
  assert.ok(await until(async () => (await cluster.kubectl(["get", "--raw=/readyz"])).code === 0, 300, 2));
}

/** Returns the output of `kubectl get`, which must succeed. */
export async function getObjects({ cluster }: Site, ...args: readonly string[]): Promise<string> {
  const { code, stdout, stderr } = await cluster.kubectl(["get", ...args]);
  assert.equal(code, 0, stderr);
  return stdout;
}

/** Returns the EBS volumes of PVCs in the Site's region. */
export async function listDataVolumes({ account }: Site) {
  const Filters = [{ Name: "tag-key", Values: ["kubernetes.io/created-for/pvc/name"] }];
  return (await account.ec2.describeVolumes({ Filters })).Volumes ?? [];
}

export function isGatewayRecord({ type, urn }: { readonly type: string; readonly urn: string }): boolean {
  return type === "aws:route53/record:Record" && urn.endsWith("::web-load-balancer");
}

/** Lets a CronJob fall due, and returns the reason of the event with which its controller reports the outcome. */
export async function triggerCronJob(drill: Drill): Promise<string> {
  const patch = (schedule: string) =>
    drill.execute(`kubectl patch cronjob/invoices --namespace notes --patch '{"spec":{"schedule":"${schedule}"}}'`);
  const readReason = async () => {
    const events = await getObjects(
      drill.site,
      "events",
      "--namespace=notes",
      "--field-selector=involvedObject.kind=CronJob",
    );
    return /\w+Create\b/.exec(events)?.[0] ?? "";
  };
  await patch("* * * * *");
  await until(async () => (await readReason()) !== "", 240, 3);
  await patch(LEAP_DAY);
  return await readReason();
}

/** moto has no AMIs, and lacks the region's newer instance types. This finds whatever `init` searches for. */
export function searchCatalog({ action, region, body }: AwsCall): Reply | undefined {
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
  const offerings = listRegionZones(region).flatMap((zone) =>
    wanted.map((type) => `<instanceType>${type}</instanceType><location>${zone}</location>`),
  );
  return list("instanceTypeOfferingSet", offerings);
}
