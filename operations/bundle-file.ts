/**
 * The bundle as a file. An installed package brings it. A checkout builds it once for the same sources, which takes longer than the rest of a preview.
 */
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";

const ROOT = dirname(__dirname);
/** Of an installed package: dev/package.mjs makes it. */
const PREBUILT = join(__dirname, "functions.bundle.js");
const CACHE = join(ROOT, "node_modules", ".cache", "palisade-functions");
/** Everything that a bundle can be made of: our sources, and the installed packages. */
const SOURCES = ["operations", "model", "pki"] as const;
const SPELLING = join("policy", "spelling.ts");
/** Where npm records what it has installed. */
const INSTALLED = join("node_modules", ".package-lock.json");

/** Returns the path from the project's folder, so that the state is the same whoever deploys. */
export function functionsBundleFile(): string {
  return relative(process.cwd(), existsSync(PREBUILT) ? PREBUILT : madeBundle());
}

/** Its name is the digest of the code, so that it changes when the code does and not before. */
function madeBundle(): string {
  const made = join(CACHE, `${digest(sources())}.txt`);
  const known = existsSync(made) ? join(CACHE, readFileSync(made, "utf8")) : undefined;
  if (known !== undefined && existsSync(known)) return known;
  // Loaded only when needed: most runs build nothing.
  const { functionsBundle } = require("./bundle") as typeof import("./bundle");
  const code = functionsBundle();
  const name = `reconcile-${digest([code])}.js`;
  mkdirSync(CACHE, { recursive: true });
  write(join(CACHE, name), code);
  write(made, name);
  return join(CACHE, name);
}

function sources(): readonly string[] {
  const files = SOURCES.flatMap((folder) =>
    readdirSync(join(ROOT, folder), { recursive: true, encoding: "utf8" })
      .filter((name) => name.endsWith(".ts"))
      .sort()
      .map((name) => join(folder, name)),
  );
  return [...files, SPELLING, ...(existsSync(join(ROOT, INSTALLED)) ? [INSTALLED] : [])].flatMap((file) => [
    file,
    readFileSync(join(ROOT, file), "utf8"),
  ]);
}

function digest(texts: readonly string[]): string {
  const hash = createHash("sha256");
  for (const text of texts) hash.update(`${text.length}\n${text}`);
  return hash.digest("hex").slice(0, 32);
}

/** Another run may write the same file at the same time. The rename makes sure that nobody reads half of it. */
function write(file: string, text: string): void {
  const beside = `${file}.${process.pid}`;
  writeFileSync(beside, text);
  renameSync(beside, file);
}
