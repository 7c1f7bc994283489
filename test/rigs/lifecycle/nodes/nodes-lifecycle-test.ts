/** The life of one environment on the real engine with real nodes: the cluster starts, gets a new image, and is destroyed. */

import { join } from "node:path";
import { type LoadedEnvironment, validateAndPlanEnvironment } from "../../../../cli/lib/environment";
import type { ClusterStatus } from "../../../../model/control-plane/cluster-target";
import { type StackSite, startStackSite } from "../../drills/stack-site";
import type { EngineRun, EngineStack } from "../../engine/engine-stack";
import { until } from "../../lab/until";
import { type Edit, image, liftProtection, type Situation } from "../edits";
import type { Watcher } from "../lifecycle-test";
import { type Expectation, type StepResult, stepOf } from "../step-result";
import { ApiClient } from "./api-client";
import { leftovers } from "./leftovers";
import { firstTime, replacements, statuses, tooEarly } from "./moments";
import { Writer } from "./writer";

/** Seconds that kubelets may take to register once the API answers. */
const REGISTRATION = 300;

const ACTS = ["up", "no change", image.name, "destroy"];

export class NodesLifecycleTest {
  private readonly stack: EngineStack;
  private readonly watcher: Watcher;
  private now: Situation;
  private starting: Promise<StackSite> | undefined;

  /** Protection is off from the start. The rehearsal without nodes has steps for it. */
  constructor(stack: EngineStack, start: LoadedEnvironment, watcher: Watcher) {
    this.stack = stack;
    this.watcher = watcher;
    this.now = changed({ ...start, first: start }, liftProtection);
  }

  /** Stops after the first act with a finding. */
  async run(): Promise<readonly StepResult[]> {
    const { plan } = this.now;
    this.starting = startStackSite(`rehearsal-${plan.environment}`, this.stack, plan);
    await this.starting;
    await this.stack.configure(this.now.stackFile);
    const results: StepResult[] = [];
    for (const act of [this.up, this.unchanged, this.newImage, this.destroyed]) {
      const steps = await act.call(this);
      for (const step of steps) this.watcher.ended(step);
      results.push(...steps);
      if (steps.some(({ findings }) => findings.length > 0)) break;
    }
    return results;
  }

  /** Stops the nodes. Their console output stays in the stack's folder. */
  async stop(): Promise<void> {
    // A site that didn't start has left nothing.
    const started = await this.starting?.catch(() => undefined);
    started?.fleet.keepConsoles();
    await started?.site.stop();
  }

  private async up(): Promise<readonly StepResult[]> {
    const start = Date.now();
    const run = await this.engine("up", "up");
    const result = this.judged("up", run, {});
    if (result.findings.length > 0) return [result];
    const launched =
      this.stack
        .cloud()
        .journal()
        .find(({ urn }) => /Instance::control-plane-/.test(urn))?.end ?? start;
    const seen = statuses(this.cloudFolder, start);
    const allVote = ({ controlPlanes }: ClusterStatus) => controlPlanes.every(({ state }) => state === "voting");
    const api = await this.api();
    const isReady = await until(() => api.isReady(), 30, 1);
    const { site, fleet, groups } = await this.started();
    const controlPlanes = this.now.plan.controlPlane.nodes.length;
    const nodes = controlPlanes + groups.length;
    let registered = 0;
    const areThere = await until(
      async () => {
        // In place of EventBridge's calls, in which the function approves a new worker's CSR.
        await fleet.invoke(this.now.plan.reconcile.name, { request: "reconcile", seconds: 10 });
        registered = (await api.list("/api/v1/nodes"))?.length ?? 0;
        return registered === nodes;
      },
      REGISTRATION,
      3,
    );
    // Lifecycle hooks wait for Ready nodes. Started earlier, these mocks would approve the CSR before the function.
    site.cluster.startAddOns();
    return [
      result,
      observed(
        "  control planes vote",
        launched,
        firstTime(seen, allVote),
        `${controlPlanes}, since the first instance started`,
      ),
      observed(
        "  API answers",
        launched,
        firstTime(seen, ({ apiReady }) => apiReady),
        "/readyz, through the load balancer",
        isReady ? [] : ["/readyz did not return 200"],
      ),
      observed(
        "  nodes registered",
        launched,
        Date.now(),
        `${registered} of ${nodes}`,
        areThere ? [] : [`${registered} of ${nodes} nodes are registered after ${REGISTRATION} s`],
      ),
    ];
  }

