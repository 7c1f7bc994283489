import { once } from "node:events";
import type { RequestListener } from "node:http";
import { createServer } from "node:https";
import type { AddressInfo, Socket } from "node:net";
import { json } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { readNodeMetadataFromTalos, restoreMetadataOfWorkers } from "../../operations/incidents/rebuild-node-metadata";
import {
  type KubernetesApiConnection,
  listKubernetesObjects,
  readApiServerVersionIfReady,
  sendKubernetesRequest,
} from "../../operations/kubernetes/api";
import { MAX_POOLED_CONNECTIONS, withConnectionPool } from "../../operations/kubernetes/connection-pool";
import { listBlockingBudgets } from "../../operations/kubernetes/disruption-budgets";
import { drainNodeAtAddress, evictPods } from "../../operations/kubernetes/drain";
import { createSelfSignedCa } from "../../pki/certificate-authority";
import { issueTestServerCertificate } from "../support/operations/certificates";

async function withServer<T>(answer: RequestListener, use: (api: KubernetesApiConnection) => Promise<T>): Promise<T> {
  const authority = await createSelfSignedCa({ algorithm: "Ed25519", now: new Date() });
  const client = await issueTestServerCertificate("api.test", authority);
  const server = createServer({ cert: client.crt, key: client.key }, answer);
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = server.address() as AddressInfo;
  const api = { server: { host: "127.0.0.1", port }, name: "api.test", authority: authority.crt, client };
  return await use(api).finally(() => server.close());
}

/** Lists from a server that answers the first `busy` requests as kube-apiserver does while a watch cache starts. */
function listAfter(busy: number, isSilent = false): Promise<readonly object[]> {
  let requests = 0;
  const answer: RequestListener = (_, response) => {
    if (requests++ >= busy) response.end(JSON.stringify({ items: [{}] }));
    else if (!isSilent) response.writeHead(429, { "retry-after": "1" }).end();
  };
  return withServer(answer, (api) =>
    listKubernetesObjects<object>(api, "/apis/snapshot.storage.k8s.io/v1/volumesnapshots"),
  );
}

test("the preconditions of a DELETE reach the server", async () => {
  const content = { preconditions: { uid: "ü" } };
  const { text } = await withServer(
    (request, response) => void request.pipe(response),
    (api) => sendKubernetesRequest(api, "DELETE", "/api/v1/nodes/a", { type: "application/json", content }),
  );
  expect(text).toBe(JSON.stringify(content));
});

describe("the labels and annotations of a worker that registers again after a restore", () => {
  const worker = { id: "i-1", address: "10.0.0.1", identity: undefined, vpc: "", group: "", isIsolated: false };
  const node = { metadata: { name: "ip-10-0-0-1" }, spec: { providerID: "aws:///eu-central-1a/i-1" } };
  const specsByType: Record<string, object[]> = {
    "NodeLabelSpecs.k8s.talos.dev": [{ key: "pool", value: "web" }],
    "NodeAnnotationSpecs.k8s.talos.dev": [{ key: "palisade/keys", value: "1-drop" }],
  };

  async function restore(status: number, workers = [worker]) {
    const patches: object[] = [];
    const failures: unknown[] = [];
    let lists = 0;
    const answer: RequestListener = async (request, response) => {
      if (request.method === "GET") return void response.end(JSON.stringify({ items: lists++ === 0 ? [] : [node] }));
      const { "impersonate-user": user, "impersonate-group": group } = request.headers;
      patches.push({ url: request.url, user, group, body: await json(request) });
      response.writeHead(status).end("{}");
    };
    const read = () => readNodeMetadataFromTalos({ listResources: async (_, type) => specsByType[type] ?? [] });
    await withServer(answer, (api) =>
      restoreMetadataOfWorkers(
        async () => api,
        workers,
        read,
        (_, error) => failures.push(error),
      ),
    );
    return { patches, failures, lists };
  }

  test("are set once its Node exists, with the permissions of that node", async () => {
    expect((await restore(200)).patches).toEqual([
      {
        url: "/api/v1/nodes/ip-10-0-0-1",
        user: "system:node:ip-10-0-0-1",
        group: "system:nodes",
        body: { metadata: { labels: { pool: "web" }, annotations: { "palisade/keys": "1-drop" } } },
      },
    ]);
  });

  test("cause an error if admission rejects them", async () => {
    expect(String((await restore(403)).failures)).toContain("labels and annotations failed with status 403");
  });

  test("need no more lists of the Nodes for five workers than for one", async () => {
    const workers = Array.from({ length: 5 }, () => ({ ...worker }));
    expect(await restore(200, workers)).toMatchObject({ lists: 2, patches: { length: 5 }, failures: [] });
  });
});

