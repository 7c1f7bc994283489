/** Writes a Pulumi program's CPU time in milliseconds. The engine benchmark loads this file into the program. */
const { writeFileSync } = require("node:fs");

process.on("exit", () => {
  // Only the program's own process is recorded, although plugins and the policy pack inherit the same variables.
  if (!/@pulumi.pulumi.cmd.run$/.test(process.argv[1] ?? "")) return;
  const { user, system } = process.cpuUsage();
  writeFileSync(process.env.PALISADE_BENCH_USAGE, String((user + system) / 1000));
});
