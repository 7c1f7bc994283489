/** The `aws:` keys of a stack. Pulumi gives them to the default AWS provider only, and Palisade creates its own. */
import { z } from "zod";
import { readText } from "./json-text";

const ignoreTagsSchema = z.strictObject({
  keys: z.array(z.string()).default([]),
  keyPrefixes: z.array(z.string()).default([]),
});

export type IgnoreTags = z.infer<typeof ignoreTagsSchema>;

export interface AwsSettings {
  readonly ignoreTags?: IgnoreTags;
  /** Names without the namespace, sorted. `ignoreTags` is among them if it is invalid or a secret. */
  readonly unused: readonly string[];
}

/** Undefined if there is no key but `aws:region`, which must equal `account.region`. */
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
  const read = text === undefined ? undefined : readText(text);
  const { data } = ignoreTagsSchema.safeParse(read !== undefined && "value" in read ? read.value : undefined);
  return data === undefined
    ? { unused: names }
    : { ignoreTags: data, unused: names.filter((name) => name !== "ignoreTags") };
}
