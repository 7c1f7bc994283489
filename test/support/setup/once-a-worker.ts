/**
 * Caches values that are slow to create and never change, for all test files that a Jest worker runs. A variable can't
 * do that, because each test file loads its own modules.
 */

/**
 * The cache, which test/support/secret-scan/environment.ts provides because that module stays loaded. It is only in
 * memory, because it contains keys.
 */
declare const keptTexts: Map<string, string>;

/**
 * Returns a copy of the value that is cached under `name`, and creates it on the first call. The value must be plain
 * data.
 */
export async function onceAWorker<Made>(name: string, make: () => Promise<Made>): Promise<Made> {
  const text = keptTexts.get(name) ?? JSON.stringify(await make());
  keptTexts.set(name, text);
  return JSON.parse(text) as Made;
}
