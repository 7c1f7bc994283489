/**
 * Runs the Palisade commands that the Pulumi program needs, each in a child process that exits. If the program opened a
 * connection or a listener itself, it would never end, and neither would `pulumi up`.
 */
import { spawn } from "node:child_process";
import { existsSync } from "node:fs";
import { join, relative } from "node:path";
import * as pulumi from "@pulumi/pulumi";
import type { PinnedChart } from "../../model/add-ons/release";

/**
 * The path of the CLI's entry point, which is the same in a checkout of Palisade and in the installed npm package. The
 * file must not move, because the kubeconfigs in the Pulumi states of deployed clusters run it by this path.
 */
const CLI_ENTRY_FILE = join(__dirname, "..", "..", "cli", "start.mjs");

/**
 * Returns the path of the CLI's entry point relative to the project's folder, so that the state has the same path
 * whoever deploys.
 */
export function getCliEntryPath(): string {
  const path = relative(process.cwd(), CLI_ENTRY_FILE).replaceAll("\\", "/");
  // If pnpm installed Palisade, the path through the link in node_modules is used. The real folder in pnpm's store has
  // the version in its name, so it is gone after an upgrade.
  const linked = path.replace(/node_modules\/\.pnpm\/[^/]+\//, "");
  if (linked === path) return path;
  const linkedInProject = linked.replace(/^(?:\.\.\/)+/, "");
  return [linkedInProject, linked].find((candidate) => existsSync(candidate)) ?? path;
}

/**
 * Checks that this machine will be able to reach the Kubernetes API, so that the run fails before it creates anything
 * that waits for the API.
 */
export function checkClusterAccess(environment: string): Promise<void> {
  return runCommand("cluster-access", "check", environment);
}

/** Waits until the Kubernetes API is ready and this machine can reach it, and logs what it is waiting for. */
export function waitForKubernetesApi(environment: string): Promise<void> {
  return runCommand("cluster-access", "wait", environment);
}

/** Downloads the Helm charts of add-ons, because the Kubernetes provider reads them as files, in previews too. */
export function downloadHelmCharts(charts: readonly PinnedChart[]): Promise<void> {
  return runCommand("charts", "--planned", JSON.stringify(charts));
}

/**
 * Runs a Palisade command, and logs its standard output as it arrives. If the command fails, its standard error becomes
 * the error's message.
 */
function runCommand(...args: readonly string[]): Promise<void> {
  const child = spawn(process.execPath, [CLI_ENTRY_FILE, ...args], { stdio: ["ignore", "pipe", "pipe"] });
  let problem = "";
  child.stderr.setEncoding("utf8").on("data", (text: string) => {
    problem += text;
  });
  child.stdout.setEncoding("utf8").on("data", (text: string) => {
    if (text.trim() !== "") void pulumi.log.info(text.trim());
  });
  return new Promise((resolve, reject) => {
    child.once("error", reject);
    child.once("close", (code) => (code === 0 ? resolve() : reject(new pulumi.RunError(problem.trim()))));
  });
}
