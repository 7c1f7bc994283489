/**
 * Detects map keys that every JavaScript object already has, such as `__proto__` and `toString`. A map would lose an
 * entry with such a name, or could not be converted to text.
 */
import { z } from "zod";
import type { Fault } from "../schema/key";
import { isObject, placeAt, unwrapped } from "./schema-walk";

const OBJECT_NAMES: readonly string[] = Object.getOwnPropertyNames(Object.prototype);

/** The message and the fix for a map key that is reserved in JavaScript. */
export const OBJECT_NAME_FAULT: Fault = {
  wrong: "has a name that is reserved in JavaScript",
  fix: "use another name",
};

/** Returns a fault if the name is a property of `Object.prototype`, and otherwise undefined. */
export function objectNameFault(name: string): Fault | undefined {
  return OBJECT_NAMES.includes(name) ? OBJECT_NAME_FAULT : undefined;
}

/**
 * Returns the paths of `__proto__` keys in maps whose keys the user chooses. zod drops such an entry before a
 * constraint can check it.
 */
export function droppedPaths(
  schema: z.ZodType,
  input: unknown,
  path: readonly PropertyKey[] = [],
): readonly (readonly PropertyKey[])[] {
  const searchChild = (part: PropertyKey): readonly (readonly PropertyKey[])[] => {
    const { schema: child, value } = placeAt(schema, input, [part]);
    if (part === "__proto__" && unwrapped(schema) instanceof z.ZodRecord) return [[...path, part]];
    return child === undefined ? [] : droppedPaths(child, value, [...path, part]);
  };
  if (Array.isArray(input)) return input.flatMap((_, index) => searchChild(index));
  if (!isObject(input)) return [];
  return Object.keys(input).flatMap(searchChild);
}
