/** Gives moto's volumes and snapshots their contents: sparse files, which nodes see as loop devices. */
import { execFileSync } from "node:child_process";
import {
  closeSync,
  mkdirSync,
  openSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import { dirname, join } from "node:path";
import type { AwsCall, Observer } from "../drills/moto";
import type { Lab } from "../lab/lab";
import { readState } from "../lab/lab-state";

const GIB = 2 ** 30;

interface Attachment {
  readonly instance: string;
  readonly descriptor: number;
  /** The device and its link, as paths of this machine. */
  readonly onNode: readonly string[];
}

export class Disks {
  /** By the volume's ID. */
  private readonly attached = new Map<string, Attachment>();

  private readonly lab: Lab;
  private readonly folder: string;

  /** `folder` gets a file for each volume and snapshot, of every region. */
  constructor(lab: Lab, folder: string) {
    this.lab = lab;
    this.folder = folder;
    mkdirSync(folder, { recursive: true });
  }

  /** Repeats an EC2 call on the files, if it has succeeded. */
  follow({ action, body }: AwsCall, response: Parameters<Observer>[1]): void {
    if (!action.startsWith("ec2:") || response.status >= 300) return;
    const form = new URLSearchParams(String(body));
    const get = (name: string): string => form.get(name) ?? "";
    const read = (name: string): string => new RegExp(`<${name}>([^<]+)`).exec(String(response.body))?.[1] ?? "";
    switch (get("Action")) {
      case "CreateVolume":
        if (form.has("SnapshotId")) this.copy(get("SnapshotId"), read("volumeId"));
        else writeFileSync(join(this.folder, read("volumeId")), "");
        truncateSync(join(this.folder, read("volumeId")), Number(read("size")) * GIB);
        break;
      case "CreateSnapshot":
        this.copy(get("VolumeId"), read("snapshotId"));
        break;
      case "CopySnapshot":
        this.copy(get("SourceSnapshotId"), read("snapshotId"));
        break;
      case "AttachVolume":
        this.attach(get("VolumeId"), get("InstanceId"));
        break;
      case "DetachVolume":
        this.detach(get("VolumeId"));
    }
  }

  /** EC2 detaches the volumes of an instance that it terminates. */
  detachFrom(instance: string): void {
    for (const [volume, attachment] of this.attached) if (attachment.instance === instance) this.detach(volume);
  }

  stop(): void {
    for (const volume of this.attached.keys()) this.detach(volume);
  }

  /** An EBS snapshot has the blocks of one moment, so a copy is repeated if its source was written in the meantime. */
  copy(from: string, to: string): void {
    const readTime = (): number => statSync(join(this.folder, from)).mtimeMs;
    let before: number;
    do {
      before = readTime();
      execFileSync("cp", ["--sparse=always", from, to], { cwd: this.folder });
    } while (readTime() !== before);
  }

  /**
   * As on Nitro instances, the requested device name doesn't appear on the node, and the driver finds the volume by its
   * ID. Otherwise a stale VolumeAttachment would mount whichever volume has that name now.
   */
  private attach(volume: string, instance: string): void {
    const [node = ""] = Object.entries(this.lab.nodes).find(([, place]) => place.instance === instance) ?? [];
    const pid = readFileSync(join(this.lab.folder, "nodes", node, "pid"), "utf8");
    // The node's process ID is one of the lab's own namespace.
    const root = `/proc/${readState(this.lab.folder).pid}/root/proc/${pid}/root`;
    const link = `${root}/dev/disk/by-id/nvme-Amazon_Elastic_Block_Store_${volume.replace("-", "")}`;
    const loop = String(execFileSync("losetup", ["--find", "--show", join(this.folder, volume)])).trim();
    const device = `/dev/nvme${loop.replace("/dev/loop", "")}n1`;
    // The kernel detaches a device that is in use only after its last user has ended, so a killed test leaves none.
    this.attached.set(volume, { instance, descriptor: openSync(loop, "r"), onNode: [link, root + device] });
    execFileSync("losetup", ["--detach", loop]);
    execFileSync("cp", ["--archive", loop, root + device]);
    mkdirSync(dirname(link), { recursive: true });
    symlinkSync(device, link);
  }

  private detach(volume: string): void {
    const disk = this.attached.get(volume);
    if (disk === undefined) return;
    closeSync(disk.descriptor);
    for (const path of disk.onNode) rmSync(path, { force: true });
    this.attached.delete(volume);
  }
}
