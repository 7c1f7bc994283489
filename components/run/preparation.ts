/**
 * Prepares a deployment on the machine that runs Pulumi, and runs the checks that must pass before any resource
 * changes.
 */

import * as pulumi from "@pulumi/pulumi";
import { loadConfig, pulumiConfigSource } from "../../config/load";
import { warnOfActiveStandbys } from "../../config/read/active-standbys";
import type { DeployedEnvironment } from "../../model/change/deployed";
import { listStepBackErrors } from "../../model/change/standby-stage";
import { listDownloads } from "../../model/downloads";
import { omitUndefined } from "../../model/optional-properties";
import type { Plan } from "../../model/plan";
import { listDnsRecordDeletionErrors } from "../../model/replaced-primary";
import { getLambdaBundlePath } from "../../operations/bundle-file";
import { isChartIntact } from "../../operations/downloads";
import { describeSkippedChecks, isCheckSkipped, readAcceptedKeys } from "../../operations/skipped-checks";
import { formatErrorMessage } from "../../operations/step-error";
import { createPulumiRunError } from "../nodes/imported-secrets";
import { fetchAmiId } from "../nodes/instance";
import { reportWarnings } from "../warnings";
import { listAccidents, listRenamedStackErrors } from "./accidents";
import { type CallerCheck, startCallerCheck } from "./caller-check";
import { ClusterWatch, throwIfDeploymentRejected } from "./cluster-watch";
import { checkClusterAccess, downloadHelmCharts, getCliEntryPath, waitForKubernetesApi } from "./commands";
import {
  listEmptyPulumiStateErrors,
  listUndeployableChanges,
  readDeployedState,
  warnAboutOutages,
} from "./deployed-state";
import { listSettingsFromEsc } from "./esc-settings";
import { checkExistingVpc } from "./existing-vpc";
import { checkControlPlaneCanLaunch } from "./launch-check";
import { rejectOldPulumiCli, rejectOldPulumiSdks } from "./old-pulumi";
import { rejectPlaceholderIssuer } from "./placeholder-issuer";
import { isPartOfUpdate, listUncheckedRunErrors } from "./policy-pack-check";
import { listSampleErrors } from "./sample";
import { rejectSampleBackupRecipients } from "./sample-recipients";
import { listSignOnIssuerErrors } from "./sign-on-issuer";
import { SoleControlPlaneNodeUpdater } from "./single-node";
import { warnIfTalosChangesWithoutNewAmis } from "./unchanged-amis";
import { failIfProcessExitsBeforeDone } from "./unfinished";
import { checkUnknownInstanceTypes } from "./unknown-instance-types";

const STANDBY_NEEDS_DEPLOY =
  "palisade:standby: needs deploy(), which delays the program's workloads until a failover, but this program creates Environment itself; call deploy(), or remove the section";

/**
 * Runs the checks that come before a deployment, and fails if one shows that the deployment could not succeed. Also
 * downloads missing and altered Helm charts. Returns the deployed environment as the Pulumi state records it.
 *
 * @param hasEnvironmentStarted Whether the program is already registering the environment's resources.
 */
export async function prepareDeployment(
  plan: Plan,
  hasEnvironmentStarted = false,
): Promise<DeployedEnvironment | undefined> {
  // The entry points have checked the SDKs too, but the program may have imported further providers since.
  rejectOldPulumiSdks();
  // The Pulumi engine sets this variable for a program that it runs. Offline previews and tests with mocks have no
  // engine, so they skip the downloads and checks below.
  const hasEngine = process.env["PULUMI_NODEJS_MONITOR"] !== undefined;
  if (hasEngine) for (const warning of describeSkippedChecks()) await pulumi.log.warn(warning);
  if (hasEngine) throwIfDeploymentRejected(listSettingsFromEsc(pulumiConfigSource()));
  await rejectOldPulumiCli();
  const missingCharts = hasEngine ? listDownloads(plan).filter((chart) => !isChartIntact(chart)) : [];
  const deployed = hasEngine ? await readDeployedState() : undefined;
  if (hasEngine) throwIfDeploymentRejected(listSampleErrors(plan, deployed));
  throwIfDeploymentRejected(listRenamedStackErrors(plan, deployed));
  if (!readAcceptedKeys().includes("standby.stage"))
    throwIfDeploymentRejected(listStepBackErrors(deployed?.standby, plan));
  if (hasEngine) rejectSampleBackupRecipients(plan);
  if (hasEngine && (await isPartOfUpdate())) rejectPlaceholderIssuer(plan);
  // An inline program of the Automation API has an engine, but not its variables.
  if (hasEngine || pulumi.runtime.getEngine() !== undefined)
    throwIfDeploymentRejected(await listUncheckedRunErrors(plan.environment));
  if (hasEngine && plan.network.vpcId !== undefined) {
    // The configuration is loaded again, because the messages of the VPC check name stack file keys, which the plan
    // doesn't contain. The callback `() => []` takes the place of the plan's validation, which has already run and need
    // not be repeated.
    await checkExistingVpc(loadConfig(pulumiConfigSource(), () => []).config, plan);
  }
  if (hasEngine) await checkUnknownInstanceTypes(plan);
  if (missingCharts.length > 0) await downloadHelmCharts(missingCharts);
  if (hasEngine) reportWarnings(warnOfActiveStandbys(plan, pulumiConfigSource().directory ?? process.cwd()));
  if (plan.replacedBy !== undefined) {
    const records = deployed?.unretainedDnsRecords ?? [];
    throwIfDeploymentRejected(listDnsRecordDeletionErrors(records, plan.gateways, plan.replacedBy));
  }
  if (deployed?.hasCluster) {
    // A change of the AWS account or region is rejected here, before the AWS provider is registered. A later check
    // would be too late, because registering the provider with the new value already replaces it in the Pulumi state.
    const accountSettings = Object.entries(deployed.configuration.settings).filter(([key]) =>
      /^account\.(id|region)$/.test(key),
    );
    throwIfDeploymentRejected(listUndeployableChanges({ settings: Object.fromEntries(accountSettings) }, plan));
    await warnAboutOutages(deployed, plan);
  }
  if (deployed !== undefined) {
    throwIfDeploymentRejected(await listAccidents(plan, deployed, hasEnvironmentStarted));
    throwIfDeploymentRejected(await listSignOnIssuerErrors(plan, deployed));
  }
  if (hasEngine && !pulumi.runtime.isDryRun()) await checkClusterAccess(plan.environment).catch(rejectDeployment);
  return deployed;
}

