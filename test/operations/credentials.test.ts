import {
  type KubernetesApiConnection,
  listKubernetesObjects,
  sendKubernetesRequest,
} from "../../operations/kubernetes/api";
import { type BootstrapTokens, planBootstrapTokenAndRbacChanges } from "../../operations/kubernetes/credentials";
import { digestControlPlaneToken } from "../../pki/join-tokens";

jest.mock("../../operations/kubernetes/api");

interface Stored {
  readonly data?: Readonly<Record<string, string>>;
  readonly subjects?: readonly { readonly name: string }[];
}

const OLD = { controlPlane: "old-cp.1", worker: "old-worker.2" };
const NEXT = { controlPlane: "next-cp.3", worker: "next-worker.4" };

test("both sets of tokens and groups work during a rotation, and only the new one afterwards", async () => {
  const stored = new Map<string, Stored>();
  const listSecrets = () => [...stored.values()].filter(({ data }) => data);
  jest.mocked(listKubernetesObjects).mockImplementation(async () => listSecrets());
  jest.mocked(sendKubernetesRequest).mockImplementation(async (_api, _method, path) => ({
    status: stored.has(path) ? 200 : 404,
    text: JSON.stringify(stored.get(path)),
  }));
  const apply = async (tokens: BootstrapTokens) => {
    const changes = await planBootstrapTokenAndRbacChanges({} as KubernetesApiConnection, tokens);
    for (const { path, content } of changes) stored.set(path, content);
    const groups = [...stored.values()].flatMap(({ subjects = [] }) => subjects);
    return {
      changes: changes.length,
      enabled: listSecrets()
        .filter(({ data }) => data?.["usage-bootstrap-authentication"] === btoa("true"))
        .map(({ data }) => atob(data?.["token-id"] ?? "")),
      bindings: [OLD, NEXT].map(
        ({ controlPlane }) => groups.filter(({ name }) => name.endsWith(digestControlPlaneToken(controlPlane))).length,
      ),
    };
  };
  expect(await apply({ ...OLD, accepted: NEXT })).toMatchObject({
    enabled: ["old-worker", "old-cp", "next-worker", "next-cp"],
    bindings: [5, 5],
  });
  expect(await apply({ ...NEXT, accepted: OLD })).toMatchObject({ changes: 0 });
  expect(await apply(NEXT)).toMatchObject({ enabled: ["next-worker", "next-cp"], bindings: [0, 5] });
});
