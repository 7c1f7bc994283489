/**
 * Watches the cluster while `pulumi up` changes it: calls the function `reconcile` again and again, and waits for the
 * state that it needs.
 */

import * as ec2 from "@pulumi/aws/ec2";
import * as lambda from "@pulumi/aws/lambda";
import * as pulumi from "@pulumi/pulumi";
import {
  byRelease,
  type ClusterStatus,
  type ControlPlaneStatus,
  parseClusterStatus,
} from "../model/control-plane/cluster-target";
import type { ReconcilePlan } from "../model/control-plane/reconcile";
import {
  guardOf,
  holdAll,
  NOTHING_HELD,
  problemText,
  type ReplacementGuard,
} from "../model/control-plane/replacement-guard";
import { isBack, listStillDown, refusalsOf } from "../model/control-plane/upgrade";
import type { Turn } from "./control-plane";
import type { SingleNode } from "./single-node";

type Question = { readonly request: "look" } | { readonly request: "reconcile"; readonly seconds: number };

/** `no-function`: it doesn't exist yet. Any other failure says nothing about the cluster, and the next call may succeed. */
type Answer = ClusterStatus | "no-function" | { readonly failure: string };

const LOOK: Question = { request: "look" };
/** Short, so that a lost call costs little. */
const RECONCILE: Question = { request: "reconcile", seconds: 20 };
const PAUSE_MILLISECONDS = 2_000;
const MINUTE = 60_000;
/** For each control plane to wait for. A new one usually votes after a few minutes. */
const LIMIT_MINUTES = 20;
/** Where users read how a changed configuration takes effect. */
const REPLACING = "see docs/guides/upgrades.md";
/** How long the same problem may last. The calls of a new function fail at first, because it has no network interface yet. */
const PATIENCE_MINUTES = 4;
/** Lets a run overwrite stored machine configurations that are lost or wrong. */
export const SKIP_CHECK = "PALISADE_SKIP_CLUSTER_CHECK";
const UNCHANGED = "no node or secret was changed";

interface InitialState {
  readonly isUnknown?: boolean;
  readonly first?: ClusterStatus | undefined;
  /** Nodes exist, but the function could not report on them. */
  readonly needsRecheck?: boolean;
  readonly single?: SingleNode | undefined;
}

interface WatchOptions {
  readonly skipCheck?: boolean;
  /** More reasons to change nothing, which count only once there is a cluster. */
  listUndeployable?(clusterExists: boolean): Promise<readonly string[]>;
  openSingle?(status: ClusterStatus): Promise<SingleNode | undefined>;
}

export class ClusterWatch {
  /** The cluster that the stack's secrets must match, if there is one. A promise resolves only when `recheck` passes. */
  readonly running: ClusterStatus | undefined | Promise<ClusterStatus | undefined>;
  private resolveRunning: ((status: ClusterStatus | undefined) => void) | undefined;
  readonly guard: ReplacementGuard;
  readonly single: SingleNode | undefined;
  private readonly plan: ReconcilePlan;
  private readonly opts: pulumi.InvokeOptions;
  /**
   * The control planes were made by a release without a function to configure them. They may be a cluster already, or
   * still wait to become one.
   */
  private readonly isUnknown: boolean;
  /** The cluster before this run. */
  private readonly first: ClusterStatus | undefined;
  /** The same from `recheck`, if the function could not report at first. */
  private rechecked: ClusterStatus | undefined;

  private constructor(
    plan: ReconcilePlan,
    guard: ReplacementGuard,
    opts: pulumi.InvokeOptions,
    { isUnknown = false, first, needsRecheck = false, single }: InitialState = {},
  ) {
    this.plan = plan;
    this.guard = guard;
    this.single = single;
    this.opts = opts;
    this.isUnknown = isUnknown;
    this.first = first;
    this.running = needsRecheck
      ? new Promise((resolve) => {
          this.resolveRunning = resolve;
        })
      : first && selectRunning(first, plan);
  }