/** Throws the error of a failed check as a reason to reject the run. */
function rejectDeployment(error: unknown): void {
  throwIfDeploymentRejected(formatErrorMessage(error).split("\n"));
}

/** Starts the `ClusterWatch` of this run. Fails if the change can't be deployed to the running cluster. */
export async function startClusterWatch(
  plan: Plan,
  opts: pulumi.InvokeOptions,
  deployed?: DeployedEnvironment,
  hasSecretsBundle = false,
): Promise<ClusterWatch> {
  const watch = await ClusterWatch.begin(plan, opts, {
    deployed,
    listUndeployable: async (clusterExists) => {
      if (deployed === undefined || !(clusterExists || deployed.hasCluster)) return [];
      if (deployed.isEmpty) return listEmptyPulumiStateErrors();
      await warnIfTalosChangesWithoutNewAmis(deployed.images, plan, opts);
      const ami = await fetchAmiId(plan.controlPlane.image, plan.controlPlane.architecture, opts);
      return listUndeployableChanges(deployed.configuration, plan, hasSecretsBundle, ami);
    },
    skipCheck: isCheckSkipped("cluster"),
    openSingle: (status) => SoleControlPlaneNodeUpdater.open(plan, status, opts, isCheckSkipped("backup")),
  });
  await checkControlPlaneCanLaunch(plan, watch, opts);
  return watch;
}

/** The arguments of `Environment` that `addDefaultEnvironmentArgs` reads. */
interface PartialEnvironmentArgs {
  readonly plan: Plan;
  readonly imported?: object | undefined;
  readonly functionCode?: pulumi.asset.Asset;
  readonly watch?: ClusterWatch | Promise<ClusterWatch>;
}

/**
 * Adds defaults for the `Environment` arguments that a program left out. So a program that creates `Environment`
 * itself, as those written for Palisade 0.1.0 (commit 27aa7bf) do, gets the same Lambda functions and safeguards as one
 * that calls `deploy()`.
 */
export function addDefaultEnvironmentArgs<Args extends PartialEnvironmentArgs>(
  args: Args,
  getInvokeOptions: () => pulumi.InvokeOptions,
): Args &
  Required<Pick<PartialEnvironmentArgs, "functionCode" | "watch">> & {
    readonly callerCheck?: CallerCheck | undefined;
  } {
  const { plan } = args;
  const config = new pulumi.Config("palisade");
  return {
    ...omitUndefined({
      talosAuthority: config.getSecret("talosAuthority"),
      registryPasswords: config.getSecret("registryPasswords"),
    }),
    reachKubernetes: () => waitForKubernetesApi(plan.environment),
    commands: getCliEntryPath(),
    ...args,
    functionCode: args.functionCode ?? new pulumi.asset.FileAsset(getLambdaBundlePath()),
    ...(args.watch === undefined ? startChecks(args, getInvokeOptions) : { watch: args.watch }),
  };
}

/** Starts the checks that `deploy()` would have run. */
function startChecks(
  { plan, imported }: PartialEnvironmentArgs,
  getInvokeOptions: () => pulumi.InvokeOptions,
): { readonly watch: Promise<ClusterWatch>; readonly callerCheck: CallerCheck | undefined } {
  let deployed: DeployedEnvironment | undefined;
  const watch = failIfProcessExitsBeforeDone(async () => {
    if (plan.standby?.stage === "waiting") throw createPulumiRunError(STANDBY_NEEDS_DEPLOY);
    deployed = await prepareDeployment(plan, true);
    return await startClusterWatch(plan, getInvokeOptions(), deployed, imported !== undefined);
  });
  return { watch, callerCheck: startCallerCheck(() => watch.then(() => deployed), false) };
}
