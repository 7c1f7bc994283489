/**
 * Stops a run in which Pulumi itself could print secrets. An old Node.js SDK logs each response of the engine as a debug
 * message, which the CLI puts into `--json`, `--debug` and `--event-log` (pulumi/pulumi#25834). Some old CLIs print
 * secret maps and lists with `--json` (pulumi/pulumi#25400).
 */
import { readFileSync } from "node:fs";
import { join, relative } from "node:path";
import * as pulumi from "@pulumi/pulumi";
import { getMinorVersion } from "../../config/minor-version";
import { PULUMI_CLI_MINOR_VERSION, PULUMI_INSTALL_PAGE } from "../../model/pulumi-version";
import { formatErrorMessage } from "../../operations/step-error";
import { rejectUnlessAccepted } from "./accidents";
import { throwIfDeploymentRejected } from "./cluster-watch";

const OLDEST_SDK_MINOR_VERSION = 278;
/** Matches the module of an SDK that registers resources, and captures the SDK's folder. */
const SDK_MODULE = /^(.*[\\/]@pulumi[\\/]pulumi)[\\/]runtime[\\/]resource\.js$/;
/** Matches the error of the engine (ValidatePulumiVersionRange), or that of the SDK if the engine lacks the call. */
const OLD_CLI_ERROR = /CLI version (\S+) does not satisfy|CLI does not support/;

/** The SDKs that this process has accepted, so that each gets only one warning. */
const acceptedFolders = new Set<string>();

/**
 * Throws if this process has loaded an old SDK. Each provider's package loads the SDK that the lockfile gives it, so
 * there can be several. Offline runs and tests with mocks have no engine, and log nothing.
 */
export function rejectOldPulumiSdks(): void {
  if (pulumi.runtime.getEngine() === undefined) return;
  const folders = Object.keys(require.cache)
    .flatMap((file) => SDK_MODULE.exec(file)?.[1] ?? [])
    .filter((folder) => !acceptedFolders.has(folder));
  throwIfDeploymentRejected(rejectUnlessAccepted("old-pulumi", describeOldSdks(folders)));
  for (const folder of folders) acceptedFolders.add(folder);
}

/** Describes the old SDKs among those in `folders`, with the commands that update them. */
function describeOldSdks(folders: readonly string[]): readonly string[] {
  const old = folders.flatMap((folder) => {
    const { version } = JSON.parse(readFileSync(join(folder, "package.json"), "utf8")) as { readonly version: string };
    const isOld = version.startsWith("3.") && getMinorVersion(version) < OLDEST_SDK_MINOR_VERSION;
    return isOld
      ? [`${relative(process.cwd(), folder)}: must be 3.${OLDEST_SDK_MINOR_VERSION} or newer, got ${version}`]
      : [];
  });
  if (old.length === 0) return [];
  const manager = folders.some((folder) => folder.includes(".pnpm")) ? "pnpm" : "npm";
  return [
    ...old,
    "That SDK writes the cluster's private keys into Pulumi's output and event log.",
    "If package.json lists @pulumi/pulumi, remove it there. Then run this command,",
    "and commit the lockfile:",
    `  ${manager} dedupe`,
    `If that SDK stays, update the package that ${manager} why @pulumi/pulumi names.`,
  ];
}

/** Throws if the Pulumi CLI that runs the program is older than the one that the tests run. */
export async function rejectOldPulumiCli(): Promise<void> {
  const lines = await pulumi.requirePulumiVersion(`>=3.${PULUMI_CLI_MINOR_VERSION}.0`).then(
    () => [],
    (error: unknown) => {
      const match = OLD_CLI_ERROR.exec(formatErrorMessage(error));
      if (match === null) throw error;
      const [, got = "an older one"] = match;
      return [
        `pulumi: must be 3.${PULUMI_CLI_MINOR_VERSION} or newer, got ${got}`,
        `Some older versions print secrets. See ${PULUMI_INSTALL_PAGE}`,
      ];
    },
  );
  throwIfDeploymentRejected(rejectUnlessAccepted("old-pulumi", lines));
}
