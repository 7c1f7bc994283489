/**
 * Creates EBS volumes from the data of another environment or region, which this environment's EBS driver may not read.
 * EC2 changes the KMS key as it creates a volume, so a snapshot in the same region needs no copy.
 *
 * A new volume gets the cluster tag only just before its PVC is created. Without that tag the driver can't attach it,
 * and the driver can't remove the tag. So a volume that lacks it has exactly its snapshot's data, and only such a volume
 * is reused after an interruption.
 */
import { createHash, randomUUID } from "node:crypto";
import type { CreateVolumeRequest, EC2, Tag, Volume } from "@aws-sdk/client-ec2";
import { getClusterTags, getPhysicalName } from "../../model/names";
import { getTierPlan } from "../../model/network/network";
import { hasAutoscaledPool } from "../../model/nodes";
import { omitUndefined } from "../../model/optional-properties";
import { getEc2Tag } from "../aws-call";
import { withCredentials } from "../aws-client";
import { ExpectedError } from "../expected-error";
import { abbreviateList } from "../health-readings";
import { waitFor } from "../incidents/procedure";
import type { KubernetesObjectClient } from "../kubernetes/objects";
import type { RunningEnvironment } from "../running-environment";
import { getErrorSummaryAndAdvice } from "../step-error";
import { type NewVolume, PERSISTENT_VOLUMES_API_PATH } from "./binding";
import type { PvcWithRestoreSource } from "./choice";
import { findVolumeKey, ignoreBusy, KEY_ADVICE, provideSnapshotsInRegion } from "./copies";
import { findVolumeZone, type PersistentVolume, type SavedPvc } from "./pvcs";
import { createVolumeEc2Client, readPvcOriginTags, toEc2TagFilters, type VolumeSearchScope } from "./sources";
import { addLivePvcUsage } from "./usage";
import { buildVolumeSettings, buildVolumeTags, CLUSTER_NAME_TAG } from "./volume-request";
import { chooseVolumeZones } from "./zones";

/** The environment that gets the volumes. */
export interface NewVolumeTarget extends Pick<RunningEnvironment, "config" | "plan"> {
  readonly cluster: KubernetesObjectClient;
  report(text: string): void;
}

export interface NewVolumeOptions extends VolumeSearchScope {
  /** All PVCs of the backup, so that the volumes are spread together with those of an earlier run. */
  readonly claims?: readonly SavedPvc[];
  /** The zone that the user has chosen. */
  readonly zone?: string;
}

/** A volume that has been planned, and requested if it has an ID. */
interface VolumeOrder {
  readonly claim: SavedPvc;
  readonly name: string;
  readonly request: CreateVolumeRequest & { readonly Size: number; readonly AvailabilityZone: string };
  id: string | undefined;
  /** The time until which EC2, whose lists are eventually consistent, may leave the volume out. */
  unlistedUntil: number;
}

const RESTORED_FROM_TAG = "palisade:restored-from";
/** The tag with a digest of the PVC's name, the snapshot, the KMS key, the zone and the settings. */
const REQUEST_TAG = "palisade:restore-request";
const USABLE_STATES: readonly unknown[] = ["creating", "available"];
const TIMEOUT_MINUTES = 30;
const LEFTOVER_ADVICE =
  "This restore continues without them. If you don't need their data, delete them with aws ec2 delete-volume";
const LISTING_DELAY_MILLISECONDS = 60_000;

/**
 * Creates a volume for each PVC, and waits until all are available. Returns them by the PVC's "<namespace>/<name>". It
 * calls EC2 and KMS with `profile`, or else as the user who started the command, but never as an assumed deploy role.
 */
