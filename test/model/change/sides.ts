/** Both sides of a change, from edits of a small stack file. */
import { checkConfig } from "../../../config/check";
import { compareConfigurations } from "../../../model/change/compare";
import { describeConfiguration } from "../../../model/change/configuration";
import { TYPE_ACTIONS } from "../../../model/deploy-role/type-actions";
import { buildPlan, planProblems } from "../../../model/plan";
import { flat } from "../../config/arbitrary";
import { edited } from "../../config/sample";

/** By path, such as "workers.0.size". A secret key has its ciphertext. */
export type Edits = Readonly<Record<string, unknown>>;

const SECRET = /^(?:secretsBundle|talosAuthority|alarmWebhook|registryPasswords)$/;

export function describeEdited(edits: Edits) {
  const entries = Object.entries(structuredClone(edits));
  const values = flat(edited(entries.filter(([path]) => !SECRET.test(path))));
  const { config } = checkConfig({ environment: "prod", values, isSecret: () => false }, planProblems);
  const secrets = Object.fromEntries(entries.filter(([path, value]) => SECRET.test(path) && value !== undefined));
  const plan = buildPlan(config);
  const surroundings = { secrets: secrets as Record<string, string>, types: Object.keys(TYPE_ACTIONS) };
  return { plan, configuration: describeConfiguration(config, plan, surroundings) };
}

/** `change` is applied on top of `base`. The first side goes through JSON, as a baseline does. */
export function compareEdits(change: Edits, base: Edits = {}) {
  const before = JSON.parse(JSON.stringify(describeEdited(base).configuration));
  return compareConfigurations(before, describeEdited({ ...base, ...change }).configuration);
}
