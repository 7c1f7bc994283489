/**
 * Runs the checks of the `diagnose` command concurrently, and returns their results in the order of a deployment. The
 * checks change nothing.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { spellCommand } from "../../policy/spelling";
import { isFailure } from "../aws-error";
import type { KubernetesApi } from "../kubernetes/api";
import { messageOf } from "../step-error";
import { checkAddOns } from "./add-ons";
import { checkCloudTrail } from "./cloudtrail";
import { type CheckResult, type Findings, findFirstProblem } from "./finding";
import { checkNetwork, checkWorkerGroups } from "./infrastructure";
import { checkAlarms, checkIssuer, checkNodeLogs, checkNotifications } from "./monitoring";
import { checkControlPlane, checkNodes } from "./nodes";
import { explainErrors, type FailedRun } from "./run-errors";
import { adviseRecovery, checkState, type StateSource } from "./state";
import { Subject } from "./subject";
import { Tunnel } from "./tunnel";

export const CHECK_SECONDS = 60;
const PAUSE_MILLISECONDS = 5_000;

/** The checks of a diagnosis, as a map from each check's name to the function that runs it. */
export type Checks = Readonly<Record<string, () => Promise<Findings>>>;

export interface DiagnosisOptions extends Pick<Subject, "config" | "plan"> {
  cleanUpOnSignal(cleanUp: () => Promise<void>): void;
}

/** Runs every check on an environment. `run` is the last failed `up`, whose errors are explained too. */
export async function diagnoseEnvironment(
  options: DiagnosisOptions & { readonly state: StateSource },
  run?: FailedRun,
): Promise<readonly CheckResult[]> {
  const { causes, symptoms } = explainErrors(options.config, run?.errors ?? []);
  const weigh = (findings: Findings): Findings =>
    run?.isHarmless ? findings.map((finding) => ({ ...finding, status: "warn" })) : findings;
  const { environment } = options.config;
  const results = await withSubject(options, (subject, tunnel) =>
    runChecks(environment, {
      state: () => checkState(environment, options.state),
      "AWS calls": async () => weigh(causes),
      network: () => checkNetwork(subject),
      "control plane": () => checkControlPlane(subject),
      "worker groups": () => checkWorkerGroups(subject),
      "API access": async () => (await tunnel.open()).findings,
      nodes: () => withApi(tunnel, (api) => checkNodes(subject, api)),
      "add-ons": () => withApi(tunnel, (api) => checkAddOns(subject, api)),
      "last up": async () => weigh(symptoms),
      CloudTrail: () => checkCloudTrail(subject),
      "OIDC issuer": () => checkIssuer(subject),
      notifications: () => checkNotifications(subject),
      alarms: () => checkAlarms(subject),
      "node logs": () => checkNodeLogs(subject),
    }),
  );
  return guardNextStep(environment, promoteLimits(results));
}

/**
 * Moves warnings about account limits to the front and marks them as pending, if some resource is still pending. While
 * the AWS provider retries a call, only CloudTrail shows the limit that keeps the resource from being created.
 */
function promoteLimits(results: readonly CheckResult[]): readonly CheckResult[] {
  if (!results.some(({ check, status }) => check !== "state" && status === "pending")) return results;
  const limits = results.filter(({ isLimit, status }) => isLimit && status === "warn");
  const others = results.filter((one) => !limits.includes(one));
  return [...limits.map((one) => ({ ...one, status: "pending" as const })), ...others];
}

/**
 * Appends the recovery advice to the first problem's next step if the state check didn't pass. Most fixes end with
 * `up`, which is safe only with a complete state.
 */
function guardNextStep(environment: string, results: readonly CheckResult[]): readonly CheckResult[] {
  const state = results.find(({ check, status }) => check === "state" && status !== "pass");
  const first = findFirstProblem(results);
  const recover = adviseRecovery(environment);
  if (state === undefined || first === undefined || first.next?.includes(recover)) return results;
  const next = `${first.next ?? ""} Before any up, make sure that no run is active, and ${recover}`.trim();
  return results.map((one) => (one === first ? { ...one, next } : one));
}

/**
 * Repeats the add-on check until no add-on is still starting, one has failed, or `seconds` have passed, and returns the
 * last results.
 */
export function awaitAddOns(options: DiagnosisOptions, seconds: number): Promise<readonly CheckResult[]> {
  const end = Date.now() + seconds * 1000;
  return withSubject(options, async (subject, tunnel) => {
    for (;;) {
      const check = () => withApi(tunnel, (api) => checkAddOns(subject, api));
      const results = await runChecks(subject.plan.environment, { "add-ons": check });
      const has = (wanted: CheckResult["status"]): boolean => results.some(({ status }) => status === wanted);
      if (has("fail") || !has("pending") || Date.now() >= end) return results;
      await sleep(PAUSE_MILLISECONDS);
    }
  });
}

/**
 * Runs checks concurrently with a shared timeout. A check that rejects or times out gets the status "unknown", and
 * doesn't affect the other checks.
 */
export async function runChecks(
  environment: string,
  checks: Checks,
  seconds = CHECK_SECONDS,
): Promise<readonly CheckResult[]> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<Findings>((resolve) => {
    timer = setTimeout(
      () => resolve([{ status: "unknown", summary: `no result within ${seconds} s` }]),
      seconds * 1000,
    );
  });
  const explain = (error: unknown): Findings => explainCheckError(environment, error);
  const results = await Promise.all(
    Object.entries(checks).map(async ([check, run]) => {
      const findings = await Promise.race([run().catch(explain), late]);
      return [...new Map(findings.map((one) => [one.summary, { check, ...one }])).values()];
    }),
  );
  clearTimeout(timer);
  return results.flat();
}

/** Converts the error of a check that could not run to a finding with the status "unknown". */
function explainCheckError(environment: string, error: unknown): Findings {
  const [summary = "", ...advice] = messageOf(error).split("; ");
  const next = isFailure(error, "denied") ? adviseDeniedCheck(environment, error.isDeniedByScp) : advice.join("; ");
  return [{ status: "unknown", summary, ...(next === "" ? {} : { next }) }];
}

function adviseDeniedCheck(environment: string, isDeniedByScp: boolean): string {
  return isDeniedByScp
    ? "A service control policy denies the call. Only the organization's administrators can allow it."
    : `Run diagnose as the deploy role. If you did, an administrator updates the role with ${spellCommand("bootstrap", environment)}.`;
}

/** Runs `work` with a diagnosis context and an API tunnel, and closes the tunnel afterwards or on a signal. */
async function withSubject<T>(
  options: DiagnosisOptions,
  work: (subject: Subject, tunnel: Tunnel) => Promise<T>,
): Promise<T> {
  const done = new AbortController();
  const subject = new Subject(options, done.signal);
  const tunnel = new Tunnel(subject);
  options.cleanUpOnSignal(() => tunnel.close());
  try {
    return await work(subject, tunnel);
  } finally {
    done.abort();
    await tunnel.close();
  }
}

async function withApi(tunnel: Tunnel, check: (api: KubernetesApi) => Promise<Findings>): Promise<Findings> {
  const { api } = await tunnel.open();
  return api === undefined ? [{ status: "unknown", summary: "needs the Kubernetes API" }] : await check(api);
}
