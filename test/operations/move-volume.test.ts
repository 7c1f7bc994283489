import type { Deployed } from "../../operations/deployed";
import { ask, list } from "../../operations/kubernetes/api";
import { planVolumeRestore, type RestoreVolumeOptions } from "../../operations/volumes/restore";
import * as sources from "../../operations/volumes/sources";
import { prod } from "../support/model/environments";

jest.mock("../../operations/kubernetes/api");
jest.mock("../../operations/volumes/sources");

const deployed = { config: prod, session: async () => ({ readyKubernetes: async () => ({}) }) } as unknown as Deployed;
const VOLUME = { id: "vol-1", kind: "volume", state: "available", pvc: "shop/data", sizeGiB: 7, created: new Date(0) };

/** Returns what the user is told, and the objects that are created. */
async function restore(found: object, options: RestoreVolumeOptions): Promise<{ told: string; created: string }> {
  const created: unknown[] = [];
  jest.mocked(list).mockResolvedValue([]);
  jest.mocked(ask).mockImplementation(async (_, method, path, body) => {
    if (method === "POST" && !path.includes("dryRun")) created.push(body?.content);
    return { status: 200, text: JSON.stringify(body?.content ?? {}) };
  });
  jest.mocked(sources.listVolumeSources).mockResolvedValue([]);
  jest.mocked(sources.findVolumeSource).mockResolvedValue({ ...VOLUME, ...found } as sources.VolumeSource);
  jest.mocked(sources.snapshotVolume).mockImplementation(async (_, id) => `snapshot of ${id}`);
  jest.mocked(sources.importSnapshot).mockImplementation(async (_, id) => `copy of ${id}`);
  const { situation, steps } = await planVolumeRestore(deployed, "shop/data", options);
  for (const { run } of steps) await run(() => {});
  return { told: situation.join(" "), created: JSON.stringify(created) };
}

test("another cluster's volume moves by a new snapshot each time, and gets no PersistentVolume", async () => {
  const options = { source: "vol-1", profile: "admin" };
  const [first, second] = [await restore({}, options), await restore({}, options)];
  expect(first.created).toContain('"snapshotHandle":"copy of snapshot of vol-1"');
  expect(first.created).not.toMatch(/volumeName|volumeHandle/);
  const findName = (text: string) => /"dataSource":.*?"name":"(.*?)"/.exec(text)?.[1];
  expect(findName(first.created)).not.toBe(findName(second.created));
  expect(first.told).not.toContain("Check the ID");
});

test("a snapshot without the PVC's tags is copied, after a warning", async () => {
  const snapshot = { id: "snap-1", kind: "snapshot", state: "completed", pvc: undefined };
  expect(await restore(snapshot, { source: "snap-1", profile: "admin" })).toEqual({
    told: expect.stringContaining("Its tags do not name shop/data"),
    created: expect.stringContaining('"snapshotHandle":"copy of snap-1"'),
  });
});

test.each([
  ["stop the pod that uses it", { state: "in-use" }, { profile: "admin" }],
  ["needs --profile", {}, {}],
])("rejects: %s", async (message, found, options) => {
  await expect(restore(found, { source: "vol-1", ...options })).rejects.toThrow(message);
});
