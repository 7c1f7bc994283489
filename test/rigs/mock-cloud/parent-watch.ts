/** Ends a mock's process with the process that started it. After a kill, no mock may stay and give the next engine outdated answers. */

const WATCH_MILLISECONDS = 100;

/** When a process ends, its children get another parent. */
export function endWithParent(): void {
  const parent = process.ppid;
  setInterval(() => {
    if (process.ppid !== parent) process.exit(0);
  }, WATCH_MILLISECONDS);
}
