import { readFailoverObjectsFromBackup } from "../../operations/failover/contents";
import { chooseVolumeOrSnapshotForEachPvc } from "../../operations/failover/sources";
import { readSavedNamespace } from "../../operations/incidents/restore-namespace";
import { KubernetesObjectClient } from "../../operations/kubernetes/objects";
import { decideNamespacePvcs } from "../../operations/volumes/namespace-pvcs";
import { type EbsVolumeOrSnapshot, listEbsVolumesAndSnapshots } from "../../operations/volumes/sources";
import { prodConfig } from "../support/model/environments";
import { stopClock } from "../support/setup/clock";
import { buildSource, MemoryCluster } from "./memory-cluster";
import { saveDatabase } from "./saved-database";

jest.mock("../../operations/kubernetes/api");
jest.mock("../../operations/volumes/sources");

const database = saveDatabase(["eu-central-1a"], {});
stopClock();
const NOW = Date.now();

/** Each word, such as "wal-26" or "data-2-pending", is a snapshot with its age in hours. */
function offer(words: string, ...more: readonly EbsVolumeOrSnapshot[]): void {
  const snapshots = words.split(" ").map((word) => {
    const [name, hours, state = "completed"] = word.split("-");
    const created = new Date(NOW - Number(hours) * 3_600_000);
    return buildSource(word, { pvc: `shop/${name}-db-0`, persistentVolume: `pv-${name}-db-0`, created, state });
  });
  jest.mocked(listEbsVolumesAndSnapshots).mockResolvedValue([...snapshots, ...more]);
}

async function chooseCopies(volumesEveryHours = 24, wanted: Readonly<Record<string, string>> = {}) {
  const config = { ...prodConfig, backups: { ...prodConfig.backups, volumesEveryHours } } as typeof prodConfig;
  const { claims } = await readFailoverObjectsFromBackup(database, undefined);
  const options = { from: "lost", region: "eu-west-1", fromSnapshots: true, allowEmpty: true };
  const plan = await chooseVolumeOrSnapshotForEachPvc(config, claims, {
    ...options,
    wanted: new Map(Object.entries(wanted)),
  });
  return { ids: plan.restores.map(({ source }) => source.id).join(" "), said: plan.situation.join("\n") };
}

describe("failover", () => {
  test.each([
    ["both copies are complete", 24, "data-2 data-26 wal-2 wal-26", "data-2 wal-2"],
    ["the large copy is pending", 24, "data-2-pending data-26 wal-2 wal-26", "data-26 wal-26"],
    ["the large copy has not begun", 24, "data-26 wal-2 wal-26", "data-26 wal-26"],
    ["the large copies begin hours later", 24, "data-21 data-45 wal-2 wal-26 wal-50", "data-21 wal-26"],
    ["each volume has missed a round", 24, "data-2 data-50 wal-26 wal-50", "data-50 wal-50"],
    ["one volume has an extra snapshot", 24, "data-1 data-2 wal-2", "data-2 wal-2"],
    ["each volume has missed an hourly round", 1, "data-0.9 data-2.9 wal-2 wal-3", "data-2.9 wal-3"],
  ])("takes the newest complete round if %s", async (_, everyHours, snapshots, expected) => {
    offer(snapshots);
    expect((await chooseCopies(everyHours)).ids).toBe(expected);
  });

  test("names the newer snapshot that it passes over, and warns if the round is in doubt", async () => {
    offer("data-18 wal-2 wal-26");
    expect((await chooseCopies()).said).toMatch(/MAY BE FROM DIFFERENT ROUNDS\n.*NOT the newer wal-2,/);
  });

  test("takes the round of a named snapshot", async () => {
    offer("data-2 data-26 wal-2 wal-26");
    expect((await chooseCopies(24, { "shop/wal-db-0": "wal-26" })).ids).toBe("data-26 wal-26");
  });

  test("mixes rounds only if all snapshots are named, even with --allow-empty", async () => {
    offer("data-26 wal-2");
    await expect(chooseCopies()).rejects.toThrow(/have no snapshots from the same scheduled run.*--source/);
    const { ids, said } = await chooseCopies(24, { "shop/data-db-0": "data-26", "shop/wal-db-0": "wal-2" });
    expect([ids, said]).toEqual(["data-26 wal-2", expect.stringContaining("FROM DIFFERENT TIMES")]);
  });

  test("warns if the pod's other PVC starts empty", async () => {
    offer("data-2");
    expect((await chooseCopies()).said).toContain("also mounts shop/wal-db-0");
  });
});

describe("restore-namespace", () => {
  async function plan() {
    const cluster = new KubernetesObjectClient(new MemoryCluster().deployed);
    return await decideNamespacePvcs(prodConfig, cluster, (await readSavedNamespace(database, "shop")).claims, {});
  }

  test("takes the newest complete round, and no snapshots that were taken hours apart", async () => {
    offer("data-2-pending data-9 data-26 wal-2 wal-12 wal-26");
    expect((await plan()).restores.map(({ source }) => source.id)).toEqual(["data-26", "wal-26"]);
  });

  test("keeps a retained volume beside a snapshot, with a warning", async () => {
    offer("data-2 wal-2", buildSource("vol-00", { pvc: "shop/data-db-0", persistentVolume: "pv-data-db-0" }));
    const { restores, situation } = await plan();
    expect(restores.map(({ source }) => source.id)).toEqual(["vol-00", "wal-2"]);
    expect(situation.join()).toContain("FROM DIFFERENT TIMES");
  });
});
