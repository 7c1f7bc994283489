/** Simulated time, for a fake Date. One waiter wakes at a time, so commands interleave only where they wait. */

export const MINUTE = 60_000;

interface Waiter {
  readonly at: number;
  readonly wake: () => void;
  isCanceled: boolean;
}

let waiters: Waiter[] = [];

export function sleep(milliseconds: number): Promise<void> {
  return new Promise((wake) => void schedule(wake, milliseconds));
}

function schedule(wake: () => void, milliseconds: number): Waiter {
  const waiter = { at: Date.now() + milliseconds, wake, isCanceled: false };
  waiters.splice(waiters.findLastIndex(({ at }) => at <= waiter.at) + 1, 0, waiter);
  return waiter;
}

function cancel(waiter: Waiter | undefined): void {
  if (waiter !== undefined) waiter.isCanceled = true;
}

/** Starts at the same time in every scenario, and advances whenever everything waits. */
export async function runInSimulatedTime(
  scenario: () => Promise<void>,
  setTime = (time: number): void => jest.setSystemTime(time),
): Promise<void> {
  const originals = { setTimeout, clearTimeout };
  Object.assign(globalThis, { setTimeout: schedule, clearTimeout: cancel });
  setTime(Date.parse("2030-01-01"));
  waiters = [];
  let isOver = false;
  const work = scenario();
  void Promise.allSettled([work]).then(() => {
    isOver = true;
  });
  try {
    for (;;) {
      await new Promise(setImmediate);
      if (isOver) return await work;
      while (waiters[0]?.isCanceled) waiters.shift();
      const next = waiters.shift();
      if (next === undefined) throw new Error("a command waits for something that never happens");
      setTime(next.at);
      next.wake();
    }
  } finally {
    Object.assign(globalThis, originals);
  }
}

/**
 * Called before every effect of a command; rejects once the command is killed. Faults and other commands only get in at
 * `slow` ones: no decision can know what happens between its last observation and its next call.
 */
export type OnEffect = (speed: "slow" | "fast") => Promise<void>;
