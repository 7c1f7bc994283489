/** A cluster with a public and an internal gateway on two workers, the pods of examples/shop, and clients. */
import { spawn } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import { PALISADE_ROOT } from "../../../cli/lib/root";
import type { GatewayKind } from "../../../config/schema/gateways";
import type { KubernetesObject } from "../../../model/kubernetes/object";
import { GatewayPool } from "../../rigs/drills/gateway-pool";
import { Site } from "../../rigs/drills/site";
import { PROBE } from "../../rigs/lab/add-on-images";
import { getOrCreateLabCa, issueServerCertificate } from "../../rigs/lab/lab-ca";
import type { LoadResult, LoadSettings } from "../../rigs/lab/load-client";
import { freeAddress } from "../../rigs/lab/planned-cluster";
import { prioritizeProcesses } from "../../rigs/lab/priority";
import { startAwsMock } from "../../rigs/lab/real-add-ons";
import { WebBalancer } from "../../rigs/lab/web-balancer";
import { CiliumCluster, readOutput, retry } from "./cilium-cluster";
import { recordExample, recordHello } from "./shop-fixtures";

export const WORKERS = ["worker-1", "worker-2"] as const;
/** A documentation address on the lab's router. */
export const CLIENT = "203.0.113.20";

const SETTINGS = {
  "controlPlane.count": 1,
  protection: { disposable: true },
  applications: {
    exposure: "internet",
    pool: "general",
    domain: "apps.example.com",
    additionalNames: [{ name: "example.org" }, { name: "*.example.org" }, { name: "*.preview.example.org" }],
    redirectHttp: true,
    secondGateway: {
      domain: "corp.example.net",
      additionalNames: [{ name: "wiki.apps.example.com" }],
    },
    images: ["lab.invalid/"],
    scraper: { namespace: "monitoring", serviceAccount: "scraper", components: ["envoy"] },
  },
};

export interface GatewaySite {
  readonly site: Site;
  readonly lab: CiliumCluster;
  readonly pool: GatewayPool;
  readonly balancers: readonly WebBalancer[];
}

export async function startGatewaySite(): Promise<GatewaySite> {
  const site = await Site.start("gateway", SETTINGS, { realAddOns: true });
  const { cluster, plan } = site;
  const balancers: WebBalancer[] = [];
  for (const gateway of plan.gateways) {
    balancers.push(await WebBalancer.start(cluster.lab, gateway, freeAddress(plan, gateway.loadBalancer.segment, 3)));
  }
  return { site, balancers, lab: new CiliumCluster(cluster, plan), pool: new GatewayPool(site, balancers) };
}

/** Starts one control plane node and the workers, with Cilium, admission and the isolation of pods and teams. */
export async function startNodes({ site, lab, pool }: Omit<GatewaySite, "balancers">): Promise<void> {
  await lab.enforceSecurityGroups();
  await startAwsMock(site.cluster.lab, site.plan);
  await site.launch("control-plane-a");
  site.cluster.startAddOns();
  await site.reconcile();
  for (const worker of WORKERS) await pool.launch(worker);
  for (const part of ["gateway-api", "aws-cloud-controller-manager", "cilium"]) await lab.install(part);
  for (const worker of WORKERS) await pool.admit(worker);
  for (const part of ["admission", "people", "pod-isolation", "team-isolation"]) await retry(() => lab.install(part));
}

export async function formCluster(gateways: GatewaySite): Promise<void> {
  const { site, lab } = gateways;
  await readOutput(site.cluster.lab.run("ip", ["address", "replace", `${CLIENT}/32`, "dev", "lo"]));
  await startNodes(gateways);
  for (const part of ["gateway-health", "gateway-class", "gateway"]) await retry(() => lab.install(part));
  for (const { name, names } of site.plan.gateways) {
    const hosts = names.map((one) => one.name);
    const { key, certificate } = issueServerCertificate(site.cluster.lab.folder, hosts);
    await lab.kubectl(`create secret tls ${name} --namespace=gateway`, `--key=${key}`, `--cert=${certificate}`);
  }
}

/** The example's application `web` with its route. Its pods run the probe, whose image every new node has. */
export function listShopObjects(): readonly KubernetesObject[] {
  const web = recordExample("shop").objects.filter(
    ({ metadata }) => metadata.namespace === "shop" && metadata.name === "web",
  );
  return JSON.parse(JSON.stringify(web).replace(/"image":"[^"]+"/, `"image":"${PROBE}","args":["serve","8080"]`));
}

/** The objects of `init --example`. The lab can't pull its image, so its pod runs the probe. */
export function listHelloObjects(): readonly KubernetesObject[] {
  const text = JSON.stringify(recordHello()).replace(/"image":"[^"]+"/, `"image":"${PROBE}"`);
  return JSON.parse(text.replace(/"args":\[[^\]]+\]/, '"args":["serve","8080"]'));
}

export function findBalancer({ site, balancers }: GatewaySite, kind: GatewayKind): string {
  return balancers[site.plan.gateways.findIndex((gateway) => gateway.kind === kind)]?.address ?? "";
}

/** Runs curl, which verifies the certificate. */
export async function sendRequest(
  gateways: GatewaySite,
  kind: GatewayKind,
  url: string,
  ...more: readonly string[]
): Promise<{ readonly status: number; readonly head: string; readonly body: string }> {
  const route = ["--noproxy", "*", "--interface", CLIENT, "--connect-to", `::${findBalancer(gateways, kind)}:`];
  const options = ["-sS", "--dump-header", "-", "--max-time", "10", "--cacert", getOrCreateLabCa().certificate];
  const answer = await readOutput(gateways.site.cluster.lab.run("curl", [...route, ...options, ...more, url]));
  const [head = "", body = ""] = answer.split("\r\n\r\n");
  return { status: Number(head.split(" ")[1]), head, body };
}

/** Sends requests until `work` ends, or else `settings.count` of them: from the router, or from a node's network. */
export async function sendLoad(
  { site: { cluster } }: Pick<GatewaySite, "site">,
  { node, ...settings }: Omit<LoadSettings, "caFile"> & { readonly node?: string },
  work?: () => Promise<unknown>,
): Promise<LoadResult> {
  const pid = node === undefined ? "1" : readFileSync(join(cluster.lab.folder, "nodes", node, "pid"), "utf8");
  const program = [
    "--require",
    join(PALISADE_ROOT, "cli/loader.cjs"),
    join(PALISADE_ROOT, "test/rigs/lab/load-client.ts"),
  ];
  const input = JSON.stringify({ ...settings, caFile: getOrCreateLabCa().certificate });
  const command = cluster.lab.inside("nsenter", ["--net", `--target=${pid}`, process.execPath, ...program, input]);
  // Linux shares CPU time between sessions, and in this one the client would wait while a new node's disk is copied.
  const client = spawn(...command, { detached: true });
  client.stderr.pipe(process.stderr);
  // On AWS, the client and each node have cores of their own. Here they would wait while three agents compile.
  const timer = setInterval(() => prioritizeProcesses(cluster.lab, /^(?:\S*envoy -c|\S*probe serve) /), 5000);
  try {
    const [result] = await Promise.all([json(client.stdout), work?.().finally(() => client.stdin.end())]);
    return result as LoadResult;
  } finally {
    clearInterval(timer);
  }
}
