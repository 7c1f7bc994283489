/**
 * Verifies downloaded charts and manifests against their pinned digests, because Helm installs a chart as cluster-admin
 * and checks no digest itself.
 */
import { createHash } from "node:crypto";
import { readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { aroundManifest, type Chart, chartFile, chartFiles } from "../model/add-ons/release";

export function digestOf(contents: Buffer | string): string {
  return createHash("sha256").update(contents).digest("hex");
}

/** Returns whether a file exists and has the given SHA-256 digest. */
export function isThere(file: string, { digest }: Pick<Chart, "digest">): boolean {
  return statSync(file, { throwIfNoEntry: false })?.isFile() === true && digestOf(readFileSync(file)) === digest;
}

/**
 * Returns whether a chart on disk has its pinned digest. For a plain manifest, the chart files that Palisade generates
 * around it must be unchanged too.
 */
export function isIntact(chart: Chart, root = "."): boolean {
  if (!isThere(join(root, chartFiles(chart)[0]), chart)) return false;
  if (!chart.isManifest) return true;
  const folder = join(root, chartFile(chart));
  // The files in the folder are counted, because Helm would also install a template that someone has added.
  const files = readdirSync(folder, { recursive: true, withFileTypes: true }).filter((one) => !one.isDirectory());
  return (
    files.length === chartFiles(chart).length &&
    Object.entries(aroundManifest(chart)).every(([name, text]) =>
      isThere(join(folder, name), { digest: digestOf(text) }),
    )
  );
}
