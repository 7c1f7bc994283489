/**
 * Reads the settings that an AWS resource has in a list of parameters, or in a text with one "key=value" on each line.
 * The report stores them beside the resource's fields, whose form can't change without a false difference to the
 * baseline of an earlier release.
 */
import { isObject } from "../../config/read/schema-walk";
import type { SettingValue } from "../../config/schema/change-conditions";
import { digestInput } from "./resource-changes";
import type { RedactedInputs } from "./values";

/** Matches the settings that decide how long a store keeps data, with the values that they can have. */
const SHOWN_SETTING =
  /^(?:[\w. -]*retention[\w. -]*=-?\d{1,15}|[\w.]*cleanup\.policy=[a-z, ]{1,16}|maxmemory-policy=(?:noeviction|(?:allkeys|volatile)-[a-z]{3,6}))$/;
const PROPERTY_LINE = /^\s*([a-z][a-z\d.]{0,99})\s*=(.*)$/;

/** Returns the inputs that have such settings, in place of their `fields`. Returns undefined if there are none. */
export function readStoreSettings(
  type: string,
  inputs: Readonly<Record<string, unknown>>,
  fields: RedactedInputs = {},
): RedactedInputs | undefined {
  const { parameters, serverProperties } = inputs;
  const redacted = fields["parameters"];
  if (type.endsWith("ParameterGroup") && Array.isArray(parameters) && Array.isArray(redacted)) {
    const items = redacted.map((item: SettingValue, index): SettingValue => {
      const { name, value } = Object(parameters[index]);
      return isObject(item) && SHOWN_SETTING.test(`${name}=${value}`) ? { ...item, value: String(value) } : item;
    });
    return { parameters: items };
  }
  if (typeof serverProperties !== "string") return undefined;
  const lines = serverProperties.split(/\r?\n/).filter((line) => !/^\s*(?:#|$)/.test(line));
  const settings = lines.map((line) => {
    const [, name = `#${digestInput(line)}`, rest = ""] = PROPERTY_LINE.exec(line) ?? [];
    const value = rest.trim();
    return [name, SHOWN_SETTING.test(`${name}=${value}`) ? value : `#${digestInput(line)}`];
  });
  return { serverProperties: Object.fromEntries(settings) };
}
