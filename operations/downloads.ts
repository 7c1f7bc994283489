/**
 * Verifies downloaded charts and manifests against their pinned digests, because Helm installs a chart as cluster-admin
 * and checks no digest itself.
 */
import { createHash } from "node:crypto";
import { readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import {
  buildChartFilesForManifest,
  getLocalChartPath,
  listLocalChartFiles,
  type PinnedChart,
} from "../model/add-ons/release";

export function computeSha256Hex(contents: Buffer | string): string {
  return createHash("sha256").update(contents).digest("hex");
}

/** Returns whether a file exists and has the given SHA-256 digest. */
export function fileMatchesDigest(file: string, { digest }: Pick<PinnedChart, "digest">): boolean {
  return (
    statSync(file, { throwIfNoEntry: false })?.isFile() === true && computeSha256Hex(readFileSync(file)) === digest
  );
}

/**
 * Returns whether a chart on disk has its pinned digest. If the download is a plain manifest that Palisade wraps in a
 * Helm chart, the generated chart files must be unchanged too.
 */
export function isChartIntact(chart: PinnedChart, root = "."): boolean {
  if (!fileMatchesDigest(join(root, listLocalChartFiles(chart)[0]), chart)) return false;
  if (!chart.isManifest) return true;
  const folder = join(root, getLocalChartPath(chart));
  // The files in the folder are counted, because Helm would also install a template that someone has added.
  const files = readdirSync(folder, { recursive: true, withFileTypes: true }).filter((entry) => !entry.isDirectory());
  return (
    files.length === listLocalChartFiles(chart).length &&
    Object.entries(buildChartFilesForManifest(chart)).every(([name, text]) =>
      fileMatchesDigest(join(folder, name), { digest: computeSha256Hex(text) }),
    )
  );
}
