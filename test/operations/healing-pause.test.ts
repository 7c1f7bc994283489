import type { ClusterTarget } from "../../model/control-plane/cluster-target";
import { dispatchInvocation } from "../../operations/reconcile/dispatch";
import { decideHealing } from "../../operations/reconcile/healing-decision";
import { readHealingJournal } from "../../operations/reconcile/healing-journal";
import { findActivePause } from "../../operations/reconcile/healing-pause";
import type { ReconcileDependencies } from "../../operations/reconcile/session";
import { createObservation } from "../support/operations/observations";

jest.mock("../../operations/reconcile/reconcile", () => ({
  readClusterStatus: async () => ({ cluster: "whole", controlPlanes: [] }),
}));

function createFunction(autoHeal = true) {
  const objects = new Map<string, string>();
  const target = {
    environment: "test",
    markerPrefix: "cluster/",
    controlPlanes: [],
    autoHeal,
  } as unknown as ClusterTarget;
  const cloud = {
    record: async (key: string) => objects.get(key),
    createRecord: async (key: string, text: string) => !objects.has(key) && objects.set(key, text).has(key),
  } as ReconcileDependencies["cloud"];
  return {
    pause: (minutes: unknown) =>
      dispatchInvocation({ request: "pause", minutes, reason: `for ${minutes}` }, () => [
        target,
        { cloud, log: () => {} } as unknown as ReconcileDependencies,
      ]),
    read: async () => (await readHealingJournal({ target, cloud })).records,
  };
}

const inMinutes = (minutes: number): Date => new Date(Date.now() + minutes * 60_000);

test.each([
  [[30], 29, "for 30"],
  [[30], 31, undefined],
  [[1440], 1439, "for 1440"],
  [[240, 20], 21, "for 240"],
  [[240, 20, 0], 0, undefined],
  [[240, 0, 20], 19, "for 20"],
])("after pauses of %j minutes, the pause at minute %i is %s", async (pauses, minute, reason) => {
  const { pause, read } = createFunction();
  for (const minutes of pauses) expect(await pause(minutes)).toMatchObject({ cluster: "whole" });
  expect(findActivePause(await read(), inMinutes(minute))?.reason).toBe(reason);
});

test("without autoHeal, a pause only reports the status", async () => {
  const { pause, read } = createFunction(false);
  expect(await pause(30)).toMatchObject({ cluster: "whole" });
  expect(await read()).toEqual([]);
});

test.each([-1, 1.5, 1441, "30"])("a pause of %j minutes is rejected", async (minutes) => {
  const { pause, read } = createFunction();
  expect(await pause(minutes)).toMatchObject({ problem: { message: expect.stringContaining("minutes") } });
  expect(await read()).toEqual([]);
});

test("healing continues after any number of pauses", async () => {
  const { pause, read } = createFunction();
  for (let turn = 0; turn < 120; turn++) await pause(20);
  expect(decideHealing(createObservation("voter stopped voter", { now: inMinutes(21) }), await read()).do).toBe("down");
});
