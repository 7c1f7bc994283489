/** What the add-ons call outside the cluster, under its real host names: AWS, ECR, Let's Encrypt and Flux's sources. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ROOT } from "../../../../cli/lib/root";
import type { Plan } from "../../../../model/plan";
import type { EngineStack } from "../../../rigs/engine/engine-stack";
import { findAuthority, issueServerCertificate, type KeyPairFiles } from "../../../rigs/lab/authority";
import type { Lab } from "../../../rigs/lab/lab";
import { readState, writeState } from "../../../rigs/lab/lab-state";
import { freeAddress } from "../../../rigs/lab/planned-cluster";
import { builtProgram } from "../../../rigs/lab/programs";
import { until } from "../../../rigs/lab/until";
import { CHART_HOST, startChartServer } from "./chart-server";
import { startClusterAws } from "./cluster-aws";
import { GIT_HOST, startGitServer } from "./git-server";
import type { Backend, FrontSettings } from "./https-front";
import { REGISTRY_HOST, startRegistry } from "./registry";

/** An address for documentation. It exists only in the lab, where network policies treat it as the internet. */
export const INTERNET = "192.0.2.11";
const LETS_ENCRYPT = "acme-v02.api.letsencrypt.org";
const PEBBLE_PORT = 14_000;

export async function startServices(lab: Lab, stack: EngineStack, plan: Plan) {
  const { id, region } = plan.account;
  // Not in the lab's folder, because the path of a socket has at most 107 characters.
  const folder = mkdtempSync(join(tmpdir(), "palisade-services-"));
  const aws = await startClusterAws(lab, stack, plan, folder);
  const registry = await startRegistry(lab, folder, aws.registryPassword);
  const git = await startGitServer(folder);
  const charts = await startChartServer(folder);

  const to = ({ socketPath }: { socketPath: string }): Backend => ({ socketPath });
  const endpoints = {
    ...Object.fromEntries(["sts", "ec2", "api.ecr"].map((name) => [`${name}.${region}.amazonaws.com`, to(aws)])),
    [`${id}.dkr.ecr.${region}.amazonaws.com`]: to(registry),
  };
  const backends: Record<string, Backend> = {
    ...endpoints,
    "route53.amazonaws.com": to(aws),
    [GIT_HOST]: to(git),
    [CHART_HOST]: to(charts),
    [REGISTRY_HOST]: to(registry),
    [LETS_ENCRYPT]: { port: PEBBLE_PORT, paths: { "/directory": "/dir" } },
  };
  const hosts = Object.keys(backends);
  const files = issueServerCertificate(folder, hosts);
  startPebble(lab, folder, files);

  const endpoint = freeAddress(plan, "endpoints", 0);
  for (const address of [endpoint, INTERNET]) await lab.run("ip", ["address", "replace", `${address}/32`, "dev", "lo"]);
  const state = readState(lab.folder);
  const names = Object.fromEntries(hosts.map((host) => [host, host in endpoints ? endpoint : INTERNET]));
  writeState(lab.folder, { ...state, names: { ...state.names, ...names } });

  const settings: FrontSettings = { files, authority: findAuthority().certificate, backends };
  const program = ["--require", join(ROOT, "cli/loader.cjs"), join(__dirname, "https-front.ts")];
  const log = lab.startService("https", process.execPath, [...program, JSON.stringify(settings)]);
  const readRequests = () => readFileSync(log, "utf8");
  if (!(await until(() => readRequests().includes("listening\n"), 60))) throw new Error(readRequests());

  return {
    aws,
    registry,
    git,
    charts,
    /** A line for each request: status, method and URL. */
    readRequests,
    stop() {
      aws.stop();
      git.stop();
      charts.stop();
      rmSync(folder, { recursive: true, force: true });
    },
  };
}

/** Pebble validates DNS-01 challenges with the lab's resolver, which serves the TXT records of moto's zone. */
function startPebble(lab: Lab, folder: string, { certificate, key }: KeyPairFiles): void {
  const file = join(folder, "pebble.json");
  const pebble = { listenAddress: `127.0.0.1:${PEBBLE_PORT}`, certificate, privateKey: key };
  writeFileSync(file, JSON.stringify({ pebble }));
  // By default it delays validations and rejects valid nonces at random.
  const variables = ["PEBBLE_VA_NOSLEEP=1", "PEBBLE_WFE_NONCEREJECT=0"];
  lab.startService("pebble", "env", [...variables, builtProgram("pebble"), "-config", file]);
}
