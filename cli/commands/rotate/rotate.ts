/**
 * The `rotate` command checks the cluster, and writes the next stage of a key rotation to the stack file, completely or
 * not at all.
 */
import { readFileSync } from "node:fs";
import { basename, join } from "node:path";
import {
  findRevert,
  type KeySettings,
  parseRotation,
  ROTATION_RUNBOOK,
  type Stage,
} from "../../../config/schema/keys-schema";
import { type ClusterStatus, parseClusterStatus } from "../../../model/control-plane/cluster-target";
import { listRotationRejections, nameKeys } from "../../../model/control-plane/key-rotation";
import { planRoll } from "../../../model/control-plane/roll";
import type { Plan } from "../../../model/plan";
import { requireCaller } from "../../../operations/aws-identity";
import { abridge } from "../../../operations/readings";
import type { KeyReport, Rewritten } from "../../../operations/reconcile/key-rotation";
import { spellCommand } from "../../../policy/spelling";
import { loadEnvironment } from "../../lib/environment";
import { ExitCode, ExpectedError } from "../../lib/exit";
import { selectionOf } from "../../lib/options";
import { callersPath, PROJECT_FOLDER } from "../../lib/root";
import { heading, tell, withProgress } from "../../lib/terminal";
import { invoke } from "../access/deployed";
import { describeChange, renderList } from "../upgrade/render";
import type { Edit } from "../upgrade/stack-edits";
import { prepareStep, type StackSource } from "../upgrade/step";
import { fail, save } from "../upgrade/upgrade";
import { chooseKeys, chooseSigners, listObstacles, type RotateOptions } from "./next-stage";

/** What the user should expect from deploying each stage of a rotation. */
const NOTICES: Readonly<Record<Stage, readonly string[]>> = {
  accept: ["After this deployment, write every kubeconfig again, so that it has both CAs."],
  issue: [
    "Clients that have only the old CA stop working, such as a kubeconfig from before the stage accept.",
    "trustd has one token. After the last control plane node, a worker of the stage accept cannot join or reboot, and loses its Talos API in 12 to 24 hours unless it is replaced.",
    "From here, --revert goes back to the old keys, but cannot delete the new ones.",
  ],
  drop: [
    "Certificates and service account tokens from before the stage issue stop working, also at AWS.",
    "A control plane node's kubelet may have certificates of the old CA. Until its turn, the Node can be NotReady, which takes its add-on pods and webhooks out of their Services.",
  ],
};

/** Writes the next stage of a key rotation, its revert or a renewal to the stack file. Returns the exit code. */
export async function rotate(environment: string, options: RotateOptions): Promise<number> {
  const loaded = loadEnvironment(selectionOf(environment, options));
  const file = options.config ? callersPath(options.config) : join(PROJECT_FOLDER, `Pulumi.${environment}.yaml`);
  const source: StackSource = { ...loaded, name: basename(file), text: readFileSync(file, "utf8") };
  const { config, plan } = source;
  const now = new Date();
  if (options.revert && findRevert(config.keys?.rotation) === undefined)
    return fail(source, [
      `--revert: no rotation is at the stage accept or issue; if you have not deployed the last change, restore the file (${ROTATION_RUNBOOK})`,
    ]);
  const keys = chooseKeys(config, options, now);
  const key = options.renew ? "renewedOn" : "rotation";
  const edit: Edit = { path: Object.keys(keys).length === 0 ? ["keys"] : ["keys", key], value: keys[key] };
  const possible = prepareStep(source, [edit]);
  if ("problems" in possible) return fail(source, possible.problems);

  const { problems, report } = await withProgress(checkCluster(source, keys, options, now));
  if (problems.length > 0) return fail(source, problems);
  const stage = options.renew || options.revert ? undefined : parseRotation(keys.rotation).stage;
  const signers = stage && report && chooseSigners(config, report, now);
  const step = signers ? prepareStep(source, [edit, { path: ["backups", "signers"], value: signers }]) : possible;
  if ("problems" in step) return fail(source, step.problems);
  if (!options.dryRun) {
    const failed = stage === "drop" ? await withProgress(rewriteSecrets(plan)) : [];
    if (failed.length > 0)
      return fail(source, [
        `the old key still encrypts ${abridge(failed)}; let your admission webhooks allow an update of these Secrets`,
      ]);
    await save(file, source, step.text);
  }
  const isLast = parseRotation(keys.rotation).stage === "drop" || options.revert;
  const commands = ["up", "status", ...(isLast ? [] : ["rotate"])].map((name) => spellCommand(name, environment));
  const lines = [
    ...renderList(`${options.dryRun ? "Would write" : "Written"} to ${source.name}`, step.changes.map(describeChange)),
    ...renderList(
      "The deployment",
      step.effects.map(({ text }) => text),
    ),
    ...renderList("What to expect", stage ? NOTICES[stage] : []),
    heading("Next"),
    ...(options.dryRun ? ["the same command without --dry-run"] : commands).map((line) => `  ${line}`),
  ];
  process.stdout.write(`${lines.join("\n")}\n`);
  return ExitCode.passed;
}

/** Asks the reconcile Lambda function for the cluster's state, and returns the reasons not to write `keys` yet. */
async function checkCluster(
  { config, plan }: StackSource,
  keys: KeySettings,
  options: RotateOptions,
  now: Date,
): Promise<{ readonly problems: readonly string[]; readonly report?: KeyReport }> {
  await requireCaller(plan.account);
  const status = parseClusterStatus(JSON.stringify(await invoke(plan, plan.reconcile.name, { request: "look" })));
  // A revert repairs a stage that has failed, so it is checked only against what `up` itself requires.
  if (options.revert) {
    if (status.rotation?.stored !== nameKeys(config.keys))
      return {
        problems: [
          `--revert: the cluster is not at ${nameKeys(config.keys)}; restore the file, or update your checkout`,
        ],
      };
    return { problems: listRotationRejections(status, { keys, controlPlaneCount: config.controlPlane.count }) };
  }
  const { clusterExists, reason } = planRoll(status, plan.controlPlane.nodes);
  if (!clusterExists || reason !== undefined) return { problems: [reason ?? "the cluster does not exist yet"] };
  const report = await callFunction<KeyReport>(plan, { request: "inspect-keys" });
  return { problems: listObstacles(config, report, options, now), report };
}

/** Has the reconcile Lambda function encrypt all Secrets with the new key. Returns the Secrets that failed. */
async function rewriteSecrets(plan: Plan): Promise<readonly string[]> {
  const failed: string[] = [];
  let count = 0;
  let from = "";
  do {
    const page = await callFunction<Rewritten>(plan, { request: "rewrite-secrets", from });
    failed.push(...page.failed);
    count += page.count;
    from = page.next;
    tell(`${count - failed.length} Secrets are encrypted with the new key.`);
  } while (from !== "");
  return failed;
}

/**
 * Sends a key rotation request to the reconcile Lambda function. Throws if the response is a cluster status, which is
 * how the Lambda function of an earlier release answers an unknown request.
 */
async function callFunction<T extends object>(plan: Plan, request: object): Promise<T> {
  const answer = (await invoke(plan, plan.reconcile.name, request)) as T | ClusterStatus;
  if (!("cluster" in answer)) return answer;
  throw new ExpectedError(
    `the reconcile function cannot rotate keys yet; run ${spellCommand("up", plan.environment)} first`,
  );
}
