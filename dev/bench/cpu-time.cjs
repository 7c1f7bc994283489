/** Loaded into a measured process. Writes its CPU time in milliseconds, which other load on the machine hardly changes. */
const { writeFileSync } = require("node:fs");

process.on("exit", () => {
  const { user, system } = process.cpuUsage();
  writeFileSync(process.env.PALISADE_BENCH_CPU, String((user + system) / 1000));
});
