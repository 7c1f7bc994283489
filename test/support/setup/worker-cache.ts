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
export async function cachePerJestWorker<Value>(name: string, create: () => Promise<Value>): Promise<Value> {
  const text = keptTexts.get(name) ?? JSON.stringify(await create());
  keptTexts.set(name, text);
  return JSON.parse(text) as Value;
}
