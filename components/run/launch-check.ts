import * as pulumi from "@pulumi/pulumi";
import { buildConfigSnapshotFromPlan, withResolvedControlPlaneAmi } from "../../model/change/config-snapshot";
import { listPlannedInstanceChanges } from "../../model/change/instance-effects";
import { formatSkipSetting } from "../../model/change/skippable-checks";
import type { Plan } from "../../model/plan";
import { createClient, SLOW_CALL_OPTIONS } from "../../operations/aws-client";
import { ExpectedError } from "../../operations/expected-error";
import { isCheckSkipped } from "../../operations/skipped-checks";
import { fetchAmiId } from "../nodes/instance";
import { type ClusterWatch, throwIfDeploymentRejected } from "./cluster-watch";

/**
 * Checks that EC2 can launch each control plane instance that the run would stop or replace, in its planned zone, and
 * rejects the run if it can't. If a trial launch itself can't be run, this only logs a warning. A cluster's only
 * control plane node, which is changed in place, isn't checked.
 */
export async function checkControlPlaneCanLaunch(
  plan: Plan,
  watch: ClusterWatch,
  opts: pulumi.InvokeOptions,
): Promise<void> {
  const deployed = watch.deployed?.configuration.controlPlane;
  if (deployed === undefined || !watch.roll.clusterExists || watch.single || isCheckSkipped("launch")) return;
  const ami = await fetchAmiId(plan.controlPlane.image, plan.controlPlane.architecture, opts);
  const plannedNodes = withResolvedControlPlaneAmi(buildConfigSnapshotFromPlan(plan, false), ami).controlPlane ?? [];
  const changedIdentities = listPlannedInstanceChanges("control-plane", deployed, plannedNodes)
    .filter(({ action }) => action === "replaced" || action === "restarted")
    .map(({ name }) => name.replace("control-plane-", ""));
  const replacements = plan.controlPlane.nodes
    .filter(({ identity }) => changedIdentities.includes(identity) && !watch.roll.held.has(identity))
    .flatMap((node) => {
      const instanceId = watch.before(node.identity)?.instance;
      return instanceId === undefined ? [] : [{ node, instanceId }];
    });
  if (replacements.length === 0) return;
  // The EC2 client is loaded only when it is needed, because it is slow to load.
  const { EC2 } = require("@aws-sdk/client-ec2") as typeof import("@aws-sdk/client-ec2");
  const trial = require("../../operations/trial-launch") as typeof import("../../operations/trial-launch");
  const client = createClient(EC2, plan.account, SLOW_CALL_OPTIONS);
  const results = await Promise.all(
    replacements.map((replacement) =>
      trial
        .explainWhyEc2LaunchWouldFail(client, plan, ami, replacement)
        .catch((error: Error) =>
          pulumi.log.warn(
            `Palisade could not check that EC2 can launch a replacement for the control plane node ${replacement.instanceId}: ${error instanceof ExpectedError ? error.summary : error.message}. The run continues without this check`,
          ),
        ),
    ),
  ).finally(() => client.destroy());
  const problems = new Set(results.filter((result) => typeof result === "string"));
  if (problems.size > 0)
    throwIfDeploymentRejected([...problems, `To skip this check, set ${formatSkipSetting("launch")}.`]);
}
