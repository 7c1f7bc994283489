/**
 * Prepares a deployment on the machine that runs Pulumi, and runs the checks that must pass before any resource
 * changes.
 */
import * as pulumi from "@pulumi/pulumi";
import { loadConfig, pulumiConfigSource } from "../../config/load";
import type { Deployed } from "../../model/change/deployed";
import { defined } from "../../model/defined";
import { listDownloads } from "../../model/downloads";
import type { Plan } from "../../model/plan";
import { functionsBundleFile } from "../../operations/bundle-file";
import { isIntact } from "../../operations/downloads";
import { refusal } from "../nodes/imported-secrets";
import { findImage } from "../nodes/instance";
import { ClusterWatch, rejectChanges, SKIP_CHECK } from "./cluster-watch";
import { checkClusterAccess, getCharts, startFile, waitForCluster } from "./commands";
import { listUndeployable, readDeployedState, rejectEmptyState, warnOfOutages } from "./deployed-state";
import { checkExistingVpc } from "./existing-vpc";
import { warnOfKeptImages } from "./kept-images";
import { checkLaunch } from "./launch-check";
import { warnWithoutPolicyPack } from "./policy-pack-warning";
import { refuseSampleRecipients } from "./sample-recipients";
import { SingleNode, SKIP_BACKUP } from "./single-node";
import { failIfUnfinished } from "./unfinished";
import { checkUnknownTypes } from "./unknown-types";

const STANDBY_NEEDS_DEPLOY =
  "palisade:standby: only deploy() holds the program's workloads back, and this program creates Environment itself; call deploy(), or remove the section";

/**
 * Downloads missing and altered Helm charts, and returns what the stack's state records as deployed. Fails if the
 * deployment could not succeed from this machine.
 */
export async function prepareDeployment(plan: Plan): Promise<Deployed | undefined> {
  // Pulumi sets this variable for a program that it runs. An offline preview and tests with mocks have no engine, and
  // read no chart.
  const hasEngine = process.env["PULUMI_NODEJS_MONITOR"] !== undefined;
  const missing = hasEngine ? listDownloads(plan).filter((chart) => !isIntact(chart)) : [];
  if (hasEngine) refuseSampleRecipients(plan);
  if (hasEngine) await warnWithoutPolicyPack(plan.environment);
  if (hasEngine && plan.network.vpcId !== undefined) {
    // The configuration is loaded again, because the plan lacks the stack file keys that the check's messages name. The
    // plan's own limits were checked when it was built.
    await checkExistingVpc(loadConfig(pulumiConfigSource(), () => []).config, plan);
  }
  if (hasEngine) await checkUnknownTypes(plan);
  if (missing.length > 0) await getCharts(missing);
  const deployed = hasEngine ? await readDeployedState() : undefined;
  if (deployed?.hasCluster) {
    // A change of the account or region is rejected before the AWS provider is registered, because the new value would
    // already replace the provider in the state.
    const place = Object.entries(deployed.configuration.settings).filter(([key]) => /^account\.(id|region)$/.test(key));
    rejectChanges(listUndeployable({ settings: Object.fromEntries(place) }, plan));
    await warnOfOutages(deployed, plan);
  }
  if (hasEngine && !pulumi.runtime.isDryRun()) await checkClusterAccess(plan.environment);
  return deployed;
}

/** Starts the `ClusterWatch` of this run. Fails if the change can't be deployed to the running cluster. */
export async function watchCluster(
  plan: Plan,
  opts: pulumi.InvokeOptions,
  deployed?: Deployed,
  hasSecretsBundle = false,
): Promise<ClusterWatch> {
  const watch = await ClusterWatch.begin(plan, opts, {
    deployed,
    listUndeployable: async (clusterExists) => {
      if (deployed === undefined || !(clusterExists || deployed.hasCluster)) return [];
      if (deployed.isEmpty) return rejectEmptyState();
      await warnOfKeptImages(deployed.images, plan, opts);
      const ami = await findImage(plan.controlPlane.image, plan.controlPlane.architecture, opts);
      return listUndeployable(deployed.configuration, plan, hasSecretsBundle, ami);
    },
    skipCheck: process.env[SKIP_CHECK] === "true",
    openSingle: (status) => SingleNode.open(plan, status, opts, process.env[SKIP_BACKUP] === "true"),
  });
  await checkLaunch(plan, watch, opts);
  return watch;
}

/** The arguments of `Environment` that `addDefaultEnvironmentArgs` reads. */
interface GivenArgs {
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
export function completeArgs<Args extends GivenArgs>(
  args: Args,
  getInvokeOptions: () => pulumi.InvokeOptions,
): Args & Required<Pick<GivenArgs, "functionCode" | "watch">> {
  const { plan } = args;
  const config = new pulumi.Config("palisade");
  return {
    ...defined({
      talosAuthority: config.getSecret("talosAuthority"),
      registryPasswords: config.getSecret("registryPasswords"),
    }),
    reachKubernetes: () => waitForCluster(plan.environment),
    commands: startFile(),
    ...args,
    functionCode: args.functionCode ?? new pulumi.asset.FileAsset(functionsBundleFile()),
    watch:
      args.watch ??
      failIfUnfinished(async () => {
        if (plan.standby?.stage === "waiting") throw refusal(STANDBY_NEEDS_DEPLOY);
        const deployed = await prepareDeployment(plan);
        return await watchCluster(plan, getInvokeOptions(), deployed, args.imported !== undefined);
      }),
  };
}