  /** Looks at the cluster before anything changes. A preview makes no call: it holds nothing back and waits for nothing. */
  static async begin(
    plan: ReconcilePlan,
    opts: pulumi.InvokeOptions,
    { skipCheck = false, listUndeployable, openSingle }: WatchOptions = {},
  ): Promise<ClusterWatch> {
    if (pulumi.runtime.isDryRun() || skipCheck) rejectChanges((await listUndeployable?.(false)) ?? []);
    if (pulumi.runtime.isDryRun()) return new ClusterWatch(plan, NOTHING_HELD, opts);
    if (skipCheck) {
      const reason = `${SKIP_CHECK} is set: this run replaces no node, and stores the stack's secrets unchecked`;
      await pulumi.log.warn(reason);
      return new ClusterWatch(plan, holdAll(identitiesOf(plan), reason), opts);
    }
    const answer = await ask(plan.name, LOOK, opts);
    const first = isStatus(answer) && isObserved(answer) ? answer : undefined;
    const nodes = first === undefined ? await findNodes(plan, opts) : "managed";
    const isUnknown = answer === "no-function" && nodes === "unmanaged";
    const needsRecheck = first === undefined && nodes === "managed";
    const guard = guardFrom(answer, nodes, plan);
    rejectChanges([
      ...(first === undefined ? [] : refusalsOf(first, plan.releases)),
      ...((await listUndeployable?.(first !== undefined && guard.clusterExists)) ?? []),
    ]);
    const single = first && guard.clusterExists ? await openSingle?.(first) : undefined;
    if (single !== undefined && guard.holdsWorkers)
      await pulumi.log.warn(`not changed in this run: workers. ${guard.reason}`);
    if (single === undefined && guard.held.size > 0) {
      const text = `not changed in this run: control plane node ${[...guard.held].join(", ")}. ${guard.reason}`;
      // A cluster that grows from one node logs this, and nothing is wrong with it.
      await (guard.holdsWorkers ? pulumi.log.warn(text) : pulumi.log.info(text));
    }
    return new ClusterWatch(plan, guard, opts, { isUnknown, first, needsRecheck, single });
  }

  /**
   * Runs the checks that `begin` could not, once this run has repaired the function. The function depends on no secret's
   * value, so everything that does can wait for them. Returns what the first control plane node depends on.
   */
  recheck(reconcile: pulumi.Resource): readonly Turn[] {
    const { plan, resolveRunning } = this;
    if (resolveRunning === undefined) return [];
    const checked = this.observe([reconcile]).then(
      (status) => {
        rejectChanges(refusalsOf(status, plan.releases), UNCHANGED);
        this.rechecked = status;
        resolveRunning(selectRunning(status, plan));
        return reconcile;
      },
      (error: Error) => {
        throw new pulumi.RunError(`${UNCHANGED}: ${error.message} (docs/guides/upgrades.md#if-the-function-fails)`);
      },
    );
    return [checked];
  }

  /** A preview asks no cluster, so it goes by the planned number of nodes. */
  get changesInPlace(): boolean {
    return pulumi.runtime.isDryRun() ? identitiesOf(this.plan).length === 1 : this.single !== undefined;
  }

  /** A control plane before this run. */
  before(identity: string): ControlPlaneStatus | undefined {
    return this.first?.controlPlanes.find((node) => node.identity === identity);
  }

  /**
   * Returns what the next control plane depends on: the instance of this one and, in a running cluster, its vote in
   * etcd and its API server. `reconcile` is the function, which must know the new plan before it's called.
   */
  turnAfter(identity: string, instance: pulumi.Resource, reconcile: pulumi.Resource): Turn {
    const { held, clusterExists } = this.guard;
    if (pulumi.runtime.isDryRun() || !clusterExists) return instance;
    if (held.has(identity)) return this.stillHeld(identity, instance);
    // The next node may be replaced unless the voting ones are held, so etcd must be able to spare it.
    const canSkip = (status: ClusterStatus): boolean =>
      (held.size > 0 || status.settled) && listStillDown(this.first, status).includes(identity);
    const isDone = (status: ClusterStatus): boolean => isBack(status, identity) || canSkip(status);
    return this.until(isDone, `control plane node ${identity}`, 1, [instance, reconcile]).then(() => instance);
  }

  /**
   * Returns what workers depend on besides the control planes, which have changed by then. A kubelet may not be newer
   * than an API server: throws a RunError if it would be.
   */
  async turnOfWorkers(
    kubernetes: string,
    controlPlanes: readonly Turn[],
    reconcile: pulumi.Resource,
  ): Promise<pulumi.Resource> {
    const { holdsWorkers, clusterExists } = this.guard;
    if (pulumi.runtime.isDryRun() || !clusterExists || holdsWorkers) return reconcile;
    const { kubernetes: running } = await this.observe(await Promise.all([...controlPlanes, reconcile]));
    if (running === undefined || byRelease(running, `v${kubernetes}`) >= 0) return reconcile;
    throw new pulumi.RunError(
      `workers not changed: the API servers run Kubernetes ${running}, and kubelets of v${kubernetes} would be newer. Replace the control plane nodes first, so that they run the new release; ${REPLACING}`,
    );
  }

