/** What `isolate` deletes through a mock of the Kubernetes API. */
import {
  deleteKubernetesObject,
  type KubernetesApiConnection,
  listNodesWithAddress,
  sendKubernetesRequest,
} from "../../operations/kubernetes/api";
import { forceDrainIsolatedNode } from "../../operations/kubernetes/drain";

jest.mock("../../operations/kubernetes/api");

it("deletes the CiliumNode before the pods, and keeps the Node", async () => {
  const pod = { metadata: { namespace: "shop", name: "web" }, spec: {}, status: { phase: "Running" } };
  jest.mocked(listNodesWithAddress).mockResolvedValue([{ metadata: { name: "worker-1", creationTimestamp: "" } }]);
  jest.mocked(sendKubernetesRequest).mockResolvedValue({ status: 200, text: JSON.stringify({ items: [pod] }) });
  await forceDrainIsolatedNode({} as KubernetesApiConnection, "10.20.128.20");
  expect(jest.mocked(deleteKubernetesObject).mock.calls.map(([, path]) => path)).toEqual([
    "/apis/cilium.io/v2/ciliumnodes/worker-1",
    "/api/v1/namespaces/shop/pods/web?gracePeriodSeconds=0",
  ]);
});
