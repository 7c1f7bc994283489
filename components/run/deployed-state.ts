/**
 * Compares the plan with the stack's state. The Pulumi engine doesn't show a program the state, so this module exports
 * it with the Pulumi CLI.
 */

import { isAbsolute } from "node:path";
import * as pulumi from "@pulumi/pulumi";
import { BACKEND_KEYS, qualifyStackName } from "../../model/backend";
import { ACCIDENTS } from "../../model/change/accidents";
import { listOutageWarnings, listRejectedChanges } from "../../model/change/compare";
import {
  buildConfigSnapshotFromPlan,
  type ConfigSnapshot,
  withResolvedControlPlaneAmi,
} from "../../model/change/config-snapshot";
import { type DeployedEnvironment, readDeployedEnvironment } from "../../model/change/deployed";
import { SKIP_BACKUP_ENV_VAR } from "../../model/change/instance-effects";
import type { Plan } from "../../model/plan";
import { LOST_STATE_RUNBOOK } from "../../model/state";
import {
  exportPulumiStackState,
  FORCE_ACCEPT_CHANGES_ENV_VAR,
  readAcceptedKeys,
  StateExportError,
} from "../../operations/state";

/**
 * Exports the stack's state and returns what it records as deployed. Secrets stay encrypted. Returns undefined, with a
 * warning, if the Pulumi CLI is not on PATH, as with the Automation API. Any other failure stops the run, unless
 * `PALISADE_ACCEPT_CHANGES` lists `state`.
 */
export async function readDeployedState(): Promise<DeployedEnvironment | undefined> {
  const root = pulumi.getRootDirectory();
  const name = qualifyStackName(pulumi.getOrganization(), pulumi.getProject(), pulumi.getStack());
  // An accepted accident gets a warning only if it has happened.
  const keys = readAcceptedKeys().filter((key) => !["", "state", ...ACCIDENTS].includes(key));
  const effects = [
    ...(keys.length > 0 ? [`allows destructive changes to ${keys.join(", ")}`] : []),
    ...(readAcceptedKeys().includes("state") ? ["continues even if the stack's state cannot be read"] : []),
  ];
  if (effects.length > 0)
    await pulumi.log.warn(`${FORCE_ACCEPT_CHANGES_ENV_VAR} is set: this run ${effects.join(", and ")}`);
  try {
    const { deployment } = await exportPulumiStackState({ stack: name, cwd: isAbsolute(root) ? root : undefined });
    return readDeployedEnvironment(deployment.resources ?? [], deployment.pending_operations);
  } catch (error) {
    const { message, reason } =
      error instanceof StateExportError ? error : new StateExportError("its output could not be processed");
    if (reason !== undefined && !readAcceptedKeys().includes("state")) {
      throw new pulumi.RunError(
        `nothing was changed: Palisade reads the stack's state to reject destructive changes, but ${message}; run up again, or set ${FORCE_ACCEPT_CHANGES_ENV_VAR}=state to deploy without that check`,
      );
    }
    await pulumi.log.warn(
      `This run continues without the check for destructive changes: the stack file is not compared with what is deployed, because ${message}`,
    );
    return undefined;
  }
}

/**
 * Returns the reasons why the change from the deployed configuration to the plan must be rejected. `ami` is the planned
 * AMI ID of the control plane nodes. It is omitted before the AWS provider exists, because the lookup needs the
 * provider.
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
 * Returns the error message for a run that finds an existing cluster although the Pulumi state is empty. The run must
 * be rejected, because it would create every resource a second time.
 *
 * The message is returned in a list. The list is empty if the user overrides the check by listing a backend key
 * in the environment variable `PALISADE_ACCEPT_CHANGES`.
 */
export function listEmptyPulumiStateErrors(): readonly string[] {
  if (readAcceptedKeys().some((key) => BACKEND_KEYS.includes(key))) return [];
  return [
    `palisade:account.backend: the environment's cluster exists, but the stack's state is empty; restore this key or account.stateBucket, check pulumi login, or copy the state with pulumi stack export and import. If it is lost, see ${LOST_STATE_RUNBOOK}`,
  ];
}
