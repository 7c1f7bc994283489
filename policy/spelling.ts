/**
 * Formats commands and documentation paths for messages, so that they work both in a checkout of Palisade and in a
 * project that has installed the npm package. Code in any folder may import this file. It is in `policy/`, because the
 * policy pack is compiled on its own.
 */

/**
 * A build-time constant that dev/package.mjs defines for the npm package and its Lambda bundle. It doesn't exist in a
 * checkout.
 */
declare const PALISADE_IS_PACKAGE: true | undefined;
const IS_PACKAGE: boolean = typeof PALISADE_IS_PACKAGE !== "undefined";

/**
 * Returns a Palisade command as the user has to type it. For example, `formatCliCommand("up", "prod")` gives `npx
 * palisade up prod` with the installed npm package, and `npm run up -- prod` in a checkout of Palisade. Each argument
 * may contain several words.
 */
export function formatCliCommand(...parts: readonly string[]): string {
  return formatCommandWith("npm run", parts);
}

/** Formats a command for a project that has installed the package, such as one that `init` creates. */
export function formatInstalledCliCommand(...parts: readonly string[]): string {
  return ["npx palisade", ...parts].join(" ");
}

/**
 * Formats a Palisade command for a message. It starts with `npx palisade` for the installed npm package, and with
 * `npmRun`, such as "npm run", in a checkout of Palisade.
 */
function formatCommandWith(npmRun: string, parts: readonly string[]): string {
  const [name, ...args] = parts.join(" ").split(" ");
  // `init` is always written with npx, because only the installed npm package, unlike a checkout of Palisade, has that
  // command.
  if (IS_PACKAGE || name === "init") return formatInstalledCliCommand(...parts);
  return [npmRun, name, ...(args.length === 0 ? [] : ["--", ...args])].join(" ");
}

/**
 * Formats a command whose output goes to a pipe or a file. It adds `--silent` to `npm run`, because npm would otherwise
 * print its banner first.
 */
export function formatPipedCliCommand(...parts: readonly string[]): string {
  return formatCommandWith("npm run --silent", parts);
}

/**
 * The words with which a warning or an unmet need says that `up` will or may fail. The gate looks for them, because
 * reports and the policy SDK carry nothing but a text.
 */
export const UP_FAILURE_WORDS = { certain: "up would fail", possible: "up may fail" } as const;

export function warnsThatUpFails(text: string): boolean {
  return Object.values(UP_FAILURE_WORDS).some((words) => text.includes(words));
}

/**
 * Returns the path of a documentation page relative to the user's project folder. `page` is its path in Palisade's
 * repository.
 */
export function formatDocsPath(page: string): string {
  return IS_PACKAGE ? `node_modules/palisade/${page}` : page;
}
