/** Warns of problems that would stop `up` although every policy passes, as far as they can be detected offline. */
import { visible } from "../../config/read/visible-text";
import type { StackConfig } from "../../config/schema/schema";
import { describeSampleRecipients } from "../../model/backups/sample-recipients";
import { findUncoveredTypes } from "../../model/deploy-role/team-permissions";
import { spellDocs } from "../../policy/spelling";
import { describeOtherBackend } from "../lib/backend-settings";
import type { LoadedEnvironment } from "../lib/environment";
import type { State } from "./judge";
import type { Verdict } from "./verdict";

/**
 * Adds warnings about missing deploy permissions, another state backend, and sample backup recipients. These don't fail
 * the evaluation, because the team may deploy with a role of its own, and may not have deployed the environment yet.
 */
export function addDeploymentWarnings(verdict: Verdict, { config, plan }: LoadedEnvironment, state: State): Verdict {
  const recipients = describeSampleRecipients(plan);
  const warnings = [
    ...describeMissingPermissions(config, state),
    ...[describeOtherBackend(config) ?? []].flat().map(visible),
    ...(recipients === undefined ? [] : [`up would fail: ${recipients}`]),
  ];
  return { ...verdict, warnings: [...verdict.warnings, ...warnings] };
}

/**
 * Returns a warning for each resource type for which the deploy role has no IAM permissions. Each type gets its own
 * warning, so that a comparison with a baseline can tell new types from known ones.
 */
export function describeMissingPermissions(config: StackConfig, { deployment }: State): readonly string[] {
  const managed = deployment.resources.filter(
    (one) => one.custom === true && !("external" in one && one.external === true),
  );
  return findUncoveredTypes(config, managed).map(
    (type) =>
      `the deploy role has no IAM permissions for your ${visible(type)}, so up would be denied; add them to account.deployPermissions in Pulumi.${config.environment}.yaml, and run bootstrap (${spellDocs("docs/guides/iam.md")})`,
  );
}
