/** The Kubernetes API as far as drains use it, with a scheduler and disruption budgets. See simulated-rollout.ts. */
import { MINUTE, sleep } from "./simulated-clock";

/** Assumed times in seconds: from an eviction until the pod is gone, and from a pod's creation until it is ready. */
const SECONDS = { stop: 30, start: 30 } as const;
const LEASES = "/apis/coordination.k8s.io/v1/namespaces/kube-system/leases";

/** Pods that keep their names when they are replaced, as those of a StatefulSet do. */
export interface Application {
  readonly name: string;
  readonly replicas: number;
  /** The PodDisruptionBudget, if there is one. */
  maxUnavailable?: number;
  readonly startSeconds?: number;
  /** The zone to which its pods are bound. */
  readonly zone?: string;
}

interface Node {
  readonly name: string;
  readonly zone: string;
  readonly created: string;
  readonly annotations: Record<string, string>;
  readonly pods: Set<Pod>;
  isCordoned: boolean;
  notReadySince?: string | undefined;
  readySince?: string;
  /** Whether its pods still run although it is NotReady. */
  isCutOff?: boolean;
  /** Whether its drain needs no turn, and may leave pods behind. */
  isExempt?: boolean;
}

interface Pod {
  readonly name: string;
  readonly uid: string;
  readonly application: Application;
  readonly node: Node;
  readonly created: string;
  readonly readyAt: number;
  isEvicted: boolean;
}

interface Body {
  readonly metadata?: {
    readonly name?: string;
    readonly resourceVersion?: string;
    readonly annotations?: Record<string, string>;
  };
  readonly spec?: { readonly unschedulable?: boolean; readonly acquireTime?: string; readonly renewTime?: string };
  readonly deleteOptions?: { readonly preconditions?: { readonly uid?: string } };
}

type Answer = readonly [status: number, body?: object];

export class SimulatedKubernetes {
  readonly nodes = new Map<string, Node>();
  readonly leases = new Map<string, Body>();
  /** When a running pod was first terminated with its node, without having been evicted. */
  firstKillAt: number | undefined;
  /** The nodes to which that has happened. */
  readonly killedNodes: string[] = [];
  /** The most nodes of one Auto Scaling group, and of the cluster, that were losing their pods at once. */
  readonly mostDraining = { group: 0, cluster: 0 };
  /** The zone of each turn, in order. */
  readonly turns: string[] = [];
  readonly #pods = new Map<string, Pod>();
  /** The nodes that have lost a pod to an eviction, and still have pods. */
  readonly #draining = new Set<Node>();
  readonly #violations: Set<string>;
  readonly #random: () => number;
  #version = 0;

  constructor(violations: Set<string>, random: () => number) {
    this.#violations = violations;
    this.#random = random;
  }

  addNode(name: string, zone: string, joined = new Date()): void {
    const created = joined.toISOString();
    this.nodes.set(name, { name, zone, created, annotations: {}, pods: new Set(), isCordoned: false });
  }

  removeNode(name: string): void {
    const node = this.nodes.get(name);
    if (node === undefined) return;
    this.nodes.delete(name);
    if (node.pods.size > 0 && node.isExempt !== true) this.#violations.add(`${name} was terminated with pods`);
    const isAlive = node.notReadySince === undefined || node.isCutOff === true;
    if (isAlive && [...node.pods].some(({ isEvicted }) => !isEvicted)) {
      this.firstKillAt ??= Date.now();
      this.killedNodes.push(name);
    }
    for (const pod of [...node.pods]) this.#replace(pod);
  }

