import { createVolumesForPvcs } from "../../operations/volumes/new-volumes";
import { type SavedPvc, toSavedPvc } from "../../operations/volumes/pvcs";
import { planVolumeRestore, type RestoreVolumeOptions } from "../../operations/volumes/restore";
import {
  type EbsVolumeOrSnapshot,
  findEbsVolumeOrSnapshotById,
  listEbsVolumesAndSnapshots,
} from "../../operations/volumes/sources";
import { buildNewVolumes, buildPvc, buildSource, buildVolume, MemoryCluster } from "./memory-cluster";

jest.mock("../../operations/kubernetes/api");
jest.mock("../../operations/volumes/new-volumes");
jest.mock("../../operations/volumes/sources");

const PVCS_PATH = "/api/v1/namespaces/shop/persistentvolumeclaims";
const VOLUMES = "/api/v1/persistentvolumes";
let cluster: MemoryCluster;

beforeEach(() => {
  cluster = new MemoryCluster();
  jest.mocked(createVolumesForPvcs).mockImplementation(async (_, restores) => buildNewVolumes(restores));
});

/** Returns what the user is told. */
async function restore(sources: readonly EbsVolumeOrSnapshot[], options: RestoreVolumeOptions, saved?: SavedPvc) {
  jest.mocked(listEbsVolumesAndSnapshots).mockResolvedValue(sources);
  const { situation, steps, afterwards } = await planVolumeRestore(cluster.deployed, "shop/data", options, saved);
  for (const { run } of steps) await run(() => {});
  return [...situation, ...afterwards].join(" ");
}

const readHandles = () => cluster.list("/volumesnapshotcontents").map(({ spec }) => spec.source.snapshotHandle);
const describeSamplePvc = () => toSavedPvc(buildPvc(), buildVolume() as never);

describe("a deleted PVC", () => {
  test("is the backup's object with a new source, and no field manager owns its values", async () => {
    await restore([buildSource("snap-1")], {}, describeSamplePvc());
    const [{ metadata, spec }] = cluster.list(PVCS_PATH);
    expect(metadata.labels).toEqual(buildPvc().metadata.labels);
    expect(metadata.annotations).toEqual({
      "meta.helm.sh/release-name": "db",
      "palisade/restored-from": "prod/snap-1",
    });
    expect(JSON.stringify(metadata.managedFields)).not.toContain("f:spec");
    expect(spec).toMatchObject({ storageClassName: "fast", resources: { requests: { storage: "500Mi" } } });
    expect([spec.volumeName, readHandles()]).toEqual([undefined, ["snap-1"]]);
    expect(cluster.list("/volumesnapshots")).toMatchObject([
      { metadata: { name: spec.dataSource.name }, status: { restoreSize: "500Mi" } },
    ]);
  });

  test("gets the size of a volume that has grown since the backup", async () => {
    await restore([buildSource("snap-1", { sizeGiB: 3 })], {}, describeSamplePvc());
    expect(cluster.list(PVCS_PATH)[0].spec.resources.requests.storage).toBe("3Gi");
  });

  test.each([
    ["snap-1", "50Gi"],
    ["vol-1", "1Gi"],
  ])("that was expanded after %s requests %s", async (id, expected) => {
    const { manifest, ...saved } = describeSamplePvc();
    const spec = { ...manifest.spec, resources: { requests: { storage: "50Gi" } } };
    await restore([buildSource(id)], {}, { ...saved, manifest: { ...manifest, spec } });
    expect(cluster.list(PVCS_PATH)[0].spec.resources.requests.storage).toBe(expected);
  });

  test("gets its volume even before Kubernetes has released that", async () => {
    cluster.add(VOLUMES, buildVolume());
    expect(await restore([buildSource("snap-1"), buildSource("vol-1")], {})).toContain("has the PVC with --backup");
    expect([cluster.list(PVCS_PATH)[0].spec.volumeName, readHandles()]).toEqual(["pvc-1", []]);
  });

  test("has none of the labels under another name", async () => {
    const told = await restore([buildSource("snap-1"), buildSource("vol-1")], { as: "old" }, describeSamplePvc());
    expect(told).toContain("NOT its volume vol-1");
    expect(cluster.list(PVCS_PATH)[0].metadata).not.toHaveProperty("labels");
  });
});

