/** The drill version-upgrade updates the manifests of real nodes on a real API server. */
import { type BootstrapManifestObject, omitFieldAtApplyConflictPath } from "../../operations/kubernetes/talos-objects";
import { selectManifestsSameOnAllNodes } from "../../operations/reconcile/bootstrap-manifests";

function createObject(kind: string, name: string, more: object = {}): BootstrapManifestObject {
  return { apiVersion: "v1", kind, metadata: { name, namespace: "kube-system" }, ...more };
}

const SERVICE = createObject("Service", "kube-dns");
const OLD = createObject("Deployment", "coredns", { image: "v1.14.6" });
const NEW = createObject("Deployment", "coredns", { image: "v1.14.7" });

describe("the objects that may be updated", () => {
  it("are those that every node renders the same", () => {
    expect(
      selectManifestsSameOnAllNodes([
        [NEW, SERVICE],
        [SERVICE, NEW],
        [NEW, SERVICE],
      ]),
    ).toEqual([NEW, SERVICE]);
  });

  it.each([
    ["the first node is ahead", [NEW], [OLD], [OLD]],
    ["the last node is behind", [NEW], [NEW], [OLD]],
    ["a node does not render it yet", [NEW], [], [NEW]],
  ])("lack one if %s", (_, ...nodes) => {
    expect(selectManifestsSameOnAllNodes(nodes.map((objects) => [...objects, SERVICE]))).toEqual([SERVICE]);
  });

  it("have only the first of two with the same name, which Talos created", () => {
    expect(selectManifestsSameOnAllNodes([[OLD, NEW]])).toEqual([OLD]);
  });

  it("never include a bootstrap token, which revoke may have disabled", () => {
    const secret = createObject("Secret", "inline");
    const token = createObject("Secret", "bootstrap-token-abcdef", { type: "bootstrap.kubernetes.io/token" });
    expect(selectManifestsSameOnAllNodes([[token, secret]])).toEqual([secret]);
  });
});

describe("a field that another manager has set", () => {
  const ports = [
    { port: 53, protocol: "UDP", name: "dns" },
    { port: 53, protocol: "TCP", name: "dns-tcp" },
  ];

  it.each([
    [".spec.replicas", { spec: { replicas: 2, paused: false } }, { spec: { paused: false } }],
    [
      ".labels.app.kubernetes.io/name",
      { labels: { app: "a", "app.kubernetes.io/name": "b" } },
      { labels: { app: "a" } },
    ],
    [
      '.containers[name="coredns"].args',
      {
        containers: [
          { name: "other", args: ["a"] },
          { name: "coredns", args: ["b"] },
        ],
      },
      { containers: [{ name: "other", args: ["a"] }, { name: "coredns" }] },
    ],
    ['.ports[port=53,protocol="TCP"].name', { ports }, { ports: [ports[0], { port: 53, protocol: "TCP" }] }],
    ['.ports[port=80,protocol="TCP"].name', { ports: [{ port: 80, name: "web" }] }, { ports: [{ port: 80 }] }],
    [".ports", { ports }, {}],
  ])("is left out: %s", (path, object, expected) => {
    expect(omitFieldAtApplyConflictPath(object, path)).toEqual(expected);
  });
});
