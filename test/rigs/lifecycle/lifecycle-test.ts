/** The life of one environment on the real engine: created, unchanged, changed, refused, destroyed. */

import { type LoadedEnvironment, validateAndPlanEnvironment } from "../../../cli/lib/environment";
import { omitUndefined } from "../../../model/optional-properties";
import type { EngineRun, EngineStack } from "../engine/engine-stack";
import type { Interruption } from "../mock-cloud/interruption";
import { DRIFT, introduceDrift } from "./drift";
import { anotherImage, EDITS, type Edit, image, liftProtection, type Situation, thirdImage } from "./edits";
import { listNodeReplacement } from "./expected";
import { recover } from "./recovery";
import { expectHeldBack, nameOf, notHere, type StepResult, stepOf } from "./step-result";

export interface Watcher {
  /** A step begins. `total` is the number of steps in the whole rehearsal. */
  began(name: string, place: number, total: number): void;
  /** The engine has begun another operation in this step. */
  moved(operations: number): void;
  ended(result: StepResult): void;
}

const STEPS_BESIDE_EDITS = [
  "up",
  "no change",
  "refresh",
  "drift found",
  "drift undone",
  "no change at the end",
  "destroy while protected",
  "destroy",
];

const KILLED = "engine killed";
const LOST = "a control plane lost";
const SECOND = "b";

export class LifecycleTest {
  private readonly stack: EngineStack;
  private readonly watcher: Watcher;
  private now: Situation;
  private place = 0;
  private shown = "";

  constructor(stack: EngineStack, start: LoadedEnvironment, watcher: Watcher) {
    this.stack = stack;
    this.now = { ...start, first: start };
    this.watcher = watcher;
  }

  static readonly length = STEPS_BESIDE_EDITS.length + EDITS.length + 3;

  /** Stops after the first step with a finding, because later steps would start from an unexpected state. */
  async run(): Promise<readonly StepResult[]> {
    const results: StepResult[] = [];
    for (const step of this.steps()) {
      const result = await step();
      results.push(result);
      this.watcher.ended(result);
      if (result.findings.length > 0) break;
    }
    return results;
  }

  /** Nothing to stop: everything ends with the engine. */
  async stop(): Promise<void> {}

  private steps(): readonly (() => Promise<StepResult>)[] {
    return [
      () => this.first(),
      () => this.unchanged("no change", "preview"),
      () => this.unchanged("refresh", "refresh"),
      () => this.driftFound(),
      () => this.driftUndone(),
      ...EDITS.flatMap((edit) => [
        () => this.edit(edit),
        ...(edit === image ? [() => this.killed(), () => this.lost()] : []),
      ]),
      () => this.unchanged("no change at the end", "preview"),
      () => this.refused(),
      () => this.edit(liftProtection),
      () => this.destroyed(),
    ];
  }

  private async first(): Promise<StepResult> {
    const promised = await this.engine("up", "preview");
    // The rules about the whole stack run at its end, so a preview has to refuse a change before anything is created.
    if (!promised.succeeded) return this.judged("up", promised, {});
    const run = await this.engine("up", "up");
    const result = this.judged("up", run, { promised });
    const { update, replace, delete: deleted } = result.counts;
    return {
      ...result,
      findings: [
        ...result.findings,
        ...(update + replace + deleted === 0 ? [] : ["the first run did more than create resources"]),
        ...(run.log.policyPacks.includes("palisade") ? [] : ["the engine did not run the policy pack"]),
      ],
    };
  }

  private async unchanged(name: string, operation: "preview" | "refresh"): Promise<StepResult> {
    return this.judged(name, await this.engine(name, operation), { changes: [] });
  }

  /** Changes one resource by hand and deletes another. Otherwise a refresh that never finds anything would pass too. */
  private async driftFound(): Promise<StepResult> {
    introduceDrift(this.stack.cloud());
    return this.judged("drift found", await this.engine("drift found", "refresh"), { changes: DRIFT.found });
  }

  private async driftUndone(): Promise<StepResult> {
    const promised = await this.engine("drift undone", "preview");
    const run = await this.engine("drift undone", "up");
    return this.judged("drift undone", run, { changes: DRIFT.undone, promised });
  }

  private async edit(edit: Edit): Promise<StepResult> {
    const prepared = edit.prepare(this.now);
    if ("notHere" in prepared) return this.absent(edit.name, prepared.notHere);
    const before = this.now.plan;
    this.now = { ...this.now, ...validateAndPlanEnvironment(prepared.stackFile) };
    if (prepared.source !== undefined) this.stack.edit(prepared.source);
    await this.stack.configure(prepared.stackFile);
    const promised = await this.engine(edit.name, "preview");
    const run = await this.engine(edit.name, "up");
    const result = this.judged(edit.name, run, { changes: edit.expected(before, this.now.plan), promised });
    return { ...result, milliseconds: promised.milliseconds + run.milliseconds };
  }

