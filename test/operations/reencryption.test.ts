/** Re-encrypts three pages of Secrets through a mock of the Kubernetes API, whose patches advance the clock. */
import type { ClusterTarget } from "../../model/control-plane/cluster-target";
import { listKubernetesObjectPages, sendKubernetesRequest } from "../../operations/kubernetes/api";
import { reencryptSecrets } from "../../operations/reconcile/key-rotation";
import type { ReconcileDependencies } from "../../operations/reconcile/session";

jest.mock("../../operations/kubernetes/api");
jest.mock("../../operations/reconcile/session", () => ({
  ClusterSession: { open: async () => ({ readyKubernetes: async () => ({}) }) },
}));

/** Each page has one Secret, whose name is also the page's continue token. */
const NAMES = ["first", "second", "third"];

afterEach(() => jest.useRealTimers());

it("returns the continue token when its time is over, and resumes there", async () => {
  jest.useFakeTimers();
  jest.mocked(listKubernetesObjectPages).mockImplementation(async function* (_api, _resource, query) {
    for (const name of NAMES.slice(NAMES.indexOf(query["continue"] || "first")))
      yield { items: [{ metadata: { namespace: "shop", name } }], next: NAMES[NAMES.indexOf(name) + 1] ?? "" };
  });
  const patched: string[] = [];
  jest.mocked(sendKubernetesRequest).mockImplementation(async (_api, _method, path) => {
    patched.push(path);
    jest.advanceTimersByTime(15_000);
    return { status: 200, text: "" };
  });
  const reencrypt = (from: string) => reencryptSecrets(from, {} as ClusterTarget, {} as ReconcileDependencies);
  expect(await reencrypt("")).toEqual({ count: 2, failed: [], next: "third" });
  expect(await reencrypt("third")).toEqual({ count: 1, failed: [], next: "" });
  expect(patched).toEqual(NAMES.map((name) => `/api/v1/namespaces/shop/secrets/${name}`));
});
