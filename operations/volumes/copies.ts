/** Copies volumes and snapshots of another environment or region, with the only key and tag that the EBS driver may use. */
import { EBS } from "@aws-sdk/client-ebs";
import type { EC2, Snapshot, TagSpecification } from "@aws-sdk/client-ec2";
import { KMS } from "@aws-sdk/client-kms";
import type { StackConfig } from "../../config/schema/schema";
import { keyAlias } from "../../model/arns";
import { baseTags, clusterTags } from "../../model/names";
import { nameOf, tagOf } from "../aws-call";
import { createClient } from "../aws-client";
import { ExpectedError } from "../expected-error";
import { waitFor } from "../incidents/procedure";
import { connectEc2, filterByTags, type VolumePlace, type VolumeSource } from "./sources";

type Report = (text: string) => void;

interface Job {
  /** What the snapshots are called in messages. */
  readonly noun: string;
  /** Their tag, whose value is the ID of their origin. */
  readonly tag: string;
  /** The snapshots that have been started, by the ID of their origin. */
  readonly started: Map<string, string>;
  readonly advice: string;
  list(): Promise<readonly Snapshot[]>;
  start(origin: string): Promise<{ readonly SnapshotId?: string | undefined }>;
}

const COPY_OF = "palisade:copy-of";
const COPY_KEY = "palisade:copy-key";
const SNAPSHOT_OF = "palisade:snapshot-of";
const MINUTES = 12 * 60;
const REPORT_MILLISECONDS = 30_000;
/** EC2 copies 20 snapshots at a time into a region, and limits the rate of requests and of snapshots of one volume. */
const BUSY = /^(?:(?:Resource|Request|ConcurrentSnapshot)Limit|SnapshotCreationPerVolumeRate)Exceeded$/;

/**
 * Copies all sources side by side, and returns the IDs of the copies by those of the sources. It reuses the copies of an
 * earlier run. If the source is a volume, a new snapshot must first prove that nothing was written since.
 */
export async function copySources(
  config: StackConfig,
  sources: readonly VolumeSource[],
  place: VolumePlace,
  report: Report,
): Promise<ReadonlyMap<string, string>> {
  if (sources.length === 0) return new Map();
  const { region = config.account.region, profile } = place;
  const volumes = sources.filter(({ kind }) => kind === "volume").map(({ id }) => id);
  const snapshotJob = describeSnapshotJob(config, region, profile);
  const earlier = volumes.length === 0 ? [] : await snapshotJob.list();
  const snapshots = new Map(await complete(volumes, snapshotJob, report));
  const getSnapshot = (id: string): string => snapshots.get(id) ?? id;
  const job = describeCopyJob(config, region, profile, await findKey(config, profile));
  for (const copy of await job.list()) {
    if (copy.State !== "error") job.started.set(tagOf(copy, COPY_OF) ?? "", copy.SnapshotId ?? "");
  }
  const ebs = createClient(EBS, { region, profile });
  for (const one of earlier) {
    const [volume, id] = [tagOf(one, SNAPSHOT_OF) ?? "", one.SnapshotId ?? ""];
    const newest = snapshots.get(volume);
    if (newest === undefined || job.started.has(newest) || !job.started.has(id)) continue;
    if (await haveSameBlocks(ebs, id, newest)) snapshots.set(volume, id);
  }
  const copies = await complete([...new Set(sources.map(({ id }) => getSnapshot(id)))], job, report);
  return new Map(sources.map(({ id }) => [id, copies.get(getSnapshot(id)) ?? ""]));
}

/** Returns false if EBS doesn't answer, or if the identity lacks ebs:ListChangedBlocks. That only costs another copy. */
function haveSameBlocks(ebs: EBS, FirstSnapshotId: string, SecondSnapshotId: string): Promise<boolean> {
  // The limit is the smallest that EBS accepts. The client reads on past empty pages.
  return ebs.listChangedBlocks({ FirstSnapshotId, SecondSnapshotId, MaxResults: 100 }).then(
    ({ ChangedBlocks }) => ChangedBlocks?.length === 0,
    () => false,
  );
}