  /** Resolves when the etcd members match the plan, except for nodes that were already down, and the Kubernetes API answers. */
  async asPlanned(
    instances: readonly pulumi.Resource[],
    reconcile: pulumi.Resource,
    digests: Readonly<Record<string, string>> = {},
  ): Promise<void> {
    if (pulumi.runtime.isDryRun()) return;
    const isReady = (status: ClusterStatus): boolean => {
      const { apiReady, cluster, controlPlanes } = status;
      if (this.isUnknown && cluster === "none" && controlPlanes.every(({ state }) => state === "waiting")) {
        throw new pulumi.RunError(
          `${NOT_FORMED}: run npx palisade up ${this.plan.target.environment} again to start one`,
        );
      }
      if (status.unregistered !== undefined) return false;
      const down = listStillDown(this.first ?? this.rechecked, status);
      if (down.length === 0) return cluster === "whole" && apiReady;
      return controlPlanes.every(({ identity, state }) => state === "voting" || down.includes(identity));
    };
    const last = await this.until(isReady, "the cluster", instances.length, [...instances, reconcile]);
    for (const identity of listStillDown(this.first ?? this.rechecked, last)) {
      await pulumi.log.warn(
        `control plane node ${identity}: is still down. etcd has a quorum, so the run continues; see docs/runbooks/lost-node.md`,
      );
    }
    const outdated = last.controlPlanes.filter(({ identity, instance }) => {
      const before = this.before(identity);
      return before?.state === "voting" && before.instance === instance && before.configuration !== digests[identity];
    });
    if (outdated.length === 0 || this.single !== undefined) return;
    await pulumi.log.warn(
      `control plane node ${outdated.map(({ identity }) => identity).join(", ")}: was not replaced, and still runs an earlier configuration; ${REPLACING}`,
    );
  }

  /** `--replace` overrides a hold, and the state of an earlier release has no member guard. This ends the run before it takes the next one too. */
  private async stillHeld(identity: string, instance: pulumi.Resource): Promise<pulumi.Resource> {
    const former = this.before(identity);
    if (former?.state !== "voting" || !pulumi.CustomResource.isInstance(instance)) return instance;
    const id = await new Promise((resolve) => {
      instance.id.apply(resolve);
    });
    if (id === former.instance) return instance;
    throw new pulumi.RunError(
      `control plane node ${identity} was replaced although etcd could not spare it, so the others were not; check the cluster with npx palisade reconcile --look`,
    );
  }

  /** Retries until the function reports on the nodes. Changes nothing. */
  private observe(resources: readonly pulumi.Resource[]): Promise<ClusterStatus> {
    return this.until(isObserved, "the cluster's status", 1, resources, LOOK);
  }

  /** Throws a RunError that says what is wrong and what to do. */
  private async until(
    isReached: (status: ClusterStatus) => boolean,
    what: string,
    controlPlanes: number,
    resources: readonly pulumi.Resource[],
    retry: Question = RECONCILE,
  ): Promise<ClusterStatus> {
    await Promise.all(resources.map(registered));
    const start = Date.now();
    let trouble: Trouble | undefined;
    for (let question = LOOK; ; question = retry) {
      const answer = await ask(this.plan.name, question, this.opts);
      if (isStatus(answer) && isReached(answer)) return answer;
      const now = Date.now();
      const found = troubleIn(answer, this.plan.target.environment);
      trouble = found && { ...found, since: found.about === trouble?.about ? trouble.since : now };
      if (trouble !== undefined && now - trouble.since >= PATIENCE_MINUTES * MINUTE) {
        throw new pulumi.RunError(`waited for ${what}: ${trouble.text}`);
      }
      if (now - start >= controlPlanes * LIMIT_MINUTES * MINUTE) {
        throw new pulumi.RunError(
          `waited ${controlPlanes * LIMIT_MINUTES} minutes for ${what}: ${progressOf(answer)}; run npx palisade up ${this.plan.target.environment} again to continue from here`,
        );
      }
      await pulumi.log.info(
        `waiting for ${what}, ${Math.round((now - start) / 1000)} s: ${progressOf(answer)}`,
        undefined,
        undefined,
        true,
      );
      await new Promise((resolve) => setTimeout(resolve, PAUSE_MILLISECONDS));
    }
  }
}

interface Trouble {
  /** Stays the same while the same thing is wrong. */
  readonly about: string;
  readonly text: string;
  readonly since: number;
}

async function ask(functionName: string, question: Question, opts: pulumi.InvokeOptions): Promise<Answer> {
  try {
    const { result } = await lambda.getInvocation({ functionName, input: JSON.stringify(question) }, opts);
    return parseClusterStatus(result);
  } catch (error) {
    const message = error instanceof Error ? error.message : String(error);
    // The engine has stopped, so trying again would never end.
    if (message.includes("Resource monitor is terminating")) throw error;
    return message.includes("ResourceNotFoundException") ? "no-function" : { failure: message };
  }
}

