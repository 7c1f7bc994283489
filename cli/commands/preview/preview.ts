/**
 * The `preview` command runs the program offline, records its resources, evaluates the policies, prints a summary and
 * writes files.
 */
import { relative } from "node:path";
import { RULES } from "../../../policy/catalogue";
import { proofOf } from "../../../policy/reachability/proof";
import { reachableFlows } from "../../evaluate/flows";
import { judge, stackOf } from "../../evaluate/judge";
import { acceptedFindings, environmentLevels } from "../../evaluate/policy-settings";
import { recordedConfigs, recordProgram } from "../../evaluate/program";
import { withTypeCheck } from "../../evaluate/type-check";
import type { Verdict } from "../../evaluate/verdict";
import { type Cost, costOf } from "../../lib/cost/cost";
import { type EnvironmentSelection, type LoadedEnvironment, loadEnvironment } from "../../lib/environment";
import { ExitCode } from "../../lib/exit";
import { warnOfNpxDownloads } from "../../lib/npmrc";
import { writeOutputFiles } from "../../lib/output-files";
import { renderCost } from "../../lib/render/cost";
import { renderHardening } from "../../lib/render/hardening";
import { renderNetwork, renderNodes } from "../../lib/render/network";
import { describeOlderPin } from "../../lib/render/pin";
import { renderPorts } from "../../lib/render/ports";
import { renderProof } from "../../lib/render/reachability";
import { renderTree } from "../../lib/render/tree";
import { renderVerdict, verdictLine } from "../../lib/render/verdict";
import { PROJECT_FOLDER } from "../../lib/root";
import { interruptible } from "../../lib/run-command";
import { formatJson, heading, progress, progressDone, WIDTH, wrapped } from "../../lib/terminal";
import type { RecordedStack } from "../../offline/recorder";
import type { ThrowAwayKeys } from "../../offline/throw-away-keys";
import { completeVerdict } from "./complete-verdict";
import { renderFirstScreen } from "./first-screen";

/**
 * The duration of each phase of a preview in milliseconds. `start` is the time from the start of the process to the
 * command.
 */
type Timings = Readonly<Record<"start" | "plan" | "record" | "judge", number>>;

interface Preview extends LoadedEnvironment {
  /** The name of the stack file. */
  readonly source: string;
  readonly recorded: RecordedStack;
  readonly verdict: Verdict;
  readonly cost: Cost;
  readonly timings: Timings;
}

/**
 * Runs the offline preview and returns the exit code. `selection.keys` is for the simulated tls provider: the caller
 * starts to generate the keys before it loads this module.
 */
export async function preview(
  selection: EnvironmentSelection & {
    readonly json: boolean;
    readonly full?: boolean;
    readonly keys: ThrowAwayKeys;
  },
): Promise<number> {
  const result = await run(selection).finally(progressDone);
  const summary = summaryOf(result);
  const folder = writeOutputFiles(PROJECT_FOLDER, result.plan.environment, {
    "state.json": result.recorded.deployment,
    "plan.json": result.plan,
    "preview.json": summary,
    machine: recordedConfigs(result.recorded.judged),
  });
  const render = selection.full === true ? renderFull : renderShort;
  process.stdout.write(selection.json ? formatJson(summary) : render(result, relative(PROJECT_FOLDER, folder)));
  return result.verdict.passed ? ExitCode.passed : ExitCode.failed;
}

async function run(selection: EnvironmentSelection & { readonly keys: ThrowAwayKeys }): Promise<Preview> {
  const start = performance.now();
  progress("planning ...");
  const loaded = loadEnvironment(selection);
  const planned = performance.now();
  warnOfNpxDownloads(PROJECT_FOLDER);
  const { environment, facts } = loaded.plan;
  const levels = environmentLevels(environment, PROJECT_FOLDER, facts.requirements);
  progress("recording the program's resources ...");
  const recordStart = performance.now();
  const { result: recorded, types } = await withTypeCheck(() =>
    recordProgram(loaded.stackFile, "recorded", selection.keys),
  );
  const recordEnd = performance.now();
  progress(`evaluating ${recorded.registrations} resources ...`);
  const evaluated = interruptible(() => judge(recorded.judged, RULES, acceptedFindings(), levels));
  const verdict = completeVerdict(evaluated, loaded, recorded.judged, types);
  const end = performance.now();
  return {
    ...loaded,
    source: selection.file ?? `Pulumi.${selection.environment}.yaml`,
    recorded,
    verdict,
    cost: costOf(recorded.deployment.deployment.resources, loaded.plan.account.region),
    timings: {
      start: Math.round(start),
      plan: Math.round(planned - start),
      record: Math.round(recordEnd - recordStart),
      judge: Math.round(end - recordEnd),
    },
  };
}

function summaryOf({ plan, source, recorded, verdict, cost, timings }: Preview) {
  return {
    environment: plan.environment,
    stackFile: source,
    disposable: plan.facts.disposable,
    passed: verdict.passed,
    requirements: verdict.requirements,
    resources: recorded.registrations,
    counts: verdict.counts,
    rules: verdict.rules,
    findings: verdict.findings,
    notEvaluated: verdict.notEvaluated,
    assumptions: verdict.assumptions,
    warnings: verdict.warnings,
    cost,
    timings,
    peakMemoryMiB: Math.round(process.resourceUsage().maxRSS / 1024),
  };
}

function renderShort({ recorded, ...result }: Preview, folder: string): string {
  const stack = stackOf(recorded.judged);
  return renderFirstScreen({ ...result, folder, flows: reachableFlows(stack), proof: proofOf(stack) });
}

function renderFull({ plan, source, recorded, verdict, cost, timings }: Preview, folder: string): string {
  const total = timings.start + timings.plan + timings.record + timings.judge;
  return `${[
    `${plan.environment} (${source})${plan.facts.disposable ? ": DISPOSABLE, nothing is protected from deletion" : ""}`,
    `${plan.account.region}, account ${plan.account.id}, Talos ${plan.versions.talos}, Kubernetes ${plan.versions.kubernetes}`,
    heading(`Resources (${recorded.registrations})`),
    renderTree(recorded.deployment.deployment.resources),
    heading(`Network ${[plan.network.vpcId ?? [], plan.network.vpcCidr].flat().join(" ")} (${plan.network.mode})`),
    renderNetwork(plan),
    "",
    renderNodes(plan),
    renderPorts(plan.flows, plan.machines.cluster.kubeSpan),
    renderProof(proofOf(stackOf(recorded.judged))),
    heading(`Hardening of the nodes (Talos ${plan.machines.cluster.contract})`),
    renderHardening(plan.machines),
    renderCost(cost, plan.account.region),
    heading("Policies"),
    ...describeOlderPin(verdict).flatMap((text) => [...wrapped(`Pin: ${text}`, WIDTH), ""]),
    renderVerdict(verdict, "all"),
    "",
    `Files in ${folder}:`,
    "  state.json, plan.json, preview.json, machine/*.yaml",
    `Time: ${total} ms (start ${timings.start}, plan ${timings.plan}, record ${timings.record}, policies ${timings.judge})`,
    "",
    verdictLine(plan.environment, verdict, plan.facts.disposable),
  ].join("\n")}\n`;
}
