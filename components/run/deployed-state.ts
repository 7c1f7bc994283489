/**
 * Compares the plan with the stack's state. The Pulumi engine doesn't show a program the state, so this module exports
 * it with the Pulumi CLI.
 */
import { isAbsolute } from "node:path";
import * as pulumi from "@pulumi/pulumi";
import { listOutageWarnings, listRejectedChanges } from "../../model/change/compare";
import {
  buildConfigSnapshotFromPlan,
  type ConfigSnapshot,
  withResolvedControlPlaneAmi,
} from "../../model/change/config-snapshot";
import { type DeployedEnvironment, readDeployedEnvironment } from "../../model/change/deployed";
import { SKIP_BACKUP_ENV_VAR } from "../../model/change/instance-effects";
import type { Plan } from "../../model/plan";
import { exportState, StateExportError } from "../../operations/state";
import { formatDocsPath } from "../../policy/spelling";

/**
 * The environment variable that lists, separated by commas, the stack file keys whose changes the run accepts. It is
 * for keys where the state is wrong about the AWS account, such as after a manual repair.
 */
export const ACCEPT_CHANGES_VARIABLE = "PALISADE_ACCEPT_CHANGES";

/**
 * Exports the stack's state and returns what it records as deployed. Secrets stay encrypted. Returns undefined, with a
 * warning, if the Pulumi CLI is not on PATH, as with the Automation API.
 */
export async function readDeployedState(): Promise<DeployedEnvironment | undefined> {
  const organization = pulumi.getOrganization();
  const stack = pulumi.getStack();
  const root = pulumi.getRootDirectory();
  // In a self-managed backend, the organization of every stack is "organization".
  const name = organization === "organization" ? stack : `${organization}/${pulumi.getProject()}/${stack}`;
  if (process.env[ACCEPT_CHANGES_VARIABLE]) {
    await pulumi.log.warn(
      `${ACCEPT_CHANGES_VARIABLE} is set: this run doesn't reject a change of ${readAcceptedKeys().join(", ")}`,
    );
  }
  try {
    const { deployment } = await exportState({ stack: name, cwd: isAbsolute(root) ? root : undefined });
    return readDeployedEnvironment(deployment.resources ?? []);
  } catch (error) {
    const { message, reason } =
      error instanceof StateExportError ? error : new StateExportError("its state cannot be read");
    if (reason !== undefined && !readAcceptedKeys().includes("state")) {
      throw new pulumi.RunError(
        `nothing was changed: ${message}; run up again, or set ${ACCEPT_CHANGES_VARIABLE}=state to deploy without comparing the change with the state`,
      );
    }
    await pulumi.log.warn(`The change is not compared with what is deployed, because ${message}`);
    return undefined;
  }
}

/**
 * Returns the reasons why the change from the deployed configuration to the plan must be rejected. `ami` is the planned
 * AMI of the control plane nodes, once a provider exists that can look it up.
 */
export function listUndeployableChanges(
  configuration: ConfigSnapshot,
  plan: Plan,
  hasSecretsBundle = false,
  ami?: string,
): readonly string[] {
  const accepted = [...readAcceptedKeys(), ...(process.env[SKIP_BACKUP_ENV_VAR] === "true" ? ["backups"] : [])];
  return listRejectedChanges(
    configuration,
    withResolvedControlPlaneAmi(buildConfigSnapshotFromPlan(plan, hasSecretsBundle), ami),
    accepted,
  );
}

/**
 * Warns about the outages that the change will cause. It runs in the preview, so that the user reads the warnings
 * before confirming, and again in the update.
 */
export async function warnAboutOutages({ configuration }: DeployedEnvironment, plan: Plan): Promise<void> {
  for (const outage of listOutageWarnings(configuration, buildConfigSnapshotFromPlan(plan, false))) {
    await pulumi.log.warn(`Outage: ${outage}`);
  }
}

/**
 * Returns the reason to reject a run whose cluster exists although the state has none of its resources, because the run
 * would create them a second time. The list is empty if the user has accepted a change of `account.stateBucket`.
 */
export function listClusterWithoutStateErrors(): readonly string[] {
  if (readAcceptedKeys().includes("account.stateBucket")) return [];
  return [
    `palisade:account.stateBucket: the environment's cluster exists, but the stack's state is empty; restore the value, or copy the state with pulumi stack export and import. If it is lost, see ${formatDocsPath("docs/runbooks/lost-region.md")}`,
  ];
}

function readAcceptedKeys(): readonly string[] {
  return (process.env[ACCEPT_CHANGES_VARIABLE] ?? "").split(",").map((key) => key.trim().replace(/^palisade:/, ""));
}
