/**
 * Validates an environment's configuration without Pulumi. The result is either the parsed configuration or one error
 * that lists every problem.
 */

import { ConfigError, type Problem } from "../error";
import { ACCESS_RULES } from "../rules/access";
import { ACCOUNT_RULES } from "../rules/account";
import { ADD_ON_RULES } from "../rules/add-ons";
import { APPLICATION_RULES } from "../rules/applications";
import { DESTINATION_RULES } from "../rules/destinations";
import { NETWORK_RULES } from "../rules/network";
import { NODE_RULES } from "../rules/nodes";
import { REGISTRY_RULES } from "../rules/registries";
import type { Rule, Sections } from "../rules/rule";
import { configSchema, SECRET_KEYS, type SecretKey, type StackConfig } from "../schema/schema";
import { ENVIRONMENT_NAME } from "../schema/standby-schema";
import { readPatches } from "../talos/patches";
import { readAwsSettings } from "./aws-settings";
import { IssueReader, placeFix } from "./issue";
import { readText } from "./json-text";
import { NAMESPACE } from "./namespace";
import { droppedPaths, OBJECT_NAME_FAULT } from "./object-name";
import { findPasswordProblems } from "./registry-passwords";
import { partOf, placeAt, shapeOf } from "./schema-walk";
import { render, renderBelow, renderPath, secretPaths } from "./secret-text";
import { isSecretKey, SECRET_PLACEHOLDER, type SecretValue, secretValueProblems } from "./secret-values";
import { unknownNameFix } from "./suggestion";
import { validPart } from "./valid-part";

export { NAMESPACE };

/** The raw configuration values of a stack, before validation. */
export interface ConfigValues {
  /** The name of the Pulumi stack. */
  readonly environment: string;
  /** The values by their key with its namespace, such as "palisade:network". Maps and lists are JSON text. */
  readonly values: Readonly<Record<string, string>>;
  isSecret(key: string): boolean;
  /**
   * The time at which the certificates of a secrets bundle must be valid. It is required if secrets have their real
   * values instead of placeholders.
   */
  readonly now?: Date;
  /** The folder that the paths of patch files are relative to. The default is the working directory. */
  readonly directory?: string;
}

/** A configuration that has passed validation. */
export interface CheckedConfig {
  readonly config: StackConfig;
  /** The names of the secret keys that the stack has set. */
  readonly secretKeys: readonly SecretKey[];
}

/**
 * A function that finds the problems that only show in the plan. It receives a configuration that is otherwise valid.
 */
export type PlanCheck = (config: StackConfig) => readonly Problem[];

const RULES: readonly Rule[] = [
  ...ACCOUNT_RULES,
  ...NETWORK_RULES,
  ...DESTINATION_RULES,
  ...ACCESS_RULES,
  ...NODE_RULES,
  ...APPLICATION_RULES,
  ...ADD_ON_RULES,
  ...REGISTRY_RULES,
];
const SECTIONS: readonly string[] = [...shapeOf(configSchema).keys()];
/**
 * The folder names in `.palisade/` that an environment can't have as its name, because a preview replaces
 * `.palisade/<environment>/`. `tools/` has the programs built from `dev/tools/`, and `rehearsals/` has the lifecycle
 * tests that were kept.
 */
const OTHER_FOLDERS: readonly string[] = ["tools", "rehearsals"];

/**
 * Validates the stack's name. The name is part of every physical resource name, and some of those must be short (32
 * characters for a load balancer).
 */
export function environmentProblems(environment: string): readonly Problem[] {
  if (OTHER_FOLDERS.includes(environment)) {
    return [
      {
        path: "stack",
        message: "is reserved for a folder in .palisade/",
        got: render(environment),
        fix: "use another name",
      },
    ];
  }
  if (ENVIRONMENT_NAME.test(environment)) return [];
  const lower = environment.toLowerCase();
  if (ENVIRONMENT_NAME.test(lower))
    return [{ path: "stack", message: "must be in lower case", got: render(environment), fix: `use ${lower}` }];
  return [
    {
      path: "stack",
      message: "must be a name of 1 to 12 characters",
      got: render(environment),
      fix:
        environment.length > 12
          ? "shorten it, as in prod-euw1: it is part of load balancer names, which AWS limits to 32"
          : "use lower-case letters, digits and dashes, a letter first and no dash at the end",
    },
  ];
}

