/** The `gate` command evaluates the policies on an environment or an exported state, as a check for pull requests. */
import { basename, join } from "node:path";
import { defined } from "../../../model/defined";
import type { Plan } from "../../../model/plan";
import { ownerOf } from "../../../model/state";
import { RULES } from "../../../policy/catalogue";
import { type Levels, OWN_LEVELS } from "../../../policy/levels";
import { spellCommand } from "../../../policy/spelling";
import { additionsRule } from "../../../policy/stack/additions";
import { readPin } from "../../../policy/stack/environment";
import type { Suppressions } from "../../../policy/suppressions";
import { judge, type State, stackOf } from "../../evaluate/judge";
import { acceptedFindings, environmentLevels } from "../../evaluate/policy-settings";
import type { TypeCheck } from "../../evaluate/type-check";
import type { LoadedEnvironment } from "../../lib/environment";
import { ExitCode, ExpectedError, isPalisadeError } from "../../lib/exit";
import { readState } from "../../lib/exported-state";
import { inputName, inputText } from "../../lib/input-text";
import type { StackSource } from "../../lib/options";
import { writeOutputFile } from "../../lib/output-files";
import { projectName } from "../../lib/project";
import { nameCommit } from "../../lib/repository";
import { PROJECT_FOLDER } from "../../lib/root";
import { interruptible } from "../../lib/run-command";
import { progress, progressDone } from "../../lib/terminal";
import type { Baseline } from "./baseline";
import { withEmptiness } from "./empty-stack";
import { ENDINGS, formOf, type GateFormat, type Judged, REPORT_FORMATS } from "./forms";
import { type Contents, gateReport } from "./report";

export interface GateArgs {
  readonly source: StackSource;
  readonly format: GateFormat;
  readonly refreshLog?: string;
  /** The path of an earlier JSON report to compare this run with. */
  readonly baseline?: string;
  /** The file to write the report to. By default, the report goes to standard output. */
  readonly out?: string;
  /** A folder to write the report to in every format except text. The files are named after the stack. */
  readonly reports?: string;
}

/** A stack's resources and settings, recorded from the program or read from an exported state. */
export interface Subject {
  /** The environment's plan. Like `loaded`, it is missing for an exported state. */
  readonly plan?: Plan;
  readonly loaded?: LoadedEnvironment;
  readonly stack: string;
  /** The file name of the stack file or of the exported state. */
  readonly from: string;
  readonly state: State;
  /**
   * The resources as they go into the report. For a recorded program, they lack the values of secrets that `state` has.
   */
  readonly reported: State;
  readonly levels: Levels;
  /**
   * Whether the stack's secrets last. They are "throw-away" for a recorded program, which creates new ones in each run.
   */
  readonly secrets: "kept" | "throw-away";
  readonly disposable: boolean;
  readonly types?: TypeCheck;
}

/**
 * Runs the gate, writes its reports and returns the exit code: 0 if it passed, 1 if it failed. Throws ExpectedError or
 * ConfigError if the stack can't be evaluated.
 */
export async function gate(args: GateArgs, suppressions: Suppressions = acceptedFindings()): Promise<number> {
  const { baseline, format, reports, source } = args;
  const commit = format === "markdown" || reports !== undefined ? nameCommit(PROJECT_FOLDER) : undefined;
  let judged: Judged;
  try {
    const early =
      baseline !== undefined && "environment" in source ? baselineOf(baseline, source.environment) : undefined;
    const subject = await subjectOf(source, args.refreshLog, { earlier: early?.types }).finally(progressDone);
    const earlier = early ?? (baseline === undefined ? undefined : baselineOf(baseline, subject.stack));
    // Collecting the comparison data takes as long as the policies do, so it is skipped unless the report may be
    // compared, now or later.
    const hasContents = format === "json" || baseline !== undefined || reports !== undefined;
    judged = evaluateSubject(subject, suppressions, earlier, hasContents);
  } catch (error) {
    if ("environment" in source) writeFailure(args, source.environment, error, await commit);
    throw error;
  }
  judged = { ...judged, report: { ...judged.report, ...defined({ commit: await commit }) } };
  if (reports !== undefined) {
    for (const each of REPORT_FORMATS) writeReport(reports, judged.report.stack, each, formOf(each, judged));
  }
  const text = formOf(format, judged);
  if (args.out === undefined) process.stdout.write(text);
  else writeOutputFile("--out", args.out, text);
  return judged.passed ? ExitCode.passed : ExitCode.failed;
}

