/** Does on a Site what AWS does for `pulumi up`: stores secrets, starts instances, and scales and refreshes groups. */
import type { ClusterStatus } from "../../model/control-plane/cluster-target";
import type { PropertyMap } from "../../sandbox/deployment";
import { templateOf } from "../../sandbox/scaling-group";
import { Cloud } from "../cloud/cloud";
import { labConfig } from "../lab/lab-config";
import { freeAddress, prefixOf } from "../lab/planned-cluster";
import { until } from "../lab/until";
import type { ProviderRequest, ResourceChange } from "./provider";
import type { Site } from "./site";

const INSTANCE = "aws:ec2/instance:Instance";

export class Fleet {
  /** Hears what happens to nodes. */
  onEvent: (text: string) => void = () => {};
  /** Hears the log of the functions. */
  onLog: (line: string) => void = () => {};
  readonly #site: Site;
  readonly #folder: string;
  /** Node names by Auto Scaling group. A group has at most one node. */
  readonly #workers = new Map<string, string>();
  /** By node name. */
  readonly #zones = new Map<string, string>();
  #lostZone: string | undefined;
  #launches = 0;
  #hasManifests = false;

  /** `folder`: where the mock provider keeps its resources. */
  constructor(site: Site, folder: string) {
    this.#site = site;
    this.#folder = folder;
  }

  /** Returns a function's result, a new instance's ID, or nothing. */
  async handle(request: ProviderRequest): Promise<string | undefined> {
    if (request.operation === "invoke") {
      const key = request.name.slice(this.#site.plan.prefix.length + 1);
      const { answer, error } = await this.#site.call(key, JSON.parse(request.payload), this.onLog);
      if (error !== undefined) throw new Error(error.message);
      if ((answer as Partial<ClusterStatus> | undefined)?.apiReady) await this.#awaitManifests();
      return JSON.stringify(answer ?? null);
    }
    if (request.type === INSTANCE) return await this.#changeInstance(request);
    if (request.type === "aws:autoscaling/group:Group") await this.#changeGroup(request);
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

  /** On AWS, `up` waits for add-on pods, and so for Talos' bootstrap manifests. The drills' charts have no pods. */
  async #awaitManifests(): Promise<void> {
    const get = ["get", "deployment/coredns", "--namespace=kube-system"];
    this.#hasManifests ||= await until(async () => (await this.#site.cluster.kubectl(get)).code === 0, 120);
  }

  async #storeSecret({ operation, inputs }: ResourceChange): Promise<void> {
    if (operation === "delete") return;
    const { account, plan } = this.#site;
    const name = String(this.#findInputs(inputs["secretId"])["namePrefix"]);
    const isConfig = Object.values(plan.secrets.machineConfigs).some(({ namePrefix }) => namePrefix === name);
    const text = String(inputs["secretString"]);
    await account.store(name, isConfig ? labConfig(text) : text);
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
      await site.launch(name, { userData: String(inputs["userDataBase64"]) });
      this.#record(name, node.zone);
    }
    const id = site.instances.get(name) ?? "";
    const Tags = Object.entries(inputs["tags"] as PropertyMap).map(([Key, value]) => ({ Key, Value: String(value) }));
    await site.account.ec2.createTags({ Resources: [id], Tags });
    return id;
  }

  /** AWS scales and refreshes a group after `up` has moved on. Here `up` waits. */
  async #changeGroup({ operation, inputs, before }: ResourceChange): Promise<void> {
    const site = this.#site;
    const group = site.plan.workers.find(({ name }) => name === inputs["name"]);
    if (group === undefined || group.zone === this.#lostZone) return;
    const old = this.#workers.get(group.name);
    const isWanted = operation !== "delete" && Number(inputs["minSize"]) > 0;
    const { id, version } = templateOf(inputs);
    if (isWanted && old !== undefined && version === templateOf(before ?? inputs).version) return;
    this.#workers.delete(group.name);
    if (isWanted) {
      const address = `${freeAddress(site.plan, "worker", this.#launches++)}/${prefixOf(site.plan, "worker")}`;
      const name = `worker-${this.#launches}`;
      await site.launch(`worker-${group.pool}`, { name, address, userData: String(this.#findInputs(id)["userData"]) });
      this.#workers.set(group.name, name);
      this.#record(name, group.zone);
      // A new group has no lifecycle hooks yet.
      if (operation === "update") await this.#sendHook("LAUNCHING", name);
    }
    if (old === undefined) return;
    await this.#sendHook("TERMINATING", old);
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

  #record(name: string, zone: string): void {
    this.#zones.set(name, zone);
    this.onEvent(`${name} starts in ${zone}`);
  }

  async #terminate(name: string): Promise<void> {
    await this.#site.terminate(name);
    this.onEvent(`${name} is terminated`);
  }

  #findInputs(id: unknown): PropertyMap {
    const found = new Cloud(this.#folder).resources.find(
      (one) => one.id === id && /:(?:Secret|LaunchTemplate)$/.test(one.type),
    );
    if (found === undefined) throw new Error(`${id} does not exist`);
    return found.inputs;
  }
}

function readIdentity(inputs: PropertyMap): unknown {
  return (inputs["tags"] as PropertyMap | undefined)?.["palisade:identity"];
}
