import { configSchema, SECRET_KEYS } from "../../../config/schema/schema";
import { keyRows } from "../../../dev/config-docs";

const KEYS: readonly string[] = [...keyRows(configSchema).map(({ path }) => path), ...SECRET_KEYS];

/** Returns whether a text names at least one key of the stack file, and nothing that only looks like a key. */
export function namesKeys(advice: string): boolean {
  const keys = advice.match(/(?<= )(?:palisade:\w+|\w+(?:\.\w+)+)/g) ?? [];
  return keys.length > 0 && keys.every((key) => KEYS.includes(key.replace("palisade:", "")));
}
