/** Gives moto's volumes and snapshots their contents: sparse files, which nodes see as loop devices. */
import { execFileSync } from "node:child_process";
import { closeSync, openSync, readFileSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Lab } from "../../../rigs/lab/lab";
import { readState } from "../../../rigs/lab/lab-state";

const GIB = 2 ** 30;

export class Disks {
  private readonly attached = new Map<string, { descriptor: number; onNode: string }>();

  private readonly lab: Lab;
  private readonly folder: string;

  constructor(lab: Lab, folder: string) {
    this.lab = lab;
    this.folder = folder;
  }

  /** Repeats an EC2 call that has succeeded. */
  follow(form: URLSearchParams, response: string): void {
    const get = (name: string) => form.get(name) ?? "";
    const read = (name: string) => new RegExp(`<${name}>([^<]+)`).exec(response)?.[1] ?? "";
    const volume = get("VolumeId") || read("volumeId");
    switch (get("Action")) {
      case "CreateVolume":
        if (form.has("SnapshotId")) this.copy(get("SnapshotId"), volume);
        else writeFileSync(join(this.folder, volume), "");
        truncateSync(join(this.folder, volume), Number(read("size")) * GIB);
        break;
      case "CreateSnapshot":
        this.copy(volume, read("snapshotId"));
        break;
      case "AttachVolume":
        this.attach(volume, get("InstanceId"), get("Device"));
        break;
      case "DetachVolume":
        this.detach(volume);
    }
  }

  stop(): void {
    for (const volume of this.attached.keys()) this.detach(volume);
  }

  private copy(from: string, to: string): void {
    execFileSync("cp", ["--sparse=always", from, to], { cwd: this.folder });
  }

  private attach(volume: string, instance: string, device: string): void {
    const [node = ""] = Object.entries(this.lab.nodes).find(([, place]) => place.instance === instance) ?? [];
    const pid = readFileSync(join(this.lab.folder, "nodes", node, "pid"), "utf8");
    // The node's process ID is one of the lab's own namespace.
    const onNode = `/proc/${readState(this.lab.folder).pid}/root/proc/${pid}/root${device}`;
    const loop = String(execFileSync("losetup", ["--find", "--show", join(this.folder, volume)])).trim();
    // The kernel detaches a device that is in use only after its last user has ended, so a killed test leaves none.
    this.attached.set(volume, { descriptor: openSync(loop, "r"), onNode });
    execFileSync("losetup", ["--detach", loop]);
    execFileSync("cp", ["--archive", loop, onNode]);
  }

  private detach(volume: string): void {
    const disk = this.attached.get(volume);
    if (disk === undefined) return;
    closeSync(disk.descriptor);
    rmSync(disk.onNode, { force: true });
    this.attached.delete(volume);
  }
}
