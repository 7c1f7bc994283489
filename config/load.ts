/** Loads the configuration of the running Pulumi program. No other file in config/ uses Pulumi. */
import { isAbsolute } from "node:path";
import * as pulumi from "@pulumi/pulumi";
import { CONFIG_NAMESPACE, checkConfig, type PlanValidator, type RawStackConfigValues } from "./read/check";
import { listInheritedPaths } from "./read/stack-file";
import type { SecretConfigKey, StackConfig } from "./schema/schema";

/**
 * The stack's secret values. They stay Pulumi outputs, separate from the configuration and the plan. A secret that
 * isn't set has no property.
 */
export type StackSecrets = { readonly [K in SecretConfigKey]?: pulumi.Output<string> };

/** The raw configuration of a stack, with access to its secret values. */
export interface ConfigSource extends RawStackConfigValues {
  /** Returns the value of a secret key. `key` is the full name, such as `palisade:alarmWebhook`. */
  secret(key: string): pulumi.Output<string>;
}

/**
 * Reads and validates the stack's configuration. Throws a `ConfigError` with the problems that it finds.
 * @param source The result of `pulumiConfigSource()`.
 * @param planProblems Finds the problems that only show in the plan. Pass the function `planProblems`. It runs if the
 * configuration is otherwise valid.
 */
export function loadConfig(
  source: ConfigSource,
  planProblems: PlanValidator,
): { readonly config: StackConfig; readonly secrets: StackSecrets } {
  const { config, secretKeys } = checkConfig(source, planProblems);
  const secrets = Object.fromEntries(secretKeys.map((name) => [name, source.secret(`${CONFIG_NAMESPACE}:${name}`)]));
  return { config, secrets };
}

/**
 * Returns whether Pulumi stores a configuration key as a secret. The SDK exports `isConfigSecret`, but its types don't
 * declare it. If an SDK version lacks that function, the result is always false, so validation rejects any key that
 * must be stored as a secret.
 */
function isConfigSecret(key: string): boolean {
  const runtime: object = pulumi.runtime;
  const sdkFunction: unknown = "isConfigSecret" in runtime ? runtime.isConfigSecret : undefined;
  return typeof sdkFunction === "function" && sdkFunction(key) === true;
}

/** Returns the configuration of the stack that `pulumi` or an offline preview runs, as the input for `loadConfig`. */
export function pulumiConfigSource(): ConfigSource {
  const root = pulumi.getRootDirectory();
  return {
    environment: pulumi.getStack(),
    values: pulumi.runtime.allConfig(),
    now: new Date(),
    // The project's root directory is passed on, because the working directory is another folder if Pulumi.yaml sets
    // `main`. Only an absolute path is used, because the SDK returns the text "rootDirectory" if the language host
    // doesn't name the root.
    ...(isAbsolute(root) ? { directory: root } : {}),
    // The engine passes on the merged values, so only the files show where each is written.
    listInheritedPaths: () => listInheritedPaths(root, pulumi.getStack()),
    isSecret: isConfigSecret,
    secret: (key) => new pulumi.Config(CONFIG_NAMESPACE).requireSecret(key.slice(CONFIG_NAMESPACE.length + 1)),
  };
}
