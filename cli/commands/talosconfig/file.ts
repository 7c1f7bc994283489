/** Where commands keep a talosconfig unless they are told another file. */
import { mkdirSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { PROJECT_FOLDER } from "../../lib/root";
import { writeNewFile } from "../secrets/private-file";

/** From the project's folder. */
export function talosconfigFile(environment: string): string {
  return join(".palisade", "cluster-access", `${environment}.talosconfig`);
}

/** Replaces the one before, and returns the whole path. */
export function keepTalosconfig(environment: string, text: string): string {
  const file = join(PROJECT_FOLDER, talosconfigFile(environment));
  mkdirSync(dirname(file), { recursive: true });
  rmSync(file, { force: true });
  writeNewFile(file, text, { encrypted: false });
  return file;
}
