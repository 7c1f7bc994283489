/**
 * Lets Node load TypeScript in commands, tests and rehearsals: this repository's, and the program of a team that has installed the package. Types are taken off, never
 * checked (`npm run check` does that), and what was translated once is kept. `pulumi up` has a compiler of its own.
 */
const { createHash } = require("node:crypto");
const { mkdirSync, readFileSync, renameSync, writeFileSync } = require("node:fs");
const Module = require("node:module");
const { dirname, join, sep } = require("node:path");

/** Beside the packages that are installed. */
const CACHES = join(dirname(require.resolve("esbuild/package.json")), "..", ".cache");
const CACHE = join(CACHES, "palisade-typescript");
/** Part of each name in the cache: other options give other JavaScript. */
const OPTIONS = {
  loader: "ts",
  format: "cjs",
  platform: "node",
  target: "node20",
};
/** Palisade's folders, in a checkout. */
const OWN = "cli components config dev model operations pki policy program".split(" ");
const OWN_FOLDERS = OWN.map((name) => join(__dirname, "..", name, sep));
const isDebugging = process.env.PALISADE_DEBUG !== undefined;

// Node parses the map of each file that it loads, which would take a fifth of the gate's time. Only the lines of
// the team's program are needed. Node has the option from 22.14 on.
if (process.sourceMapsEnabled && !isDebugging) Module.setSourceMapsSupport?.(true, { nodeModules: false });

function selectOptions(file) {
  const isNeeded = isDebugging || !OWN_FOLDERS.some((folder) => file.startsWith(folder));
  return { ...OPTIONS, sourcemap: process.sourceMapsEnabled && isNeeded ? "inline" : false };
}

const VERSION = require("esbuild/package.json").version;

// Code that was compiled once is read again: from Node 22 on.
Module.enableCompileCache?.(join(CACHES, "palisade-compile"));

Module._extensions[".ts"] = (module, file) => {
  const source = readFileSync(file, "utf8");
  const options = selectOptions(file);
  const key = createHash("sha256")
    // A map names the file: another checkout with the same modules has others.
    .update(JSON.stringify([VERSION, options, source, options.sourcemap ? file : ""]))
    .digest("hex");
  module._compile(kept(join(CACHE, `${key}.js`)) ?? translated(source, file, `${key}.js`), file);
};

/** A file that was cut short or changed is none: an empty program would tell the engine that everything may go. */
function kept(file) {
  try {
    const text = readFileSync(file, "utf8");
    const code = text.slice(text.indexOf("\n") + 1);
    return text.startsWith(`${seal(code)}\n`) ? code : undefined;
  } catch {
    return undefined;
  }
}

function seal(code) {
  return `//${createHash("sha256").update(code).digest("hex")}`;
}

function translated(source, file, name) {
  // Loaded where it is needed: most runs translate nothing.
  const { code } = require("esbuild").transformSync(source, { ...selectOptions(file), sourcefile: file });
  try {
    mkdirSync(CACHE, { recursive: true });
    const beside = join(CACHE, `${name}.${process.pid}`);
    writeFileSync(beside, `${seal(code)}\n${code}`);
    renameSync(beside, join(CACHE, name));
  } catch {
    // A folder that cannot be written, or a full disk: the next run translates again.
  }
  return code;
}