test("a list is repeated after status 429", async () => {
  expect(await listAfter(1)).toEqual([{}]);
});

test("a server that stays busy is an error", async () => {
  await expect(listAfter(Number.POSITIVE_INFINITY)).rejects.toThrow("failed with status 429");
});

describe("two PodDisruptionBudgets on one pod", () => {
  test("are named by a drain, which still evicts the other pods", async () => {
    const names = ["web-0", "web-1", "web-2", "web-3", "web-4", "free"];
    const items = names.map((name) => ({ metadata: { name, namespace: "shop" }, spec: {}, status: {} }));
    const message = "This pod has more than one PodDisruptionBudget, which the eviction subresource does not support.";
    const evicted: string[] = [];
    const answer: RequestListener = ({ method, url = "" }, response) => {
      if (url.includes("/web-")) return void response.writeHead(500).end(JSON.stringify({ message, code: 500 }));
      if (method === "POST") evicted.push(url);
      response.end(JSON.stringify({ items }));
    };
    await expect(
      withServer(answer, (api) => evictPods(api, { name: "a", drainingSince: 0 }, Date.now() + 20_000)),
    ).rejects.toThrow(/^cannot evict shop\/web-\d, because more than one PodDisruptionBudget selects it/);
    expect(evicted).toEqual(["/api/v1/namespaces/shop/pods/free/eviction"]);
  });

  test.each([
    ["some of the labels", "shop", { matchLabels: { app: "web" } }, ["shop/chart (team selects its pods too)"]],
    ["every pod", "shop", {}, ["shop/chart (team selects its pods too)"]],
    ["another value", "shop", { matchLabels: { app: "db" } }, []],
    ["an expression", "shop", { matchExpressions: [{ key: "db", operator: "Exists" }] }, []],
    ["another namespace", "blog", {}, []],
  ])("are looked for before a drain, if the second selects %s", async (_, namespace, selector, expected) => {
    const status = { expectedPods: 2, disruptionsAllowed: 1 };
    const matchLabels = { app: "web", release: "one" };
    const items = [
      { metadata: { namespace: "shop", name: "chart" }, spec: { selector: { matchLabels } }, status },
      { metadata: { namespace, name: "team" }, spec: { selector }, status },
    ];
    const answer: RequestListener = (_, response) => void response.end(JSON.stringify({ items }));
    expect(await withServer(answer, listBlockingBudgets)).toEqual(expected);
  });
});