describe("another environment's data", () => {
  const options = { from: "lost", profile: "admin" };

  test("comes from the intact volume, not from its snapshot, and is bound to a new volume", async () => {
    await restore([buildSource("snap-1"), buildSource("vol-1")], options);
    expect([readHandles(), cluster.list(VOLUMES)]).toMatchObject([
      [],
      [{ spec: { csi: { volumeHandle: "vol-from-vol-1" } } }],
    ]);
  });

  test("is not taken from a snapshot while the volume is attached, unless the user names one", async () => {
    const sources = [buildSource("snap-1"), buildSource("vol-1", { state: "in-use" })];
    await expect(restore(sources, options)).rejects.toThrow("vol-1 is still attached");
    expect(await restore(sources, { ...options, source: "snap-1" })).toContain("NOT its volume vol-1");
  });

  test("is restored without the PVC's tags, after a warning", async () => {
    jest.mocked(findEbsVolumeOrSnapshotById).mockResolvedValue(buildSource("snap-1", { pvc: undefined }));
    expect(await restore([], { source: "snap-1", profile: "admin" })).toContain("Its tags do not name shop/data");
    expect(cluster.list(VOLUMES)).toMatchObject([{ spec: { csi: { volumeHandle: "vol-from-snap-1" } } }]);
  });

  test("gets a zone of the user's choice only if that has workers", async () => {
    Object.assign(cluster.deployed.plan, { workers: [{ zone: "eu-central-1a", max: 1 }] });
    const sources = [buildSource("snap-1")];
    await expect(restore(sources, { zone: "eu-central-1a" })).rejects.toThrow("--zone: applies only");
    await expect(restore(sources, { ...options, zone: "eu-west-1a" })).rejects.toThrow("use eu-central-1a");
    await restore(sources, { ...options, zone: "eu-central-1a" });
    expect(jest.mocked(createVolumesForPvcs).mock.lastCall?.[2].zone).toBe("eu-central-1a");
  });

  test.each([
    ["stop the pod that uses it", { state: "in-use" }, { profile: "admin" }],
    ["needs --profile", {}, {}],
  ])("rejects: %s", async (message, found, more) => {
    jest.mocked(findEbsVolumeOrSnapshotById).mockResolvedValue(buildSource("vol-1", found));
    await expect(restore([], { source: "vol-1", ...more })).rejects.toThrow(message);
  });
});

describe("an existing PVC", () => {
  const sources = [
    buildSource("snap-9", { persistentVolume: "pvc-earlier" }),
    buildSource("snap-1"),
    buildSource("vol-1", { state: "in-use" }),
  ];

  beforeEach(() => {
    cluster.add(PVCS_PATH, buildPvc());
    cluster.add(VOLUMES, buildVolume());
    for (const claimName of ["data", "other"]) {
      const spec = { nodeName: "a", volumes: [{ persistentVolumeClaim: { claimName } }] };
      cluster.add("/api/v1/namespaces/shop/pods", { metadata: { name: claimName, ownerReferences: [{}] }, spec });
    }
  });

  test("stays without --replace, and if no snapshot can replace it", async () => {
    await expect(restore(sources, {})).rejects.toThrow("add --replace");
    await expect(restore(sources.slice(2), { replace: true })).rejects.toThrow("no completed snapshot");
    cluster.disabledParts.push("snapshot-controller");
    await expect(restore(sources, { replace: true })).rejects.toThrow("without snapshot-controller");
    expect(cluster.changes).toEqual([]);
  });

  test("is deleted only after its name is guarded and its volume is retained", async () => {
    expect(await restore(sources, { replace: true })).toContain("--replace --source vol-1");
    expect(cluster.changes.map((change) => change.replace(/ .*\/(\w+)\/[^/]+$/, " $1"))).toEqual([
      ...["POST validatingadmissionpolicies", "POST validatingadmissionpolicybindings"],
      ...["PATCH persistentvolumes", "DELETE persistentvolumeclaims", "DELETE pods"],
      ...["POST volumesnapshots", "PATCH volumesnapshots", "POST volumesnapshotcontents"],
      ...["POST persistentvolumeclaims", "PATCH persistentvolumeclaims"],
      ...["DELETE validatingadmissionpolicybindings", "DELETE validatingadmissionpolicies"],
    ]);
    expect(cluster.list(VOLUMES)[0].spec.persistentVolumeReclaimPolicy).toBe("Retain");
    expect([cluster.list("/pods").length, readHandles()]).toEqual([1, ["snap-1"]]);
  });

  test.each([/DELETE .*claims/, /POST .*volumesnapshots/, /POST .*claims$/, /DELETE .*bindings/])(
    "comes back with its labels after a run that ended at %s",
    async (fault) => {
      cluster.fault = fault;
      await expect(restore(sources, { replace: true })).rejects.toThrow("fault");
      cluster.fault = undefined;
      await expect(restore(sources, {})).rejects.toThrow("add --replace to continue");
      await restore(sources, { replace: true });
      expect(cluster.list(PVCS_PATH)).toMatchObject([{ metadata: { labels: buildPvc().metadata.labels } }]);
      expect(cluster.changes.filter((change) => change.startsWith(`DELETE ${PVCS_PATH}`))).toHaveLength(1);
      expect([readHandles(), cluster.list("/validatingadmissionpolicies")]).toEqual([["snap-1"], []]);
    },
  );
});
