import { planNamespaceRestore, readSavedNamespace } from "../../operations/incidents/restore-namespace";
import { type EbsVolumeOrSnapshot, listEbsVolumesAndSnapshots } from "../../operations/volumes/sources";
import { buildPvc, buildSource, buildVolume, MemoryCluster, storeObjects } from "./memory-cluster";

jest.mock("../../operations/kubernetes/api");
jest.mock("../../operations/volumes/sources");

const NAMESPACE = { apiVersion: "v1", kind: "Namespace", metadata: { name: "shop" } };
const OWNER = { apiVersion: "apps/v1", kind: "StatefulSet", name: "db", uid: "old", controller: true };
const samplePvc = buildPvc();
const database = storeObjects(
  NAMESPACE,
  { apiVersion: "apps/v1", kind: "StatefulSet", metadata: { name: "db", namespace: "shop" } },
  { ...samplePvc, metadata: { ...samplePvc.metadata, ownerReferences: [OWNER] } },
  { ...samplePvc, metadata: { name: "scratch", namespace: "shop", ownerReferences: [{ ...OWNER, kind: "Pod" }] } },
  { apiVersion: "v1", kind: "Secret", metadata: { name: "password", namespace: "shop", ownerReferences: [OWNER] } },
  buildVolume(),
);

async function restore(cluster: MemoryCluster, sources: readonly EbsVolumeOrSnapshot[], withoutVolumes = false) {
  jest.mocked(listEbsVolumesAndSnapshots).mockResolvedValue(sources);
  const saved = await readSavedNamespace(database, "shop");
  const { steps } = await planNamespaceRestore(cluster.deployed, "shop", saved, withoutVolumes);
  const problems: string[] = [];
  for (const { run } of steps) await run((problem) => problems.push(problem));
  const created = cluster.changes.filter((one) => /^POST(?!.*snapshot)/.test(one));
  return { problems, created: created.map((one) => one.split("/").at(-1)) };
}

test("restores the PVCs before the workloads in one run, and gives them their new owners", async () => {
  const cluster = new MemoryCluster();
  expect(await restore(cluster, [buildSource("snap-1")])).toEqual({
    problems: [],
    created: ["shop", "password", "data", "db"],
  });
  const [{ metadata }] = cluster.list("/statefulsets");
  expect(cluster.list("/persistentvolumeclaims")[0].metadata.ownerReferences).toEqual([
    { ...OWNER, uid: metadata.uid },
  ]);
});

test.each([
  ["no completed snapshot", []],
  ["still attached", [buildSource("snap-1"), buildSource("vol-1", { state: "in-use" })]],
])("holds the workloads back: %s", async (problem, sources) => {
  expect(await restore(new MemoryCluster(), sources)).toEqual({
    problems: [
      expect.stringContaining(problem),
      expect.stringContaining("not restored, because some of the namespace's PVCs are missing"),
    ],
    created: ["shop", "password"],
  });
});

test("restores workloads and no PVC with --without-volumes", async () => {
  expect((await restore(new MemoryCluster(), [buildSource("snap-1")], true)).created).toEqual([
    "shop",
    "password",
    "db",
  ]);
});

test.each<[string, readonly EbsVolumeOrSnapshot[], readonly object[]]>([
  ["restores it from its snapshot", [buildSource("snap-1")], [{ spec: { dataSource: { kind: "VolumeSnapshot" } } }]],
  ["doesn't create it without a snapshot", [], []],
])("never empties a PVC of a class named scratch: %s", async (_, sources, expected) => {
  jest.mocked(listEbsVolumesAndSnapshots).mockResolvedValue(sources);
  const cluster = new MemoryCluster();
  const pvc = { ...samplePvc, spec: { ...samplePvc.spec, storageClassName: "scratch" } };
  const saved = await readSavedNamespace(storeObjects(NAMESPACE, pvc, buildVolume()), "shop");
  const { steps } = await planNamespaceRestore(cluster.deployed, "shop", saved, false);
  const problems: string[] = [];
  for (const { run } of steps) await run((problem) => problems.push(problem));
  expect(cluster.list("/persistentvolumeclaims")).toMatchObject(expected);
  expect(problems.length > 0).toBe(sources.length === 0);
});

test("skips VolumeSnapshots, which would never bind again, or would save today's data under an old name", async () => {
  const metadata = { name: "nightly", namespace: "shop" };
  const snapshot = { apiVersion: "snapshot.storage.k8s.io/v1", kind: "VolumeSnapshot", metadata };
  const { objects } = await readSavedNamespace(storeObjects(NAMESPACE, snapshot), "shop");
  expect(objects.map(({ kind }) => kind)).toEqual(["Namespace"]);
});

test("rejects a namespace that is being deleted", async () => {
  const cluster = new MemoryCluster();
  cluster.add("/api/v1/namespaces", { metadata: { name: "shop", deletionTimestamp: "2030-01-01T00:00:00Z" } });
  await expect(restore(cluster, [])).rejects.toThrow("shop: is still being deleted");
});

test("skips a Secret with a service account token, which may have been deleted to revoke it", async () => {
  const metadata = { namespace: "shop", annotations: { "kubernetes.io/service-account.name": "ci" } };
  const secrets = Object.entries({ token: "kubernetes.io/service-account-token", password: "Opaque" }).map(
    ([name, type]) => ({ apiVersion: "v1", kind: "Secret", metadata: { ...metadata, name }, type }),
  );
  const { objects } = await readSavedNamespace(storeObjects(NAMESPACE, ...secrets), "shop");
  expect(objects.map((object) => object.metadata.name)).toEqual(["shop", "password"]);
});
