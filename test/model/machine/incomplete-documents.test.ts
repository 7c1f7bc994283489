import { createDocumentPatch, INCOMPLETE_DOCUMENT_CASES } from "../../support/model/machine/merge-cases";
import { planPatchedMachines } from "../../support/model/machine/patched-plans";

it.each(INCOMPLETE_DOCUMENT_CASES)("rejects %s", (patch, message) => {
  expect(planPatchedMachines("1.14", { all: [patch] }).problems).toEqual([expect.stringContaining(message)]);
});

it("accepts a directory volume, and a document that a later patch completes", () => {
  const all = [
    createDocumentPatch("UserVolumeConfig", "name: data, volumeType: directory"),
    createDocumentPatch("WatchdogTimerConfig", "timeout: 1m"),
    createDocumentPatch("WatchdogTimerConfig", "device: /dev/watchdog0"),
  ];
  expect(planPatchedMachines("1.14", { all }).problems).toEqual([]);
});
