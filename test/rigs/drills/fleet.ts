/** Does on a Site what AWS does for `pulumi up`: stores secrets, starts instances, and scales and refreshes groups. */
import { appendFileSync, mkdirSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import { readLaunchTemplateReference } from "../../../model/aws/auto-scaling";
import type { ClusterStatus } from "../../../model/control-plane/cluster-target";
import type { PropertyMap } from "../../../model/state";
import { formatErrorMessage } from "../../../operations/step-error";
import type { FunctionResult } from "../aws-api/function-run";
import type { LabNode } from "../lab/lab";
import { labConfig } from "../lab/lab-config";
import { readState } from "../lab/lab-state";
import { freeAddress, prefixOf } from "../lab/planned-cluster";
import { until } from "../lab/until";
import { CLOUD_FOLDER, Cloud, type CloudResource } from "../mock-cloud/cloud";
import { DRILL_SOCKET, type ProviderRequest, type ResourceChange } from "./provider";
import type { Site } from "./site";

const GROUP = "aws:autoscaling/group:Group";
const INSTANCE = "aws:ec2/instance:Instance";
const TEMPLATE = "aws:ec2/launchTemplate:LaunchTemplate";
/** By then Talos has stopped every container. It then waits a minute for Cilium, which has stopped too. */
const SHUTDOWN_SECONDS = 30;

/** What an instance was launched from, or what a group would launch now. */
export interface Launch {
  readonly ami: string;
  readonly userData: string;
  /** Of a worker's launch template. */
  readonly version?: string;
}

/** The journal of invocations, in the mock provider's folder. */
export const FUNCTION_CALLS = "function-calls.jsonl";

/** Times are milliseconds since the epoch. */
export interface FunctionCallEntry extends FunctionResult {
  readonly start: number;
  readonly end: number;
  readonly payload: unknown;
}

export class Fleet {
  /** Hears what happens to nodes. */
  onEvent: (text: string) => void = () => {};
  /** Hears the log of the functions. */
  onLog: (line: string) => void = () => {};
  /** Hears the secrets bundle that the program stores. */
  onBundle: (text: string) => Promise<void> = async () => {};
  /** Hears every change of an AWS resource, before the mock provider applies it. */
  onChange: (change: ResourceChange) => Promise<void> = async () => {};
  /** Whether Talos may stop its pods before a node is terminated, as on EC2. Otherwise the power is cut at once. */
  shutsDown = false;
  /** IDs of AMIs that don't boot. */
  readonly brokenImages = new Set<string>();
  /** The names of the workers between their two lifecycle hooks, which Auto Scaling registers with load balancers. */
  readonly inService = new Set<string>();
  /** By the name of a running node, or of an Auto Scaling group. */
  readonly launches = new Map<string, Launch>();
  /** Node names by Auto Scaling group. A group has at most one node. */
  readonly workers = new Map<string, string>();
  /** The names of the AMIs that the program has looked up, by ID. */
  readonly #imageNames = new Map<string, string>();
  /** Inputs of launch templates by "ID VERSION". The mock provider keeps only the latest version. */
  readonly #olderTemplates = new Map<string, PropertyMap>();
  readonly #site: Site;
  readonly #folder: string;
  readonly #groups: readonly string[] | undefined;
  /** The ARNs that secrets have in moto, by those that they have in the program. */
  readonly #secretArns = new Map<string, string>();
  /** By node name. */
  readonly #zones = new Map<string, string>();
  #lostZone: string | undefined;
  #workerCount = 0;
  #hasManifests = false;

  /** `folder`: where the mock provider keeps its resources. `groups`: those that get a node, by default all. */
  constructor(site: Site, folder: string, groups?: readonly string[]) {
    this.#site = site;
    this.#folder = folder;
    this.#groups = groups;
  }

  /** Environment variables with which the mock provider finds this fleet. */
  get variables(): Readonly<Record<string, string>> {
    return { [CLOUD_FOLDER]: this.#folder, [DRILL_SOCKET]: this.#site.file("fleet") };
  }

  /** The AWS resources that the program has created. */
  listResources(): readonly CloudResource[] {
    return new Cloud(this.#folder).resources;
  }

  listen(): void {
    const server = createServer(async (request, response) => {
      try {
        response.end(await this.#handle((await json(request)) as ProviderRequest));
      } catch (error) {
        response.writeHead(500).end(formatErrorMessage(error));
      }
    });
    server.listen(this.#site.file("fleet")).unref();
  }

  /** Calls a function, and adds the call to the journal. Rejects with the function's error. */
  async invoke(name: string, payload: unknown): Promise<unknown> {
    const start = Date.now();
    const result = await this.#site.call(name.slice(this.#site.plan.prefix.length + 1), payload, this.onLog);
    const entry: FunctionCallEntry = { start, end: Date.now(), payload, ...result };
    appendFileSync(join(this.#folder, FUNCTION_CALLS), `${JSON.stringify(entry)}\n`, { mode: 0o600 });
    if (result.error !== undefined) throw new Error(result.error.message);
    return result.answer;
  }

  /** Copies the nodes' consoles to the mock provider's folder, because the lab deletes its own files. */
  keepConsoles(names: Iterable<string> = this.#site.instances.keys()): void {
    const folder = join(this.#folder, "consoles");
    for (const name of names) {
      const { cluster, instances } = this.#site;
      try {
        const text = cluster.lab.console(name);
        mkdirSync(folder, { recursive: true, mode: 0o700 });
        writeFileSync(join(folder, `${name}-${instances.get(name)}.txt`), text, { mode: 0o600 });
      } catch (error) {
        // The node has not started yet, or is gone.
        if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
      }
    }
  }

  /** Returns a function's result, a new instance's ID, or nothing. */
  async #handle(request: ProviderRequest): Promise<string | undefined> {
    if (request.operation === "findImage") {
      this.#imageNames.set(request.id, request.name);
      return undefined;
    }
    if (request.operation === "invoke") {
      this.#site.setVariables(request.name, this.#translateArns(request.variables));
      const answer = await this.invoke(request.name, JSON.parse(request.payload));
      if ((answer as Partial<ClusterStatus> | undefined)?.apiReady) await this.#awaitManifests();
      return JSON.stringify(answer ?? null);
    }
    await this.onChange(request);
    if (request.type === INSTANCE) return await this.#changeInstance(request);
    if (request.type === TEMPLATE) this.#keepTemplate(request);
    if (request.type === GROUP) await this.#changeGroup(request);
    if (request.type === "aws:secretsmanager/secretVersion:SecretVersion") await this.#storeSecret(request);
    return undefined;
  }

  /** Lets a refresh see which instances a fault has terminated. */
  dropTerminated(): void {
    const cloud = new Cloud(this.#folder);
    const running = new Set(this.#site.instances.values());
    for (const one of cloud.resources) {
      if (one.type === INSTANCE && readIdentity(one.inputs) !== undefined && !running.has(one.id)) cloud.remove(one);
    }
  }

  /** Terminates the zone's nodes, and starts none there any more. */
  async loseZone(zone: string): Promise<void> {
    const { cluster } = this.#site;
    const lost = Object.entries(cluster.lab.nodes).filter(([name]) => this.#zones.get(name) === zone);
    const hosts = lost.map(([, { address }]) => `ip-${address.split("/")[0]?.replaceAll(".", "-")}`);
    const { stdout } = await cluster.kubectl(["get", "nodes", "--output=name"]);
    const nodes = stdout.split("\n").filter((node) => hosts.includes(node.split(/[/.]/)[1] ?? ""));
    // On AWS, the cloud controller sets this label.
    await cluster.kubectl(["label", ...nodes, `topology.kubernetes.io/zone=${zone}`]);
    this.#lostZone = zone;
    for (const [name] of lost) await this.#site.terminate(name);
  }

  /** Sets the size of every Auto Scaling group to zero outside Pulumi. Their workers stay. */
  emptyGroups(): void {
    this.#site.maxWorkers = 0;
    const cloud = new Cloud(this.#folder);
    const sizes = { minSize: 0, maxSize: 0, desiredCapacity: 0 };
    for (const group of cloud.resources.filter(({ type }) => type === GROUP)) {
      const inputs = { ...group.inputs, ...sizes };
      cloud.put({ ...group, inputs, outputs: { ...group.outputs, ...sizes } });
    }
  }

  /** Terminates a worker through EC2, which no lifecycle hook delays. */
  async terminateWorker(name: string): Promise<void> {
    const [group] = [...this.workers].find(([, worker]) => worker === name) ?? [];
    if (group === undefined) throw new Error(`${name} is not a worker`);
    this.workers.delete(group);
    this.inService.delete(name);
    await this.#terminate(name);
  }

  /** On AWS, `up` waits for add-on pods, and so for Talos' bootstrap manifests. Mock charts have no pods. */
  async #awaitManifests(): Promise<void> {
    if (readState(this.#site.cluster.lab.folder).realAddOns) return;
    const get = ["get", "deployment/coredns", "--namespace=kube-system"];
    this.#hasManifests ||= await until(async () => (await this.#site.cluster.kubectl(get)).code === 0, 120);
  }

  async #storeSecret({ operation, inputs }: ResourceChange): Promise<void> {
    if (operation === "delete") return;
    const { account, plan } = this.#site;
    const name = String(this.#findInputs(inputs["secretId"])["namePrefix"]);
    const isConfig = Object.values(plan.secrets.machineConfigs).some(({ namePrefix }) => namePrefix === name);
    const text = String(inputs["secretString"]);
    this.#secretArns.set(String(inputs["secretId"]), await account.store(name, isConfig ? labConfig(text) : text));
    if (name === plan.secrets.bundle.namePrefix) await this.onBundle(text);
  }

  #translateArns(variables: Readonly<Record<string, string>>): Readonly<Record<string, string>> {
    const translate = (text: string): string =>
      [...this.#secretArns].reduce((all, [from, to]) => all.replaceAll(from, to), text);
    return Object.fromEntries(Object.entries(variables).map(([name, value]) => [name, translate(value)]));
  }

  async #changeInstance({ operation, inputs }: ResourceChange): Promise<string | undefined> {
    const site = this.#site;
    const node = site.plan.controlPlane.nodes.find(({ identity }) => identity === readIdentity(inputs));
    if (node === undefined) return undefined;
    const name = `control-plane-${node.identity}`;
    if (operation === "delete") {
      await this.#terminate(name);
      return undefined;
    }
    if (node.zone === this.#lostZone) throw new Error(`InsufficientInstanceCapacity: ${node.zone} is unavailable`);
    if (operation === "create") {
      const launch = { ami: String(inputs["ami"]), userData: String(inputs["userDataBase64"]) };
      await site.launch(name, this.#describeNode(launch));
      this.#record(name, node.zone, launch);
    }
    const id = site.instances.get(name) ?? "";
    const Tags = Object.entries(inputs["tags"] as PropertyMap).map(([Key, value]) => ({ Key, Value: String(value) }));
    await site.account.ec2.createTags({ Resources: [id], Tags });
    return id;
  }

  #keepTemplate({ urn }: ResourceChange): void {
    const old = this.listResources().find((one) => one.urn === urn);
    if (old !== undefined) this.#olderTemplates.set(`${old.id} ${old.outputs["latestVersion"]}`, old.inputs);
  }

  /** An AMI has the version of Talos that its name says. Any other has the version of the Site's plan. */
  #describeNode({ ami, userData }: Launch): Partial<LabNode> {
    const [, talos = this.#site.plan.versions.talos] = /^talos-(v[\d.]+)-/.exec(this.#imageNames.get(ami) ?? "") ?? [];
    return { userData, talos, boots: !this.brokenImages.has(ami) };
  }

  /** AWS scales and refreshes a group after `up` has moved on. Here `up` waits. */
  async #changeGroup({ operation, inputs, before }: ResourceChange): Promise<void> {
    const site = this.#site;
    const group = site.plan.workers.find(({ name }) => name === inputs["name"]);
    if (group === undefined || group.zone === this.#lostZone) return;
    if (this.#groups?.includes(group.name) === false) return;
    const old = this.workers.get(group.name);
    const isWanted = operation !== "delete" && Number(inputs["minSize"]) > 0;
    const { id, version } = readLaunchTemplateReference(inputs);
    const template = this.#olderTemplates.get(`${id} ${version}`) ?? this.#findInputs(id);
    const launch = { ami: String(template["imageId"]), userData: String(template["userData"]), version };
    this.launches.set(group.name, launch);
    if (isWanted && old !== undefined && version === readLaunchTemplateReference(before ?? inputs).version) return;
    this.workers.delete(group.name);
    if (isWanted) {
      const address = `${freeAddress(site.plan, "worker", this.#workerCount++)}/${prefixOf(site.plan, "worker")}`;
      const name = `worker-${this.#workerCount}`;
      await site.launch(`worker-${group.pool}`, { name, address, ...this.#describeNode(launch) });
      this.workers.set(group.name, name);
      this.#record(name, group.zone, launch);
      if (this.brokenImages.has(launch.ami)) throw new Error(`${name} does not boot, so its group's refresh fails`);
      // A new group has no lifecycle hooks yet.
      if (operation === "update") await this.#sendHook("LAUNCHING", name);
      this.inService.add(name);
    }
    if (old === undefined) return;
    this.inService.delete(old);
    // In a destroy, no node is left for the pods, and the drain would wait for its time limit.
    if (operation === "update") await this.#sendHook("TERMINATING", old);
    await this.#terminate(old);
  }

  /** Sends the event of a lifecycle hook until the function completes it. */
  async #sendHook(transition: string, name: string): Promise<void> {
    const site = this.#site;
    const EC2InstanceId = site.instances.get(name) ?? "";
    const detail = { EC2InstanceId, LifecycleTransition: `autoscaling:EC2_INSTANCE_${transition}` };
    if (transition === "TERMINATING") site.leaving.push(EC2InstanceId);
    const earlier = site.scaling.length;
    const isCompleted = async () => {
      await site.call("reconcile", { source: "aws.autoscaling", detail }, this.onLog);
      return site.scaling.slice(earlier).some((call) => call.startsWith(`CompleteLifecycleAction ${EC2InstanceId}`));
    };
    if (!(await until(isCompleted, 300))) throw new Error(`the group still waits for ${name}`);
  }

  #record(name: string, zone: string, launch: Launch): void {
    this.launches.set(name, launch);
    this.#zones.set(name, zone);
    this.onEvent(`${name} starts in ${zone}`);
  }

  async #terminate(name: string): Promise<void> {
    if (this.shutsDown) await this.#site.cluster.lab.shutDown(name, SHUTDOWN_SECONDS);
    this.keepConsoles([name]);
    await this.#site.terminate(name);
    this.launches.delete(name);
    this.onEvent(`${name} is terminated`);
  }

  #findInputs(id: unknown): PropertyMap {
    const found = this.listResources().find((one) => one.id === id && /:(?:Secret|LaunchTemplate)$/.test(one.type));
    if (found === undefined) throw new Error(`${id} does not exist`);
    return found.inputs;
  }
}

function readIdentity(inputs: PropertyMap): unknown {
  return (inputs["tags"] as PropertyMap | undefined)?.["palisade:identity"];
}
