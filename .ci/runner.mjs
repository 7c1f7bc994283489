/**
 * Runs the parts of .ci/run or .ci/long, and records their results. This file is plain JavaScript without dependencies,
 * because nothing is installed in a fresh clone.
 */
import { spawn } from "node:child_process";
import { randomInt } from "node:crypto";
import { once } from "node:events";
import { constants } from "node:os";
import { setTimeout } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { PARTS } from "./parts.mjs";
import { describeCommit, digestTree, RECORD_FILE, readResults, recordResult } from "./record.mjs";

const [script, ...args] = process.argv.slice(2);
const SELF = `.ci/${script}`;
const parts = PARTS[script];
const OPTIONS = ["--resume", "--status", "--list", "--help"];
const STOP_SIGNALS = ["SIGINT", "SIGTERM"];

const HELP = `Usage: ${SELF} [--resume | --status | --list] [PART...]

Runs the parts, by default all, and continues after a failure. Each result is
added to ${RECORD_FILE}.

  --resume  skip the commands that have passed with the same files
  --status  print each part's latest result, and run nothing
  --list    print the parts as JSON, for a workflow's matrix

Parts:
${Object.keys(parts)
  .join(", ")
  .replace(/(.{1,76})(?: |$)/g, "  $1\n")}
Exit codes: 0 if nothing failed, 1 if a command failed, 2 if nothing could run.`;

function refuse(problems) {
  for (const problem of problems) console.error(`${SELF}: ${problem}`);
  console.error(`${SELF} --help lists the parts and options.`);
  process.exit(2);
}

/** Runs a shell command, and returns whether it passed. After a signal, waits for its end and exits. */
async function runCommand(command) {
  // Without --norc, bash reads the user's settings if its input is a socket.
  const child = spawn("bash", ["--norc", "-c", command], { stdio: "inherit" });
  let received;
  const forward = (signal) => {
    received = signal;
    // A terminal sends Ctrl-C to the command too, and a second one could cut its cleanup short.
    if (signal !== "SIGINT") child.kill(signal);
  };
  for (const signal of STOP_SIGNALS) process.on(signal, forward);
  const [code, endedBy] = await once(child, "exit");
  // Node may report the command's end before a signal that both processes got. So it waits, and the end counts too.
  await setTimeout(50);
  for (const signal of STOP_SIGNALS) process.off(signal, forward);
  const stop = STOP_SIGNALS.find((one) => [received, endedBy].includes(one) || code === 128 + constants.signals[one]);
  if (stop === undefined) return code === 0;
  console.error(`\n${SELF}: interrupted. Add --resume to continue.`);
  return process.exit(128 + constants.signals[stop]);
}

/** Returns the latest result of each of a part's commands, or undefined for a command without one. */
function findLatestResults(part, results) {
  return parts[part].commands.map((command) => results.findLast((one) => one.part === part && one.command === command));
}

/** Runs a part's commands, and returns those that failed. */
async function runPart(part, isResumed) {
  const { prepare = [], commands } = parts[part];
  const tree = digestTree();
  const commit = describeCommit();
  const earlier = isResumed ? readResults().filter((result) => result.tree === tree) : [];
  const latest = findLatestResults(part, earlier);
  const remaining = commands.filter((_, index) => latest[index]?.passed !== true);
  const skipped = commands.length - remaining.length;
  console.log(`\n== ${part}${skipped === 0 ? "" : `: skipping ${skipped} of ${commands.length}, which passed before`}`);

  const failed = [];
  let start = performance.now();
  let isPrepared = true;
  for (const command of remaining.length === 0 ? [] : prepare) isPrepared &&= await runCommand(command);
  for (const command of remaining) {
    console.log(`$ ${command}`);
    const passed = isPrepared && (await runCommand(command));
    recordResult({
      part,
      command,
      passed,
      commit,
      // A result is valid for no tree if a file has changed during the run.
      tree: digestTree() === tree ? tree : undefined,
      seed: process.env.PALISADE_SEED,
      seconds: Math.round((performance.now() - start) / 1000),
      ended: new Date().toISOString(),
    });
    start = performance.now();
    if (!passed) failed.push(command);
  }
  return failed;
}

function summarize(latest) {
  const passed = latest.filter((result) => result?.passed).length;
  if (latest.some((result) => result?.passed === false)) return "FAILED";
  if (passed === 0) return "not run";
  return passed === latest.length ? "passed" : `${passed} of ${latest.length}`;
}

/** Prints each part's latest results. A result for the current files goes before a later one for other files. */
function printStatus(names) {
  const tree = digestTree();
  const results = readResults().toSorted((a, b) => Number(a.tree === tree) - Number(b.tree === tree));
  const printRow = (part, result, time, commits) =>
    console.log(`${part.padEnd(18)}${result.padEnd(8)}${time.padStart(8)}  ${commits}`.trimEnd());
  printRow("PART", "RESULT", "TIME", "COMMIT");
  for (const part of names) {
    const latest = findLatestResults(part, results);
    const ran = latest.filter((result) => result !== undefined);
    const time = ran.length === 0 ? "" : `${ran.reduce((sum, { seconds }) => sum + seconds, 0)} s`;
    const commits = [...new Set(ran.map(({ commit }) => commit))].join(", ");
    printRow(part, summarize(latest), time, ran.every((one) => one.tree === tree) ? commits : `${commits} (outdated)`);
  }
}

async function runParts(names) {
  // With this variable, a suite fails if a program that it needs is missing.
  process.env.CI = "true";
  if (script === "long") process.env.PALISADE_SEED ||= String(randomInt(2 ** 30));
  const seed = process.env.PALISADE_SEED ? `PALISADE_SEED=${process.env.PALISADE_SEED} ` : "";
  if (seed !== "") console.log(`To repeat this run: ${seed}${[SELF, ...args].join(" ")}`);

  const failed = [];
  for (const part of names) failed.push(await runPart(part, args.includes("--resume")));
  console.log();
  printStatus(names);
  console.log();
  for (const command of failed.flat()) console.log(`FAILED  ${seed}${command}`);
  const count = failed.filter((commands) => commands.length > 0).length;
  console.log(`Parts: ${names.length - count} passed, ${count} failed`);
  if (count > 0) process.exitCode = 1;
}

process.chdir(fileURLToPath(new URL("..", import.meta.url)));
const chosen = args.filter((arg) => !OPTIONS.includes(arg));
const problems = chosen
  .filter((arg) => !Object.hasOwn(parts, arg))
  .map((arg) => `there is no ${arg.startsWith("-") ? "option" : "part"} ${arg}`);
if (!/^(?:-?\d+)?$/.test(process.env.PALISADE_SEED ?? "")) {
  problems.push(`PALISADE_SEED must be an integer, got ${process.env.PALISADE_SEED}`);
}
if (problems.length > 0) refuse(problems);

const names = chosen.length === 0 ? Object.keys(parts) : [...new Set(chosen)];
if (args.includes("--help")) console.log(HELP);
else if (args.includes("--list"))
  console.log(JSON.stringify(names.map((part) => ({ part, needs: parts[part].needs }))));
else if (describeCommit() === undefined) refuse(["needs Git and a clone of the repository, to record the commit"]);
else if (args.includes("--status")) printStatus(names);
else await runParts(names);
