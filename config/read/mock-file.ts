/**
 * Reads `mocks.<environment>.yaml`, which has the values that offline commands use for stack references, `.get()` calls
 * and provider functions.
 */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { z } from "zod";
import { ConfigError } from "../error";
import { readFileText } from "./file-text";
import { formatNestedConfigKeyPath } from "./redacted-text";
import { readStackYaml } from "./stack-yaml";

const mockValuesSchema = z.record(z.string(), z.json(), "must be a map");
const mockSchema = z.strictObject(
  { read: z.string("must be a name"), args: mockValuesSchema.optional(), outputs: mockValuesSchema },
  "must be a map with only read, args and outputs",
);

/**
 * One entry of a mock file: the outputs that an offline command returns for a stack reference, a `.get()` call or a
 * provider function.
 */
export type OfflineMock = z.infer<typeof mockSchema>;

export function getMockFileName(environment: string): string {
  return `mocks.${environment}.yaml`;
}

/**
 * Returns the label for a lookup that an offline command answered from the mock file, such as a stack reference or a
 * `.get()` call. The label is the lookup's name followed by "(mocked)".
 *
 * The wording must not change, because gate reports from earlier releases contain this label, and the `gate` command
 * searches for it when it compares with such a report.
 */
export function labelLookupAsMocked(read: string): string {
  return `${read} (mocked)`;
}

/**
 * Returns the mocks of an environment, or an empty list if it has no mock file. Throws a `ConfigError` if the file is
 * invalid. Schema errors quote no value, because another stack's outputs may contain secrets.
 */
export function readMockFile(directory: string, environment: string): readonly OfflineMock[] {
  const name = getMockFileName(environment);
  if (!existsSync(join(directory, name))) return [];
  const read = readFileText(name, "mock file", directory);
  if ("fault" in read) throw new ConfigError(name, [{ path: name, message: read.fault.wrong, fix: read.fault.fix }]);
  const { value, problems } = readStackYaml(name, read.text, (path) => formatNestedConfigKeyPath(name, path));
  const { data, error } = z.array(mockSchema, "must be a list").safeParse(value ?? []);
  if (data !== undefined && problems.length === 0) return data;
  const fix = "write each mock as - { read: NAME, outputs: { KEY: VALUE } }";
  const issues =
    error?.issues.map(({ path, message }) => ({ path: formatNestedConfigKeyPath(name, path), message, fix })) ?? [];
  throw new ConfigError(name, [...problems, ...issues]);
}
