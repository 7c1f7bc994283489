/**
 * Watches the cluster while `pulumi up` changes it. It polls the `reconcile` Lambda function, and lets each step of the
 * update begin only when the cluster is ready for it.
 */

import * as ec2 from "@pulumi/aws/ec2";
import * as lambda from "@pulumi/aws/lambda";
import * as pulumi from "@pulumi/pulumi";
import type { AddOnsPlan } from "../../model/add-ons/plan";
import type { Deployed } from "../../model/change/deployed";
import {
  type ClusterStatus,
  type ControlPlaneStatus,
  parseClusterStatus,
} from "../../model/control-plane/cluster-target";
import type { ReconcilePlan } from "../../model/control-plane/reconcile";
import {
  confirmUnready,
  describeOutage,
  describeUnready,
  findNode,
  hasFailedToBoot,
  isAhead,
  isNeededAgain,
  isRollOver,
  isServing,
  isTurnOver,
  listStillDown,
  planCreation,
  planRoll,
  problemText,
  type Roll,
} from "../../model/control-plane/roll";
import {
  type Answer,
  type ExistingNodes,
  findOldestRelease,
  listPlannedNodes,
  listStartRejections,
  planStart,
  planUncheckedStart,
  restartsNodes,
  selectAddOns,
} from "../../model/control-plane/run-start";
import type { Plan } from "../../model/plan";
import { compareDigests } from "../../pki/key-digests";
import { spellCommand, spellDocs } from "../../policy/spelling";
import type { Turn } from "../nodes/control-plane";
import { refusal } from "../nodes/imported-secrets";
import type { SingleNode } from "./single-node";
import { failAtEnd } from "./unfinished";

type Question =
  | { readonly request: "look" }
  | { readonly request: "reconcile"; readonly seconds: number; readonly scaleDown?: true }
  | { readonly request: "pause"; readonly minutes: number; readonly reason: string };

const LOOK: Question = { request: "look" };
/** The request to reconcile the cluster. Its time limit is short, so that a lost call costs little. */
const RECONCILE: Question = { request: "reconcile", seconds: 20 };
/**
 * The request to reconcile the cluster and remove extra etcd members. It is sent only when a member has to leave,
 * because the Lambda function of an earlier release rejects it.
 */
const SCALE_DOWN: Question = { ...RECONCILE, scaleDown: true };
const PAUSE_MILLISECONDS = 2_000;
const MINUTE = 60_000;
/**
 * The longest wait for each control plane node. A new node usually becomes a voting etcd member after a few minutes.
 */
const LIMIT_MINUTES = 20;
const PAUSE_HEALING: Question = { request: "pause", minutes: LIMIT_MINUTES, reason: "palisade up restarts a node" };
/**
 * How long the same problem may last before the run fails. Calls of a new Lambda function fail at first, because it has
 * no network interface yet.
 */
const PATIENCE_MINUTES = 4;
/**
 * How long the run tolerates a replacement node that has failed to boot. The Lambda function reports that only after
 * the node has had time to boot, so this wait just covers a lost probe.
 */
const SILENCE_MINUTES = 0.5;
/**
 * How long the run waits for a node that isn't Ready to recover. This is longer than a controller takes to be Ready
 * again after it has lost its leader election.
 */
const UNREADY_MINUTES = 1.5;
/**
 * The environment variable that skips the check of the running cluster, so that a run can overwrite stored machine
 * configurations that are lost or wrong.
 */
export const SKIP_CHECK = "PALISADE_SKIP_CLUSTER_CHECK";
const UNCHANGED = "no node or secret was changed";

interface InitialState {
  readonly isUnknown?: boolean;
  readonly first?: ClusterStatus | undefined;
  /**
   * Whether nodes exist but the `reconcile` Lambda function could not report on them, so that the cluster must be
   * checked later.
   */
  readonly needsRecheck?: boolean;
  readonly single?: SingleNode | undefined;
  readonly deployed?: Deployed | undefined;
}

