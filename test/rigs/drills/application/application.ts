/**
 * The application of a populated drill, and the services that it needs. It is deployed in every way that teams use:
 * with the Helm CLI, by Flux, by the Pulumi program and with kubectl. It outlives a Site.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import { CERT_MANAGER_ADD_ON } from "../../../../model/add-ons/cert-manager";
import { FLUX_ADD_ON } from "../../../../model/add-ons/flux";
import {
  CONTROL_PLANE_LOG_FORWARDER_ACCOUNT,
  WORKER_LOG_FORWARDER_ACCOUNT,
} from "../../../../model/add-ons/service-accounts";
import { SNAPSHOT_CONTROLLER_ADD_ON } from "../../../../model/add-ons/snapshot-controller";
import { EBS_DRIVER_ADD_ON } from "../../../../model/add-ons/volumes";
import type { LabOptions } from "../../lab/lab";
import { getOrCreateLabCa } from "../../lab/lab-ca";
import { prioritizeProcesses, prioritizeSelf } from "../../lab/priority";
import { LabError } from "../../lab/programs";
import { findPinnedCharts, prepareCharts } from "../../lab/real-add-ons";
import { until } from "../../lab/until";
import { REPOSITORY } from "../../services/git-server";
import { type Services, startServices } from "../../services/services";
import { BUCKET, describeCronJob, describeVolumeUser } from "../program/objects";
import type { Project } from "../project";
import { HOME_REGION } from "../runbook";
import type { Settings, Site } from "../site";
import { quote } from "../terminal";
import { printDiagnostics } from "./diagnostics";
import { Gateway } from "./gateway";
import { describeApplicationImage } from "./image";
import { DOMAIN, listRepositoryObjects } from "./repository";
import { type Count, countSamples, KINDS, type Kind, MONITOR_HOST, type Sample } from "./samples";

export const WITH_WORKLOADS: LabOptions = { realAddOns: true, workloads: "add-ons" };

/** The workload that mounts each PVC at /data. */
export const WORKLOAD_BY_PVC = {
  /** Of the chart that the Helm CLI installs. */
  "shop/db": "statefulset/db",
  /** From Flux. */
  "shop/uploads": "deployment/uploads",
  /** Declared by the program, with 500Mi. */
  "office/reports": "deployment/reports",
  /** From the `volumeClaimTemplates` of the program's StatefulSet. */
  "office/data-ledger-0": "statefulset/ledger",
  /** Of a Helm Release in the program. */
  "office/wiki": "deployment/wiki",
  /** Created with kubectl, like its namespace. */
  "notes/notes": "deployment/notes",
} as const;

const REPOSITORY_NAME = `111122223333.dkr.ecr.${HOME_REGION}.amazonaws.com/shop/`;
/** The other add-ons get mock charts, which start no pods. */
const ADD_ONS = [EBS_DRIVER_ADD_ON, SNAPSHOT_CONTROLLER_ADD_ON, CERT_MANAGER_ADD_ON, FLUX_ADD_ON];
const START_SECONDS = 600;
/** The application, Envoy, Kubernetes, and the compiler with which Cilium prepares a node for its first pod. */
const PROCESSES = /^(?:node \/client\.js|postgres -c|envoy -c|clang|\/usr\/local\/\w+\/(?:etcd|kube[\w-]+)) /;

/** What the stack file needs for the application. */
export function listApplicationSettings(): Settings {
  const allow = {
    db: { from: { app: "client" }, to: { app: "db" }, ports: [5432] },
    aws: { from: { app: "client" }, to: "aws" },
    monitor: { from: { app: "client" }, to: "internet" },
  };
  return {
    "account.podPermissions": [{ actions: ["s3:PutObject"], resources: [`arn:aws:s3:::${BUCKET}/*`] }],
    "network.workloadBuckets": [BUCKET],
    "talos.trustedRoots": [{ name: "lab", certificates: readFileSync(getOrCreateLabCa().certificate, "utf8") }],
    applications: {
      exposure: "internet",
      pool: "general",
      domain: DOMAIN,
      hostedZoneId: "Z0123456789ABCDEFGHIJ",
      images: [REPOSITORY_NAME],
    },
    gitOps: { repositories: [{ namespace: "shop", url: REPOSITORY, reachable: true, allow }] },
  };
}

/** Returns the command that gives the log forwarders a selector that no node matches, or with null removes it. */
export function spellLogForwarderPatch(value: "true" | null): string {
  const patch = { spec: { template: { spec: { nodeSelector: { "lab.invalid/has-image": value } } } } };
  const names = `${CONTROL_PLANE_LOG_FORWARDER_ACCOUNT.name} ${WORKER_LOG_FORWARDER_ACCOUNT.name}`;
  return `kubectl --namespace kube-system patch daemonset ${names} --patch ${quote(JSON.stringify(patch))}`;
}

