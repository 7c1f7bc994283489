/** Auto Scaling groups with instance refreshes and both lifecycle hooks, behind one gateway. See simulated-rollout.ts. */
import { computeZoneShare } from "../../config/schema/node-schema";
import { GATEWAY_TARGET_GROUP_SETTINGS } from "../../model/applications";
import { WORKER_READY_TIMEOUT_SECONDS } from "../../model/control-plane/cluster-target";
import { DRAIN_HOOK_TIMEOUT_SECONDS } from "../../model/control-plane/reconcile";
import { getRefreshWarmupSeconds } from "../../model/nodes";
import type { TargetGroupHealth, WorkerInstance } from "../../operations/reconcile/cloud";
import type { WorkerGroup } from "../../operations/reconcile/worker-groups";
import { MINUTE, sleep } from "./simulated-clock";
import { type Application, SimulatedKubernetes } from "./simulated-kubernetes";

export const ZONES = ["a", "b", "c"];
/** Assumed times in seconds. A launch takes between the two values until its node is Ready. */
const SECONDS = { launch: [90, 150], healthyTarget: 20, termination: 60 } as const;
/** AWS retries a failing instance refresh for an hour. */
const RETRY_MINUTES = 60;
/** How long Pulumi's AWS provider waits for the refresh that it has cancelled. */
const CANCELLATION_MINUTES = 15;
/** AWS ends a lifecycle hook after 100 times its heartbeat timeout, and after 48 hours at the latest. */
const HOOK_LIMIT = { timeouts: 100, seconds: 48 * 60 * 60 } as const;

export interface FleetOptions {
  readonly seed: number;
  /** The first pool is the gateway's. */
  readonly pools: readonly { readonly name: string; readonly size: number; readonly surge?: number | undefined }[];
  readonly applications: readonly Application[];
  /** Whether a refresh launches its next batch only when the last one is terminated. AWS promises neither. */
  readonly waitsForHook: boolean;
  /** Whether a refresh launches nothing while any instance is terminating, even one that an earlier refresh took. */
  readonly waitsForAllHooks?: boolean;
  /** Whether a refresh that is Cancelling goes on waiting for its instances, even if it is cancelled without waiting. */
  readonly ignoresSecondCancel?: boolean;
  /** Whether a canceled refresh's last successors displace old workers. AWS doesn't say which instances go. */
  readonly displacesAfterCancel?: boolean;
  /** A zone whose new nodes never become Ready. */
  readonly brokenZone?: string;
  readonly zones?: readonly string[];
  readonly isDisposable?: boolean;
  /** The old workers were launched between this time and twice this time ago. Default: a day. */
  readonly ageMinutes?: number;
}

interface Group {
  readonly name: string;
  readonly pool: FleetOptions["pools"][number];
  readonly zone: string;
  size: number;
  /** The launch template version. The old workers have version 1. */
  version: number;
  refresh: "InProgress" | "Successful" | "Cancelling" | "Cancelled" | "Failed";
  refreshedAt: number;
  isRemoved: boolean;
  isSuspended?: boolean;
  /** Whether EC2 refuses to launch its instances. */
  lacksCapacity?: boolean;
}

interface Instance {
  readonly id: string;
  readonly group: Group;
  readonly launched: Date;
  readonly version: number;
  readonly isOld: boolean;
  state: "Pending:Wait" | "InService" | "Terminating" | "Terminating:Wait" | "Terminating:Proceed" | "Terminated";
  hookEndsAt: number;
  waitingSince?: number;
  /** When the load balancer finds it healthy, if it is registered. */
  healthyAt?: number | undefined;
  /** When the load balancer closes its connections, if it was deregistered. */
  drainedAt?: number | undefined;
  /** Whether it is protected from scale-in, so that a refresh skips it. */
  isProtected?: boolean;
}

