/** Environments of one account share no key, bucket, role, log group, topic or rule. */
import type { StackConfig } from "../../config/schema/schema";
import { getAutoScalingRoleArn } from "../../model/arns";
import { planRoles } from "../../model/iam/roles";
import { planKmsKeys } from "../../model/keys";
import { planAudit } from "../../model/monitoring/audit";
import { planStorage } from "../../model/storage";
import { prodConfig, stagingConfig } from "../support/model/environments";

/** Everything whose name must be unique in the account or globally, with its region if names are regional. */
function names(config: StackConfig): readonly string[] {
  const storage = planStorage(config);
  const audit = planAudit(config);
  return [
    ...planKmsKeys(config).map((key) => `${config.account.region} ${key.alias}`),
    ...storage.replicas.map((replica) => `${replica.region} ${replica.key.alias}`),
    ...planRoles(config).flatMap((role) => [role.arn, `profile ${role.instanceProfile ?? role.name}`]),
    getAutoScalingRoleArn(config),
    ...[...storage.buckets, ...storage.replicas.map((replica) => replica.bucket)].map((bucket) => bucket.arn),
    ...audit.logGroups.map((group) => group.arn),
    ...(audit.trail.mode === "own" ? [audit.trail.arn] : []),
    audit.topic.arn,
    ...audit.rules.map((rule) => `rule ${rule.name}`),
    ...audit.forwardings.map(({ region, rule }) => `${region} rule ${rule.name}`),
  ];
}

/** All ARNs of the project's own resources in the environment's policies. */
function named(config: StackConfig): readonly string[] {
  const plans = JSON.stringify([planKmsKeys(config), planRoles(config), planStorage(config), planAudit(config)]);
  // The state bucket has the environment after its purpose.
  return plans.replaceAll("palisade-state-", "palisade-").match(/(?:palisade-|\/palisade\/)[a-z]+/g) ?? [];
}

describe("two environments in one account", () => {
  const more: StackConfig = {
    ...stagingConfig,
    account: { ...stagingConfig.account, backupRegions: prodConfig.account.backupRegions },
  };

  it("have distinct names for everything", () => {
    const all = [...names(prodConfig), ...names(more)];
    expect(all.length).toBeGreaterThan(60);
    expect(all.filter((name, index) => all.indexOf(name) !== index)).toEqual([]);
  });

  it.each([prodConfig, more])("name only their own resources in their policies", (config) => {
    expect([...new Set(named(config))].sort()).toEqual([
      `/palisade/${config.environment}`,
      `palisade-${config.environment}`,
    ]);
  });
});
