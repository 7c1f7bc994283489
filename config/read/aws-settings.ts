/**
 * Reads the `aws:` keys of a stack file. Palisade has to read them itself, because it creates its own AWS provider, and
 * Pulumi passes these keys only to the default provider.
 */
import { z } from "zod";
import { parseConfigValue } from "./json-text";

const ignoreTagsSchema = z.strictObject({
  keys: z.array(z.string()).default([]),
  keyPrefixes: z.array(z.string()).default([]),
});

/** The value of `aws:ignoreTags`: the tag keys and key prefixes that the AWS provider ignores. */
export type AwsIgnoreTags = z.infer<typeof ignoreTagsSchema>;

/**
 * The stack's `aws:` keys: the value of `aws:ignoreTags`, which Palisade uses, and the names of the keys that it
 * ignores.
 */
export interface AwsSettings {
  readonly ignoreTags?: AwsIgnoreTags;
  /**
   * The names of the `aws:` keys that Palisade doesn't use, sorted and without the `aws:` prefix. The list includes
   * `ignoreTags` if its value is invalid or a secret.
   */
  readonly unused: readonly string[];
}

/**
 * Returns the stack's `aws:` settings, or undefined if it has none. `aws:region` doesn't count as a setting, because it
 * must equal `account.region`.
 */
export function readAwsSettings(
  values: Readonly<Record<string, string>>,
  isSecret: (key: string) => boolean,
): AwsSettings | undefined {
  const names = Object.keys(values)
    .filter((key) => key.startsWith("aws:") && key !== "aws:region")
    .map((key) => key.slice("aws:".length))
    .sort();
  if (names.length === 0) return undefined;
  const text = isSecret("aws:ignoreTags") ? undefined : values["aws:ignoreTags"];
  const parsed = text === undefined ? undefined : parseConfigValue(text);
  const value = parsed !== undefined && "value" in parsed ? parsed.value : undefined;
  const { data } = ignoreTagsSchema.safeParse(value);
  return data === undefined
    ? { unused: names }
    : { ignoreTags: data, unused: names.filter((name) => name !== "ignoreTags") };
}
