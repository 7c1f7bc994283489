import { SECRET_CONFIG_KEYS, stackConfigSchema } from "../../../config/schema/schema";
import { listDocumentedKeys } from "../../../dev/config-docs";

const KEYS: readonly string[] = [
  ...listDocumentedKeys(stackConfigSchema).map(({ path }) => path),
  ...SECRET_CONFIG_KEYS,
];

/** Returns whether a text names at least one key of the stack file, and nothing that only looks like a key. */
export function namesOnlyStackFileKeys(advice: string): boolean {
  const keys = advice.match(/(?<= )(?:palisade:\w+|\w+(?:\.\w+)+)/g) ?? [];
  return keys.length > 0 && keys.every((key) => KEYS.includes(key.replace("palisade:", "")));
}