export async function createVolumesForPvcs(
  target: NewVolumeTarget,
  restores: readonly PvcWithRestoreSource[],
  options: NewVolumeOptions,
): Promise<ReadonlyMap<string, NewVolume>> {
  if (restores.length === 0) return new Map();
  const { config, report } = target;
  const placed = await placeVolumes(target, restores, options);
  return await withCredentials(undefined, async () => {
    const sources = restores.map(({ source }) => source);
    const snapshots = await provideSnapshotsInRegion(config, sources, options, report);
    const key = await findVolumeKey(config, options.profile);
    const ec2 = createVolumeEc2Client(config.account.region, options.profile);
    const unused = await listUnusedVolumes(ec2, target);
    const orders = placed.map((restore) => {
      const request = {
        ...buildVolumeSettings(restore),
        SnapshotId: snapshots.get(restore.source.id),
        AvailabilityZone: restore.zone,
        Encrypted: true,
        KmsKeyId: key.Arn,
      };
      return planOrder(target, restore, request, unused);
    });
    const leftovers = unused.map(({ VolumeId }) => VolumeId).filter((id) => !orders.some((order) => order.id === id));
    if (leftovers.length > 0)
      report(
        `note: an earlier run has left unused volumes, which are billed: ${leftovers.join(", ")}. ${LEFTOVER_ADVICE}`,
      );
    const spare = await listSpareVolumeIds(ec2, target, restores, unused);
    if (spare.length > 0)
      report(
        `note: these volumes of an earlier run have no PVC, and are billed: ${spare.join(", ")}. ${LEFTOVER_ADVICE}`,
      );
    await fulfillOrders(ec2, target, orders);
    return new Map(
      orders.map(({ claim, name, request, id = "" }): [string, NewVolume] => [
        claim.title,
        {
          id,
          name,
          zone: request.AvailabilityZone,
          sizeGiB: request.Size,
          ...omitUndefined({ storageClass: claim.storageClass }),
          handOver: () => ec2.createTags({ Resources: [id], Tags: toEc2Tags(getClusterTags(config)) }),
        },
      ]),
    );
  });
}

/** Returns the restores with their zones, and with the classes that apply in the cluster. */
async function placeVolumes(
  { config, plan, cluster, report }: NewVolumeTarget,
  restores: readonly PvcWithRestoreSource[],
  options: NewVolumeOptions,
): Promise<readonly (PvcWithRestoreSource & { readonly zone: string })[]> {
  const sources = new Map(restores.map(({ claim, source }) => [claim.title, source]));
  const fixed = new Map<string, string>();
  for (const volume of await cluster.list<PersistentVolume>(PERSISTENT_VOLUMES_API_PATH)) {
    const title = `${volume.spec.claimRef?.namespace}/${volume.spec.claimRef?.name}`;
    const zone = findVolumeZone(volume);
    if (volume.status?.phase === "Bound" && zone !== undefined && !sources.has(title)) fixed.set(title, zone);
  }
  if (options.zone !== undefined) for (const title of sources.keys()) fixed.set(title, options.zone);
  const own = restores.map(({ claim, source }) => ({ ...omitUndefined({ zone: source.zone }), ...claim }));
  // The PVCs keep the backup's order, so that a later run chooses the same zones.
  const byTitle = new Map([...(options.claims ?? []), ...own].map((claim) => [claim.title, claim]));
  const claims = await addLivePvcUsage(cluster, [...byTitle.values()]);
  const workers = plan.workers.filter(({ size, max }) => size > 0 || (max > 0 && hasAutoscaledPool(config)));
  const subnetZones = getTierPlan(plan.network, "worker")
    .subnets.map(({ zone }) => zone)
    .filter((zone) => zone !== config.account.unavailableZone);
  const zones = chooseVolumeZones(claims, { workers, subnetZones, fixed });
  const placed = claims.flatMap((claim) => {
    const source = sources.get(claim.title);
    return source === undefined ? [] : { claim, source, zone: zones.get(claim.title) ?? "" };
  });
  const classless = placed.flatMap(({ claim }) => (claim.storageClass === undefined ? claim.title : []));
  if (classless.length > 0) {
    report(
      `PVCs whose StorageClass was not found get a gp3 volume, which is retained when the PVC is deleted: ${abbreviateList(classless)}`,
    );
  }
  return placed;
}

/** Completes the request for a volume, and looks among `unused` for one that an earlier run has requested alike. */
function planOrder(
  { config, report }: NewVolumeTarget,
  { claim, source }: PvcWithRestoreSource,
  request: VolumeOrder["request"],
  unused: readonly Volume[],
): VolumeOrder {
  const digest = createHash("sha256")
    .update(JSON.stringify([request, buildVolumeTags(config, claim, "").tags]))
    .digest("hex");
  const earlier = unused.find((volume) => getEc2Tag(volume, REQUEST_TAG) === digest);
  const name = (earlier && readPvcOriginTags(earlier).persistentVolume) ?? `pvc-${randomUUID()}`;
  const { tags, omitted } = buildVolumeTags(config, claim, name);
  if (omitted.length > 0)
    report(
      `${claim.title}: its new EBS volume does not get these tags: ${omitted.join(", ")}. Palisade skips tags that have a reserved key or an unsupported {{ }} template; add them yourself if you need them`,
    );
  const Tags = toEc2Tags({ ...tags, [RESTORED_FROM_TAG]: `${config.environment}/${source.id}`, [REQUEST_TAG]: digest });
  return {
    claim,
    name,
    request: { ...request, ClientToken: name, TagSpecifications: [{ ResourceType: "volume", Tags }] },
    id: earlier?.VolumeId,
    unlistedUntil: Date.now() + LISTING_DELAY_MILLISECONDS,
  };
}

