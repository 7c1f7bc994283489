/** Builds and compares the configurations before and after a change, from edits of the sample stack file. */
import { checkConfig } from "../../../../config/read/check";
import { SECRET_PLACEHOLDER } from "../../../../config/read/secret-values";
import { compareConfigurations } from "../../../../model/change/compare";
import { describeConfiguration } from "../../../../model/change/configuration";
import { TYPE_ACTIONS } from "../../../../model/deploy-role/type-actions";
import { buildPlan, planProblems } from "../../../../model/plan";
import { flat } from "../../config/arbitrary";
import { edited } from "../../config/sample";

/** New values by their paths, such as "workers.0.size". The value of a secret key is its ciphertext. */
export type Edits = Readonly<Record<string, unknown>>;

const SECRET = /^(?:secretsBundle|secretsBundleIdentity|talosAuthority|alarmWebhook|registryPasswords)$/;

/** Validates and plans the edited sample. `types` lists the resource types of the program. */
export function describeEdited(edits: Edits, types: readonly string[] = Object.keys(TYPE_ACTIONS)) {
  // The values are copied through JSON, because two paths may share an object.
  const entries = Object.entries(edits).map(
    ([path, value]) => [path, value && JSON.parse(JSON.stringify(value))] as const,
  );
  const values = flat(edited(entries.filter(([path]) => !SECRET.test(path))));
  const secrets: Readonly<Record<string, string>> = Object.fromEntries(
    entries.filter(([path, value]) => SECRET.test(path) && value !== undefined),
  );
  const passwords = "registryPasswords" in secrets && flat({ registryPasswords: { "docker.io": SECRET_PLACEHOLDER } });
  const source = {
    environment: "prod",
    values: { ...values, ...passwords },
    isSecret: (key: string) => !(key in values),
  };
  const { config } = checkConfig(source, planProblems);
  const plan = buildPlan(config);
  return { values, secrets, plan, configuration: describeConfiguration(config, plan, { secrets, types }) };
}

/**
 * Returns the effects of applying `change` on top of `base`. The configuration before the change goes through JSON, as
 * a baseline does.
 */
export function compareEdits(change: Edits, base: Edits = {}) {
  const before = JSON.parse(JSON.stringify(describeEdited(base).configuration));
  return compareConfigurations(before, describeEdited({ ...base, ...change }).configuration);
}
