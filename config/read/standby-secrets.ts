/**
 * Finds the secrets that a standby environment needs from its primary. Their encrypted values can't be copied, because
 * each stack encrypts with its own key.
 */
import { ConfigError } from "../error";
import type { SecretConfigKey } from "../schema/schema";
import { parseConfigValue } from "./json-text";
import { CONFIG_NAMESPACE } from "./namespace";
import { getOwnProperty } from "./schema-walk";
import { readStackFile, type StackFile } from "./stack-file";

const CLUSTER_SECRETS: readonly SecretConfigKey[] = ["secretsBundle", "secretsBundleIdentity", "talosAuthority"];

/**
 * Returns whether a configuration key, with its namespace, stores the cluster's own keys, such as the secrets bundle. A
 * standby doesn't share these with its primary, but creates its own.
 */
export function isClusterSpecificSecret(key: string): boolean {
  return CLUSTER_SECRETS.some((name) => key === `${CONFIG_NAMESPACE}:${name}`);
}

/**
 * Returns the stack file of the primary environment that `standby.of` names. Returns undefined if that key isn't set,
 * or if the file is missing or invalid.
 */
export function readPrimaryStackFile({ values }: StackFile, directory: string): StackFile | undefined {
  const section = parseConfigValue(values[`${CONFIG_NAMESPACE}:standby`] ?? "{}");
  const name = "value" in section ? getOwnProperty(section.value, "of") : undefined;
  try {
    return typeof name === "string" ? readStackFile(directory, name) : undefined;
  } catch (error) {
    if (error instanceof ConfigError) return undefined;
    throw error;
  }
}

/**
 * Returns the keys of the primary's secrets that the standby needs, but has not set. A placeholder from
 * `addPrimarySecretPlaceholders` has no digest, so it counts as not set.
 */
export function listMissingSecrets(standby: StackFile, primary: StackFile): readonly string[] {
  return primary.secretKeys.filter((key) => !isClusterSpecificSecret(key) && standby.digests?.[key] === undefined);
}

/**
 * Adds placeholders for the primary environment's secrets to a standby's stack file, so that the `gate` and `bootstrap`
 * commands can run a program that requires those secrets. Placeholders are added only while the standby has no secrets
 * provider, because it can't store a secret until `bootstrap` has created its KMS key.
 */
export function addPrimarySecretPlaceholders(stackFile: StackFile, directory: string): StackFile {
  const hasSecretsProvider = stackFile.digests?.["secretsprovider"] !== undefined;
  if (hasSecretsProvider) return stackFile;
  const primary = readPrimaryStackFile(stackFile, directory);
  if (primary === undefined) return stackFile;
  const missing = listMissingSecrets(stackFile, primary);
  if (missing.length === 0) return stackFile;
  return {
    ...stackFile,
    values: { ...stackFile.values, ...Object.fromEntries(missing.map((key) => [key, primary.values[key] ?? ""])) },
    secretKeys: [...new Set([...stackFile.secretKeys, ...missing])],
  };
}
