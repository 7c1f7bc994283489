/** The folders of stacks on the engine. Only one process at a time works in a folder. */
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { ExpectedError } from "../../../cli/lib/exit";
import { PALISADE_ROOT } from "../../../cli/lib/root";
import { isProcessRunning, PRIVATE_FOLDER_MODE } from "../../../cli/lib/system";

/** Claims a folder for this process and empties it. Throws ExpectedError if another running process uses it. */
export function claimFolder(folder: string): void {
  const owner = join(folder, "pid");
  const pid = existsSync(owner) ? Number(readFileSync(owner, "utf8")) : undefined;
  if (pid !== undefined && pid !== process.pid && isProcessRunning(pid)) {
    throw new ExpectedError(`${folder}: is in use by process ${pid}; wait until it has ended, or stop it`);
  }
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder, { recursive: true, mode: PRIVATE_FOLDER_MODE });
  writeFileSync(owner, String(process.pid));
}

/** The folder for an environment's rehearsal. */
export function getLifecycleTestFolder(environment: string): string {
  return join(PALISADE_ROOT, ".palisade", "rehearsals", environment);
}

/** A folder of its own, because a rehearsal of the same environment may have been kept. Deletes the folders of killed previews. */
export function previewFolder(environment: string): string {
  const parent = join(PALISADE_ROOT, ".palisade", "rehearsals");
  mkdirSync(parent, { recursive: true });
  for (const name of readdirSync(parent)) {
    const pid = Number(/^\.preview-.+-(\d+)$/.exec(name)?.[1]);
    if (!Number.isNaN(pid) && !isProcessRunning(pid)) rmSync(join(parent, name), { recursive: true, force: true });
  }
  return join(parent, `.preview-${environment}-${process.pid}`);
}
