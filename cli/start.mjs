#!/usr/bin/env node
/**
 * Starts every command: of the installed package (`npx palisade preview`) and of a checkout (`npm run preview`). Plain JavaScript without dependencies: `node` may
 * be too old for the rest, and on a fresh clone nothing is installed.
 */
import { spawn } from "node:child_process";
import { existsSync } from "node:fs";
import { constants } from "node:os";
import { dirname, join, sep } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { fail, nodeBinary, TOOL_ERROR } from "./node-binary.mjs";

/** The checkout, or what was compiled of it. */
const CODE = dirname(dirname(fileURLToPath(import.meta.url)));
/** Only a checkout has it: it installs what is missing, and has commands of its own. */
const CHECKOUT = join(CODE, "dev", "checkout.mjs");
/**
 * Nearly everything that a recording makes stays alive until its end: a small young generation would be copied, and a small old one searched, again
 * and again for nothing. MiB; neither is taken before it is needed.
 */
const NODE_OPTIONS = ["--min-semi-space-size=64", "--max-semi-space-size=64", "--initial-old-space-size=3000"];
/** Commands that tell the line of the program that made a resource: the JavaScript that runs has other lines. */
const TELLS_LINES = ["gate"];

// A mask that takes the owner's own rights would leave files and folders that not even they can read.
process.umask(process.umask(0o077) & 0o077);

process.on("uncaughtException", (error) => fail(`palisade: cannot start (${error.message})`));

const [command = "--help", ...args] = process.argv.slice(2);
/** Then no program is recorded. */
const readsState = args.some((arg) => /^--state(?:=|$)/.test(arg));
const needsSourceMaps = (TELLS_LINES.includes(command) && !readsState) || process.env.PALISADE_DEBUG !== undefined;

const checkout = existsSync(CHECKOUT) ? await import(pathToFileURL(CHECKOUT).href) : undefined;
checkout?.installOnce(command);
const project = checkout === undefined ? projectFolder(process.cwd()) : CODE;
// The first release kept a Node in node_modules, and the install has just removed it with the rest: the one on PATH starts again.
if (!existsSync(process.execPath)) {
  process.exit(await run("node", [fileURLToPath(import.meta.url), command, ...args]));
}
const node = nodeBinary();
for (const nodeArgs of checkout?.suite(command, args) ?? [main()]) {
  const code = await run(node, nodeArgs);
  if (code !== 0) process.exit(code);
}

/** The nearest folder with a Pulumi.yaml, from where the command was given upwards; that place itself where there is none, as for `init`. */
function projectFolder(from) {
  for (let folder = from; ; folder = dirname(folder)) {
    if (existsSync(join(folder, "Pulumi.yaml"))) return folder;
    if (folder === dirname(folder)) return from;
  }
}

function main() {
  const required = [
    ["cli", "guard.cjs"],
    ["cli", "loader.cjs"],
  ];
  return [
    ...NODE_OPTIONS,
    // One background thread for each further core. With the default of four, V8's compilers displace the command on two.
    "--v8-pool-size=0",
    // Touching the larger young generation would cost more than it saves.
    ...(readsState ? ["--min-semi-space-size=16"] : []),
    // The compile cache lacks functions that V8 compiles at their first call, and the gate calls most of what it loads.
    ...(needsSourceMaps ? ["--enable-source-maps", "--no-lazy"] : []),
    ...required.flatMap((path) => ["--require", join(CODE, ...path)]),
    checkout === undefined ? join(CODE, "cli", "main.js") : join(CODE, "dev", "main.ts"),
    command,
    ...args,
  ];
}

/** Where the person was, which relative paths are meant from: npm runs scripts in the project's folder and tells it; a variable of another npm run may be inherited. */
function callersDirectory() {
  const byNpm = process.env.npm_package_json === join(project, "package.json") && process.cwd() === project;
  return (byNpm ? process.env.INIT_CWD : undefined) ?? process.cwd();
}

/** The folder of installed packages that this file is in, or that stands beside it. */
function modulesFolder() {
  const [before, ...behind] = CODE.split(`${sep}node_modules${sep}`);
  return join(behind.length === 0 ? CODE : before, "node_modules");
}

/** The exit code. This process only waits and passes signals on. A terminal's Ctrl-C reaches the child twice, which ends once. */
function run(program, programArgs) {
  const child = spawn(program, programArgs, {
    cwd: project,
    stdio: "inherit",
    env: {
      ...process.env,
      INIT_CWD: callersDirectory(),
      PALISADE_CALLER: String(process.ppid),
      // Node keeps one entry for each file, and a file with its source map has another text.
      NODE_COMPILE_CACHE: join(modulesFolder(), ".cache", `palisade-compile${needsSourceMaps ? "-maps" : ""}`),
    },
  });
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) process.on(signal, () => child.kill(signal));
  child.on("error", (error) => fail(`${program} could not be started: ${error.message}`));
  return new Promise((resolve) => {
    child.on("exit", (code, signal) =>
      resolve(signal === null ? (code ?? TOOL_ERROR) : 128 + constants.signals[signal]),
    );
  });
}
