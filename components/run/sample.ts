/** Stops a run with a sample stack file, and names the one next step. */
import { loadConfig, pulumiConfigSource } from "../../config/load";
import { SAMPLE_ACCOUNTS } from "../../model/backups/sample-recipients";
import type { DeployedEnvironment } from "../../model/change/deployed";
import type { Plan } from "../../model/plan";
import {
  describeSampleOverDeployment,
  formatSampleBootstrapCommand,
  hasPlaceholderAdministrator,
  isSample,
} from "../../model/sample-stack-file";
import { toIssuerSetting } from "../../model/token-issuer";

/** Returns the reasons to reject a preview or an update of a sample. */
export function listSampleErrors(plan: Plan, deployed: DeployedEnvironment | undefined): readonly string[] {
  if (!isSample(toIssuerSetting(plan.machines.cluster.issuer), plan.backups?.recipients)) return [];
  if (deployed?.isEmpty === false) return [describeSampleOverDeployment(plan.environment)];
  const { config } = loadConfig(pulumiConfigSource(), () => []);
  // `bootstrap` can't replace the account of an example.
  if (SAMPLE_ACCOUNTS.includes(config.account.id) && !hasPlaceholderAdministrator(config)) return [];
  return [
    `Pulumi.${plan.environment}.yaml: is still a sample. As an administrator of your account, run:`,
    `  ${formatSampleBootstrapCommand(config)}`,
  ];
}
