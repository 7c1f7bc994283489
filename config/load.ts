/** Loads the configuration of the running Pulumi program. No other file in config/ uses Pulumi. */
import { isAbsolute } from "node:path";
import * as pulumi from "@pulumi/pulumi";
import { type ConfigValues, checkConfig, NAMESPACE, type PlanCheck } from "./read/check";
import type { SecretKey, StackConfig } from "./schema/schema";

/** Secrets stay Outputs, separate from the configuration and the plan. Secrets that aren't set are missing. */
export type StackSecrets = { readonly [K in SecretKey]?: pulumi.Output<string> };

export interface ConfigSource extends ConfigValues {
  /** The value of a secret key, by its full name. */
  secret(key: string): pulumi.Output<string>;
}

/**
 * Reads and checks the stack's configuration. Throws a `ConfigError` with every problem.
 * @param source The result of `pulumiConfigSource()`.
 * @param planProblems The function `planProblems`, which runs if the configuration is otherwise valid.
 */
export function loadConfig(
  source: ConfigSource,
  planProblems: PlanCheck,
): { readonly config: StackConfig; readonly secrets: StackSecrets } {
  const { config, secretKeys } = checkConfig(source, planProblems);
  const secrets = Object.fromEntries(secretKeys.map((name) => [name, source.secret(`${NAMESPACE}:${name}`)]));
  return { config, secrets };
}

/** The SDK exports this function, but its types don't have it. If a version lacks it, no value counts as a secret, and secret keys are refused. */
function isConfigSecret(key: string): boolean {
  const runtime: object = pulumi.runtime;
  const ask: unknown = "isConfigSecret" in runtime ? runtime.isConfigSecret : undefined;
  return typeof ask === "function" && ask(key) === true;
}

/** Gives `loadConfig` the configuration of the stack that `pulumi` or an offline preview runs. */
export function pulumiConfigSource(): ConfigSource {
  const root = pulumi.getRootDirectory();
  return {
    environment: pulumi.getStack(),
    values: pulumi.runtime.allConfig(),
    now: new Date(),
    // With `main` in Pulumi.yaml, the program runs in another folder. Where the language host doesn't name the root,
    // the SDK returns the text "rootDirectory".
    ...(isAbsolute(root) ? { directory: root } : {}),
    isSecret: isConfigSecret,
    secret: (key) => new pulumi.Config(NAMESPACE).requireSecret(key.slice(NAMESPACE.length + 1)),
  };
}
