#!/usr/bin/env node
/**
 * Starts every command, both in the installed package and in a checkout.
 * This file is plain JavaScript without dependencies, because `node` may be too old for the rest of the code, and
 * because nothing is installed in a fresh clone.
 */
import { spawn } from "node:child_process";
import { existsSync } from "node:fs";
import { constants } from "node:os";
import { dirname, join, sep } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { fail, nodeBinary, TOOL_ERROR } from "./node-binary.mjs";

/** The root folder of Palisade's code: the checkout, or the compiled files of the installed package. */
const CODE = dirname(dirname(fileURLToPath(import.meta.url)));
/**
 * The path of a script that exists only in a checkout. It installs missing dependencies, and adds the test suites as
 * commands.
 */
const CHECKOUT = join(CODE, "dev", "checkout.mjs");
/**
 * V8's heap sizes, in MiB. Nearly everything that an offline preview allocates stays alive until its end, so the
 * garbage collector would copy a small young generation, and scan a small old one, many times for nothing. The memory
 * isn't taken before it is needed.
 */
const NODE_OPTIONS = ["--min-semi-space-size=64", "--max-semi-space-size=64", "--initial-old-space-size=3000"];
/**
 * How often V8 runs a function before it optimizes it: about ten times the defaults. The gate ends before most of the
 * optimized code pays off, and with `--against` no core is free for the compilers. Node doesn't start with an option
 * that V8 has renamed, so newer versions of Node get these only after they have been tried.
 */
const LATE_OPTIMIZATION =
  Number.parseInt(process.versions.node, 10) <= 24
    ? ["--invocation-count-for-maglev=3000", "--invocation-count-for-turbofan=30000"]
    : [];
/**
 * The commands that report the line of the program that created a resource. They need source maps, because the
 * transpiled JavaScript has other line numbers.
 */
const TELLS_LINES = ["gate"];

// The owner's bits are cleared from the umask, because they would produce files and folders that not even the owner can
// read.
process.umask(process.umask(0o077) & 0o077);

process.on("uncaughtException", (error) => fail(`palisade: cannot start (${error.message})`));

// Windows lacks the process groups, file modes and sh that tunnels, private files and `shell` rely on.
if (process.platform === "win32") {
  process.stderr.write("Warning: Windows is not supported, and commands may hang; run Palisade in WSL.\n");
}

const [command = "--help", ...args] = process.argv.slice(2);
/** Whether the command reads an exported state (`--state`), in which case it doesn't run the Pulumi program. */
const readsState = args.some((arg) => /^--state(?:=|$)/.test(arg));
const needsSourceMaps = (TELLS_LINES.includes(command) && !readsState) || process.env.PALISADE_DEBUG !== undefined;

const checkout = existsSync(CHECKOUT) ? await import(pathToFileURL(CHECKOUT).href) : undefined;
checkout?.installOnce(command);
const project = checkout === undefined ? projectFolder(process.cwd()) : CODE;
const node = nodeBinary();
for (const nodeArgs of checkout?.suite(command, args) ?? [main()]) {
  const code = await run(node, nodeArgs);
  if (code !== 0) process.exit(code);
}

/**
 * Returns the nearest folder with a Pulumi.yaml, searching upwards from `from`. Returns `from` itself if there is none,
 * as for `init`.
 */
function projectFolder(from) {
  for (let folder = from; ; folder = dirname(folder)) {
    if (existsSync(join(folder, "Pulumi.yaml"))) return folder;
    if (folder === dirname(folder)) return from;
  }
}

/** Returns the arguments with which Node runs the command. */
function main() {
  const required = [
    ["cli", "guard.cjs"],
    ["cli", "loader.cjs"],
  ];
  return [
    ...NODE_OPTIONS,
    // This makes V8 use one background thread for each additional core. With the default of four threads, V8's
    // compilers take CPU time from the command on a machine with two cores.
    "--v8-pool-size=0",
    // A command that reads a state starts with a smaller young generation, because touching the larger one's memory
    // would cost more than it saves.
    ...(readsState ? ["--min-semi-space-size=16"] : []),
    // `--no-lazy` is set because the compile cache lacks the functions that V8 compiles at their first call, and the
    // gate calls most of what it loads.
    ...(needsSourceMaps ? ["--enable-source-maps", "--no-lazy", ...LATE_OPTIMIZATION] : []),
    ...required.flatMap((path) => ["--require", join(CODE, ...path)]),
    checkout === undefined ? join(CODE, "cli", "main.js") : join(CODE, "dev", "main.ts"),
    command,
    ...args,
  ];
}

/**
 * Returns the folder in which the user typed the command, from which relative paths are resolved. npm runs scripts in
 * the project's folder and passes the user's folder as INIT_CWD. That variable is only trusted if npm ran this
 * project's script, because it may be inherited from another npm run.
 */
function callersDirectory() {
  const byNpm = process.env.npm_package_json === join(project, "package.json") && process.cwd() === project;
  return (byNpm ? process.env.INIT_CWD : undefined) ?? process.cwd();
}

/** Returns the node_modules folder that contains Palisade's code, or the one at the root of a checkout. */
function modulesFolder() {
  const [before, ...behind] = CODE.split(`${sep}node_modules${sep}`);
  return join(behind.length === 0 ? CODE : before, "node_modules");
}

/**
 * Runs a program as a child process, forwards signals to it, and resolves to its exit code. A terminal's Ctrl-C
 * therefore reaches the child twice, but the child exits only once.
 */
function run(program, programArgs) {
  const child = spawn(program, programArgs, {
    cwd: project,
    stdio: "inherit",
    env: {
      ...process.env,
      INIT_CWD: callersDirectory(),
      PALISADE_CALLER: String(process.ppid),
      // Runs with source maps get their own compile cache, because Node keeps one entry for each file, and a file's
      // text differs when it includes its source map.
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
