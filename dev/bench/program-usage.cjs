/**
 * Records a Pulumi program's CPU time, and its running time without the time that it waited for other processes. The
 * engine benchmark loads this file into the program.
 */
const { appendFileSync } = require("node:fs");

process.on("exit", () => {
  // Only the program's own process is recorded, although plugins and the policy pack inherit the same variables.
  if (!/@pulumi.pulumi.cmd.run$/.test(process.argv[1] ?? "")) return;
  const { user, system } = process.cpuUsage();
  const wall = performance.now();
  const line = { own: wall - performance.nodeTiming.idleTime, processor: (user + system) / 1000 };
  appendFileSync(process.env.PALISADE_BENCH_USAGE, `${JSON.stringify(line)}\n`);
});