interface WatchOptions {
  readonly deployed?: Deployed | undefined;
  readonly skipCheck?: boolean;
  /**
   * Returns further reasons to reject the run before it changes anything. These reasons apply only once there is a
   * cluster.
   */
  listUndeployable?(clusterExists: boolean): Promise<readonly string[]>;
  openSingle?(status: ClusterStatus): Promise<SingleNode | undefined>;
}

/** Polls the cluster during `pulumi up`, and provides the dependencies that make nodes change one at a time. */
export class ClusterWatch {
  /**
   * The status of the cluster that the stack's secrets must match, or undefined if there is none. If the first check
   * got no status, this is a promise that resolves only when `recheck` passes.
   */
  readonly running: ClusterStatus | undefined | Promise<ClusterStatus | undefined>;
  private resolveRunning: ((status: ClusterStatus | undefined) => void) | undefined;
  readonly roll: Roll;
  readonly single: SingleNode | undefined;
  /** What the stack's state recorded before this run, if the state could be read. */
  readonly deployed: Deployed | undefined;
  private readonly plan: Plan;
  private readonly opts: pulumi.InvokeOptions;
  /**
   * Whether the control plane nodes come from a release that had no `reconcile` Lambda function. They may already form
   * a cluster, or still be in maintenance mode.
   */
  private readonly isUnknown: boolean;
  /** The cluster's status before this run changed anything. */
  private readonly first: ClusterStatus | undefined;
  /** The cluster's status from `recheck`, if the Lambda function could not report it at the start of the run. */
  private rechecked: ClusterStatus | undefined;
  /** The most recent cluster status that contained the digests of the stored keys. */
  private lastKeys: ClusterStatus | undefined;

  private constructor(
    plan: Plan,
    roll: Roll,
    opts: pulumi.InvokeOptions,
    { isUnknown = false, first, needsRecheck = false, single, deployed }: InitialState = {},
  ) {
    this.plan = plan;
    this.roll = roll;
    this.single = single;
    this.deployed = deployed;
    this.opts = opts;
    this.isUnknown = isUnknown;
    this.first = first;
    this.running = needsRecheck
      ? new Promise((resolve) => {
          this.resolveRunning = resolve;
        })
      : first && selectRunning(first, plan);
  }

  /**
   * Reads the cluster's status before anything changes, and plans the rolling update. A preview doesn't call the
   * cluster, so it holds no node back and waits for nothing.
   */
  static async begin(
    plan: Plan,
    opts: pulumi.InvokeOptions,
    { deployed, skipCheck = false, listUndeployable, openSingle }: WatchOptions = {},
  ): Promise<ClusterWatch> {
    if (pulumi.runtime.isDryRun() || skipCheck) rejectChanges((await listUndeployable?.(false)) ?? []);
    if (pulumi.runtime.isDryRun()) return new ClusterWatch(plan, planCreation(plan.controlPlane.nodes), opts);
    if (skipCheck) {
      const reason = `${SKIP_CHECK} is set: this run replaces no node, and stores the stack's secrets unchecked`;
      await pulumi.log.warn(reason);
      return new ClusterWatch(plan, planUncheckedStart(plan, reason), opts, { deployed });
    }
    const answer = await askAtStart(plan.reconcile.name, opts);
    const first = isStatus(answer) && isObserved(answer) ? answer : undefined;
    const nodes = first === undefined ? await findNodes(plan.reconcile, opts) : "managed";
    const isUnknown = answer === "no-function" && nodes === "unmanaged";
    const needsRecheck = first === undefined && nodes === "managed";
    const roll = planStart(plan, answer, nodes, deployed);
    rejectChanges([
      ...(first === undefined ? [] : listStartRejections(plan, roll, first, deployed)),
      ...((await listUndeployable?.(first !== undefined && roll.clusterExists)) ?? []),
    ]);
    const single = first && roll.clusterExists ? await openSingle?.(first) : undefined;
    if (roll.reason !== undefined) {
      const held =
        single === undefined && roll.held.size > 0 ? `control plane node ${[...roll.held].join(", ")}; ` : "";
      await pulumi.log.warn(`not changed in this run: ${held}launch templates of workers. ${roll.reason}`);
    }
    return new ClusterWatch(plan, roll, opts, { isUnknown, first, needsRecheck, single, deployed });
  }