function isStatus(answer: Answer): answer is ClusterStatus {
  return typeof answer === "object" && "cluster" in answer;
}

/** A function that can't read its configuration or call AWS answers with a problem and no nodes. */
function isObserved({ controlPlanes }: ClusterStatus): boolean {
  return controlPlanes.length > 0;
}

export function rejectChanges(reasons: readonly string[], outcome = "nothing was changed"): void {
  if (reasons.length > 0) throw new pulumi.RunError([`${outcome}:`, ...reasons].join("\n  "));
}

function selectRunning(status: ClusterStatus, plan: ReconcilePlan): ClusterStatus | undefined {
  return guardOf(status, identitiesOf(plan)).clusterExists ? status : undefined;
}

/** `unmanaged`: from release 27aa7bf, which had no function and no `revoke`. Later releases tag nodes with their cluster. */
type ExistingNodes = "none" | "unmanaged" | "managed";

/** Workers count too: they outlive a lost control plane. */
async function findNodes({ target }: ReconcilePlan, opts: pulumi.InvokeOptions): Promise<ExistingNodes> {
  const filters = [
    { name: "tag:palisade:environment", values: [target.environment] },
    { name: "tag:palisade:role", values: ["control-plane", "worker"] },
  ];
  const instanceStateNames = ["pending", "running", "stopping", "stopped"];
  const tagged = { name: "tag-key", values: [`kubernetes.io/cluster/${target.clusterName}`] };
  const [all, later] = await Promise.all([
    ec2.getInstances({ filters, instanceStateNames }, opts),
    ec2.getInstances({ filters: [...filters, tagged], instanceStateNames }, opts),
  ]);
  if (later.ids.length > 0) return "managed";
  return all.ids.length > 0 ? "unmanaged" : "none";
}

const UNKNOWN = "An earlier release of Palisade created them, and it isn't known yet whether they form a cluster";
const UNGUARDED = "This run adds the backup and quorum check that precede each replacement";
const NOT_FORMED =
  "an earlier release of Palisade created these control plane nodes, and they never formed a cluster. They hold no data";

function identitiesOf({ target }: ReconcilePlan): readonly string[] {
  return target.controlPlanes.map(({ identity }) => identity);
}

function guardFrom(answer: Answer, nodes: ExistingNodes, plan: ReconcilePlan): ReplacementGuard {
  const planned = identitiesOf(plan);
  const again = `Run npx palisade up ${plan.target.environment} again after this run`;
  if (isStatus(answer)) {
    const guard = guardOf(answer, planned);
    const isUnguarded = guard.clusterExists && guard.held.size === 0 && answer.guardsMembers !== true;
    return isUnguarded ? holdAll(planned, `${UNGUARDED}. ${again}`) : guard;
  }
  if (answer === "no-function" && nodes === "none") return NOTHING_HELD;
  if (answer === "no-function" && nodes === "unmanaged") return holdAll(planned, `${UNKNOWN}. ${again}`);
  const cause = answer === "no-function" ? "does not exist" : `does not answer: ${answer.failure}`;
  return holdAll(planned, `The state of the cluster is unknown, because the function ${plan.name} ${cause}. ${again}`);
}

function troubleIn(answer: Answer, environment: string): Omit<Trouble, "since"> | undefined {
  if (answer === "no-function")
    return { about: "function", text: `the function does not exist; run npx palisade up ${environment} --refresh` };
  if (!isStatus(answer)) return { about: "function", text: `the function does not answer: ${answer.failure}` };
  const { problem } = answer;
  return problem && { about: `${problem.node} ${problem.step}`, text: problemText(problem) };
}

function progressOf(answer: Answer): string {
  if (!isStatus(answer)) return "the function does not answer yet";
  const { apiReady, controlPlanes, extraMembers } = answer;
  return [
    ...controlPlanes.map(
      ({ identity, state, apiDown }) => `${identity} ${state}${apiDown ? " without an API server" : ""}`,
    ),
    ...extraMembers.map((member) => `${member} has to leave etcd`),
    ...(answer.unregistered ?? []).map((identity) => `${identity} is not in the load balancer yet`),
    ...(apiReady ? [] : ["the API does not answer yet"]),
  ].join(", ");
}

/** Resolves when the engine has finished with the resource. Its URN is known even if nothing was created. */
function registered({ urn }: pulumi.Resource): Promise<void> {
  return new Promise((resolve) => {
    urn.apply(() => resolve());
  });
}
