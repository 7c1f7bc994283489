/** What a lab has left on the machine after it ended. There should be nothing. */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { Lab } from "../../lab/lab";

/** Returns an empty list if nothing is left. */
export function leftovers({ folder, group }: Pick<Lab, "folder" | "group">): readonly string[] {
  const mounts = textOf("/proc/self/mountinfo").split("\n");
  const placeOf = (mount: string) => mount.split(" ")[4] ?? "";
  const groups = mounts.filter((mount) => mount.includes(" - cgroup2 ")).map((mount) => join(placeOf(mount), group));
  return [
    ...[folder, ...groups].filter((path) => existsSync(path)),
    ...mounts.filter((mount) => mount.includes(folder)).map((mount) => `the mount ${placeOf(mount)}`),
    ...readdirSync("/proc")
      .filter((name) => /^\d+$/.test(name))
      .filter((pid) => textOf(`/proc/${pid}/cmdline`).includes(folder))
      .map((pid) => `the process ${pid}`),
  ];
}

/** A process may end while its files are read. */
function textOf(file: string): string {
  try {
    return readFileSync(file, "utf8");
  } catch {
    return "";
  }
}
