import { planVolumeClasses } from "../../model/kubernetes/volume-classes";
import { getClusterTags } from "../../model/names";
import { buildPlan } from "../../model/plan";
import { chooseVolumeOrSnapshotForPvc } from "../../operations/volumes/choice";
import type { EbsVolumeOrSnapshot } from "../../operations/volumes/sources";
import { prodConfig } from "../support/model/environments";
import { buildSource as build } from "./memory-cluster";

const choose = (sources: readonly EbsVolumeOrSnapshot[], wanted?: string): string =>
  chooseVolumeOrSnapshotForPvc(sources, { title: "shop/data" }, wanted, ({ id }) =>
    id === "vol-bound" ? "is bound" : undefined,
  ).id;

test.each<[string, EbsVolumeOrSnapshot[], string | undefined]>([
  ["vol-1", [build("snap-1"), build("vol-1")], undefined],
  ["snap-2", [build("snap-3", { state: "pending" }), build("snap-2"), build("snap-1"), build("vol-bound")], undefined],
  ["snap-1", [build("vol-1"), build("snap-1", { pvc: undefined })], "snap-1"],
])("chooses %s", (expected, sources, wanted) => {
  expect(choose(sources, wanted)).toBe(expected);
});

test.each<[string, EbsVolumeOrSnapshot[], string | undefined]>([
  ["no retained EBS volume", [build("snap-1", { pvc: "blog/data" })], undefined],
  ["the newest may be empty", [build("vol-2", { persistentVolume: "two" }), build("snap-1")], undefined],
  ["still attached", [build("snap-1"), build("vol-1", { state: "in-use" })], undefined],
  ["is bound", [build("vol-bound")], "vol-bound"],
  ["has the state error", [build("snap-1", { state: "error" })], "snap-1"],
  ["was not found", [build("snap-1")], "snap-2"],
])("rejects: %s", (message, sources, wanted) => {
  expect(() => choose(sources, wanted)).toThrow(message);
});

test.each([
  [false, "Retain"],
  [true, "Delete"],
])("with disposable %s, VolumeSnapshots have the policy %s", (disposable, deletionPolicy) => {
  const { objects } = planVolumeClasses({ ...prodConfig, protection: { ...prodConfig.protection, disposable } });
  expect(objects.at(-1)).toMatchObject({ kind: "VolumeSnapshotClass", deletionPolicy });
});

describe("the StorageClass scratch", () => {
  const findClass = (name: string) =>
    planVolumeClasses(prodConfig).objects.find(
      ({ kind, metadata }) => kind === "StorageClass" && metadata.name === name,
    );

  test("adds only the tag that lets the driver delete a volume", () => {
    const parameters = findClass("encrypted")?.["parameters"] as object;
    expect(parameters).not.toHaveProperty("tagSpecification_1");
    expect(findClass("scratch")?.["parameters"]).toEqual({
      ...parameters,
      tagSpecification_1: "palisade:disposable=true",
    });
  });

  test("doesn't change which volumes get snapshots", () => {
    const { backups } = buildPlan(prodConfig);
    expect(backups?.volumes.targetTags).toEqual(getClusterTags(prodConfig));
  });
});