  private async unchanged(): Promise<readonly StepResult[]> {
    return [this.judged("no change", await this.engine("no change", "preview"), { changes: [] })];
  }

  /** A client writes all the time, so that even a short loss of the majority would show. */
  private async newImage(): Promise<readonly StepResult[]> {
    const before = this.now.plan;
    this.now = changed(this.now, image);
    await this.stack.configure(this.now.stackFile);
    const start = Date.now();
    const writer = new Writer(await this.api());
    const run = await this.engine(image.name, "up").finally(() => writer.stop());
    const replaced = replacements(
      this.stack
        .cloud()
        .journal()
        .filter((entry) => entry.start >= start),
      statuses(this.cloudFolder, start),
    );
    const result = this.judged(image.name, run, { changes: image.expected(before, this.now.plan) });
    const lost = await writer.findings();
    return [
      { ...result, findings: [...result.findings, ...tooEarly(replaced)] },
      ...replaced.map(({ identity, start: gone, voted }) =>
        observed(`  control plane ${identity}`, gone, voted, "from its deletion until the new one votes"),
      ),
      observed(
        "  acknowledged writes",
        0,
        writer.longestGap,
        `${writer.count - lost.length} of ${writer.count} kept; longest wait`,
        lost,
      ),
    ];
  }

  private async destroyed(): Promise<readonly StepResult[]> {
    const result = this.judged("destroy", await this.engine("destroy", "destroy"), {});
    const { lab } = (await this.started()).site.cluster;
    const left = [
      ...this.stack.cloud().outsideCluster.map(({ type, id }) => `${type} ${id}`),
      ...Object.keys(lab.nodes).map((name) => `the node ${name}`),
    ];
    await this.stop();
    const findings = [...left, ...leftovers(lab)].map((what) => `left behind: ${what}`);
    return [{ ...result, findings: [...result.findings, ...findings] }];
  }

  private async started(): Promise<StackSite> {
    if (this.starting === undefined) throw new Error("the lab is not started");
    return await this.starting;
  }

  private async api(): Promise<ApiClient> {
    const { secrets, cluster } = (await this.started()).site;
    return await ApiClient.signedBy(secrets.certs.k8s, cluster.lab, cluster.planned.network);
  }

  private async engine(name: string, operation: "preview" | "up" | "destroy"): Promise<EngineRun> {
    this.watcher.began(name, ACTS.indexOf(name) + 1, ACTS.length);
    let operations = 0;
    return await this.stack[operation]({
      variables: (await this.started()).fleet.variables,
      onStep: () => {
        operations++;
        this.watcher.moved(operations);
      },
    });
  }

  /** When an act fails, the nodes' consoles may show why. */
  private judged(name: string, run: EngineRun, expectation: Expectation): StepResult {
    const result = stepOf(name, run, expectation);
    if (result.findings.length === 0) return result;
    const consoles = `with --keep, the nodes' console output is in ${join(this.cloudFolder, "consoles")}`;
    return { ...result, findings: [...result.findings, consoles] };
  }

  private get cloudFolder(): string {
    return join(this.stack.folder, "cloud");
  }
}

/** Throws an Error if the environment can't have the edit. */
function changed(now: Situation, edit: Edit): Situation {
  const prepared = edit.prepare(now);
  if ("notHere" in prepared) throw new Error(prepared.notHere);
  return { ...now, ...validateAndPlanEnvironment(prepared.stackFile) };
}

/** A part of the act above it, with its start and end. If its end was never seen, that is a finding. */
function observed(
  name: string,
  start: number,
  end: number | undefined,
  remark: string,
  findings: readonly string[] = [],
): StepResult {
  return {
    name,
    milliseconds: (end ?? start) - start,
    remark,
    findings: [...(end === undefined ? ["this did not happen"] : []), ...findings],
    counts: { create: 0, update: 0, replace: 0, delete: 0 },
    operations: [],
  };
}
