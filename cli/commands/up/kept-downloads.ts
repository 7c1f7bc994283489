/**
 * Caches the pinned downloads, such as Helm charts, in the state bucket, so that a fresh checkout can deploy even if
 * their publishers are unreachable.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { type Chart, chartFiles } from "../../../model/add-ons/release";
import { messageOf } from "../../../operations/step-error";
import { PROJECT_FOLDER } from "../../lib/root";
import type { Backend } from "../bootstrap/backend";
import { digestOf, isThere, save } from "../charts/charts";
import { warn } from "./warning";

/**
 * Restores missing downloads from the state bucket to the project folder, and returns the downloads of which the bucket
 * has no good copy. A failure is only a warning, because the Pulumi program downloads what is still missing.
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
    const Key = nameKey(backend, chart);
    const file = join(root, chartFiles(chart)[0]);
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

/**
 * Copies downloads to the state bucket, if this machine has them with their pinned digest. A failure is only a warning.
 */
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