function describeSnapshotJob(config: StackConfig, region: string, profile: string | undefined): Job {
  const client = connectEc2(region, profile);
  return {
    noun: "snapshots",
    tag: SNAPSHOT_OF,
    started: new Map(),
    advice: "try again",
    list: () => listTagged(client, { "palisade:environment": config.environment, [SNAPSHOT_OF]: "vol-*" }),
    start: (VolumeId) => client.createSnapshot({ VolumeId, ...specifyTags(config, { [SNAPSHOT_OF]: VolumeId }) }),
  };
}

/** Returns the ID of the environment's key for volumes. */
async function findKey(config: StackConfig, profile: string | undefined): Promise<string> {
  const kms = createClient(KMS, { region: config.account.region, profile });
  return (await kms.describeKey({ KeyId: keyAlias(config, "volumes") })).KeyMetadata?.KeyId ?? "";
}

/**
 * A copy names no PVC, or its old data would look like the newest snapshot. It names its key, because it outlives a
 * destroyed environment, whose successor has the same alias.
 */
function describeCopyJob(config: StackConfig, SourceRegion: string, profile: string | undefined, key: string): Job {
  const tags = { ...clusterTags(config), [COPY_KEY]: key };
  const client = connectEc2(config.account.region, profile);
  return {
    noun: "copies",
    tag: COPY_OF,
    started: new Map(),
    advice: "check that your AWS identity may use the KMS keys of both environments",
    list: () => listTagged(client, tags),
    start: (SourceSnapshotId) =>
      client.copySnapshot({
        SourceRegion,
        SourceSnapshotId,
        Encrypted: true,
        KmsKeyId: keyAlias(config, "volumes"),
        ...specifyTags(config, { ...tags, [COPY_OF]: SourceSnapshotId }),
      }),
  };
}

/** Starts as many snapshots as EC2 accepts, and waits for all. Returns their IDs by those of their origins. */
async function complete(origins: readonly string[], job: Job, report: Report): Promise<ReadonlyMap<string, string>> {
  if (origins.length === 0) return new Map();
  const { noun, started } = job;
  let last = { done: -1, time: 0 };
  await waitFor(`the ${noun}`, MINUTES, async () => {
    for (const origin of origins.filter((one) => !started.has(one))) {
      const { SnapshotId } = await job.start(origin).catch(ignoreBusy);
      if (SnapshotId === undefined) break;
      started.set(origin, SnapshotId);
    }
    const byId = new Map((await job.list()).map((snapshot) => [snapshot.SnapshotId, snapshot]));
    const found = origins.map((origin) => byId.get(started.get(origin)));
    const failures = found.flatMap((one) =>
      one?.State === "error"
        ? `${one.SnapshotId} of ${tagOf(one, job.tag)} (${one.StateMessage ?? "no reason given"})`
        : [],
    );
    if (failures.length > 0) throw new ExpectedError(`these ${noun} failed: ${failures.join(", ")}; ${job.advice}`);
    const pending = found.filter((one) => one?.State !== "completed");
    const done = origins.length - pending.length;
    if (done !== last.done || Date.now() - last.time >= REPORT_MILLISECONDS) {
      const slowest = Math.min(...pending.map((one) => Number.parseInt(one?.Progress || "0", 10)));
      report(
        `${done} of ${origins.length} ${noun} are complete${pending.length === 0 ? "" : `, and the slowest is at ${slowest}%`}`,
      );
      last = { done, time: Date.now() };
    }
    return pending.length === 0;
  });
  return started;
}

function ignoreBusy(error: unknown): { readonly SnapshotId?: undefined } {
  if (BUSY.test(nameOf((error as { readonly original?: unknown }).original))) return {};
  throw error;
}

async function listTagged(client: EC2, tags: Readonly<Record<string, string>>): Promise<readonly Snapshot[]> {
  return (await client.describeSnapshots({ OwnerIds: ["self"], ...filterByTags(tags) })).Snapshots ?? [];
}

function specifyTags(
  config: StackConfig,
  more: Readonly<Record<string, string>>,
): { TagSpecifications: TagSpecification[] } {
  const Tags = Object.entries({ ...baseTags(config), ...more }).map(([Key, Value]) => ({ Key, Value }));
  return { TagSpecifications: [{ ResourceType: "snapshot", Tags }] };
}
