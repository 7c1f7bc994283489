/** Prepares a project that pnpm has installed, so that Pulumi finds the SDKs that come with Palisade. */
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parseDocument } from "yaml";
import { tryOrUndefined } from "../../../pki/attempt";
import { readTextFile } from "../../lib/input-text";
import {
  describePnpmHoistSetting,
  findPnpmInstallWithoutPulumiSdk,
  PNPM_HOISTED_PACKAGES,
  PNPM_SETTINGS_FILE,
  supportsPnpmWorkspaceSettings,
} from "../../lib/package-manager";

const HOIST_SETTING = "publicHoistPattern";
/**
 * The dependencies whose install scripts Palisade doesn't need. `init` denies these scripts in pnpm's settings, because
 * pnpm 12 fails until each script is allowed or denied.
 */
const PACKAGES_WITH_SCRIPTS = ["@pulumi/kubernetes", "esbuild", "protobufjs"];

/**
 * Adds `publicHoistPattern` to the project's pnpm settings, and returns a note for the user. Returns undefined if the
 * project doesn't need the setting.
 *
 * If the settings can't be edited, the note tells the user what to add. The settings of an enclosing workspace are
 * never edited, because they are outside the folder and affect other projects.
 */
export function configurePnpmHoisting(folder: string): string | undefined {
  const pnpm = findPnpmInstallWithoutPulumiSdk(folder);
  if (pnpm === undefined) return undefined;
  const file = join(pnpm.root, PNPM_SETTINGS_FILE);
  const document = parseDocument(existsSync(file) ? readTextFile(file) : "");
  const existingPatterns: readonly unknown[] = [tryOrUndefined(() => document.toJS()[HOIST_SETTING]) ?? []].flat();
  const missing = PNPM_HOISTED_PACKAGES.filter((pattern) => !existingPatterns.includes(pattern));
  const write = (): true => {
    document.set(HOIST_SETTING, document.createNode([...existingPatterns, ...missing]));
    for (const path of PACKAGES_WITH_SCRIPTS.map((name) => ["allowBuilds", name]))
      if (typeof document.getIn(path) !== "boolean") document.setIn(path, false);
    writeFileSync(file, document.toString());
    return true;
  };
  const mayEdit = pnpm.root === folder && supportsPnpmWorkspaceSettings(pnpm);
  const isWritten = mayEdit && tryOrUndefined(write) === true;
  return isWritten
    ? `Pulumi needs its SDKs in node_modules, so ${HOIST_SETTING} and allowBuilds were added to ${PNPM_SETTINGS_FILE}.`
    : `Pulumi needs its SDKs in node_modules: write ${describePnpmHoistSetting(pnpm)}.`;
}