  /**
   * Runs the checks that `begin` could not, once this run has repaired the `reconcile` Lambda function. That function
   * depends on no secret's value, so every resource that does can wait for the checks. Returns the dependencies of the
   * first control plane node.
   */
  recheck(reconcile: pulumi.Resource): readonly Turn[] {
    const { plan, resolveRunning } = this;
    if (resolveRunning === undefined) return [];
    const checked = this.observe([reconcile]).then(
      (status) => {
        rejectChanges(listStartRejections(plan, this.roll, status, this.deployed), UNCHANGED);
        this.rechecked = status;
        resolveRunning(selectRunning(status, plan));
        return reconcile;
      },
      (error: Error) => {
        throw refusal(
          `${UNCHANGED}: ${error.message} (${spellDocs("docs/guides/troubleshooting.md#if-the-function-fails")})`,
        );
      },
    );
    return [checked];
  }

  /**
   * Whether the cluster's only control plane node is changed in place. A preview doesn't call the cluster, so it
   * decides by the planned number of nodes.
   */
  get changesInPlace(): boolean {
    return pulumi.runtime.isDryRun() ? this.roll.order.length === 1 : this.single !== undefined;
  }

  /** Returns the status that a control plane node had before this run. */
  before(identity: string): ControlPlaneStatus | undefined {
    return findNode(this.first, identity);
  }

  /**
   * Returns the dependencies of the first control plane node to be updated. They include the `reconcile` and backup
   * Lambda functions, which must have the new plan before they are called.
   */
  beginTurns(reconcile: pulumi.Resource, backup: Promise<pulumi.Resource>): readonly Turn[] {
    if (!this.roll.clusterExists) return this.recheck(reconcile);
    return [...this.recheck(reconcile), backup, this.endTurn(undefined, reconcile, reconcile)];
  }

  /**
   * Returns the dependency of the next node to be updated: this node's instance and, in a running cluster, this node
   * being healthy.
   */
  turnAfter(identity: string, instance: pulumi.Resource, reconcile: pulumi.Resource): Turn {
    return this.roll.clusterExists ? this.endTurn(identity, instance, reconcile) : instance;
  }

  /**
   * Returns a dependency for the workers that resolves after the control plane nodes have changed. Throws a RunError if
   * the workers' kubelets would be newer than an API server, which Kubernetes doesn't support.
   */
  async turnOfWorkers(controlPlanes: readonly Turn[], reconcile: pulumi.Resource): Promise<pulumi.Resource> {
    if (this.first === undefined || !this.roll.clusterExists || this.roll.reason !== undefined) return reconcile;
    const { kubernetes } = this.plan.versions;
    const status = await this.observe(await Promise.all([...controlPlanes, reconcile]));
    if (!isAhead(kubernetes, status.kubernetes)) return reconcile;
    throw refusal(
      `workers not changed: the API servers run Kubernetes ${status.kubernetes}, and kubelets of v${kubernetes} would be newer. Replace the control plane nodes first, so that they run the new release; see ${spellDocs("docs/guides/upgrades.md")}`,
    );
  }

  /**
   * Waits until the etcd members match the plan, except for nodes that were already down, and the Kubernetes API
   * answers.
   */
  async asPlanned(
    instances: readonly pulumi.Resource[],
    reconcile: pulumi.Resource,
  ): Promise<ClusterStatus | undefined> {
    if (pulumi.runtime.isDryRun()) return undefined;
    const isReady = (status: ClusterStatus): boolean => {
      const hasNeverFormed =
        this.isUnknown && status.cluster === "none" && status.controlPlanes.every(({ state }) => state === "waiting");
      if (hasNeverFormed) {
        throw refusal(`${NOT_FORMED}: run ${spellCommand("up", this.plan.environment)} again to start one`);
      }
      return isRollOver(this.first ?? this.rechecked, status);
    };
    const last = await this.until(isReady, "the cluster", instances.length, [...instances, reconcile]);
    await this.failIfDown(last);
    return last;
  }