/** Evaluates the policies on a stack, builds the report, and compares it with the baseline if there is one. */
export function evaluateSubject(
  subject: Subject,
  suppressions: Suppressions,
  baseline: Baseline | undefined,
  hasContents = true,
): Judged {
  const { disposable, from, levels, reported, stack, state } = subject;
  const all = subject.plan === undefined ? [...RULES, additionsRule] : RULES;
  return interruptible(() => {
    let verdict = withEmptiness(judge(state, all, suppressions, levels), stack, state.deployment.resources);
    if (subject.loaded !== undefined) {
      // This module is loaded lazily, because it loads the stack file's schema, which the gate doesn't need for an
      // exported state.
      const { completeVerdict } =
        require("../preview/complete-verdict") as typeof import("../preview/complete-verdict");
      verdict = completeVerdict(verdict, subject.loaded, state, subject.types);
    }
    const report = gateReport(stack, from, reported, verdict, hasContents ? describeSubject(subject) : undefined);
    if (baseline === undefined) return { report, verdict, difference: undefined, passed: verdict.passed, disposable };
    const { differenceOf } = require("./baseline") as typeof import("./baseline");
    const difference = differenceOf(report, baseline, {
      evaluate: (policies) => {
        const rules = all.filter(({ name }) => policies.includes(name));
        return gateReport(stack, from, reported, judge(state, rules)).findings;
      },
      reviewed: suppressions.entries.map(({ digest }) => digest),
    });
    const passed = difference.fresh.length + difference.worsened.length + difference.impact.rejected.length === 0;
    return { report, verdict, difference, passed, disposable };
  });
}

function describeSubject({ loaded, reported, secrets, state, types }: Subject): Contents {
  const { contentsOf, describeEnvironment } = require("./contents") as typeof import("./contents");
  return {
    ...contentsOf(reported, secrets, state),
    ...(loaded && describeEnvironment(loaded, reported)),
    ...defined({ types }),
  };
}

function writeReport(folder: string, stack: string, format: keyof typeof ENDINGS, text: string): void {
  // Special characters are replaced, because the stack name in an exported state may contain any character.
  writeOutputFile("--reports", join(folder, `${stack.replaceAll(/[^\w.-]/g, "_")}.${ENDINGS[format]}`), text);
}

/**
 * Writes the Markdown report for a stack that could not be evaluated. It quotes only Palisade's own error messages,
 * because an error from the program may contain a secret.
 */
function writeFailure({ reports }: GateArgs, stack: string, error: unknown, commit: string | undefined): void {
  if (reports === undefined) return;
  const { renderFailure } = require("./markdown") as typeof import("./markdown");
  const message = isPalisadeError(error) ? error.message : "The program failed. See the log of the gate.";
  writeReport(reports, stack, "markdown", renderFailure(stack, message, commit));
}

/**
 * Reads an exported state, or records an environment's resources. With `typeCheck`, it also checks the types of a
 * recorded program, unless the earlier result is still valid. Throws ExpectedError or ConfigError.
 */
export async function subjectOf(
  source: StackSource,
  refreshLog?: string,
  typeCheck?: { readonly earlier?: TypeCheck | undefined },
): Promise<Subject> {
  if ("state" in source) {
    const saved = readState(source.state);
    const load = () => require("./refresh-log") as typeof import("./refresh-log");
    const state = refreshLog === undefined ? saved : load().applyRefreshLog(saved, refreshLog);
    const { resources } = state.deployment;
    const { stack = "state", project } = ownerOf(resources[0]?.urn ?? "") ?? {};
    const levels =
      project === projectName() ? environmentLevels(stack, PROJECT_FOLDER, readPin(stackOf(state))) : OWN_LEVELS;
    return {
      stack,
      from: basename(inputName(source.state)),
      state,
      reported: state,
      levels,
      secrets: "kept",
      disposable: false,
    };
  }
  if (refreshLog !== undefined) throw new ExpectedError("--refresh-log: needs an exported state; add --state");
  progress("recording the program's resources ...");
  const { loadEnvironment } = require("../../lib/environment") as typeof import("../../lib/environment");
  const { recordProgram } = require("../../evaluate/program") as typeof import("../../evaluate/program");
  const loaded = loadEnvironment(source);
  const { stackFile, plan } = loaded;
  const levels = environmentLevels(plan.environment, PROJECT_FOLDER, plan.facts.requirements);
  const { withTypeCheck } = require("../../evaluate/type-check") as typeof import("../../evaluate/type-check");
  const record = () => recordProgram(stackFile, "recorded", source.keys, PROJECT_FOLDER);
  const { result, types } = typeCheck
    ? await withTypeCheck(record, typeCheck.earlier)
    : { result: await record(), types: undefined };
  const { judged, deployment } = result;
  return {
    ...defined({ types }),
    plan,
    loaded,
    stack: plan.environment,
    from: source.file === undefined ? `Pulumi.${plan.environment}.yaml` : basename(source.file),
    state: judged,
    reported: deployment,
    levels,
    secrets: "throw-away",
    disposable: plan.facts.disposable,
  };
}

function baselineOf(file: string, stack: string): Baseline {
  const { readBaseline } = require("./baseline") as typeof import("./baseline");
  const fix = `name a file that \`${spellCommand("gate", stack, "--format json --out")} FILE\` wrote`;
  const read = readBaseline(inputText(file, fix), stack);
  if ("wrong" in read) throw new ExpectedError(`${inputName(file)}: ${read.wrong}; ${fix}`);
  return read;
}
