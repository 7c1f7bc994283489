/** What takes long to make and is never changed, made once for all files of tests that a worker runs: each file has modules of its own. */

/** From test/support/secret-scan/environment.ts, which stays loaded. In memory only: there are keys in it. */
declare const keptTexts: Map<string, string>;

/** `make` gives plain data. Each call returns a copy. */
export async function onceAWorker<Made>(name: string, make: () => Promise<Made>): Promise<Made> {
  const text = keptTexts.get(name) ?? JSON.stringify(await make());
  keptTexts.set(name, text);
  return JSON.parse(text) as Made;
}
