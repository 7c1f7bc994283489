/**
 * Palisade's own commands that the program needs: each is a process that ends. With a connection or a listener of its own the program would never end, and
 * with it `pulumi up`.
 */
import { spawn } from "node:child_process";
import { existsSync } from "node:fs";
import { join, relative } from "node:path";
import * as pulumi from "@pulumi/pulumi";
import type { Chart } from "../../model/add-ons/release";

/** The same file in a checkout and in the installed package. Kubeconfigs in the state of every cluster name it: it must stay where it is. */
const START = join(__dirname, "..", "..", "cli", "start.mjs");

/** From the project's folder, so that the state says the same whoever deploys. */
export function startFile(): string {
  const path = relative(process.cwd(), START).replaceAll("\\", "/");
  // The folder of pnpm's store has the version in its name, and is gone after an upgrade. The link to it stays.
  const linked = path.replace(/node_modules\/\.pnpm\/[^/]+\//, "");
  return [linked.replace(/^(?:\.\.\/)+/, ""), linked].find((one) => linked !== path && existsSync(one)) ?? path;
}

/** Rejects where this machine will not reach the Kubernetes API, before anything is made that waits for it. */
export function checkClusterAccess(environment: string): Promise<void> {
  return run("cluster-access", "check", environment);
}

/** Settles when the Kubernetes API is ready and this machine reaches it; tells what it waits for. */
export function waitForCluster(environment: string): Promise<void> {
  return run("cluster-access", "wait", environment);
}

/** Gets charts of add-ons: the Kubernetes provider reads them as files, in previews too. */
export function getCharts(charts: readonly Chart[]): Promise<void> {
  return run("charts", "--planned", JSON.stringify(charts));
}

/** What the command prints is shown as it comes; what it says on standard error is the reason where it fails. */
function run(...words: readonly string[]): Promise<void> {
  const child = spawn(process.execPath, [START, ...words], {
    stdio: ["ignore", "pipe", "pipe"],
    // As the CLI and the providers, which are written in Go, do by themselves.
    env: { ...process.env, NODE_USE_ENV_PROXY: "1" },
  });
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
