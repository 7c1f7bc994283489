/**
 * Writes a process's CPU time in milliseconds when it exits. Benchmarks load this file into the measured process,
 * because other load on the machine hardly changes CPU time.
 */
const { writeFileSync } = require("node:fs");

process.on("exit", () => {
  const { user, system } = process.cpuUsage();
  writeFileSync(process.env.PALISADE_BENCH_CPU, String((user + system) / 1000));
});
