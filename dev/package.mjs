/**
 * Creates dist/ for the npm package: compiled JavaScript, type declarations for what programs import, and the few files that are read at run time. npm runs this
 * script (`prepare`) before it packs a checkout or a clone from git. npm also runs it when it installs in a checkout, which doesn't need dist/.
 */
import { cpSync, mkdirSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";

const ROOT = dirname(dirname(fileURLToPath(import.meta.url)));
const DIST = join(ROOT, "dist");
const require = createRequire(import.meta.url);

/** The folders with everything that users run. */
const FOLDERS = ["pki", "config", "model", "components", "operations", "program", "policy", "cli"];
/** These create files that the package already has. */
const LEFT_OUT = ["operations/bundle.ts", "policy/index.ts"];
/** The files that package.json exports. */
const ENTRY_POINTS = ["program/deploy.ts", "program/components.ts", "policy/start.ts"];
/** Files that are used without compiling them. */
const COPIED = [
  "cli/guard.cjs",
  "cli/commands/gate/replacing-inputs.txt",
  "cli/commands/init/workflows",
  "cli/node-binary.mjs",
  "cli/commands/report/page.css",
  "cli/start.mjs",
  "cli/loader.cjs",
  "policy/suppressions.yaml",
];
/** Tells policy/spelling.ts that it runs in a team's project. */
const DEFINED = { PALISADE_IS_PACKAGE: "true" };

// npm sets npm_package_resolved when it makes a package. An install runs this script too, but doesn't need dist/.
if (process.env.npm_lifecycle_event !== "prepare" || process.env.npm_package_resolved !== undefined) makePackage();

function makePackage() {
  rmSync(DIST, { recursive: true, force: true });
  const sources = FOLDERS.flatMap(sourcesIn).filter((file) => !LEFT_OUT.includes(file));
  const { outputFiles } = require("esbuild").buildSync({
    absWorkingDir: ROOT,
    entryPoints: sources,
    outbase: ".",
    outdir: "dist",
    platform: "node",
    format: "cjs",
    target: "node22",
    define: DEFINED,
    write: false,
  });
  for (const { path, text } of outputFiles) write(path, text);
  writeDeclarations();
  for (const path of COPIED) cpSync(join(ROOT, path), join(DIST, path), { recursive: true });
  require("../cli/loader.cjs");
  const bundle = require("../operations/bundle.ts").functionsBundle(DEFINED);
  write(join(DIST, "operations", "functions.bundle.js"), bundle);
  const schema = require("./stack-schema.ts").generateStackSchema();
  write(join(DIST, "stack.schema.json"), JSON.stringify(schema, null, 2));
}

function sourcesIn(folder) {
  return readdirSync(join(ROOT, folder), { recursive: true })
    .filter((name) => name.endsWith(".ts") && !name.startsWith("dist"))
    .map((name) => `${folder}/${name.replaceAll("\\", "/")}`);
}

function write(file, text) {
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, text);
}

/** For the entry points and what they import. Checking the types too would slow down each install from git. */
function writeDeclarations() {
  const ts = require("typescript");
  const { options } = ts.convertCompilerOptionsFromJson(require("../tsconfig.json").compilerOptions, ROOT);
  const program = ts.createProgram(
    ENTRY_POINTS.map((file) => join(ROOT, file)),
    {
      ...options,
      types: ["node"],
      noEmit: false,
      noCheck: true,
      declaration: true,
      emitDeclarationOnly: true,
      outDir: DIST,
    },
  );
  const [problem] = program.emit().diagnostics;
  if (problem === undefined) return;
  throw new Error(`${problem.file?.fileName}: ${ts.flattenDiagnosticMessageText(problem.messageText, " ")}`);
}
