/**
 * Reads the usable parts of a stack file that has problems, for commands that operate an environment that is already
 * deployed.
 */
import { z } from "zod";
import { ConfigError } from "../error";
import { configSchema, type StackConfig } from "../schema/schema";
import { type ConfigValues, environmentProblems, readSections } from "./check";
import { childOf, listChildren, partOf, unwrapped } from "./schema-walk";
import { renderPath } from "./secret-text";

type Path = readonly PropertyKey[];

/**
 * Returns a configuration that has failed validation, in which the well-formed keys can still be read. Reading a
 * malformed key throws a `ConfigError`. So does reading a default value beside an unknown key, because the unknown key
 * may be a misspelling of it. A value that only fails a validation rule for deployments stays as written, because a
 * cluster may be running with it.
 * @param error The error that `checkConfig` threw.
 */
export function readUsableConfig(source: ConfigValues, error: ConfigError): StackConfig {
  if (environmentProblems(source.environment).length > 0) throw error;
  const input = readSections(source);
  const { issues = [] } = configSchema.safeParse(input).error ?? {};
  const listProblems = (path: Path) => error.problems.filter((one) => one.path.startsWith(renderPath(path)));
  const reject = (path: Path): never => {
    const problems = listProblems(path);
    throw new ConfigError(error.subject, problems.length > 0 ? problems : error.problems);
  };
  const read = (schema: z.ZodType, value: unknown, path: Path): unknown => {
    const below = issues.filter((issue) => path.every((part, index) => issue.path[index] === part));
    // The `account` section decides where a command acts, so it must pass its validation rules as well as the schema.
    const isMisplaced = path[0] === "account" && listProblems(path).length > 0;
    if (below.length === 0 && !isMisplaced && path.length > 0) return schema.parse(value);
    const inner = unwrapped(schema);
    const own = below.filter((issue) => issue.path.length === path.length);
    const hasParts = inner instanceof z.ZodObject || (inner instanceof z.ZodArray && !isMisplaced);
    if (!hasParts || own.some(({ code }) => code !== "unrecognized_keys")) return reject(path);
    const result = Array.isArray(value) ? [] : {};
    const names = Array.isArray(value) ? value.keys() : listChildren(inner).keys();
    for (const name of names) {
      const child = childOf(inner, name, value) ?? z.never();
      const given = partOf(value, name);
      const at = [...path, name];
      const get = () => (given === undefined && own.length > 0 ? reject(path) : read(child, given, at));
      Object.defineProperty(result, name, { get, enumerable: true });
    }
    return result;
  };
  // Reading `patches` or `aws` throws, because only a deployment needs these two properties.
  const unread = { get: () => reject([]) };
  const environment = { value: source.environment, enumerable: true };
  return Object.defineProperties(read(configSchema, input, []) as StackConfig, {
    environment,
    patches: unread,
    aws: unread,
  });
}
