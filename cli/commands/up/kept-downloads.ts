/** Keeps the pinned downloads in the state bucket, so that a fresh checkout deploys without their publishers. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { type Chart, chartFiles } from "../../../model/add-ons/release";
import { messageOf } from "../../../operations/step-error";
import { PROJECT_FOLDER } from "../../lib/root";
import type { Backend } from "../bootstrap/backend";
import { digestOf, isThere, save } from "../charts/charts";
import { warn } from "./warning";

/**
 * Writes the missing files from the bucket, and returns the downloads of which it has no good copy. A failure only
 * warns, because the program downloads what is still missing.
 */
export async function restoreDownloads(
  backend: Backend,
  downloads: readonly Chart[],
  root = PROJECT_FOLDER,
): Promise<readonly Chart[]> {
  const kept = await backend.list(backend.downloads).catch((error: unknown) => {
    warn(`The downloads in the state bucket cannot be listed: ${messageOf(error)}`);
  });
  const restore = async (chart: Chart): Promise<boolean> => {
    const [Key, file] = [nameKey(backend, chart), join(root, chartFiles(chart)[0])];
    if (!kept?.includes(Key)) return false;
    try {
      if (isThere(file, chart)) return true;
      const { Body } = await backend.s3.getObject({ ...backend.bucket, Key });
      const bytes = Buffer.from((await Body?.transformToByteArray()) ?? []);
      if (digestOf(bytes) !== chart.digest) throw new Error(`it has the wrong SHA-256 (${digestOf(bytes)})`);
      save(file, bytes);
      return true;
    } catch (error) {
      warn(`The state bucket's copy of ${chart.name} ${chart.version} is not used: ${messageOf(error)}`);
      return false;
    }
  };
  const restored = await Promise.all(downloads.map(restore));
  return downloads.filter((_, index) => !restored[index]);
}

/** Uploads those that this machine has with their pinned digest. A failure only warns. */
export async function keepDownloads(
  backend: Backend,
  downloads: readonly Chart[],
  root = PROJECT_FOLDER,
): Promise<void> {
  const keep = async (chart: Chart): Promise<void> => {
    const file = join(root, chartFiles(chart)[0]);
    if (!isThere(file, chart)) return;
    const object = { ...backend.bucket, Key: nameKey(backend, chart), Body: readFileSync(file) };
    await backend.s3.putObject(object);
  };
  const results = await Promise.allSettled(downloads.map(keep));
  const failed = downloads.filter((_, index) => results[index]?.status === "rejected").map(({ name }) => name);
  const first = results.find((result) => result.status === "rejected");
  if (first === undefined) return;
  warn(`The state bucket has no copy of ${failed.join(", ")}; the next up tries again: ${messageOf(first.reason)}`);
}

function nameKey(backend: Backend, { name, version, digest }: Chart): string {
  return `${backend.downloads}${name}-${version}-sha256-${digest}`;
}