interface Connection {
  readonly site: Site;
  readonly project: Project;
  readonly services: Services;
  readonly gateway: Gateway;
}

export class Application {
  /** Adds a line to the timeline. */
  say: (text: string) => void = () => {};
  /** Every attempt of the client and the visitor. Those of a pod's last second are missing if its node loses power. */
  readonly samples: Sample[] = [];
  /** With its digest, and with the host of the first region's ECR. */
  image = "";
  readonly #storage = mkdtempSync(join(tmpdir(), "palisade-application-"));
  readonly #monitor = createServer(async (request, response) => {
    for (const sample of (await json(request).catch(() => [])) as Sample[]) {
      // The client sends its samples again if the response comes too late.
      if (!this.samples.some(({ kind, start }) => kind === sample.kind && start === sample.start))
        this.samples.push(sample);
    }
    response.end();
  }).listen(join(this.#storage, "monitor"));
  readonly #clock = setInterval(() => void this.#tick(), 1000);
  /** Otherwise the counts would show how busy the machine is, and not what the cluster does. */
  readonly #prioritizer = setInterval(() => {
    for (const { cluster } of this.#connections.keys()) prioritizeProcesses(cluster.lab, PROCESSES);
  }, 10_000);
  readonly #restorePriority = prioritizeSelf();
  readonly #connections = new Map<Site, Connection>();
  /** The Site that gets the visitor's requests, and this class's commands. */
  #connection: Connection | undefined;

  get services(): Services {
    return this.#connected.services;
  }

  get #connected(): Connection {
    if (this.#connection === undefined) throw new Error("the application has no Site");
    return this.#connection;
  }

  /** Starts the services on a Site without nodes, and installs Pulumi with the real charts. */
  async connect(site: Site, project: Project): Promise<void> {
    const charts = await findPinnedCharts(ADD_ONS.map(({ chart }) => chart));
    await project.installPulumi({ ...prepareCharts(site.cluster.lab), ...charts });
    const gateway = await Gateway.start(site, project.fleet);
    site.balancers = (call) => gateway.answer(call);
    const hosts = { [MONITOR_HOST]: { socketPath: join(this.#storage, "monitor") } };
    const services = await startServices(site, project.fleet, { storage: this.#storage, hosts });
    this.#connections.set(site, { site, project, services, gateway });
    this.select(site);
  }

  /** Turns to a Site that is connected already. */
  select(site: Site): void {
    this.#connection = this.#connections.get(site);
  }

  /** Pushes the image and the Git repository, and names the image in the stack file. */
  async publish(release = 1): Promise<void> {
    const { services, project } = this.#connected;
    this.image = await services.registry.push(describeApplicationImage(`${REPOSITORY_NAME}application`, release));
    for (const [index, object] of listRepositoryObjects(this.image).entries())
      services.git.commit(`${index}.yaml`, object);
    project.configure({ "application:image": this.image });
  }

  /** After `up`: deploys the rest by hand, and waits until the application serves. */
  async install(verb: "install" | "upgrade" = "install"): Promise<void> {
    const namespace = { apiVersion: "v1", kind: "Namespace", metadata: { name: "notes" } };
    const items = [
      namespace,
      ...describeVolumeUser("notes", "notes", this.image),
      describeCronJob("notes", this.image),
    ];
    writeFileSync(
      this.#connected.project.file("notes.json"),
      JSON.stringify({ apiVersion: "v1", kind: "List", items }),
    );
    await this.#run(`kubectl apply --filename notes.json\n${this.spellHelm(verb)}`);
    await this.omitLogForwarder();
    await this.waitUntilServing();
  }

  /** Removes its pods, which have no image, so that drills can expect every pod to run. */
  async omitLogForwarder(): Promise<void> {
    await this.#run(spellLogForwarderPatch("true"));
  }

  /** Returns the command that installs or upgrades the database. An upgrade restarts its pod. */
  spellHelm(verb: "install" | "upgrade"): string {
    const options = `--namespace shop --set image=${this.image} --wait --timeout ${START_SECONDS}s`;
    return `helm ${verb} db ${quote(join(__dirname, "chart"))} ${options}`;
  }

  /** Waits until every workload is ready, and a new attempt of each kind has succeeded. */
  async waitUntilServing(): Promise<void> {
    for (const [claim, workload] of Object.entries(WORKLOAD_BY_PVC)) {
      const options = `${workload} --namespace ${claim.split("/")[0]} --timeout ${START_SECONDS}s`;
      await this.#run(`kubectl wait --for create ${options}\nkubectl rollout status ${options}`);
    }
    const since = Date.now();
    const listFailing = (): readonly Kind[] =>
      KINDS.filter((kind) => this.count(since)[kind].attempts === this.count(since)[kind].failures);
    if (await until(() => listFailing().length === 0, START_SECONDS / 2, 1)) return;
    throw new LabError(`the application's ${listFailing().join(", ")} fail: ${JSON.stringify(this.count(since))}`);
  }

  /** Sends a request through the gateway now. */
  visit(): Promise<Sample> {
    return this.#connected.gateway.visit();
  }

  /** Counts the attempts that began between two readings of `Date.now()`. */
  count(from: number, to = Date.now()): Readonly<Record<Kind, Count>> {
    return countSamples(this.samples.filter(({ start }) => start >= from && start < to));
  }

  /** Runs `work`, waits until the application serves, and adds the counts of that time to the timeline. */
  async measure(phase: string, work: () => Promise<unknown>): Promise<Readonly<Record<Kind, Count>>> {
    const from = Date.now();
    await work();
    await this.waitUntilServing();
    const counts = this.count(from);
    const parts = KINDS.map((kind) => `${counts[kind].failures} of ${counts[kind].attempts} ${LABELS[kind]}`);
    this.say(`${phase} (${Math.round((Date.now() - from) / 1000)} s): ${parts.join(", ")} have failed`);
    return counts;
  }

  /** Returns the rows that the database has acknowledged between two readings of `Date.now()`. */
  listAcknowledgedRows(from = 0, to = Date.now()): readonly string[] {
    return this.samples.flatMap(({ kind, end, result }) =>
      kind === "writes" && end >= from && end < to ? (result ?? []) : [],
    );
  }

  /** Returns those of them that the database doesn't have now. */
  async findLostRows(from = 0, to = Date.now()): Promise<readonly string[]> {
    const acknowledged = this.listAcknowledgedRows(from, to);
    const psql = [
      "psql",
      "--host=127.0.0.1",
      "--no-align",
      "--tuples-only",
      "--command=SELECT number, token FROM rows",
    ];
    const rows = new Set((await this.exec("shop/db", ...psql)).split("\n"));
    return acknowledged.filter((row) => !rows.has(row));
  }

  /** Returns the ID that each PVC's first pod wrote to its volume. */
  async readVolumes(): Promise<Readonly<Record<string, string>>> {
    const ids: Record<string, string> = {};
    for (const claim of Object.keys(WORKLOAD_BY_PVC) as (keyof typeof WORKLOAD_BY_PVC)[])
      ids[claim] = await this.exec(claim, "cat", "/data/id");
    return ids;
  }

  /** Runs a command in the pod that mounts the PVC, and returns its output. */
  async exec(claim: keyof typeof WORKLOAD_BY_PVC, ...command: readonly string[]): Promise<string> {
    const args = ["exec", `--namespace=${claim.split("/")[0]}`, WORKLOAD_BY_PVC[claim], "--", ...command];
    const { code, stdout, stderr } = await this.#connected.site.cluster.kubectl(args, { timeout: 120_000 });
    if (code !== 0) throw new LabError(`${command.join(" ")} failed in the pod of ${claim}: ${stderr}`);
    return stdout.trim();
  }

  async printDiagnostics(): Promise<void> {
    if (this.#connection === undefined) return;
    const { site, services } = this.#connection;
    await printDiagnostics(site, services, { "The application's last minute": this.count(Date.now() - 60_000) });
  }

  stop(): void {
    clearInterval(this.#clock);
    clearInterval(this.#prioritizer);
    this.#restorePriority();
    for (const { services } of this.#connections.values()) services.stop();
    this.#connections.clear();
    this.#connection = undefined;
    this.#monitor.close().closeAllConnections();
    rmSync(this.#storage, { recursive: true, force: true });
  }

  async #tick(): Promise<void> {
    const gateway = this.#connection?.gateway;
    if (gateway === undefined) return;
    // The load balancer is gone if the Site has stopped, which the request then shows.
    await gateway.updateTargets().catch(() => {});
    this.samples.push(await gateway.visit());
  }

  async #run(commands: string): Promise<void> {
    const { code, output } = await this.#connected.project.run(commands);
    if (code !== 0) throw new LabError(`${commands} failed:\n${output}`);
  }
}

const LABELS: Readonly<Record<Kind, string>> = {
  writes: "writes",
  lookups: "DNS lookups",
  awsCalls: "AWS calls",
  requests: "requests",
};
