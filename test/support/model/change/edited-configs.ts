/** Builds and compares the configurations before and after a change, from edits of the sample stack file. */
import { checkConfig } from "../../../../config/read/check";
import { SECRET_PLACEHOLDER } from "../../../../config/read/secret-values";
import { compareConfigurations } from "../../../../model/change/compare";
import { buildConfigSnapshot } from "../../../../model/change/config-snapshot";
import { IAM_ACTIONS_BY_RESOURCE_TYPE } from "../../../../model/deploy-role/type-actions";
import { buildPlan, planProblems } from "../../../../model/plan";
import { toFlatConfigMap } from "../../config/arbitrary";
import { createEditedSample } from "../../config/sample";

/** New values by their paths, such as "workers.0.size". The value of a secret key is its ciphertext. */
export type StackFileEdits = Readonly<Record<string, unknown>>;

const SECRET_KEY_PATTERN = /^(?:secretsBundle|secretsBundleIdentity|talosAuthority|alarmWebhook|registryPasswords)$/;

/** Validates and plans the edited sample. `types` lists the resource types of the program. */
export function planEditedSample(
  edits: StackFileEdits,
  types: readonly string[] = Object.keys(IAM_ACTIONS_BY_RESOURCE_TYPE),
) {
  // The values are copied through JSON, because two paths may share an object.
  const entries = Object.entries(edits).map(
    ([path, value]) => [path, value && JSON.parse(JSON.stringify(value))] as const,
  );
  const values = toFlatConfigMap(createEditedSample(entries.filter(([path]) => !SECRET_KEY_PATTERN.test(path))));
  const secrets: Readonly<Record<string, string>> = Object.fromEntries(
    entries.filter(([path, value]) => SECRET_KEY_PATTERN.test(path) && value !== undefined),
  );
  const passwords =
    "registryPasswords" in secrets && toFlatConfigMap({ registryPasswords: { "docker.io": SECRET_PLACEHOLDER } });
  const source = {
    environment: "prod",
    values: { ...values, ...passwords },
    isSecret: (key: string) => !(key in values),
  };
  const { config } = checkConfig(source, planProblems);
  const plan = buildPlan(config);
  return { values, secrets, plan, configuration: buildConfigSnapshot(config, plan, { secrets, types }) };
}

/**
 * Returns the effects of applying `change` on top of `base`. The configuration before the change goes through JSON, as
 * a baseline does.
 */
export function listEffectsOfEdits(change: StackFileEdits, base: StackFileEdits = {}) {
  const before = JSON.parse(JSON.stringify(planEditedSample(base).configuration));
  return compareConfigurations(before, planEditedSample({ ...base, ...change }).configuration);
}
