import { createDocument, INCOMPLETE_CASES } from "../../support/model/machine/merge-cases";
import { planPatched } from "../../support/model/machine/patched";

it.each(INCOMPLETE_CASES)("rejects %s", (patch, message) => {
  expect(planPatched("1.14", { all: [patch] }).problems).toEqual([expect.stringContaining(message)]);
});

it("accepts a directory volume, and a document that a later patch completes", () => {
  const all = [
    createDocument("UserVolumeConfig", "name: data, volumeType: directory"),
    createDocument("WatchdogTimerConfig", "timeout: 1m"),
    createDocument("WatchdogTimerConfig", "device: /dev/watchdog0"),
  ];
  expect(planPatched("1.14", { all }).problems).toEqual([]);
});