  /**
   * Fails the run at its end if a control plane node that was already down is still down. A node in an unavailable zone
   * only causes a warning. A change that breaks the last updated node leaves nothing to hold back, but a retry of that
   * run must fail too.
   */
  private async failIfDown(last: ClusterStatus): Promise<void> {
    const listDown = (status: ClusterStatus) => listStillDown(this.first ?? this.rechecked, status);
    // A voting node that is still down gets some time to recover, because it may have just restarted with the fix.
    const end = Date.now() + UNREADY_MINUTES * MINUTE;
    const isFinal = (status: ClusterStatus): boolean =>
      isObserved(status) && (Date.now() >= end || listDown(status).every(({ state }) => state !== "voting"));
    const now = isFinal(last) ? last : await this.until(isFinal, "the control plane", 1, [], LOOK);
    for (const { identity, state } of listDown(now)) {
      const text = `control plane node ${identity}: is still down: ${describeOutage(now)}`;
      const isUnavailable = this.plan.controlPlane.nodes.some((one) => one.identity === identity && one.isUnavailable);
      const next =
        state === "absent"
          ? `run ${spellCommand("up", this.plan.environment, "--refresh")} (${spellDocs("docs/runbooks/lost-node.md")})`
          : `repair the node, or fix or revert the last change (${spellDocs("docs/guides/troubleshooting.md#while-a-node-is-down")})`;
      if (isUnavailable) await pulumi.log.warn(`${text}; see ${spellDocs("docs/runbooks/lost-zone.md")}`);
      else failAtEnd(refusal(`${text}; ${next}`));
    }
  }

  /**
   * Fails the run at its end if it held any change back. The run first deploys everything else, and then fails so that
   * no pipeline continues.
   */
  failIfHeld(changes: pulumi.Output<string[]>[]): void {
    if (this.roll.reason === undefined) return;
    pulumi.all(changes).apply((found) => {
      const lines = new Set(found.flat());
      const next = `${this.roll.reason} (${spellDocs("docs/guides/troubleshooting.md#while-a-node-is-down")})`;
      if (lines.size > 0) failAtEnd(refusal(["the stack file is not fully deployed:", ...lines, next].join("\n  ")));
    });
  }

  /**
   * Returns the add-ons that fit the oldest API server after this run. `ready` is the result of `asPlanned`, which is
   * awaited only if no API server has reported its version yet.
   */
  selectAddOns(ready: Promise<ClusterStatus | undefined>): AddOnsPlan | Promise<AddOnsPlan> {
    const { deployed, first, plan, roll } = this;
    if (roll.reason === undefined) return plan.addOns;
    const select = (status?: ClusterStatus): AddOnsPlan =>
      selectAddOns(plan, findOldestRelease(plan, roll, status, deployed));
    return first?.kubernetes === undefined ? ready.then(select) : select(first);
  }

  /**
   * Waits until the next control plane node may be updated, and then resolves to `changed`. Without a status from the
   * start of the run it doesn't wait, because every node is held back.
   */
  private async endTurn(
    identity: string | undefined,
    changed: pulumi.Resource,
    reconcile: pulumi.Resource,
  ): Promise<pulumi.Resource> {
    const { first, plan, roll } = this;
    if (first === undefined) return changed;
    const what = identity === undefined ? "the control plane" : `control plane node ${identity}`;
    await this.until((now) => isTurnOver(first, now, identity), what, 1, [changed, reconcile]);
    const next = roll.order[roll.order.indexOf(identity ?? "") + 1];
    if (next === undefined || roll.held.has(next) || !restartsNodes(plan, this.deployed)) return changed;
    const now = await this.until(isObserved, "a pause of automatic healing", 1, [], PAUSE_HEALING, PAUSE_HEALING);
    // The run checks here that the next node can still be spared, because no etcd member guard runs before an instance
    // is stopped for a new instance type.
    if (roll.reason !== undefined && isNeededAgain(next, now, listPlannedNodes(plan, this.deployed))) {
      throw refusal(
        `control plane node ${next} was not changed: it votes again, and the cluster can't spare it (${progressOf(now)}); run ${spellCommand("up", plan.environment)} again`,
      );
    }
    return changed;
  }

