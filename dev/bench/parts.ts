/** The parts of `npm run bench`. `--only` chooses one. */
export const BENCH_PARTS = [
  "previews",
  "applications",
  "policies",
  "gate",
  "reachability",
  "machine-configs",
  "inputs",
  "engine",
  "state",
  "ami",
  "backups",
] as const;
export type BenchPart = (typeof BENCH_PARTS)[number];
