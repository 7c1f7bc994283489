/** One step of a rehearsal: compares what the engine did with what it should do. */
import type { EngineRun } from "../engine/engine-stack";
import { type EngineStep, type NetChange, netChanges, reportsHeldChanges } from "../engine/operations";
import type { ExpectedChange } from "./expected";
import { changedTogether } from "./order";

export interface StepResult {
  readonly name: string;
  readonly milliseconds: number;
  readonly counts: Readonly<Record<NetChange["change"], number>>;
  /** What is wrong. Empty if everything is as expected. */
  readonly findings: readonly string[];
  /** Why the step doesn't apply to this environment, so that nothing ran. */
  readonly notHere?: string;
  /** A note about a step that went well. */
  readonly remark?: string;
  /** In the order in which they began, such as "delete-replaced Instance control-plane-a". */
  readonly operations: readonly string[];
}

export interface Expectation {
  /** Undefined if any change is allowed, as in the first run. */
  readonly changes?: readonly ExpectedChange[];
  /** The preview of the same change. */
  readonly promised?: EngineRun;
}

export function stepOf(name: string, run: EngineRun, expectation: Expectation): StepResult {
  const changes = run.log.changes;
  return {
    name,
    milliseconds: run.milliseconds,
    counts: countsOf(changes),
    findings: [
      ...failures(run),
      ...(expectation.changes === undefined ? [] : compared(changes, expectation.changes)),
      ...(expectation.promised === undefined ? [] : kept(expectation.promised, run)),
      ...changedTogether(changes).map((pair) => `control planes changed at the same time: ${pair}`),
    ],
    operations: changes.map(({ kind, urn }) => `${kind} ${nameOf(urn)}`),
  };
}

/** A run that leaves nodes to the next one must fail, and say so. */
export function expectHeldBack(result: StepResult): StepResult {
  const findings = result.findings.filter((finding) => !reportsHeldChanges(finding));
  const isHeldBack = findings.length < result.findings.length;
  return { ...result, findings: isHeldBack ? findings : [...findings, "the run did not report a held change"] };
}

export function notHere(name: string, reason: string): StepResult {
  return { name, milliseconds: 0, counts: NOTHING, findings: [], notHere: reason, operations: [] };
}

const NOTHING: StepResult["counts"] = { create: 0, update: 0, replace: 0, delete: 0 };

/** The first lines of a text that may be long. */
const SHOWN_LINES = 6;

function failures({ log, succeeded, printed }: EngineRun): readonly string[] {
  const mandatory = log.violations
    .filter(({ level }) => level === "mandatory")
    .map(
      ({ policy, urn, message }) =>
        `policy ${policy} refuses ${nameOf(urn)}: ${message.trim().split("\n")[1] ?? message}`,
    );
  const told = log.errors.map((text) => text.split("\n").slice(0, SHOWN_LINES).join(" "));
  if (succeeded || mandatory.length + told.length > 0) return [...mandatory, ...told];
  return [`the engine failed: ${printed.trim().split("\n").slice(-SHOWN_LINES).join(" ")}`];
}

function compared(steps: readonly EngineStep[], expected: readonly ExpectedChange[]): readonly string[] {
  const wanted = new Set<string>(expected);
  const happened = new Set(netChanges(steps).map(({ urn, change }) => `${change} ${nameOf(urn)}`));
  return [
    ...[...happened].filter((change) => !wanted.has(change)).map((change) => `not expected: ${change}`),
    ...[...wanted].filter((change) => !happened.has(change)).map((change) => `did not happen: ${change}`),
  ].toSorted();
}

/** Differences between the preview and `up`. */
function kept(promised: EngineRun, run: EngineRun): readonly string[] {
  const told = (log: EngineRun["log"]) =>
    new Set(netChanges(log.changes).map(({ urn, change }) => `${change} ${nameOf(urn)}`));
  const [before, after] = [told(promised.log), told(run.log)];
  return [
    ...failures(promised).map((text) => `in its preview: ${text}`),
    ...[...after].filter((change) => !before.has(change)).map((change) => `missing in the preview: ${change}`),
    // An update whose value turns out to be the same doesn't happen, so a preview may show more updates than `up`.
    ...[...before]
      .filter((change) => !after.has(change) && !change.startsWith("update "))
      .map((change) => `in the preview, but did not happen: ${change}`),
  ];
}

function countsOf(steps: readonly EngineStep[]): StepResult["counts"] {
  const counts = { ...NOTHING };
  for (const { change } of netChanges(steps)) counts[change]++;
  return counts;
}

/** Takes "Instance control-plane-a" from a URN. */
export function nameOf(urn: string): string {
  const [, , types = "", ...name] = urn.split("::");
  return `${types.split(":").at(-1)} ${name.join("::")}`;
}