  /**
   * Throws an error if something else has changed the cluster's stored keys during this run. A run itself changes them
   * only together with the rotation stage. After any other change, the next node's update would undo a `revoke`.
   */
  private rejectOtherWriter(now: ClusterStatus): void {
    const last = this.lastKeys ?? this.first ?? this.rechecked;
    if (last === undefined || now.keys === undefined || selectRunning(last, this.plan) === undefined) return;
    const isSameStage = now.rotation?.stored === last.rotation?.stored;
    const changed = isSameStage ? compareDigests(last.keys ?? {}, now.keys) : [];
    if (changed.length > 0) {
      throw refusal(
        `stopped, because something else has changed the cluster's keys during this run (${changed.join(", ")}); after the command revoke, set palisade:talosAuthority (${spellDocs("docs/runbooks/leaked-talosconfig.md")})`,
      );
    }
    this.lastKeys = now;
  }

  /**
   * Waits for `resources`, and then polls until the `reconcile` Lambda function reports on the nodes. It changes
   * nothing in the cluster.
   */
  private observe(resources: readonly pulumi.Resource[]): Promise<ClusterStatus> {
    return this.until(isObserved, "the cluster's status", 1, resources, LOOK);
  }

  /**
   * Waits for `resources`, and then polls the `reconcile` Lambda function until `isReached` accepts the cluster's
   * status. If a problem persists or the time runs out, throws a RunError that explains what is wrong and what to do.
   */
  private async until(
    isReached: (status: ClusterStatus) => boolean,
    what: string,
    controlPlanes: number,
    resources: readonly pulumi.Resource[],
    retry?: Question,
    opening: Question = LOOK,
  ): Promise<ClusterStatus> {
    await Promise.all(resources.map(registered));
    const start = Date.now();
    let trouble: Trouble | undefined;
    for (let question = opening; ; ) {
      const answer = await ask(this.plan.reconcile.name, question, this.opts);
      if (isStatus(answer)) this.rejectOtherWriter(answer);
      if (isStatus(answer) && isReached(answer)) return answer;
      question = retry ?? selectReconcileRequest(answer);
      const now = Date.now();
      const found = troubleIn(answer, this.plan.environment, this.first);
      trouble = found && { ...found, since: found.about === trouble?.about ? trouble.since : now };
      const patience = isStatus(answer) && hasFailedToBoot(this.first, answer) ? SILENCE_MINUTES : PATIENCE_MINUTES;
      if (trouble !== undefined && now - trouble.since >= patience * MINUTE) {
        throw refusal(`waited for ${what}: ${trouble.text}`);
      }
      if (now - start >= controlPlanes * LIMIT_MINUTES * MINUTE) {
        throw refusal(
          `waited ${controlPlanes * LIMIT_MINUTES} minutes for ${what}: ${progressOf(answer)}; run ${spellCommand("up", this.plan.environment)} again to continue from here`,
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
  /** A key that identifies the problem. It stays the same between polls while the same thing is wrong. */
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
    // This error means that the Pulumi engine has stopped, so retrying would never end.
    if (message.includes("Resource monitor is terminating")) throw error;
    return message.includes("ResourceNotFoundException") ? "no-function" : { failure: message };
  }
}

/**
 * Asks for the cluster's status at the start of a run, and asks again for a while if a node is not Ready. Such a node
 * may be replaced outside the normal order, so a single probe must not decide that.
 */
async function askAtStart(functionName: string, opts: pulumi.InvokeOptions): Promise<Answer> {
  const end = Date.now() + UNREADY_MINUTES * MINUTE;
  let answer = await ask(functionName, LOOK, opts);
  while (isStatus(answer) && answer.controlPlanes.some(({ unready }) => unready) && Date.now() < end) {
    await new Promise((resolve) => setTimeout(resolve, 5 * PAUSE_MILLISECONDS));
    const next = await ask(functionName, LOOK, opts);
    if (isStatus(next) && isObserved(next)) answer = confirmUnready(answer, next);
  }
  return answer;
}

/** Returns the next request to reconcile the cluster, which also scales down if etcd has members that must leave. */
function selectReconcileRequest(answer: Answer): Question {
  return isStatus(answer) && answer.extraMembers.length > 0 ? SCALE_DOWN : RECONCILE;
}

function isStatus(answer: Answer): answer is ClusterStatus {
  return typeof answer === "object" && "cluster" in answer;
}

/**
 * Returns whether a status reports on any node. A Lambda function that can't read its configuration or call AWS answers
 * with a problem and no nodes.
 */
function isObserved({ controlPlanes }: ClusterStatus): boolean {
  return controlPlanes.length > 0;
}

/**
 * Throws an error that lists the reasons to reject the run, if there are any. `outcome` is the first line of the
 * message.
 */
export function rejectChanges(reasons: readonly string[], outcome = "nothing was changed"): void {
  if (reasons.length > 0) throw refusal([`${outcome}:`, ...reasons].join("\n  "));
}

/** Returns the status if it shows that a cluster exists or has existed, and otherwise undefined. */
function selectRunning(status: ClusterStatus, plan: Plan): ClusterStatus | undefined {
  return planRoll(status, plan.controlPlane.nodes).clusterExists ? status : undefined;
}

/**
 * Asks EC2 whether the environment has nodes, and whether they have the cluster's tag. Workers count too, because they
 * outlive a lost control plane.
 */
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

const NOT_FORMED =
  "an earlier release of Palisade created these control plane nodes, and they never formed a cluster. They hold no data";

/**
 * Returns the problem that a response of the `reconcile` Lambda function shows, with advice for the user, or undefined
 * if it shows none.
 */
function troubleIn(answer: Answer, environment: string, first?: ClusterStatus): Omit<Trouble, "since"> | undefined {
  if (answer === "no-function")
    return {
      about: "function",
      text: `the function does not exist; run ${spellCommand("up", environment, "--refresh")}`,
    };
  if (!isStatus(answer)) return { about: "function", text: `the function does not answer: ${answer.failure}` };
  const { problem } = answer;
  if (problem !== undefined) return { about: `${problem.node} ${problem.step}`, text: problemText(problem) };
  const known = listStillDown(first, answer);
  const others = answer.controlPlanes.filter((one) => !known.includes(one));
  // A node that isn't Ready counts as a problem only once all nodes serve, apart from those that were already down.
  // While a node still joins, the run waits for that, and a key rotation can lock out the kubelets of later nodes.
  const [about] = first !== undefined && others.every(isServing) ? others.flatMap(describeUnready) : [];
  const next = `check it with kubectl -n kube-system get pods -o wide, and fix or revert the change. If a pod is missing, check whether an admission webhook rejects mirror pods (${spellDocs("docs/guides/troubleshooting.md#if-an-upgrade-fails")})`;
  return about === undefined ? undefined : { about, text: `${about}; ${next}` };
}

function progressOf(answer: Answer): string {
  if (!isStatus(answer)) return "the function does not answer yet";
  const { apiReady, controlPlanes, extraMembers } = answer;
  return [
    ...controlPlanes.map(
      ({ identity, state, apiDown }) => `${identity} ${state}${apiDown ? " without an API server" : ""}`,
    ),
    ...controlPlanes.flatMap(describeUnready),
    ...extraMembers.map((member) => `${member} has to leave etcd`),
    ...(answer.unregistered ?? []).map((identity) => `${identity} is not in the load balancer yet`),
    ...(apiReady ? [] : ["the API does not answer yet"]),
  ].join(", ");
}

/**
 * Resolves when the Pulumi engine has finished with the resource. It waits for the URN, which is known even if nothing
 * was created.
 */
function registered({ urn }: pulumi.Resource): Promise<void> {
  return new Promise((resolve) => {
    urn.apply(() => resolve());
  });
}
