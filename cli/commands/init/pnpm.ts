/** Prepares a project that pnpm has installed, so that Pulumi finds the SDKs that come with Palisade. */
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parseDocument } from "yaml";
import { attempt } from "../../../pki/attempt";
import {
  describeHoisting,
  findPnpmWithoutSdk,
  HOISTED,
  PNPM_SETTINGS,
  readsWorkspaceSettings,
} from "../../lib/package-manager";

const KEY = "publicHoistPattern";
/**
 * The dependencies whose install scripts Palisade doesn't need. pnpm 12 fails until each script is allowed or denied.
 */
const WITH_SCRIPTS = ["@pulumi/kubernetes", "esbuild", "protobufjs"];

/**
 * Adds `publicHoistPattern` to pnpm's settings, and returns a note for the user, or undefined if the project doesn't
 * need the setting. If the settings can't be edited, the note only says what to write. That includes a workspace's
 * settings, which are outside the folder and affect other projects.
 */
export function hoistSdks(folder: string): string | undefined {
  const pnpm = findPnpmWithoutSdk(folder);
  if (pnpm === undefined) return undefined;
  const file = join(pnpm.root, PNPM_SETTINGS);
  const document = parseDocument(existsSync(file) ? readFileSync(file, "utf8") : "");
  const given: readonly unknown[] = [attempt(() => document.toJS()[KEY]) ?? []].flat();
  const missing = HOISTED.filter((pattern) => !given.includes(pattern));
  const write = (): true => {
    document.set(KEY, document.createNode([...given, ...missing]));
    for (const path of WITH_SCRIPTS.map((name) => ["allowBuilds", name]))
      if (typeof document.getIn(path) !== "boolean") document.setIn(path, false);
    writeFileSync(file, document.toString());
    return true;
  };
  const mayEdit = pnpm.root === folder && readsWorkspaceSettings(pnpm);
  const isWritten = mayEdit && attempt(write) === true;
  return isWritten
    ? `Pulumi needs its SDKs in node_modules, so ${KEY} and allowBuilds were added to ${PNPM_SETTINGS}.`
    : `Pulumi needs its SDKs in node_modules: write ${describeHoisting(pnpm)}.`;
}
