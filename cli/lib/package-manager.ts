/** What differs between projects that npm and pnpm have installed. */
import { existsSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { attempt } from "../../pki/attempt";
import { ExpectedError } from "./exit";

/**
 * Pulumi looks for its SDK, and a program for the providers' SDKs, in the project's own node_modules. Listing them in
 * package.json instead would install second copies as soon as an upgrade of Palisade moves to other versions.
 */
export const HOISTED = ["@pulumi/*", "@types/node", "typescript"];
export const PNPM_SETTINGS = "pnpm-workspace.yaml";

/** From the folder itself up to the root. */
export function listFoldersAbove(folder: string): readonly string[] {
  return folder === dirname(folder) ? [folder] : [folder, ...listFoldersAbove(dirname(folder))];
}

export interface PnpmInstall {
  /** The folder of the lockfile, which in a workspace is above the project. */
  readonly root: string;
  /** The release that installed the packages, if it has recorded that. */
  readonly version: string | undefined;
}

/** Undefined unless pnpm has installed the project's packages. */
export function findPnpm(project: string): PnpmInstall | undefined {
  const root = listFoldersAbove(project).find((folder) =>
    ["node_modules/.pnpm", "package-lock.json", ".git"].some((name) => existsSync(join(folder, name))),
  );
  if (root === undefined || !existsSync(join(root, "node_modules", ".pnpm"))) return undefined;
  const record = attempt(() => readFileSync(join(root, "node_modules", ".modules.yaml"), "utf8")) ?? "";
  return { root, version: /packageManager"?: "?pnpm@([\w.-]+)/.exec(record)?.[1] };
}

/** Undefined unless the project uses pnpm, and Pulumi would not find its SDK. pnpm's wrapper of a command hides that. */
export function findPnpmWithoutSdk(project: string): PnpmInstall | undefined {
  const isVisible = listFoldersAbove(project).some((one) => existsSync(join(one, "node_modules", "@pulumi", "pulumi")));
  return isVisible ? undefined : findPnpm(project);
}

/** Earlier releases than 10.5 read their settings only from .npmrc. */
export function readsWorkspaceSettings({ version = "10.5" }: PnpmInstall): boolean {
  return version.localeCompare("10.5", "en", { numeric: true }) >= 0;
}

/** Says which setting makes the SDKs visible, and where it belongs. */
export function describeHoisting(pnpm: PnpmInstall): string {
  return readsWorkspaceSettings(pnpm)
    ? `publicHoistPattern: ${JSON.stringify(HOISTED)} in ${join(pnpm.root, PNPM_SETTINGS)}`
    : `the lines ${HOISTED.map((one) => `public-hoist-pattern[]=${one}`).join(", ")} in ${join(pnpm.root, ".npmrc")}`;
}

/** Throws ExpectedError. */
export function requireVisibleSdk(project: string): void {
  const pnpm = findPnpmWithoutSdk(project);
  if (pnpm === undefined) return;
  throw new ExpectedError(
    `node_modules: lacks @pulumi/pulumi, so Pulumi cannot run the program; have ${describeHoisting(pnpm)}, and run pnpm install`,
  );
}