  /** A node that is cut off stays NotReady if it dies, and a dead one doesn't return. */
  setCondition(name: string, condition: "ready" | "cut off" | "dead"): void {
    const node = this.nodes.get(name);
    if (node === undefined || (node.notReadySince !== undefined && node.isCutOff !== true)) return;
    node.isCutOff = condition === "cut off";
    if (condition !== "ready") node.notReadySince ??= new Date().toISOString();
    else if (node.notReadySince !== undefined) {
      Object.assign(node, { notReadySince: undefined, readySince: new Date().toISOString() });
      for (const pod of node.pods) if (pod.isEvicted) void sleep(SECONDS.stop * 1000).then(() => this.#replace(pod));
    }
  }

  deploy(applications: readonly Application[]): void {
    for (const application of applications)
      for (let index = 0; index < application.replicas; index++)
        this.#schedule(`${application.name}-${index}`, application, 0);
  }

  answer(method: string, path: string, body: Body): Answer {
    const match = (request: RegExp): string | undefined => request.exec(`${method} ${decodeURIComponent(path)}`)?.[1];
    if (match(/^GET \/api\/v1\/(nodes)(?:\?|$)/)) return this.#listNodes(new URLSearchParams(path.split("?")[1]));
    // A simulated node's name also serves as its address.
    const read = match(/^GET \/api\/v1\/nodes\/ip-([^.]+)\./);
    const found = this.nodes.get(read ?? "");
    if (read) return found === undefined ? [404] : [200, toNodeObject(found)];
    if (path.endsWith("/daemonsets/ebs-csi-node")) return [404];
    const listed = match(/^GET \/api\/v1\/pods\?fieldSelector=spec.nodeName=(.+)$/);
    if (listed) return [200, { items: [...(this.nodes.get(listed)?.pods ?? [])].map(toPodObject) }];
    const evicted = match(/^POST \/api\/v1\/namespaces\/shop\/pods\/(.+)\/eviction$/);
    if (evicted) return [this.#evict(this.#pods.get(evicted), body)];
    if (path.startsWith(LEASES))
      return this.#answerForLease(method, path.slice(LEASES.length + 1) || (body.metadata?.name ?? ""), body);
    const patched = match(/^PATCH \/api\/v1\/nodes\/(.+)$/);
    if (patched === undefined) this.#violations.add(`${method} ${path} is not simulated`);
    const node = this.nodes.get(patched ?? "");
    if (node === undefined) return [404];
    node.isCordoned = body.spec?.unschedulable ?? node.isCordoned;
    Object.assign(node.annotations, body.metadata?.annotations);
    return [200];
  }

  /** The continue token is the name of the page's last Node. */
  #listNodes(query: URLSearchParams): Answer {
    const rest = [...this.nodes.keys()].filter((name) => name > (query.get("continue") ?? "")).toSorted();
    const page = rest.slice(0, Number(query.get("limit") ?? Infinity));
    const items = page.map((name) => toNodeObject(this.nodes.get(name) as Node));
    return [200, { items, metadata: page.length < rest.length ? { continue: page.at(-1) } : {} }];
  }

  #answerForLease(method: string, name: string, body: Body): Answer {
    const lease = this.leases.get(name);
    if (method !== "POST" && lease === undefined) return [404];
    if (method === "GET") return [200, { ...lease }];
    if ([body.spec?.acquireTime, body.spec?.renewTime].some((time) => time && !/\.\d{6}Z$/.test(time))) return [400];
    if (body.metadata?.resourceVersion !== lease?.metadata?.resourceVersion) return [409];
    this.leases.set(name, { ...body, metadata: { ...body.metadata, resourceVersion: String(++this.#version) } });
    return [method === "POST" ? 201 : 200];
  }

  #evict(pod: Pod | undefined, { deleteOptions }: Body): number {
    if (pod === undefined) return 404;
    if ((deleteOptions?.preconditions?.uid ?? pod.uid) !== pod.uid) return 409;
    if (pod.isEvicted) return 201;
    const { application, node } = pod;
    const unavailable = [...this.#pods.values()].filter(
      (other) =>
        other.application === application &&
        (other.isEvicted || other.readyAt > Date.now() || other.node.notReadySince !== undefined),
    );
    // A pod that isn't ready may go as long as the budget is kept.
    if (unavailable.filter((other) => other !== pod).length >= (application.maxUnavailable ?? Infinity)) return 429;
    pod.isEvicted = true;
    if (node.isExempt !== true) this.#recordEviction(node);
    // The kubelet of a dead node never confirms the eviction.
    if (node.notReadySince === undefined) void sleep(SECONDS.stop * 1000).then(() => this.#replace(pod));
    return 201;
  }

  #recordEviction(node: Node): void {
    if (!node.isCordoned) this.#violations.add(`a pod was evicted from ${node.name}, which stays`);
    if (this.#draining.size === 0) this.turns.push(node.zone);
    const draining = [...this.#draining.add(node)];
    if (draining.some(({ zone }) => zone !== node.zone)) this.#violations.add("two zones evicted at once");
    const group = node.name.replace(/\d+$/, "");
    const ofGroup = draining.filter(({ name }) => name.startsWith(group));
    this.mostDraining.group = Math.max(this.mostDraining.group, ofGroup.length);
    this.mostDraining.cluster = Math.max(this.mostDraining.cluster, draining.length);
  }

  #replace(pod: Pod): void {
    const { name, application, node } = pod;
    if (!node.pods.delete(pod)) return;
    if (node.pods.size === 0) this.#draining.delete(node);
    this.#schedule(name, application, Date.now() + (application.startSeconds ?? SECONDS.start) * 1000);
  }

  /** Puts a pod on one of the nodes that have the fewest pods. */
  #schedule(name: string, application: Application, readyAt: number): void {
    const [best] = [...this.nodes.values()]
      .filter(
        ({ isCordoned, notReadySince, zone }) => !isCordoned && !notReadySince && zone === (application.zone ?? zone),
      )
      .map((node) => ({ node, score: node.pods.size + this.#random() }))
      .toSorted((a, b) => a.score - b.score);
    if (best === undefined) {
      this.#violations.add(`${name} has no node to go to`);
      return void sleep(MINUTE).then(() => this.#schedule(name, application, Date.now() + SECONDS.start * 1000));
    }
    const [uid, created] = [String(++this.#version), new Date().toISOString()];
    const pod = { name, uid, application, node: best.node, created, readyAt, isEvicted: false };
    best.node.pods.add(pod);
    this.#pods.set(name, pod);
  }
}

function toNodeObject({ name, created, annotations, isCordoned, notReadySince, readySince }: Node): object {
  const ready = {
    type: "Ready",
    status: notReadySince ? "Unknown" : "True",
    lastTransitionTime: notReadySince ?? readySince ?? created,
  };
  return {
    metadata: { name, creationTimestamp: created, annotations },
    spec: { unschedulable: isCordoned },
    status: { addresses: [{ type: "InternalIP", address: name }], conditions: [ready] },
  };
}

function toPodObject({ name, uid, created, isEvicted }: Pod): object {
  const deletion = isEvicted && { deletionTimestamp: created };
  const metadata = { name, namespace: "shop", uid, creationTimestamp: created, ...deletion };
  return { metadata, spec: {}, status: { phase: "Running" } };
}
