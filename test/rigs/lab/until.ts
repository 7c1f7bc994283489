import { setTimeout as sleep } from "node:timers/promises";

/** Checks again and again until the answer is yes (true) or the time is over (false). */
export async function until(isSo: () => boolean | Promise<boolean>, seconds: number, pause = 0.05): Promise<boolean> {
  const end = performance.now() + seconds * 1000;
  while (!(await isSo())) {
    if (performance.now() > end) return false;
    await sleep(pause * 1000);
  }
  return true;
}
