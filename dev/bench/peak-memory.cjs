/**
 * Appends a line with a process's peak memory in MiB to a file when the process exits. Benchmarks load this file into a
 * measured process and its children.
 */
const { appendFileSync } = require("node:fs");

process.on("exit", () => {
  appendFileSync(process.env.PALISADE_BENCH_PEAK, `${Math.round(process.resourceUsage().maxRSS / 1024)}\n`);
});
