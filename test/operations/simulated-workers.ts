/** A model of the workers and their Auto Scaling groups. It decides nothing, but checks each replacement. */
import type { WorkerInstance } from "../../operations/reconcile/cloud";
import type { WorkerGroup } from "../../operations/reconcile/worker-groups";
import { MINUTE } from "./simulated-clock";
import type { SimulatedCluster } from "./simulated-cluster";

/** Each zone has one group, which is named after it. */
const ZONES = ["zone-a", "zone-b"];
const GROUP_SIZE = 6;
/** How long a lifecycle hook holds an instance. It is longer than the pause between two replacements. */
const HOOK_MINUTES = 20;

export interface SimulatedWorker extends WorkerInstance {
  isIsolated: boolean;
  isCordoned: boolean;
  /** `pending`: in the launch lifecycle hook. `terminating`: in the other one. */
  state: "pending" | "serving" | "terminating" | "gone";
  stateSince: number;
  /** Undefined while its kubelet works. */
  notReadySince: number | undefined;
}

export class SimulatedWorkers {
  isRefreshing = false;
  /** Whether new workers never become Ready. */
  failsToLaunch = false;
  /** The times of the replacements. */
  readonly replaced: number[] = [];
  readonly #cluster: SimulatedCluster;
  readonly #workers: SimulatedWorker[] = [];

  constructor(cluster: SimulatedCluster) {
    this.#cluster = cluster;
    for (let count = 0; count < GROUP_SIZE; count++) for (const zone of ZONES) this.#launch(zone, "serving");
  }

  /** The workers that are in service. */
  get serving(): readonly SimulatedWorker[] {
    return this.listInstances().filter(({ state }) => state === "serving");
  }

  stopKubelets(workers: readonly SimulatedWorker[]): void {
    for (const worker of workers) worker.notReadySince ??= Date.now();
  }

  listInstances(): readonly SimulatedWorker[] {
    for (const worker of this.#workers) {
      if (Date.now() - worker.stateSince < HOOK_MINUTES * MINUTE) continue;
      if (worker.state === "terminating") worker.state = "gone";
      if (worker.state === "pending" && !this.failsToLaunch) worker.state = "serving";
    }
    return this.#workers.filter(({ state }) => state !== "gone");
  }

  listGroups(): readonly WorkerGroup[] {
    return ZONES.map((name) => {
      const list = (wanted: SimulatedWorker["state"]): readonly string[] =>
        this.listInstances()
          .filter(({ group, state }) => group === name && state === wanted)
          .map(({ id }) => id);
      return {
        name,
        pool: "general",
        zone: name,
        desiredCapacity: GROUP_SIZE,
        isSuspended: false,
        isRemoved: false,
        leaving: list("terminating"),
        departing: list("terminating"),
        arriving: list("pending"),
        inService: list("serving"),
        version: "1",
        outdated: [],
        targetGroupArns: [],
      };
    });
  }

  /** Returns the Nodes of the workers and the control plane. `isNodeReady` is for the mock of `hasReadyCondition`. */
  listNodes(): readonly object[] {
    const createNode = (address: string, notReadySince: number | undefined, unschedulable = false): object => ({
      isNodeReady: notReadySince === undefined,
      metadata: { name: address },
      spec: { unschedulable },
      status: {
        addresses: [{ type: "InternalIP", address }],
        conditions: [{ type: "Ready", lastTransitionTime: new Date(notReadySince ?? 0).toISOString() }],
      },
    });
    return [
      ...this.#cluster.planned.map(({ address }) => createNode(address, undefined)),
      ...this.serving.map(({ address, notReadySince, isCordoned }) => createNode(address, notReadySince, isCordoned)),
    ];
  }

  /** Does what Auto Scaling does with an unhealthy instance. */
  replace(id: string): void {
    const { serving } = this;
    const worker = serving.find((one) => one.id === id);
    const check = (condition: boolean, what: string): void => this.#cluster.require(condition, `heal replaced ${what}`);
    check(worker !== undefined, "an instance that is not in service");
    if (worker === undefined) return;
    const down = serving.filter(({ notReadySince }) => notReadySince !== undefined);
    check(Date.now() - (worker.notReadySince ?? Infinity) >= 30 * MINUTE, "a worker that was Ready within 30 minutes");
    check(!worker.isIsolated, "evidence");
    check(!worker.isCordoned, "a cordoned worker");
    check(serving.length === this.listInstances().length, "a worker before the last replacement was finished");
    check(!this.isRefreshing, "a worker during an instance refresh");
    check(down.length <= 2, "one of many unhealthy workers");
    check(down.filter(({ group }) => group === worker.group).length === 1, "a worker of a failing zone");
    check(this.replaced.filter((at) => Date.now() - at < 24 * 60 * MINUTE).length < 3, "a fourth worker in a day");
    this.#cluster.reached.add("replace worker");
    this.replaced.push(Date.now());
    Object.assign(worker, { state: "terminating", stateSince: Date.now() });
    this.#launch(worker.group, "pending");
  }

  #launch(group: string, state: SimulatedWorker["state"]): void {
    const number = this.#workers.length + 1;
    this.#workers.push({
      id: `i-worker-${number}`,
      address: `127.0.1.${number}`,
      group,
      launched: new Date(),
      isIsolated: false,
      isCordoned: false,
      state,
      stateSince: Date.now(),
      notReadySince: undefined,
    });
  }
}
