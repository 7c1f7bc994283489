/** How a rebuild keeps DNS and the gateway up. The drill `busy-cluster` counts the failed lookups on real nodes. */
import { moveCoreDnsPodsToWorkers } from "../../operations/incidents/rebuild-dns";
import { restartWorkloadsUsingKubernetesApi } from "../../operations/incidents/rebuild-watchers";
import {
  type KubernetesApiConnection,
  listKubernetesNodes,
  listKubernetesObjectPages,
  listKubernetesObjects,
  listNodesWithAddress,
  sendKubernetesRequest,
} from "../../operations/kubernetes/api";

jest.mock("../../operations/kubernetes/api", () => ({
  ...jest.requireActual("../../operations/kubernetes/api"),
  ...Object.fromEntries(
    [
      "listKubernetesNodes",
      "sendKubernetesRequest",
      "listKubernetesObjects",
      "listKubernetesObjectPages",
      "listNodesWithAddress",
    ].map((name) => [name, jest.fn()]),
  ),
}));

const API = {} as KubernetesApiConnection;
const withReady = (status: string) => ({ conditions: [{ type: "Ready", status }] });
let events: string[];

function buildPod(name: string, metadata: object = {}) {
  const ownerReferences = [{ kind: "StatefulSet", name, controller: true }];
  return {
    metadata: { namespace: "kube-system", name, ownerReferences, ...metadata },
    spec: { nodeName: "one", containers: [] },
    status: { phase: "Running" },
  };
}

const buildDaemon = (name: string) =>
  buildPod(name, { ownerReferences: [{ kind: "DaemonSet", name, controller: true }] });

beforeEach(() => {
  events = [];
});
afterEach(() => jest.useRealTimers());

describe("the restart of what watches the API", () => {
  /** `readAgents` gets the annotations of the restart, and the number of the look. */
  function restart(readAgents: (annotations: object, look: number) => readonly object[]) {
    let annotations = {};
    let looks = 0;
    jest.mocked(listKubernetesObjectPages).mockImplementation(async function* () {
      yield { items: [buildPod("coredns"), buildDaemon("cilium-envoy"), buildDaemon("cilium")], next: "" };
    });
    jest.mocked(sendKubernetesRequest).mockImplementation(async (_, __, path, body) => {
      events.push(path.split("/").at(-1) ?? "");
      annotations = JSON.parse(JSON.stringify(body)).content.spec.template.metadata.annotations;
      return { status: 200, text: '{"spec":{}}' };
    });
    jest.mocked(listKubernetesNodes).mockResolvedValue([
      { metadata: { name: "one" }, status: withReady("True") },
      { metadata: { name: "dead" }, status: withReady("Unknown") },
    ] as never);
    jest.mocked(listKubernetesObjects).mockImplementation(async () => {
      events.push("look");
      return readAgents(annotations, ++looks);
    });
    return restartWorkloadsUsingKubernetesApi(async () => API, ["kube-system"], true);
  }

  test("begins with Cilium's agents, waits for those of live nodes, and leaves Envoy alone", async () => {
    const left = await restart((annotations, look) => [
      { ...buildPod("cilium", look > 1 ? { annotations } : {}), status: withReady(look === 2 ? "False" : "True") },
    ]);
    expect([events, left]).toEqual([["cilium", "look", "look", "look", "coredns"], []]);
  });

  test("goes on if an agent does not come back", async () => {
    jest.useFakeTimers({ advanceTimers: true });
    await restart(() => {
      jest.setSystemTime(Date.now() + 6 * 60_000);
      return [];
    });
    expect(events).toEqual(["cilium", "look", "coredns"]);
  });
});

describe("the move of CoreDNS", () => {
  function move(evictionStatus: number, isCordoned = false, annotations = {}) {
    let pods = [buildPod("coredns", { labels: { "k8s-app": "kube-dns" } }), buildPod("ebs-csi-controller")];
    const node = {
      metadata: { name: "one", creationTimestamp: "", annotations },
      spec: { unschedulable: isCordoned },
      status: { addresses: [{ type: "InternalIP", address: "10.0.0.1" }] },
    };
    jest.mocked(listKubernetesNodes).mockResolvedValue([node, { metadata: { name: "worker", creationTimestamp: "" } }]);
    jest.mocked(listNodesWithAddress).mockResolvedValue([node]);
    jest.mocked(sendKubernetesRequest).mockImplementation(async (_, method, path, body) => {
      if (method === "GET") return { status: 200, text: JSON.stringify({ items: pods }) };
      const { spec, metadata } = JSON.parse(JSON.stringify(body)).content;
      Object.assign(annotations, metadata.annotations);
      const event = spec === undefined ? `evict ${path.split("/").at(-2)}` : spec.unschedulable ? "cordon" : "uncordon";
      if (events.at(-1) !== event) events.push(event);
      if (spec === undefined) pods = pods.slice(1);
      return { status: spec === undefined ? evictionStatus : 200, text: "{}" };
    });
    return moveCoreDnsPodsToWorkers(API, ["10.0.0.1"]);
  }

  test("evicts nothing else, and uncordons the nodes, which may yet stay", async () => {
    await move(201);
    expect(events).toEqual(["cordon", "evict coredns", "uncordon"]);
  });

  test("uncordons them after a failure too", async () => {
    await expect(move(500)).rejects.toThrow("evicting kube-system/coredns failed");
    expect(events.at(-1)).toBe("uncordon");
  });

  test("removes the cordon of an interrupted run", async () => {
    await move(201, true, { "palisade/draining-since": new Date().toISOString() });
    expect(events.at(-1)).toBe("uncordon");
  });

  test("keeps the user's cordon", async () => {
    await move(201, true);
    expect(events).toEqual(["cordon", "evict coredns"]);
  });
});
