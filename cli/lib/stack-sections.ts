/** Reads a stack file that isn't valid yet, for the commands that complete it. */

import { readText } from "../../config/read/json-text";
import { NAMESPACE } from "../../config/read/namespace";
import { isObject } from "../../config/read/schema-walk";
import type { StackFile } from "../../config/read/stack-file";
import { parseCidr } from "../../config/schema/cidr";

/** Without defaults. Empty if the section is missing or no map. */
export function readSection({ values }: StackFile, name: string): Readonly<Record<string, unknown>> {
  const read = readText(values[`${NAMESPACE}:${name}`] ?? "{}");
  return "value" in read && isObject(read.value) ? read.value : {};
}

/** The networks outside the VPC that the stack file names under the keys `cidrs`, `adminCidrs` and `endpointCidrs`. */
export function listNamedRanges({ values }: StackFile): readonly string[] {
  const lists = Object.values(values).flatMap((text) => text.match(/[cC]idrs":\[[^\]]*/g) ?? []);
  return lists.flatMap((list) => list.split('"')).filter((text) => parseCidr(text) !== undefined);
}
