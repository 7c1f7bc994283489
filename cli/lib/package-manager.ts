/** Handles the differences between projects that were installed with npm and with pnpm. */
import { existsSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { tryOrUndefined } from "../../pki/attempt";
import { ExpectedError } from "./exit";

/**
 * The packages that pnpm must hoist, because Pulumi looks for its SDK, and a program looks for the providers' SDKs, in
 * the project's own node_modules. Listing them in package.json instead would install second copies as soon as an
 * upgrade of Palisade moves to other versions.
 */
export const PNPM_HOISTED_PACKAGES = ["@pulumi/*", "@types/node", "typescript"];
export const PNPM_SETTINGS_FILE = "pnpm-workspace.yaml";

/** Returns the folder itself and each of its ancestors, up to the root of the file system. */
export function listFolderAndAncestors(folder: string): readonly string[] {
  return folder === dirname(folder) ? [folder] : [folder, ...listFolderAndAncestors(dirname(folder))];
}

/** The location and version of a project's pnpm installation. */
export interface PnpmInstall {
  /** The folder of the lockfile. In a workspace, it is an ancestor of the project's folder. */
  readonly root: string;
  /** The version of pnpm that installed the packages, if pnpm recorded it. */
  readonly version: string | undefined;
}

/** Returns the project's pnpm installation, or undefined if pnpm didn't install the project's packages. */
export function findPnpmInstall(project: string): PnpmInstall | undefined {
  const root = listFolderAndAncestors(project).find((folder) =>
    ["node_modules/.pnpm", "package-lock.json", ".git"].some((name) => existsSync(join(folder, name))),
  );
  if (root === undefined || !existsSync(join(root, "node_modules", ".pnpm"))) return undefined;
  const record = tryOrUndefined(() => readFileSync(join(root, "node_modules", ".modules.yaml"), "utf8")) ?? "";
  return { root, version: /packageManager"?: "?pnpm@([\w.-]+)/.exec(record)?.[1] };
}

/**
 * Returns the project's pnpm installation if Pulumi would not find its SDK there, and otherwise undefined. The problem
 * is easy to miss, because pnpm's wrapper script for a command hides it.
 */
export function findPnpmInstallWithoutPulumiSdk(project: string): PnpmInstall | undefined {
  const isVisible = listFolderAndAncestors(project).some((folder) =>
    existsSync(join(folder, "node_modules", "@pulumi", "pulumi")),
  );
  return isVisible ? undefined : findPnpmInstall(project);
}

/**
 * Returns whether this version of pnpm reads settings from pnpm-workspace.yaml. Versions before 10.5 read only .npmrc.
 */
export function supportsPnpmWorkspaceSettings({ version = "10.5" }: PnpmInstall): boolean {
  return version.localeCompare("10.5", "en", { numeric: true }) >= 0;
}

/** Returns a phrase that names the pnpm setting that hoists the SDKs, and the file in which it belongs. */
export function describePnpmHoistSetting(pnpm: PnpmInstall): string {
  return supportsPnpmWorkspaceSettings(pnpm)
    ? `publicHoistPattern: ${JSON.stringify(PNPM_HOISTED_PACKAGES)} in ${join(pnpm.root, PNPM_SETTINGS_FILE)}`
    : `the lines ${PNPM_HOISTED_PACKAGES.map((pattern) => `public-hoist-pattern[]=${pattern}`).join(", ")} in ${join(pnpm.root, ".npmrc")}`;
}

/** Throws `ExpectedError` if the project uses pnpm and `@pulumi/pulumi` is not hoisted to where Pulumi looks for it. */
export function requireHoistedPulumiSdk(project: string): void {
  const pnpm = findPnpmInstallWithoutPulumiSdk(project);
  if (pnpm === undefined) return;
  throw new ExpectedError(
    `node_modules: lacks @pulumi/pulumi, so Pulumi cannot run the program; have ${describePnpmHoistSetting(pnpm)}, and run pnpm install`,
  );
}
