/** Finds the Pulumi CLI: the one on PATH, or one that is built from its pinned Go module, or on request Pulumi's own download. */
import { spawnSync } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { PulumiCommand } from "@pulumi/pulumi/automation";
import { SemVer } from "semver";
import { ExpectedError } from "../../../cli/lib/exit";
import { PALISADE_ROOT } from "../../../cli/lib/root";
import { showProgressLine } from "../../../cli/lib/terminal";
import { PULUMI_CLI_MINOR_VERSION } from "../../../model/pulumi-version";

export interface FoundPulumi {
  readonly command: PulumiCommand;
  /** As the CLI reports it: "3.259.0". */
  readonly version: string;
  readonly from: "PATH" | "dev/tools/pulumi" | "get.pulumi.com";
}

/** "PATH" prefers the user's own CLI. "tools" never does, for runs that must be the same everywhere. */
export type PulumiSource = "PATH" | "tools";

const TOOLS = join(PALISADE_ROOT, ".palisade", "tools");
const BUILT = join(TOOLS, "pulumi-built");
const DOWNLOADED = join(TOOLS, "pulumi-downloaded");

/**
 * Pulumi's own installer runs only on request, because nothing here can check what it installs. Throws ExpectedError if there is no CLI, and says
 * what was tried.
 */
export async function findPulumi(source: PulumiSource = "PATH", download = false): Promise<FoundPulumi> {
  if (source === "PATH") {
    const found = await onPath();
    if (found !== undefined) return found;
    if (download) return await downloaded();
  }
  const built = await fromModule();
  if (built instanceof PulumiCommand) return described(built, "dev/tools/pulumi");
  throw new ExpectedError(
    [
      `no Pulumi CLI: none on PATH from ${oldestVersion().version} on, and none could be built:`,
      ...built
        .split("\n")
        .slice(0, 3)
        .map((line) => `  ${line}`),
      "Install Pulumi (pulumi.com/docs/install) or Go, or add --download, and run the",
      "command again.",
    ].join("\n"),
  );
}

/** Undefined if there is none, or if it is too old. Standard error says so then, because people expect their own CLI to be used. */
async function onPath(): Promise<FoundPulumi | undefined> {
  const oldest = oldestVersion();
  try {
    return described(await PulumiCommand.get({ version: oldest }), "PATH");
  } catch {
    const said = spawnSync("pulumi", ["version"], { env: process.env, encoding: "utf8" });
    if (said.error === undefined) {
      const [version = ""] = /^v?\d[\w.+-]{0,40}/.exec(said.stdout.trim()) ?? [];
      process.stderr.write(
        `note: pulumi on PATH is not used: needs version ${oldest.version} or newer of major 3, got ${version || "no version"}\n`,
      );
    }
    return undefined;
  }
}

/** The CLI, or the reason why it couldn't be built. */
async function fromModule(): Promise<PulumiCommand | string> {
  showProgressLine("building the Pulumi CLI of dev/tools/pulumi (5 minutes, once) ...");
  const build = spawnSync(process.execPath, [join(PALISADE_ROOT, "dev", "tools", "build.mjs"), "pulumi"], {
    env: process.env,
    encoding: "utf8",
    stdio: ["ignore", "ignore", "pipe"],
  });
  // Without Go, a CLI that was built before still works.
  if (build.status !== 0 && !isPinned()) return build.stderr.trim();
  // The Automation API expects the layout of an installation.
  mkdirSync(join(BUILT, "bin"), { recursive: true });
  const beside = join(BUILT, "bin", `pulumi.${process.pid}`);
  rmSync(beside, { force: true });
  symlinkSync(join(TOOLS, "pulumi"), beside);
  renameSync(beside, join(BUILT, "bin", "pulumi"));
  return await PulumiCommand.get({ root: BUILT, version: pinnedVersion() });
}

/** Whether the built CLI reports the pinned version. */
function isPinned(): boolean {
  const said = spawnSync(join(TOOLS, "pulumi"), ["version"], { encoding: "utf8" });
  return said.status === 0 && said.stdout.trim() === `v${pinnedVersion().version}`;
}

async function downloaded(): Promise<FoundPulumi> {
  const version = pinnedVersion();
  showProgressLine(`downloading the Pulumi CLI ${version} ...`);
  try {
    return described(await PulumiCommand.install({ root: DOWNLOADED, version }), "get.pulumi.com");
  } catch (error) {
    const [why = ""] = String(error instanceof Error ? error.message : error).split("\n");
    throw new ExpectedError(
      `--download: could not get the Pulumi CLI from get.pulumi.com (${why}); install ${version.version} yourself (pulumi.com/docs/install), or leave out --download to build it with Go`,
    );
  }
}

function described(command: PulumiCommand, from: FoundPulumi["from"]): FoundPulumi {
  return { command, version: command.version?.version ?? "unknown", from };
}

function oldestVersion(): SemVer {
  return new SemVer(`3.${PULUMI_CLI_MINOR_VERSION}.0`);
}

/** The version that dev/tools/pulumi/go.mod pins. */
export function pinnedVersion(): SemVer {
  return versionIn(join("dev", "tools", "pulumi", "go.mod"), /github\.com\/pulumi\/pulumi\/pkg\/v3 v([\d.]+)/);
}

function versionIn(file: string, pattern: RegExp): SemVer {
  const path = join(PALISADE_ROOT, file);
  const [, version] = pattern.exec(existsSync(path) ? readFileSync(path, "utf8") : "") ?? [];
  if (version === undefined)
    throw new ExpectedError(`${file}: names no version of Pulumi; restore it from the repository`);
  return new SemVer(version);
}

/** The CLI's own log takes half of the engine's time, and no test reads it. Without its folder, the CLI writes none. */
export function turnOffCliLog(pulumiHome: string): void {
  rmSync(join(pulumiHome, "logs"), { recursive: true, force: true });
  mkdirSync(pulumiHome, { recursive: true });
  writeFileSync(join(pulumiHome, "logs"), "");
}
