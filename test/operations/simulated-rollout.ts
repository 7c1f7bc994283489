/**
 * Runs the real admission and drains of the `reconcile` Lambda function on a fake clock, for tests and the benchmark.
 * Auto Scaling, the load balancer, Kubernetes and Lambda's triggers are simulated, and so are all their times.
 */
import { EventEmitter } from "node:events";
import https, { type Agent } from "node:https";
import timers from "node:timers/promises";
import type { ClusterTarget } from "../../model/control-plane/cluster-target";
import type { KubernetesApiConnection } from "../../operations/kubernetes/api";
import { type RolloutReport, reportRollout } from "../../operations/reconcile/rollout";
import { ClusterSession, type ReconcileDependencies } from "../../operations/reconcile/session";
import {
  completeLaunchHooksOfReadyWorkers,
  completeLaunchHookWhenReady,
} from "../../operations/reconcile/worker-arrival";
import { drainSpotInstance, drainTerminatingWorkers } from "../../operations/reconcile/worker-departure";
import type { WorkerGroupsClient } from "../../operations/reconcile/worker-groups";
import { MINUTE, runInSimulatedTime, sleep } from "./simulated-clock";
import { type FleetOptions, SimulatedFleet } from "./simulated-fleet";

/** As in operations/reconcile/dispatch.ts. */
const EVENT_SECONDS = 45;
const CALL_MILLISECONDS = 30;
/** What each Node adds to the time of a list, on the function's share of a vCPU. */
const NODE_MILLISECONDS = 5;
/** An account's token bucket for reads ("Request throttling for the Elastic Load Balancing API" in AWS' guide). */
const ELB_READS = { capacity: 40, perSecond: 10 } as const;
/** The AWS SDK waits for up to this time before its second and last attempt. */
const THROTTLING_BACKOFF_MILLISECONDS = 500;

export interface RolloutOptions extends FleetOptions {
  /** Ends the simulation even if workers are still being replaced. */
  readonly minutes?: number;
  /** Whether scheduled drains overlap, stall and crash at random. */
  readonly hasFaults?: boolean;
  /** Default: true. */
  readonly autoHeal?: boolean;
  /** Runs beside the rollout, which is simulated for as long. */
  readonly meanwhile?: (rollout: SimulatedRollout) => Promise<void>;
}

type Work<T = void> = (
  target: ClusterTarget,
  dependencies: ReconcileDependencies,
  groups: WorkerGroupsClient,
) => Promise<T>;
/** Runs a call of one invocation after its latency. It never returns once the invocation has crashed. */
type Call = <T>(effect: () => T, milliseconds?: number) => Promise<T>;

interface Request extends Record<"method" | "path" | "servername", string> {
  readonly agent: Agent | false;
  readonly signal: AbortSignal;
}

export class SimulatedRollout {
  readonly fleet: SimulatedFleet;
  /** The errors that the BlockedDrains metric has counted. */
  readonly alarms: string[] = [];
  /** When the alarm first fired, which takes three breaching minutes in a row. */
  alarmAt: number | undefined;
  /** While this is true, every invocation crashes at its next call. */
  isCrashing = false;
  /** The records of the healing journal of the first day. */
  readonly journal: object[] = [];
  /** The most evictions that were under way at once. */
  mostEvictions = 0;
  /** The calls to AWS and Kubernetes, the ELB reads that were throttled, and the requests that took too long. */
  readonly counts = { calls: 0, throttled: 0, timeouts: 0, listedNodes: 0 };
  minutes = 0;
  readonly #options: RolloutOptions;
  readonly #calls = new Map<string, Call>();
  /** How many connections of each pool are in use, and the requests that wait for one. */
  readonly #pools = new WeakMap<Agent, { used: number; readonly waiting: (() => void)[] }>();
  readonly #breaches = new Set<number>();
  #hasEnded = false;
  #evictions = 0;
  #elbReads = { tokens: 0, at: 0 };

