/**
 * Spells commands and paths of the manual so that they work where the user is: in a checkout, or in a project that has
 * installed the package. Every folder may import this file. It is here because the pack is compiled on its own.
 */

/** dev/package.mjs defines this for the package and for its Lambda bundle. A checkout has no such variable. */
declare const PALISADE_IS_PACKAGE: true | undefined;
const IS_PACKAGE: boolean = typeof PALISADE_IS_PACKAGE !== "undefined";

/** `spellCommand("up", "prod")` is `npx palisade up prod` or `npm run up -- prod`. A part may have several words. */
export function spellCommand(...parts: readonly string[]): string {
  const [name, ...args] = parts.join(" ").split(" ");
  // Only the package has init.
  if (IS_PACKAGE || name === "init") return ["npx palisade", name, ...args].join(" ");
  return ["npm run", name, ...(args.length === 0 ? [] : ["--", ...args])].join(" ");
}

/** For a command whose output goes to a pipe or a file, where npm would put its banner first. */
export function spellPipedCommand(...parts: readonly string[]): string {
  return spellCommand(...parts).replace(/^npm run/, "$& --silent");
}

/** `page`: a path from Palisade's root. Returns the path from the project's folder. */
export function spellDocs(page: string): string {
  return IS_PACKAGE ? `node_modules/palisade/${page}` : page;
}
