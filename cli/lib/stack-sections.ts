/**
 * Reads values from a stack file without validating it. This is for commands that fill in the missing settings of a
 * stack file, and that must therefore work while the file is still invalid.
 */

import { parseConfigValue } from "../../config/read/json-text";
import { CONFIG_NAMESPACE } from "../../config/read/namespace";
import { isObject } from "../../config/read/schema-walk";
import type { StackFile } from "../../config/read/stack-file";
import { parseCidr } from "../../config/schema/cidr";

/**
 * Returns one section of a stack file as written, without defaults. The result is empty if the section is missing or
 * isn't a map.
 */
export function readRawStackFileSection({ values }: StackFile, name: string): Readonly<Record<string, unknown>> {
  const read = parseConfigValue(values[`${CONFIG_NAMESPACE}:${name}`] ?? "{}");
  return "value" in read && isObject(read.value) ? read.value : {};
}

/**
 * Returns the CIDR blocks that the stack file lists under the keys `cidrs`, `adminCidrs` and `endpointCidrs`, which
 * name networks outside the VPC.
 */
export function listCidrsInStackFile({ values }: StackFile): readonly string[] {
  const lists = Object.values(values).flatMap((text) => text.match(/[cC]idrs":\[[^\]]*/g) ?? []);
  return lists.flatMap((list) => list.split('"')).filter((text) => parseCidr(text) !== undefined);
}