  private constructor(options: RolloutOptions) {
    this.#options = options;
    this.fleet = new SimulatedFleet(options, (id) => void this.#admit(id));
  }

  /** Replaces every worker, and returns when nothing is left to do. */
  static async run(options: RolloutOptions): Promise<SimulatedRollout> {
    let now = 0;
    class FakeDate extends Date {
      constructor(time: number | string = now) {
        super(time);
      }
      static override now = (): number => now;
    }
    const open = async (target: ClusterTarget, { cloud, log, api }: { api: object } & ReconcileDependencies) => ({
      ...{ target, cloud, log },
      readyKubernetes: async () => api,
    });
    const undo = [replace(globalThis, "Date", FakeDate), replace(timers, "setTimeout", sleep)];
    undo.push(replace(ClusterSession, "open", open));
    const rollouts: SimulatedRollout[] = [];
    const scenario = async (): Promise<void> => {
      const rollout = new SimulatedRollout(options);
      rollouts.push(rollout);
      undo.push(replace(https, "request", rollout.#request.bind(rollout)));
      await rollout.#runSchedules();
    };
    try {
      await runInSimulatedTime(scenario, (time) => {
        now = time;
      });
    } finally {
      for (const restore of undo) restore();
    }
    return rollouts[0] as SimulatedRollout;
  }

  /** Sends the interruption warning of a Spot Instance. */
  interrupt(id: string): Promise<void> {
    return this.#invoke((target, dependencies, groups) =>
      drainSpotInstance(id, target, dependencies, EVENT_SECONDS, groups),
    );
  }

  /** Runs one pass of the drains. `pause` is awaited before each call, with the call's number. */
  drain(pause?: (call: number) => Promise<void>): Promise<void> {
    return this.#invoke(
      (target, dependencies, groups) => drainTerminatingWorkers(target, dependencies, EVENT_SECONDS, groups),
      pause,
    );
  }

  /** Answers the request with which `up` follows a rollout. */
  report(): Promise<RolloutReport> {
    return this.#invoke(reportRollout);
  }

  /** Ends the simulation within a minute, even if workers still wait. */
  end(): void {
    this.#hasEnded = true;
  }

  async #runSchedules(): Promise<void> {
    const { fleet } = this;
    const { minutes = 24 * 60, hasFaults, meanwhile } = this.#options;
    const fail = async (): Promise<void> => {
      const chance = fleet.random();
      if (chance < 0.004) await new Promise(() => {});
      else if (chance < 0.03) await sleep(fleet.random() * 3 * MINUTE);
    };
    fleet.startRefreshes();
    let isBusy = true;
    const side = Promise.resolve(meanwhile?.(this)).finally(() => {
      isBusy = false;
    });
    side.catch(() => {});
    for (; this.minutes < minutes && !this.#hasEnded && (isBusy || !fleet.isSettled); this.minutes++) {
      if (this.minutes % 5 === 0) void Promise.allSettled([this.#invoke(completeLaunchHooksOfReadyWorkers)]);
      if (hasFaults !== true) void this.drain();
      else for (const delay of [0, 20, fleet.random() * MINUTE]) void sleep(delay).then(() => this.drain(fail));
      await sleep(MINUTE);
    }
    await Promise.race([side, sleep(0)]);
  }

  /** Lambda retries a failed event twice, after one minute and after two more. */
  async #admit(id: string): Promise<void> {
    const work: Work = (target, dependencies, groups) =>
      completeLaunchHookWhenReady(id, target, dependencies, EVENT_SECONDS, groups);
    for (const delay of [0, MINUTE, 2 * MINUTE]) {
      await sleep(delay);
      const [{ status }] = await Promise.allSettled([this.#invoke(work)]);
      if (status === "fulfilled") return;
    }
  }

  #invoke<T>(work: Work<T>, pause?: (call: number) => Promise<void>): Promise<T> {
    const { fleet } = this;
    const startedAt = Date.now();
    let count = 0;
    const call: Call = async (effect, milliseconds = CALL_MILLISECONDS) => {
      await pause?.(count++);
      if (this.isCrashing) await new Promise(() => {});
      this.counts.calls++;
      if (milliseconds > 0) await sleep(milliseconds);
      return effect();
    };
    const name = String(this.#calls.size);
    this.#calls.set(name, call);
    const cloud: Partial<ReconcileDependencies["cloud"]> = {
      workers: (id) => call(() => fleet.listInstances(id)),
      record: (key) => call(() => JSON.stringify(this.journal[Number(/2030-01-01\/(\d+)/.exec(key)?.[1]) - 1])),
      admit: ({ id }) => call(() => fleet.completeHook(id, "Pending:Wait")),
      finishTermination: ({ id }) => call(() => fleet.completeHook(id, "Terminating:Wait")),
    };
    const groups: WorkerGroupsClient = {
      list: () => call(() => fleet.listGroups()),
      extendHook: (_, id) => call(() => fleet.extendHook(id)),
      cancelRefresh: (group) => call(() => fleet.cancelRefresh(group)),
      readRefresh: (group) =>
        call(() => {
          const { refresh = "Successful", refreshedAt = 0 } = fleet.groups.find(({ name }) => name === group) ?? {};
          return { status: refresh, startedAt: refreshedAt };
        }),
      markUnhealthy: (id) => call(() => fleet.markUnhealthy(id)),
      gateways: {
        list: async (arns) => {
          if (arns?.length === 0) return [];
          if (!(await call(() => this.#takeElbRead()))) {
            await sleep(fleet.random() * THROTTLING_BACKOFF_MILLISECONDS);
            if (!(await call(() => this.#takeElbRead()))) throw new Error("Rate exceeded");
          }
          return fleet.listTargetGroups();
        },
        register: (_, id) => call(() => fleet.register(id)),
        deregister: (_, id) => call(() => fleet.deregister(id)),
      },
    };
    const log: ReconcileDependencies["log"] = (entry) => {
      if (!entry["BlockedDrains"]) return;
      this.alarms.push(...(entry["errors"] as string[]));
      const minute = Math.floor(startedAt / MINUTE);
      this.#breaches.add(minute);
      if (this.#breaches.has(minute - 1) && this.#breaches.has(minute - 2)) this.alarmAt ??= Date.now();
    };
    const api = { name, client: {}, hasDeadline: true } as KubernetesApiConnection;
    const surges = this.#options.pools.flatMap((pool) => (pool.surge === undefined ? [] : [[pool.name, pool.surge]]));
    const target = {
      environment: "prod",
      region: "eu-central-1",
      ...(this.#options.autoHeal !== false && { autoHealPools: this.#options.pools.map((pool) => pool.name) }),
      ...(surges.length > 0 && { surgeByPool: Object.fromEntries(surges) }),
    };
    return work(target as unknown as ClusterTarget, { cloud, log, api } as unknown as ReconcileDependencies, groups);
  }

  /** Returns whether ELB's rate limit allows a read now. */
  #takeElbRead(): boolean {
    const { tokens, at } = this.#elbReads;
    const available = Math.min(ELB_READS.capacity, tokens + ((Date.now() - at) / 1000) * ELB_READS.perSecond);
    const isAllowed = available >= 1;
    this.#elbReads = { tokens: available - Number(isAllowed), at: Date.now() };
    if (!isAllowed) this.counts.throttled++;
    return isAllowed;
  }

  /** Stands in for `https.request`. The server name tells which invocation calls. */
  #request({ method, path, servername, agent, signal }: Request, respond: (response: EventEmitter) => void): object {
    const request = new EventEmitter();
    const end = async (payload?: Buffer): Promise<void> => {
      const { kubernetes } = this.fleet;
      const release = await this.#takeConnection(agent);
      signal.addEventListener("abort", () => {
        this.counts.timeouts++;
        request.emit("error", signal.reason);
      });
      const evictions = Number(path.endsWith("/eviction"));
      this.#evictions += evictions;
      this.mostEvictions = Math.max(this.mostEvictions, this.#evictions);
      const { pathname, searchParams } = new URL(path, "https://api");
      const limit = Number(searchParams.get("limit") ?? Infinity);
      const listedNodes = pathname === "/api/v1/nodes" ? Math.min(kubernetes.nodes.size, limit) : 0;
      this.counts.listedNodes += listedNodes;
      // The deadline starts after any stall of the invocation, because a frozen function's timers don't run.
      await (this.#calls.get(servername) as Call)(() => request.emit("socket"), 0);
      await sleep(CALL_MILLISECONDS + NODE_MILLISECONDS * listedNodes);
      const [statusCode, body] = kubernetes.answer(method, path, JSON.parse(String(payload ?? "{}")));
      this.#evictions -= evictions;
      release();
      const response = Object.assign(new EventEmitter(), { statusCode });
      respond(response);
      response.emit("data", Buffer.from(JSON.stringify(body ?? {})));
      response.emit("end");
    };
    return Object.assign(request, { end });
  }

  /** Waits for a free connection, and returns the function that frees it. */
  async #takeConnection(agent: Agent | false): Promise<() => void> {
    if (agent === false) return () => {};
    const pool = this.#pools.get(agent) ?? { used: 0, waiting: [] };
    this.#pools.set(agent, pool);
    if (pool.used++ >= agent.maxSockets) await new Promise<void>((take) => pool.waiting.push(take));
    return () => {
      pool.used--;
      pool.waiting.shift()?.();
    };
  }
}

/** Replaces a property, and returns the function that restores it. */
function replace<T extends object>(owner: T, key: keyof T, value: unknown): () => void {
  const original = owner[key];
  Object.assign(owner, { [key]: value });
  return () => void Object.assign(owner, { [key]: original });
}
