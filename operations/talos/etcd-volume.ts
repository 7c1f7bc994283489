import type { FileSystemMount } from "./machine-service";

/**
 * The mount points that can contain etcd's data, most specific first. Talos mounts its EPHEMERAL volume at /var, and
 * from Talos 1.14 on, a patch can give etcd a volume of its own.
 */
const MOUNT_POINTS = ["/var/lib/etcd", "/var"];

/** Returns the used percentage of the file system that contains etcd's data, or undefined if it isn't mounted yet. */
export function computeEtcdDiskUsedPercent(mounts: readonly FileSystemMount[]): number | undefined {
  // The last mount of each path is used, because a later mount hides an earlier one at the same path.
  const [mount] = MOUNT_POINTS.flatMap((path) => mounts.findLast(({ mountedOn }) => mountedOn === path) ?? []);
  const size = Number(mount?.size ?? 0);
  return size === 0 ? undefined : Math.floor((100 * (size - Number(mount?.available))) / size);
}
