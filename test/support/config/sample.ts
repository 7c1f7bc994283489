/** A small valid configuration that tests edit, and functions that return the validation messages of the result. */

import { ConfigError, formatProblem } from "../../../config/error";
import { checkConfig } from "../../../config/read/check";
import { type ConfigInput, toFlatConfigMap } from "./arbitrary";

export function createSampleConfig(): ConfigInput {
  return {
    account: { id: "111122223333", region: "eu-central-1", zones: ["eu-central-1a", "eu-central-1b", "eu-central-1c"] },
    requirements: { version: "0.10.0" },
    network: { vpcCidr: "10.20.0.0/16" },
    access: { bastion: { image: { id: "ami-0f1e2d3c4b5a69788" } } },
    talos: { version: "v1.14.1", image: { id: "ami-0f1e2d3c4b5a69788" }, schematic: "0123456789abcdef".repeat(4) },
    kubernetes: { version: "1.36.2" },
    controlPlane: { instanceType: "m7i.large" },
    workers: [{ name: "general", instanceType: "m7i.xlarge", size: 3, min: 3, max: 6 }],
    logs: { alarmEmails: ["alarms@example.com"] },
  };
}

/** An edit that sets the value at a path such as "workers.0.size". The value undefined removes the key. */
export type ConfigEdit = readonly [path: string, value: unknown];

export function createEditedSample(edits: readonly ConfigEdit[]): Record<string, unknown> {
  const root: Record<string, unknown> = { ...createSampleConfig() };
  for (const [path, value] of edits) {
    const parts = path.split(".");
    const last = parts.pop() ?? "";
    let here: Record<string, unknown> = root;
    for (const part of parts) {
      here[part] ??= {};
      here = here[part] as Record<string, unknown>;
    }
    if (value === undefined) delete here[last];
    else here[last] = value;
  }
  return root;
}

/** Validates a flat configuration map, and returns the messages of its problems in the order they are reported. */
export function listValidationMessages(
  values: Record<string, string>,
  secretKeys: readonly string[] = [],
  environment = "staging",
): readonly string[] {
  try {
    checkConfig({ environment, values, isSecret: (key) => secretKeys.includes(key) });
    return [];
  } catch (error) {
    if (error instanceof ConfigError) return error.problems.map(formatProblem);
    throw error;
  }
}

export function listMessagesAfterEdits(...edits: readonly ConfigEdit[]): readonly string[] {
  return listValidationMessages(toFlatConfigMap(createEditedSample(edits)));
}