/**
 * Requests the missing volumes as fast as EC2 accepts, and waits until all are available. EC2 checks the permissions on
 * the KMS keys only after CreateVolume has succeeded. Without them, the volume fails or disappears.
 */
async function fulfillOrders(ec2: EC2, target: NewVolumeTarget, orders: readonly VolumeOrder[]): Promise<void> {
  let reported: number | undefined;
  await waitFor("the volumes to become available", TIMEOUT_MINUTES, async () => {
    for (const order of orders.filter(({ id }) => id === undefined)) {
      order.id = await requestVolume(ec2, order);
      order.unlistedUntil = Date.now() + LISTING_DELAY_MILLISECONDS;
      if (order.id === undefined) break;
    }
    const states = new Map((await listRestoredVolumes(ec2, target)).map(({ VolumeId, State }) => [VolumeId, State]));
    const failures = orders.flatMap(({ claim, id, unlistedUntil }) => {
      const state =
        states.get(id) ?? (id === undefined || Date.now() < unlistedUntil ? "creating" : "it has disappeared");
      return USABLE_STATES.includes(state) ? [] : `${id} of ${claim.title} (${state})`;
    });
    if (failures.length > 0) {
      throw new ExpectedError(`EC2 could not create these EBS volumes: ${abbreviateList(failures)}`, {
        next: KEY_ADVICE,
      });
    }
    const done = orders.filter(({ id }) => states.get(id) === "available").length;
    if (done !== reported) target.report(`${done} of ${orders.length} volumes are available`);
    reported = done;
    return done === orders.length;
  });
}

/** Returns the new volume's ID, or undefined if EC2 limits the rate of requests. */
async function requestVolume(ec2: EC2, { claim, request }: VolumeOrder): Promise<string | undefined> {
  try {
    return (await ec2.createVolume(request).catch(ignoreBusy))?.VolumeId;
  } catch (error) {
    const { summary, next } = getErrorSummaryAndAdvice(error);
    throw new ExpectedError(`${claim.title}: ${summary}`, { next, cause: error });
  }
}

async function listRestoredVolumes(ec2: EC2, { config }: NewVolumeTarget): Promise<readonly Volume[]> {
  const { Volumes = [] } = await ec2.describeVolumes(toEc2TagFilters({ [CLUSTER_NAME_TAG]: getPhysicalName(config) }));
  return Volumes.filter((volume) => getEc2Tag(volume, REQUEST_TAG) !== undefined);
}

/** Lists the volumes that earlier runs have created, but never handed over to the cluster. */
async function listUnusedVolumes(ec2: EC2, target: NewVolumeTarget): Promise<readonly Volume[]> {
  const keys = Object.keys(getClusterTags(target.config));
  return (await listRestoredVolumes(ec2, target)).filter(
    (volume) => USABLE_STATES.includes(volume.State) && keys.every((key) => getEc2Tag(volume, key) === undefined),
  );
}

/** Lists the volumes that earlier runs have handed over for these PVCs, but that are neither bound nor released. */
async function listSpareVolumeIds(
  ec2: EC2,
  target: NewVolumeTarget,
  restores: readonly PvcWithRestoreSource[],
  unused: readonly Volume[],
): Promise<readonly string[]> {
  const volumes = await target.cluster.list<PersistentVolume>(PERSISTENT_VOLUMES_API_PATH);
  const known = new Set([
    ...unused.map(({ VolumeId }) => VolumeId),
    ...volumes.map(({ spec }) => spec.claimRef?.uid && spec.csi?.volumeHandle),
  ]);
  return (await listRestoredVolumes(ec2, target))
    .filter((volume) => restores.some(({ claim }) => claim.title === readPvcOriginTags(volume).pvc))
    .flatMap(({ VolumeId = "", State }) => (State === "available" && !known.has(VolumeId) ? VolumeId : []));
}

function toEc2Tags(tags: Readonly<Record<string, string>>): Tag[] {
  return Object.entries(tags).map(([Key, Value]) => ({ Key, Value }));
}