interface Read {
  readonly input: Readonly<Record<string, unknown>>;
  readonly secretKeys: readonly SecretKey[];
  readonly problems: readonly Problem[];
  /** The paths of the sections whose JSON has a duplicate key or is nested too deeply. */
  readonly refused: readonly string[];
}

/** Checks a key outside the `palisade:` namespace. Such a key is only checked for secrets in plain text. */
function foreignProblems(fullKey: string, text: string): readonly Problem[] {
  const read = readText(text);
  const value = "value" in read ? read.value : text;
  return secretPaths({ [fullKey]: value }).map(([, ...path]) => ({
    path: renderBelow(fullKey, path),
    message: "is a secret in plain text",
    fix: "set it with pulumi config set --secret, and replace the secret if the file was shared",
  }));
}

/** Sorts the stack's keys into parsed sections and secrets, and collects the problems of single keys. */
function read({ values, isSecret, now }: ConfigValues): Read {
  const sections: [string, unknown][] = [];
  const secrets = new Map<SecretKey, SecretValue>();
  const problems: Problem[] = [];
  const refused: string[] = [];
  for (const [fullKey, text] of Object.entries(values)) {
    if (!fullKey.startsWith(`${NAMESPACE}:`)) {
      if (!isSecret(fullKey)) problems.push(...foreignProblems(fullKey, text));
      continue;
    }
    const name = fullKey.slice(NAMESPACE.length + 1);
    if (isSecretKey(name)) {
      secrets.set(name, { text, secret: isSecret(fullKey), mayBeExpired: `${NAMESPACE}:keys` in values });
    } else if (!SECTIONS.includes(name)) {
      problems.push({
        path: renderPath([name]),
        message: "is not a known key",
        fix: placeFix(configSchema, [], name) ?? unknownNameFix(name, [...SECTIONS, ...SECRET_KEYS]),
      });
    } else if (isSecret(fullKey)) {
      problems.push({
        path: renderPath([name]),
        message: "is a Pulumi secret or contains one, but the plan is not secret",
        fix: "remove the secret, and set the rest without --secret",
      });
    } else {
      const section = readText(text);
      if ("value" in section) sections.push([name, section.value]);
      else {
        const { wrong, fix, at } = section.fault;
        problems.push({ path: renderPath([name, ...at]), message: wrong, fix });
        refused.push(renderPath([name]));
      }
    }
  }
  problems.push(...secretValueProblems(secrets, now));
  return { input: Object.fromEntries(sections), secretKeys: [...secrets.keys()], problems, refused };
}

/**
 * Returns the `palisade:` sections without validating them against the schema. An unknown or unreadable section is
 * null, so that callers don't mistake it for an absent section.
 */
export function readSections(source: ConfigValues): Readonly<Record<string, unknown>> {
  const keys = Object.keys(source.values).filter((key) => key.startsWith(`${NAMESPACE}:`));
  const names = keys.map((key) => key.slice(NAMESPACE.length + 1)).filter((name) => !isSecretKey(name));
  return { ...Object.fromEntries(names.map((name) => [name, null])), ...read(source).input };
}

function plainTextProblems(input: unknown): readonly Problem[] {
  return secretPaths(input).map((path) => ({
    path: renderPath(path),
    message: "is a secret in plain text",
    fix: "remove it, and replace the secret: anyone who can read the stack file knows it",
  }));
}

function droppedProblems(input: unknown): readonly Problem[] {
  const { wrong, fix } = OBJECT_NAME_FAULT;
  return droppedPaths(configSchema, input).map((path) => ({ path: renderPath(path), message: wrong, fix }));
}