describe("a pool of connections", () => {
  test("serves a whole drain, and is closed after it", async () => {
    const node = { metadata: { name: "a" }, status: { addresses: [{ type: "InternalIP", address: "10.0.0.1" }] } };
    const pods = new Set(Array.from({ length: 110 }, (_, index) => `pod${index}`));
    const sockets = new Set<Socket>();
    const answer: RequestListener = ({ url = "", socket }, response) => {
      if (url.includes("pods")) sockets.add(socket);
      pods.delete(url.split("/").at(-2) ?? "");
      const items = [...pods].map((name) => ({ metadata: { name, namespace: "shop" }, spec: {}, status: {} }));
      response.end(JSON.stringify({ items: url.includes("pods") ? items : [node] }));
    };
    await withServer(answer, async (api) => {
      expect(await drainNodeAtAddress(api, "10.0.0.1", Date.now() + 20_000)).toEqual([]);
      await sleep(500);
      expect([...sockets].map(({ destroyed }) => destroyed)).toEqual([true, true, true, true]);
    });
  });

  test("isn't used by a health check", async () => {
    const sockets = new Set<Socket>();
    const answer: RequestListener = ({ socket }, response) => {
      sockets.add(socket);
      response.end("{}");
    };
    await withServer(answer, (api) =>
      withConnectionPool(async (pool) => {
        await sendKubernetesRequest({ ...api, pool }, "GET", "/");
        await readApiServerVersionIfReady({ ...api, pool });
      }),
    );
    expect(sockets.size).toBe(3);
  });

  test("answers 500 simultaneous requests without exceeding its size", async () => {
    const sockets = new Set<Socket>();
    const answer: RequestListener = async ({ socket }, response) => {
      sockets.add(socket);
      response.end(await sleep(50, "{}"));
    };
    const answers = await withServer(answer, (api) =>
      withConnectionPool((pool) =>
        Promise.all(Array.from({ length: 500 }, () => sendKubernetesRequest({ ...api, pool }, "POST", "/"))),
      ),
    );
    expect(answers.filter(({ status }) => status === 200)).toHaveLength(500);
    expect(sockets.size).toBe(MAX_POOLED_CONNECTIONS);
  });

  test("repeats a request on a new connection if the server closes a kept one", async () => {
    const sockets = new Set<Socket>();
    const answer: RequestListener = ({ socket }, response) => {
      if (sockets.has(socket)) socket.destroy();
      else response.end(String(sockets.add(socket).size));
    };
    const answers = await withServer(answer, (api) =>
      withConnectionPool((pool) =>
        Promise.all(Array.from({ length: 50 }, () => sendKubernetesRequest({ ...api, pool }, "POST", "/"))),
      ),
    );
    expect(new Set(answers.map(({ text }) => text)).size).toBe(50);
  });
});

describe("the time limit of five seconds", () => {
  const start = setTimeout;
  beforeEach(() => {
    const shorten = (run: () => void, milliseconds: number) => start(run, milliseconds === 5_000 ? 800 : milliseconds);
    jest.spyOn(globalThis, "setTimeout").mockImplementation(shorten as typeof setTimeout);
  });
  afterEach(() => jest.restoreAllMocks());

  /** Takes longer than the shortened limit, but never pauses for long. */
  const trickle: RequestListener = async (_, response) => {
    for (let count = 0; count < 20; count++) await sleep(50, response.write(" "));
    response.end(JSON.stringify({ items: [{}], gitVersion: "v1.36.2" }));
  };

  test("is followed by one more request", async () => {
    expect(await listAfter(1, true)).toEqual([{}]);
  });

  test("is an error that names the request if it is missed twice", async () => {
    await expect(listAfter(2, true)).rejects.toThrow(/^GET \/apis\/.*: the Kubernetes API did not answer within 5 s$/);
  });

  test("doesn't end a response that keeps arriving", async () => {
    expect(await withServer(trickle, (api) => listKubernetesObjects(api, "/api/v1/nodes"))).toEqual([{}]);
  });

  test("doesn't include the wait for one of a pool's connections", async () => {
    // The limits expire when the pool is full instead of by the clock, because its handshakes can take long.
    const expirations: (() => void)[] = [];
    const keep = (expire: () => void, milliseconds: number) =>
      milliseconds === 5_000 ? void expirations.push(expire) : start(expire, milliseconds);
    jest.mocked(setTimeout).mockImplementation(keep as typeof setTimeout);
    let received = 0;
    const answer: RequestListener = (_, response) => {
      received += 1;
      if (received === MAX_POOLED_CONNECTIONS) for (const expire of expirations) expire();
      if (received > MAX_POOLED_CONNECTIONS) response.end("{}");
    };
    const answers = await withServer(answer, (api) =>
      withConnectionPool((pool) =>
        Promise.allSettled(Array.from({ length: 100 }, () => sendKubernetesRequest({ ...api, pool }, "POST", "/"))),
      ),
    );
    expect(answers.filter(({ status }) => status === "rejected")).toHaveLength(MAX_POOLED_CONNECTIONS);
  });

  test("is a deadline for a health check", async () => {
    await expect(withServer(trickle, readApiServerVersionIfReady)).rejects.toThrow("did not answer within 5 s");
  });
});
