/** What the add-ons call outside the cluster, under its real host names: AWS, ECR, Let's Encrypt and Flux's sources. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { PALISADE_ROOT } from "../../../cli/lib/root";
import type { Fleet } from "../drills/fleet";
import type { Site } from "../drills/site";
import type { Lab } from "../lab/lab";
import { getOrCreateLabCa, issueServerCertificate, type KeyPairFiles } from "../lab/lab-ca";
import { readState, writeState } from "../lab/lab-state";
import { freeAddress } from "../lab/planned-cluster";
import { builtProgram } from "../lab/programs";
import { startAwsMock } from "../lab/real-add-ons";
import { build } from "../lab/run";
import { until } from "../lab/until";
import { CHART_HOST, startChartServer } from "./chart-server";
import { startClusterAws } from "./cluster-aws";
import { Disks } from "./disks";
import { GIT_HOST, startGitServer } from "./git-server";
import type { Backend, FrontSettings } from "./https-front";
import { REGISTRY_HOST, startRegistry } from "./registry";

/** An address for documentation. It exists only in the lab, where network policies treat it as the internet. */
export const INTERNET = "192.0.2.11";
const LETS_ENCRYPT = "acme-v02.api.letsencrypt.org";
const PEBBLE_PORT = 14_000;

export interface ServiceOptions {
  /**
   * A folder of the caller for volumes, snapshots, images and repositories, so that they outlive the Site. The registry
   * of a later Site has the same images under its own region's host, as with ECR's replication.
   */
  readonly storage?: string;
  /** More servers on the lab's internet, by host name. */
  readonly hosts?: Readonly<Record<string, Backend>>;
}

export type Services = Awaited<ReturnType<typeof startServices>>;

/** Only the Site's own region has endpoints: the names of other regions don't resolve. */
export async function startServices(site: Site, fleet: Fleet, options: ServiceOptions = {}) {
  const { plan } = site;
  const { lab } = site.cluster;
  const { id, region } = plan.account;
  // Not in the lab's folder, because the path of a socket has at most 107 characters.
  const folder = mkdtempSync(join(tmpdir(), "palisade-services-"));
  const { storage = folder } = options;
  const disks = new Disks(lab, join(storage, "disks"));
  site.disks = disks;
  await startAwsMock(lab, plan);
  const aws = await startClusterAws(site, fleet, folder);
  const registry = await startRegistry(lab, folder, join(storage, "images"), aws.registryPassword);
  const git = await startGitServer(join(storage, "repositories"), join(folder, "git"));
  const charts = await startChartServer(folder);

  const to = ({ socketPath }: { socketPath: string }): Backend => ({ socketPath });
  const endpoints = {
    ...Object.fromEntries(
      ["sts", "ec2", "api.ecr", "secretsmanager"].map((name) => [`${name}.${region}.amazonaws.com`, to(aws)]),
    ),
    [`${id}.dkr.ecr.${region}.amazonaws.com`]: to(registry),
  };
  const backends: Record<string, Backend> = {
    ...endpoints,
    ...options.hosts,
    "route53.amazonaws.com": to(aws),
    [GIT_HOST]: to(git),
    [CHART_HOST]: to(charts),
    [REGISTRY_HOST]: to(registry),
    [LETS_ENCRYPT]: { port: PEBBLE_PORT, paths: { "/directory": "/dir" } },
  };
  const hosts = Object.keys(backends);
  const files = issueServerCertificate(folder, hosts);
  if (plan.applications?.hostedZoneId !== undefined) startPebble(lab, folder, files);

  const endpoint = freeAddress(plan, "endpoints", 0);
  for (const address of [endpoint, INTERNET]) await lab.run("ip", ["address", "replace", `${address}/32`, "dev", "lo"]);
  const state = readState(lab.folder);
  const names = Object.fromEntries(hosts.map((host) => [host, host in endpoints ? endpoint : INTERNET]));
  writeState(lab.folder, { ...state, names: { ...state.names, ...names } });

  const settings: FrontSettings = { files, authority: getOrCreateLabCa().certificate, backends };
  const program = ["--require", join(PALISADE_ROOT, "cli/loader.cjs"), join(__dirname, "https-front.ts")];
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
      disks.stop();
      git.stop();
      charts.stop();
      rmSync(folder, { recursive: true, force: true });
    },
  };
}

/** Builds the programs of the real add-ons and of these services. */
export function buildWorkloads(): void {
  for (const programs of ["lab", "add-ons", "workloads", "helm"]) build(programs);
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
