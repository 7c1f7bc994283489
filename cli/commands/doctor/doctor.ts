/**
 * The `doctor` command checks the local tools and the AWS account before `up`. It runs the checks concurrently, and
 * prints their results.
 */

import { visible } from "../../../config/read/visible-text";
import { warnOfUnknownNames } from "../../../model/unknown-names";
import { type Caller, requireCaller } from "../../../operations/aws-identity";
import { messageOf } from "../../../operations/step-error";
import { spellCommand } from "../../../policy/spelling";
import { recordWithoutIds } from "../../evaluate/program";
import { loadEnvironment } from "../../lib/environment";
import { ExitCode } from "../../lib/exit";
import { progress, withProgress } from "../../lib/terminal";
import { Backend } from "../bootstrap/backend";
import { preparePolicies } from "../bootstrap/documents";
import { StackText } from "../bootstrap/stack-text";
import { surveyBackend } from "../bootstrap/survey";
import { renderRow } from "../diagnose/render";
import { checkGuardDuty, checkNames, checkPublicAccess } from "./account";
import { checkBoundaries } from "./boundaries";
import { checkDns } from "./dns";
import { checkImages, checkInstanceTypes } from "./machines";
import { checkExistingVpc } from "./network";
import { checkNewAccount } from "./new-account";
import { checkQuotas } from "./quotas";
import { checkReferences } from "./references";
import { checkRegions } from "./regions";
import { gather, type Result, type Results, report } from "./result";
import { checkDeployRole, checkIdentity, checkTools, reportSteps } from "./setup";
import { checkUnknownNames } from "./unknown-names";

/** Runs the `doctor` command, and returns its exit code. */
export async function doctor(environment: string, json: boolean): Promise<number> {
  const loaded = loadEnvironment({ environment });
  const { config, plan } = loaded;
  const file = new StackText(environment);
  const backend = new Backend(config);
  // Without valid credentials, `caller` is the error's message, so that the checks which need none still run.
  const caller = await withProgress(requireCaller(config.account)).catch(messageOf);
  const getPolicies = memoize(() => preparePolicies(loaded, backend.bucket.Bucket));
  const getSurvey = memoize(() => surveyBackend(loaded, backend, file));
  const getManaged = memoize(() => backend.readManagedNames());
  const record = async () => (await recordWithoutIds(loaded.stackFile)).judged;
  progress("Checking");
  // The program is recorded before the checks start, because recording blocks the event loop, and that time would count
  // against the timeouts of AWS requests.
  if (typeof caller !== "string") await Promise.allSettled([getPolicies()]);
  const inAccount = async (check: (caller: Caller) => Promise<Results>, why = "needs credentials of the account") =>
    typeof caller === "string" ? report("unknown", why) : await check(caller);
  const problem = file.findProblem();
  const hasDnsSettings = (config.network.dnsZone ?? config.network.vpcId ?? config.applications.domain) !== undefined;
  const checks: Readonly<Record<string, Promise<Results>>> = {
    tools: checkTools(plan),
    "stack file": Promise.resolve(report(problem === undefined ? "pass" : "fail", problem ?? "no unverified value")),
    identity: inAccount((known) => checkIdentity(config, known), String(caller)),
    "new account": inAccount(() => checkNewAccount(plan)),
    regions: inAccount(() => checkRegions(plan)),
    quotas: inAccount(() => checkQuotas(plan)),
    AMIs: inAccount(() => checkImages(loaded)),
    "instance types": inAccount(() => checkInstanceTypes(plan)),
    ...(warnOfUnknownNames(config).length > 0 && { "unknown names": inAccount(() => checkUnknownNames(config)) }),
    "public access": inAccount(() => checkPublicAccess(plan)),
    GuardDuty: inAccount(() => checkGuardDuty(plan, getManaged)),
    names: inAccount(() => checkNames(plan, getManaged)),
    references: inAccount(() => checkReferences({ config, getManaged })),
    ...(hasDnsSettings && { DNS: inAccount(() => checkDns({ config, getManaged })) }),
    ...(plan.network.vpcId !== undefined && { network: inAccount(() => checkExistingVpc(loaded, record)) }),
    boundaries: inAccount(async () => {
      // If the KMS keys can't be found, placeholders for their ARNs are enough here. The "backend" check reports the
      // error.
      const survey = await getSurvey().catch(() => undefined);
      return checkBoundaries(config, (await getPolicies())(survey?.stateKey.arn, survey?.configKey.arn));
    }),
    backend: inAccount(async () => reportSteps(config, (await getSurvey()).steps, backend.url)),
    "deploy role": inAccount(async () => checkDeployRole(config, await getSurvey(), await getPolicies())),
  };
  const named = Object.entries(checks).map(async ([check, run]) =>
    (await gather([run])).map((result) => ({ check, ...result })),
  );
  const results = (await withProgress(Promise.all(named))).flat();
  const count = (status: Result["status"]) => results.filter((result) => result.status === status).length;
  const ready = count("fail") + count("unknown") === 0;
  const summary = ready
    ? `Ready. Next: ${spellCommand("up", environment)}`
    : `Not ready: ${count("fail")} failed, ${count("unknown")} unknown`;
  const rows = results.map(({ message, ...row }) => renderRow({ ...row, summary: visible(message) }));
  const lines = json ? [JSON.stringify({ environment, ready, results }, null, 2)] : [...rows, "", summary];
  process.stdout.write(`${lines.join("\n")}\n`);
  if (ready) return ExitCode.passed;
  return count("fail") > 0 ? ExitCode.failed : ExitCode.notJudged;
}

function memoize<T>(load: () => Promise<T>): () => Promise<T> {
  let loaded: Promise<T> | undefined;
  return () => (loaded ??= load());
}
