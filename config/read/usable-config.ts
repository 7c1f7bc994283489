/**
 * Reads the usable parts of a stack file that has problems, for commands that operate an environment that is already
 * deployed.
 */
import { z } from "zod";
import { ConfigError } from "../error";
import { BOUNDARY_KEYS, resolveBoundaryArn } from "../schema/boundaries";
import { type ConfigSections, type StackConfig, stackConfigSchema } from "../schema/schema";
import { type RawStackConfigValues, readUnvalidatedSections, validateEnvironmentName } from "./check";
import { formatConfigPath } from "./redacted-text";
import { getChildSchema, getOwnProperty, listChildSchemas, unwrapSchema } from "./schema-walk";

type Path = readonly PropertyKey[];

/**
 * Returns a configuration that has failed validation, as an object whose valid keys can still be read. Reading a key
 * throws a `ConfigError` in these cases:
 *
 * - The key's value doesn't match the schema.
 * - The key is not set, and its map has an unknown key, which may be a misspelling of the key that is read.
 * - The key is in the `account` section, and fails a validation rule.
 *
 * In other sections, a value that matches the schema but fails a validation rule is returned as written, because a
 * cluster may be running with that value.
 *
 * @param error The error that `checkConfig` threw.
 */
export function readPartiallyValidConfig(source: RawStackConfigValues, error: ConfigError): StackConfig {
  if (validateEnvironmentName(source.environment).length > 0) throw error;
  const input = readUnvalidatedSections(source);
  const { issues = [] } = stackConfigSchema.safeParse(input).error ?? {};
  const listProblems = (path: Path) =>
    error.problems.filter((problem) => problem.path.startsWith(formatConfigPath(path)));
  const reject = (path: Path): never => {
    const problems = listProblems(path);
    throw new ConfigError(error.subject, problems.length > 0 ? problems : error.problems);
  };
  const read = (schema: z.ZodType, value: unknown, path: Path): unknown => {
    const issuesBelow = issues.filter((issue) => path.every((part, index) => issue.path[index] === part));
    // The `account` section decides in which AWS account and region a command acts. So unlike other sections, it can be
    // read only if it passes its validation rules as well as the schema.
    const hasAccountProblem = path[0] === "account" && listProblems(path).length > 0;
    if (issuesBelow.length === 0 && !hasAccountProblem && path.length > 0) return schema.parse(value);
    const inner = unwrapSchema(schema);
    const ownIssues = issuesBelow.filter((issue) => issue.path.length === path.length);
    const hasParts = inner instanceof z.ZodObject || (inner instanceof z.ZodArray && !hasAccountProblem);
    if (!hasParts || ownIssues.some(({ code }) => code !== "unrecognized_keys")) return reject(path);
    const result = Array.isArray(value) ? [] : {};
    const names = Array.isArray(value) ? value.keys() : listChildSchemas(inner).keys();
    for (const name of names) {
      const child = getChildSchema(inner, name, value) ?? z.never();
      const childValue = getOwnProperty(value, name);
      const childPath = [...path, name];
      const get = () =>
        childValue === undefined && ownIssues.length > 0 ? reject(path) : read(child, childValue, childPath);
      Object.defineProperty(result, name, { get, enumerable: true });
    }
    return result;
  };
  // `patches` and `aws` are not parsed here, because this configuration is for operating an environment, not for
  // deploying it. Reading either property throws the validation error.
  const unread = { get: () => reject([]) };
  const environment = { value: source.environment, enumerable: true };
  const sections = read(stackConfigSchema, input, []) as ConfigSections;
  return Object.defineProperties({} as StackConfig, {
    ...Object.getOwnPropertyDescriptors(sections),
    account: { get: () => resolveBoundariesOnRead(sections.account, source.environment), enumerable: true },
    environment,
    patches: unread,
    aws: unread,
  });
}

/** Returns the section `account` with the ARNs of its boundaries, without reading a key that may be invalid. */
function resolveBoundariesOnRead(account: ConfigSections["account"], environment: string): StackConfig["account"] {
  const boundaries = BOUNDARY_KEYS.map((key) => [
    key,
    { get: () => resolveBoundaryArn(key, account, environment), enumerable: true },
  ]);
  return Object.defineProperties({} as StackConfig["account"], {
    ...Object.getOwnPropertyDescriptors(account),
    ...Object.fromEntries(boundaries),
  });
}
