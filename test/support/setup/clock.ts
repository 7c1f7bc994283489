/**
 * Stops the clock at `now` and leaves the timers alone, so that the ages in a test don't grow on a busy machine.
 * `jest.useRealTimers()` undoes it.
 */
export function stopClock(now: Date = new Date()): void {
  jest.useFakeTimers({
    now,
    doNotFake: [
      "hrtime",
      "nextTick",
      "performance",
      "queueMicrotask",
      "setImmediate",
      "clearImmediate",
      "setInterval",
      "clearInterval",
      "setTimeout",
      "clearTimeout",
    ],
  });
}