/** Runs the validation rules that compare keys, and adds the offending value to each problem. */
function ruleProblems(sections: Sections, input: unknown): readonly Problem[] {
  return RULES.flatMap((rule) => rule(sections)).map(({ path, wrong, fix }) => {
    const given = placeAt(configSchema, input, path).value;
    const value = given === undefined ? placeAt(configSchema, sections, path).value : given;
    return { path: renderPath(path), message: wrong, ...(value === undefined ? {} : { got: render(value) }), fix };
  });
}

/**
 * Requires an email address or a webhook for alarms, unless the environment is disposable. An alarm that reaches nobody
 * is worse than no alarm, because operators rely on it.
 */
function listenerProblems({ logs, protection }: Sections, secretKeys: readonly SecretKey[]): readonly Problem[] {
  if (logs?.alarmEmails?.length !== 0 || protection?.disposable !== false) return [];
  if (secretKeys.includes("alarmWebhook")) return [];
  return [
    {
      path: renderPath(["logs", "alarmEmails"]),
      message: "must name an address, since there is no alarmWebhook",
      got: "[]",
      fix: "add an address, set the secret alarmWebhook, or set protection.disposable",
    },
  ];
}

/** Checks that `aws:region`, if it is set, equals `account.region`. */
function regionProblems({ values, isSecret }: ConfigValues, region: string | undefined): readonly Problem[] {
  const given = partOf(values, "aws:region");
  if (typeof given !== "string" || region === undefined || given === region) return [];
  // An offline preview can't decrypt a secret `aws:region`, so it can't compare the regions.
  if (isSecret("aws:region") && given === SECRET_PLACEHOLDER) return [];
  return [
    {
      path: "aws:region",
      message: `differs from palisade:account.region (${region})`,
      ...(isSecret("aws:region") ? {} : { got: render(given) }),
      fix: "remove it: account.region is the one that counts",
    },
  ];
}

/**
 * Removes duplicate problems. If a path has a secret in plain text, the other problems of that path are dropped too.
 */
function distinct(problems: readonly Problem[], secret: ReadonlySet<string>): readonly Problem[] {
  const seen = new Map<string, Problem>();
  for (const problem of problems) {
    if (secret.has(problem.path) && problem.message !== "is a secret in plain text") continue;
    const id = `${problem.path}\n${problem.message}`;
    if (!seen.has(id)) seen.set(id, problem);
  }
  return [...seen.values()];
}

/**
 * Validates a stack's configuration and returns it parsed. Throws a `ConfigError` that lists every problem. The plan is
 * checked only if nothing but the patches has a problem.
 */
export function checkConfig(source: ConfigValues, planProblems: PlanCheck = () => []): CheckedConfig {
  const subject = `configuration of stack ${render(source.environment)}`;
  const { input, secretKeys, problems: keyProblems, refused } = read(source);
  const plainText = plainTextProblems(input);
  const result = configSchema.safeParse(input);
  const sections: Sections = result.success ? result.data : validPart(configSchema, input);
  const told = new Set([...keyProblems.map((problem) => problem.path), ...refused]);
  const schemaProblems = result.success ? [] : new IssueReader(configSchema, input).problems(result.error.issues);
  const problems = distinct(
    [
      ...environmentProblems(source.environment),
      ...keyProblems,
      ...plainText,
      ...droppedProblems(input),
      // A section that is already reported as unreadable must not be reported as missing too.
      ...schemaProblems.filter((problem) => !told.has(problem.path)),
      ...ruleProblems(sections, input),
      ...listenerProblems(sections, secretKeys),
      ...findPasswordProblems(sections.registryLogins ?? [], source.values[`${NAMESPACE}:registryPasswords`]),
      ...regionProblems(source, sections.account?.region),
    ],
    new Set(plainText.map((problem) => problem.path)),
  );
  const { problems: patchProblems, ...patches } = readPatches(sections, source.directory);
  if (problems.length > 0 || !result.success) throw new ConfigError(subject, [...problems, ...patchProblems]);
  const aws = readAwsSettings(source.values, (key) => source.isSecret(key));
  const config = { ...result.data, ...patches, ...(aws && { aws }), environment: source.environment };
  const planned = [...patchProblems, ...planProblems(config)];
  if (planned.length > 0) throw new ConfigError(subject, planned);
  return { config, secretKeys };
}
