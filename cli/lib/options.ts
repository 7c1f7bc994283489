/** The arguments and options that several commands share, and what the commands make of them. */
import { readdirSync } from "node:fs";
import { InvalidArgumentError } from "commander";
import { defined } from "../../model/defined";
import { SERVICE_ACCOUNT_BITS } from "../../pki/bundle";
import type { ThrowAwayKeys } from "../offline/throw-away-keys";
import type { EnvironmentSelection } from "./environment";
import { ExpectedError } from "./exit";
import { PROJECT_FOLDER } from "./root";

export const ENVIRONMENTS = readdirSync(PROJECT_FOLDER)
  .flatMap((name) => /^Pulumi\.(.+)\.yaml$/.exec(name)?.[1] ?? [])
  .sort();

/** The environment of commands that get none: staging, or the first one of a project without staging. */
export const DEFAULT_ENVIRONMENT = ENVIRONMENTS.includes("staging") ? "staging" : (ENVIRONMENTS[0] ?? "staging");

const STACK_NAME = "name of the stack: Pulumi.<environment>.yaml";

/** Parameters for commander's `argument`. */
export const ENVIRONMENT = ["<environment>", STACK_NAME] as const;
export const OPTIONAL_ENVIRONMENT = ["[environment]", STACK_NAME, DEFAULT_ENVIRONMENT] as const;
/** For commands that also take --state. Commander must not fill in the default, because they refuse an environment together with --state. */
export const ENVIRONMENT_OR_STATE = ["[environment]", `${STACK_NAME} (default: "${DEFAULT_ENVIRONMENT}")`] as const;

/** Parameters for commander's `option`. */
export const CONFIG = [
  "--config <file>",
  "read this stack file instead of Pulumi.<environment>.yaml",
  nonEmpty,
] as const;

export const STATE = [
  "--state <file>",
  "use this output of `pulumi stack export` instead; - for standard input",
  nonEmpty,
] as const;

export interface ConfigOption {
  readonly config?: string | undefined;
}

/** The environment that a command's argument and `--config` select. */
export function selectionOf(environment: string, { config }: ConfigOption): EnvironmentSelection {
  return { environment, ...defined({ file: config }) };
}

export interface SourceOptions extends ConfigOption {
  readonly state?: string;
}

/** The resources that a command looks at: those of an exported state, or those that an environment's program would create. */
export type StackSource = { readonly state: string } | (EnvironmentSelection & { readonly keys: ThrowAwayKeys });

/** Throws ExpectedError if --state is given together with an environment or --config. */
export function sourceOf(environment: string | undefined, { state, config }: SourceOptions): StackSource {
  if (state === undefined) {
    return { ...selectionOf(environment ?? DEFAULT_ENVIRONMENT, { config }), keys: preparedKeys() };
  }
  if (environment === undefined && config === undefined) return { state };
  throw new ExpectedError("--state: replaces the environment; leave out the environment and --config");
}

/** Keys for a recording. The RSA key takes longest, so another core starts to make it while this one loads the program. */
export function preparedKeys(): ThrowAwayKeys {
  const { ThrowAwayKeys: Keys } = require("../offline/throw-away-keys") as typeof import("../offline/throw-away-keys");
  const keys = new Keys();
  keys.prepare(SERVICE_ACCOUNT_BITS);
  return keys;
}

/** Parses the name of a file or folder. An empty name would mean the current folder. */
export function nonEmpty(value: string): string {
  if (value !== "") return value;
  throw new InvalidArgumentError("It is empty, perhaps because a shell variable is not set; give a value.");
}

/** Parses an option that may be repeated. */
export function collected(value: string, before: readonly string[] | undefined): readonly string[] {
  return [...(before ?? []), value];
}