export class SimulatedFleet {
  /** The safety rules that were broken. */
  readonly violations = new Set<string>();
  readonly kubernetes: SimulatedKubernetes;
  readonly groups: readonly Group[];
  instances: Instance[] = [];
  mostInstances = 0;
  /** Called when a new worker has registered its Node. */
  onJoin: (instance: Instance) => void = () => {};
  readonly #options: FleetOptions;
  readonly #onLaunch: (id: string) => void;
  #seed: number;
  #launches = 0;

  constructor(options: FleetOptions, onLaunch: (id: string) => void) {
    this.#options = options;
    this.#onLaunch = onLaunch;
    this.#seed = options.seed;
    this.kubernetes = new SimulatedKubernetes(this.violations, () => this.random());
    const { zones = ZONES } = options;
    this.groups = options.pools.flatMap((pool) =>
      zones.map((zone, index): Group => {
        const size = computeZoneShare(pool.size, zones.length, index);
        const refresh = { version: 2, refresh: "InProgress", refreshedAt: Date.now() } as const;
        return { name: `${pool.name}-${zone}`, pool, zone, size, isRemoved: false, ...refresh };
      }),
    );
    for (const group of this.groups) {
      for (let count = 0; count < group.size; count++) {
        const instance = this.#addInstance(group, true);
        if (this.#isGateway(group)) instance.healthyAt = 0;
        this.kubernetes.addNode(instance.id, group.zone, instance.launched);
      }
    }
    this.kubernetes.deploy(options.applications);
  }

  get isSettled(): boolean {
    const isRefreshing = this.groups.some(({ refresh }) => refresh === "InProgress");
    return !isRefreshing && this.instances.every(({ state }) => state === "InService");
  }

  /** Returns a number from 0 to 1 that depends only on the seed. */
  random(): number {
    this.#seed = (Math.imul(this.#seed, 1664525) + 1013904223) >>> 0;
    return this.#seed / 2 ** 32;
  }

  startRefreshes(groups = this.groups): void {
    for (const group of groups) void this.#refresh(group);
  }

  /**
   * Gives the groups a new launch template version and refreshes them, as Pulumi does for a change or its revert. It
   * first cancels a running refresh, which waits for the instances that are launching or terminating. Returns false if
   * that takes too long, which leaves the group without a refresh.
   */
  async deploy(groups = this.groups): Promise<boolean> {
    const end = Date.now() + CANCELLATION_MINUTES * MINUTE;
    const update = async (group: Group): Promise<boolean> => {
      const isCancelling = (): boolean => group.refresh === "Cancelling";
      group.version++;
      if (group.refresh === "InProgress") void this.#cancelAndWait(group);
      if (isCancelling()) await waitUntil(() => !isCancelling() || Date.now() >= end);
      if (isCancelling()) return false;
      void this.#refresh(group);
      return true;
    };
    return !(await Promise.all(groups.map(update))).includes(false);
  }

  /** Lowers a group's desired capacity by one. Auto Scaling terminates an old worker first. */
  scaleIn(group: Group): Instance | undefined {
    const instance = this.instances.find((one) => one.group === group && one.state === "InService");
    group.size--;
    void this.terminate(instance?.id ?? "");
    return instance;
  }

  markUnhealthy(id: string): void {
    const instance = this.#find(id);
    if (instance?.state !== "InService") return;
    void this.terminate(id);
    void this.#launchUntilAdmitted(instance.group);
  }

  cancelRefresh(name: string): void {
    const active = this.#options.ignoresSecondCancel === true ? ["InProgress"] : ["InProgress", "Cancelling"];
    for (const group of this.groups)
      if (group.name === name && active.includes(group.refresh)) group.refresh = "Cancelled";
  }

  listInstances(only?: string): readonly WorkerInstance[] {
    return this.instances
      .filter(({ id }) => (only ?? id) === id)
      .map(({ id, group, launched }) => ({ id, address: id, group: group.name, launched }));
  }

  listGroups(): readonly WorkerGroup[] {
    return this.groups.map((group) => {
      const list = (state: RegExp): readonly string[] =>
        this.instances.filter((one) => one.group === group && state.test(one.state)).map(({ id }) => id);
      return {
        name: group.name,
        pool: group.pool.name,
        zone: group.zone,
        desiredCapacity: group.isRemoved ? 0 : group.size,
        isSuspended: group.isSuspended === true,
        isRemoved: group.isRemoved,
        leaving: list(/Terminating:Wait/),
        arriving: list(/Pending/),
        inService: list(/InService/),
        departing: list(/Terminating/),
        version: String(group.version),
        outdated: this.instances.filter((one) => one.group === group && one.isOld).map(({ id }) => id),
        skipped: this.instances.filter((one) => one.group === group && one.isProtected).map(({ id }) => id),
        targetGroupArns: this.#isGateway(group) ? ["web"] : [],
      };
    });
  }

  listTargetGroups(): readonly TargetGroupHealth[] {
    const states = this.instances.flatMap(({ id, healthyAt, drainedAt = 0 }) => {
      if (healthyAt === undefined) return drainedAt > Date.now() ? [[id, "draining"]] : [];
      return [[id, healthyAt <= Date.now() ? "healthy" : "initial"]];
    });
    return [{ arn: "web", states: Object.fromEntries(states) }];
  }

  register(id: string): void {
    const instance = this.#find(id);
    if (instance !== undefined) instance.healthyAt ??= Date.now() + SECONDS.healthyTarget * 1000;
  }

  deregister(id: string): void {
    const instance = this.#find(id);
    if (instance?.healthyAt === undefined) return;
    instance.healthyAt = undefined;
    instance.drainedAt = Date.now() + GATEWAY_TARGET_GROUP_SETTINGS.deregistrationDelay * 1000;
    if (!this.instances.some(({ group, healthyAt = Infinity }) => group === instance.group && healthyAt <= Date.now()))
      this.violations.add(`the gateway has no healthy target in zone ${instance.group.zone}`);
  }

  extendHook(id: string): void {
    const instance = this.#find(id);
    if (instance?.state !== "Terminating:Wait") return;
    const timeout = DRAIN_HOOK_TIMEOUT_SECONDS[this.#options.isDisposable === true ? "disposable" : "protected"];
    const limit = Math.min(HOOK_LIMIT.timeouts * timeout, HOOK_LIMIT.seconds);
    instance.waitingSince ??= Date.now();
    instance.hookEndsAt = Math.min(Date.now() + timeout * 1000, instance.waitingSince + limit * 1000);
  }

  completeHook(id: string, hook: "Pending:Wait" | "Terminating:Wait"): void {
    const instance = this.#find(id);
    if (instance?.state !== hook) return;
    instance.state = hook === "Pending:Wait" ? "InService" : "Terminating:Proceed";
    if (hook === "Terminating:Wait") return;
    if (!this.kubernetes.nodes.has(id)) this.violations.add(`${id} went into service before it was Ready`);
    if (this.#isGateway(instance.group)) this.register(id);
  }

  /** Takes an instance out of service, through the load balancer's deregistration and the lifecycle hook. */
  async terminate(id: string): Promise<void> {
    const instance = this.#find(id);
    if (instance?.state !== "InService") return;
    instance.state = "Terminating";
    this.deregister(id);
    if (this.#isGateway(instance.group)) await sleep(GATEWAY_TARGET_GROUP_SETTINGS.deregistrationDelay * 1000);
    instance.state = "Terminating:Wait";
    this.extendHook(id);
    await waitUntil(() => instance.state !== "Terminating:Wait" || Date.now() >= instance.hookEndsAt);
    if (instance.state === "Terminating:Wait") this.violations.add(`the hook of ${id} timed out`);
    await sleep(SECONDS.termination * 1000);
    this.#remove(instance);
  }

  async #cancelAndWait(group: Group): Promise<void> {
    const { refreshedAt } = Object.assign(group, { refresh: "Cancelling" });
    await waitUntil(() => group.refreshedAt !== refreshedAt || !this.#has(group, /Pending|Terminating/));
    if (group.refreshedAt === refreshedAt) group.refresh = "Cancelled";
  }

  #has(group: Group, state: RegExp): boolean {
    return this.instances.some((one) => one.group === group && state.test(one.state));
  }

  async #refresh(group: Group): Promise<void> {
    const { surge } = group.pool;
    // Rounding down is the slower of the two ways in which AWS may round.
    const batchSize = Math.max(1, Math.floor((group.size * (surge ?? 0)) / 100));
    const listOld = () =>
      this.instances.filter((one) => one.group === group && one.isOld && one.state === "InService" && !one.isProtected);
    const startedAt = Date.now();
    Object.assign(group, { refresh: "InProgress", refreshedAt: startedAt });
    const isRunning = (): boolean => group.refresh === "InProgress" && group.refreshedAt === startedAt;
    while (isRunning() && listOld().length > 0) {
      if (this.#options.waitsForAllHooks === true && this.#has(group, /Terminating/)) {
        await sleep(5000);
        continue;
      }
      const admitted = await Promise.all(
        listOld()
          .slice(0, batchSize)
          .map(() => this.#launchUntilAdmitted(group)),
      );
      if (admitted.includes(false) && isRunning()) group.refresh = "Failed";
      await sleep(getRefreshWarmupSeconds(surge) * 1000);
      if (!isRunning() && (this.#options.displacesAfterCancel !== true || admitted.includes(false))) return;
      const batch = listOld().slice(0, admitted.length);
      const terminated = Promise.all(batch.map(({ id }) => this.terminate(id)));
      if (this.#options.waitsForHook) await terminated;
    }
    if (isRunning()) group.refresh = "Successful";
  }

  async #launchUntilAdmitted(group: Group): Promise<boolean> {
    for (const end = Date.now() + RETRY_MINUTES * MINUTE; Date.now() < end;) {
      if (group.lacksCapacity === true) {
        await sleep(MINUTE);
        continue;
      }
      const instance = this.#addInstance(group, false);
      const [least, most] = SECONDS.launch;
      if (group.zone !== this.#options.brokenZone)
        void sleep((least + this.random() * (most - least)) * 1000).then(() => {
          this.kubernetes.addNode(instance.id, group.zone);
          this.onJoin(instance);
        });
      this.#onLaunch(instance.id);
      await waitUntil(() => instance.state !== "Pending:Wait" || Date.now() >= instance.hookEndsAt);
      if (instance.state !== "Pending:Wait") return true;
      this.#remove(instance);
    }
    return false;
  }

  #addInstance(group: Group, isOld: boolean): Instance {
    const instance: Instance = {
      id: `${group.name}-${this.#launches++}`,
      group,
      version: isOld ? 1 : group.version,
      get isOld() {
        return this.version !== group.version;
      },
      launched: new Date(
        Date.now() - (isOld ? (1 + this.random()) * (this.#options.ageMinutes ?? 24 * 60) * MINUTE : 0),
      ),
      state: isOld ? "InService" : "Pending:Wait",
      hookEndsAt: Date.now() + WORKER_READY_TIMEOUT_SECONDS * 1000,
    };
    this.mostInstances = Math.max(this.mostInstances, this.instances.push(instance));
    return instance;
  }

  #remove(instance: Instance): void {
    instance.state = "Terminated";
    this.instances = this.instances.filter((other) => other !== instance);
    this.kubernetes.removeNode(instance.id);
  }

  #find(id: string): Instance | undefined {
    return this.instances.find((instance) => instance.id === id);
  }

  #isGateway({ pool }: Group): boolean {
    return pool === this.#options.pools[0];
  }
}

async function waitUntil(isDone: () => boolean): Promise<void> {
  while (!isDone()) await sleep(5000);
}