  /**
   * Kills the engine when the new instance of the second control plane exists but the engine doesn't know it yet. Then does what an operator would do, and expects
   * one instance for each control plane at the end.
   */
  private async killed(): Promise<StepResult> {
    const prepared = anotherImage.prepare(this.now);
    if ("notHere" in prepared) return this.absent(KILLED, prepared.notHere);
    const before = this.stack.cloud().resources.length;
    const urn = this.stack
      .cloud()
      .resources.find((resource) => resource.urn.endsWith(`aws:ec2/instance:Instance::control-plane-${SECOND}`))?.urn;
    if (urn === undefined) return this.absent(KILLED, `it has no control plane ${SECOND}`);
    this.now = { ...this.now, ...validateAndPlanEnvironment(prepared.stackFile) };
    await this.stack.configure(prepared.stackFile);
    const run = await this.engine(KILLED, "up", { at: { operation: "create", urn }, moment: "after" });
    const recovered = await recover(this.stack);
    // The first run brings the missing member back, and leaves the others alone. The next one goes on with them.
    const back = await this.engine(KILLED, "up");
    const rest = await this.engine(KILLED, "up");
    const again = await this.engine(KILLED, "preview");
    const left = this.stack.cloud().resources;
    const result = this.judged(KILLED, rest, {});
    return {
      ...result,
      milliseconds: run.milliseconds + back.milliseconds + rest.milliseconds + again.milliseconds,
      operations: [...run.log.changes, ...back.log.changes, ...rest.log.changes].map(
        ({ kind, urn: of }) => `${kind} ${nameOf(of)}`,
      ),
      findings: [
        ...expectHeldBack(this.judged(KILLED, back, {})).findings,
        ...result.findings,
        ...(run.succeeded ? ["the engine was not killed"] : []),
        ...(recovered.found === 1 ? [] : [`${recovered.found} lost creations were found, must be 1`]),
        ...again.log.changes.map(({ kind, urn: of }) => `not finished after the recovery: ${kind} ${nameOf(of)}`),
        ...(left.length === before ? [] : [`${left.length} resources in the cloud, were ${before}`]),
      ],
      remark: "lock and lost instance found, converged",
    };
  }

  /** A control plane is gone when a new image is configured. Only that one is replaced at first, and the others wait until all members vote again. */
  private async lost(): Promise<StepResult> {
    const prepared = thirdImage.prepare(this.now);
    if ("notHere" in prepared) return this.absent(LOST, prepared.notHere);
    const cloud = this.stack.cloud();
    const instance = cloud.resources.find(({ urn }) => nameOf(urn) === `Instance control-plane-${SECOND}`);
    if (instance === undefined) return this.absent(LOST, `it has no control plane ${SECOND}`);
    cloud.remove(instance);
    const before = this.now.plan;
    this.now = { ...this.now, ...validateAndPlanEnvironment(prepared.stackFile) };
    await this.stack.configure(prepared.stackFile);
    const alone = listNodeReplacement(SECOND);
    const first = expectHeldBack(this.judged(LOST, await this.engine(LOST, "up"), { changes: alone }));
    const others = thirdImage.expected(before, this.now.plan).filter((change) => !alone.includes(change));
    const rest = this.judged(LOST, await this.engine(LOST, "up"), { changes: others });
    return { ...rest, findings: [...first.findings, ...rest.findings], remark: "replaced first, the others after it" };
  }

  /** Keys, buckets and log groups of a protected environment: a destroy is refused before it deletes anything. */
  private async refused(): Promise<StepResult> {
    const name = "destroy while protected";
    if (this.now.config.protection.disposable) return this.absent(name, "it is disposable, so nothing is protected");
    const before = this.stack.cloud().resources.length;
    const run = await this.engine(name, "destroy");
    const left = this.stack.cloud().resources.length;
    const guarded = run.log.errors.some((text) => /destroy-guard.*cannot be deleted\s.*protected/s.test(text));
    return {
      ...this.judged(name, run, {}),
      findings: [
        ...(run.succeeded ? ["the destroy was not refused"] : []),
        ...(guarded || run.succeeded
          ? []
          : [`it failed, and not because of destroy-guard: ${run.log.errors.join(" ")}`]),
        ...(left === before ? [] : [`${before - left} resources were deleted`]),
      ],
      remark: "refused, nothing is gone",
    };
  }

  private async destroyed(): Promise<StepResult> {
    const result = this.judged("destroy", await this.engine("destroy", "destroy"), {});
    const left = this.stack.cloud().outsideCluster.map(({ type, id }) => `left behind: ${type} ${id}`);
    return { ...result, findings: [...result.findings, ...left] };
  }

  private began(name: string): void {
    if (name === this.shown) return;
    this.shown = name;
    this.place++;
    this.watcher.began(name, this.place, LifecycleTest.length);
  }

  private absent(name: string, reason: string): StepResult {
    this.began(name);
    return notHere(name, reason);
  }

  private async engine(
    name: string,
    operation: "preview" | "up" | "refresh" | "destroy",
    interruption?: Interruption,
  ): Promise<EngineRun> {
    this.began(name);
    let operations = 0;
    return await this.stack[operation]({
      ...omitUndefined({ interruption }),
      onStep: () => {
        operations++;
        this.watcher.moved(operations);
      },
    });
  }

  private judged(
    name: string,
    run: EngineRun,
    expectation: Pick<Parameters<typeof stepOf>[2], "changes" | "promised">,
  ): StepResult {
    return stepOf(name, run, expectation);
  }
}
