/** The drill rotate-keys shows what Kubernetes does with these objects. */
import {
  findKubernetesObject,
  type KubernetesApiConnection,
  listKubernetesObjects,
} from "../../operations/kubernetes/api";
import { planCaTrustChanges } from "../../operations/kubernetes/trust";

jest.mock("../../operations/kubernetes/api", () => ({
  findKubernetesObject: jest.fn(),
  listKubernetesObjects: jest.fn(),
}));

const objects = new Map<string, { data?: object }>();
const NAMES = ["kube-root-ca.crt", "extension-apiserver-authentication"];
const locate = (name: string) => `/api/v1/namespaces/kube-system/configmaps/${name}`;

async function reconcile(ca: string, isRotated: boolean, hasPolicies = true): Promise<number> {
  jest
    .mocked(findKubernetesObject)
    .mockImplementation(async (_, path) => (path.includes("?") && hasPolicies ? {} : objects.get(path)));
  jest.mocked(listKubernetesObjects).mockImplementation(async (_, path) =>
    NAMES.filter((name) => path.includes(name)).map((name) => ({
      ...objects.get(locate(name)),
      metadata: { name, namespace: "kube-system" },
    })),
  );
  const { changes, obsolete } = await planCaTrustChanges(
    {} as KubernetesApiConnection,
    { kubernetes: ca, aggregator: `front ${ca}` },
    isRotated,
  );
  for (const { path, content } of changes) objects.set(path, content);
  for (const path of obsolete) objects.delete(path);
  return changes.length + obsolete.length;
}

beforeEach(() => objects.clear());

it("changes nothing in a cluster with its first keys, or without admission policies", async () => {
  expect([await reconcile("old", false), await reconcile("renewed", true, false)]).toEqual([0, 0]);
});

it("publishes both CAs once, and removes the old ones everywhere at drop", async () => {
  expect([await reconcile("old new", true), await reconcile("old new", true)]).toEqual([4, 0]);
  await reconcile("new", true);
  expect(JSON.stringify([...objects.values()])).not.toContain("old");
  expect(objects.get(locate(NAMES[1] ?? ""))?.data).toEqual({
    "client-ca-file": "new",
    "requestheader-client-ca-file": "front new",
  });
});

it("removes the new CAs and then the policy after a revert", async () => {
  await reconcile("old new", true);
  expect([await reconcile("old", false), await reconcile("old", false), await reconcile("old", false)]).toEqual([
    4, 2, 0,
  ]);
  expect(JSON.stringify([...objects.values()])).not.toMatch(/new|Mutating/);
});
