/** Simulates EBS in one region, with the content of each volume and snapshot. */
import type { CreateVolumeRequest, Filter, Tag } from "@aws-sdk/client-ec2";

/** The content of a disk. */
export interface Data {
  /** Identifies the empty volume with which the data began. A later volume has a higher number. */
  readonly root: number;
  readonly writes: readonly string[];
}

export interface Disk {
  readonly id: string;
  readonly created: Date;
  readonly tags: Record<string, string>;
  /** The volume of a snapshot, or the snapshot of a volume. */
  readonly parent: string | undefined;
  data: Data;
  isAttached: boolean;
}

type Query = { readonly Filters?: readonly Filter[] };

const toRecord = (tags: readonly Tag[] = []): Record<string, string> =>
  Object.fromEntries(tags.map(({ Key, Value }) => [Key, Value]));

export class SimulatedEbs {
  readonly disks = new Map<string, Disk>();
  readonly #beforeChange: () => void;
  #count = 0;

  constructor(beforeChange: () => void) {
    this.#beforeChange = beforeChange;
  }

  add(kind: "vol" | "snap", tags: Disk["tags"], parent?: string): Disk {
    this.#count += 1;
    const id = `${kind}-${this.#count}`;
    const data = parent === undefined ? { root: this.#count, writes: [] } : this.get(parent).data;
    this.disks.set(id, { id, tags: { ...tags }, parent, data, created: new Date(), isAttached: false });
    return this.get(id);
  }

  get(id: string): Disk {
    const disk = this.disks.get(id);
    if (disk === undefined) throw new Error(`${id} does not exist`);
    return disk;
  }

  list(kind: "vol" | "snap", { Filters = [] }: Query = {}): readonly Disk[] {
    const matches = ({ id, tags }: Disk, { Name = "", Values = [] }: Filter): boolean => {
      if (Name.startsWith("tag:")) return Values.includes(tags[Name.slice(4)] ?? "");
      if (Name === "tag-key") return Values.some((key) => key in tags);
      if (Name === (kind === "vol" ? "volume-id" : "snapshot-id")) return Values.includes(id);
      throw new TypeError(`the filter ${Name} is not simulated`);
    };
    return [...this.disks.values()].filter(
      (disk) => disk.id.startsWith(kind) && Filters.every((one) => matches(disk, one)),
    );
  }

  /** The calls of the EC2 and KMS clients. */
  readonly client = {
    describeKey: async () => ({ KeyMetadata: { Arn: "key", KeyState: "Enabled" } }),
    describePrefixLists: async () => ({ PrefixLists: [{ Cidrs: ["198.51.100.0/24"] }] }),
    describeVolumes: async (query: Query) => ({
      Volumes: this.list("vol", query).map(({ id, tags, created, isAttached }) => ({
        VolumeId: id,
        State: isAttached ? "in-use" : "available",
        Size: 1,
        CreateTime: created,
        AvailabilityZone: "eu-central-1a",
        Tags: Object.entries(tags).map(([Key, Value]) => ({ Key, Value })),
      })),
    }),
    describeSnapshots: async (query: Query) => ({
      Snapshots: this.list("snap", query).map(({ id, tags, created, parent }) => ({
        SnapshotId: id,
        VolumeId: parent,
        State: "completed",
        VolumeSize: 1,
        StartTime: created,
        Tags: Object.entries(tags).map(([Key, Value]) => ({ Key, Value })),
      })),
    }),
    createVolume: async ({ SnapshotId, TagSpecifications }: CreateVolumeRequest) => {
      this.#beforeChange();
      return { VolumeId: this.add("vol", toRecord(TagSpecifications?.[0]?.Tags), SnapshotId).id };
    },
    createTags: async ({ Resources, Tags }: { Resources: string[]; Tags: Tag[] }) => {
      this.#beforeChange();
      for (const id of Resources) Object.assign(this.get(id).tags, toRecord(Tags));
    },
    deleteVolume: async ({ VolumeId }: { VolumeId: string }) => {
      this.#beforeChange();
      if (this.get(VolumeId).isAttached) throw new Error(`${VolumeId} is attached`);
      this.disks.delete(VolumeId);
    },
  };
}
