/**
 * Requests through both gateways: real Cilium, upstream Envoy, and HAProxy as the NLBs. The tests build on each other.
 * Every address is one of the lab, whose network has no link to the machine's.
 */
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import type { GatewayKind } from "../../../config/schema/gateways";
import { GATEWAY_HEALTH_CHECK_PATH } from "../../../model/applications";
import { buildNamespaceObjects, type NamespaceOptions } from "../../../model/kubernetes/namespace";
import type { LoadResult } from "../../rigs/lab/load-client";
import { moduleSources } from "../../rigs/lab/programs";
import { buildProbe, type CiliumCluster, retry } from "./cilium-cluster";
import {
  CLIENT,
  findBalancer,
  formCluster,
  type GatewaySite,
  listHelloObjects,
  listShopObjects,
  sendLoad,
  sendRequest,
  startGatewaySite,
  WORKERS,
} from "./gateway-site";
import { generateRules } from "./generated-routes";

const SHOP = "https://shop.apps.example.com";
const SHOP_URLS = [
  ["public", SHOP],
  ["public", "https://example.org"],
  ["public", "https://www.example.org"],
  ["internal", "https://shop.corp.example.net"],
] as const;
const PREVIEWS = "*.preview.example.org";
const WEB = { name: "web", port: 8080 };
const ENVOYS = "--namespace=kube-system --selector=k8s-app=cilium-envoy";
/** A host name for each generated route. Cilium would merge equal matches, and keep only the first one's filters. */
const BATCH = Array.from({ length: 100 }, (_, index) => `r${index}`);
const MANY_MATCHES = Array.from({ length: 64 }, (_, index) => ({ path: { value: `/${index}` } }));

let gateways: GatewaySite;
let lab: CiliumCluster;

const request = (kind: GatewayKind, url: string, ...more: readonly string[]): ReturnType<typeof sendRequest> =>
  sendRequest(gateways, kind, url, ...more);
const findAddress = (node: string): string => lab.cluster.lab.nodes[node]?.address.split("/")[0] ?? "";

function report(what: string, figures: object): void {
  process.stderr.write(`${what}: ${JSON.stringify(figures)}\n`);
}

function buildRoute(route: string, hostnames: readonly string[], more: object = {}, kind = "HTTPRoute"): object {
  const [namespace, name] = route.split("/");
  const spec = { ...attachTo("applications"), hostnames, rules: [{ backendRefs: [WEB] }], ...more };
  return { apiVersion: "gateway.networking.k8s.io/v1", kind, metadata: { name, namespace }, spec };
}

function attachTo(...names: readonly string[]): object {
  return { parentRefs: names.map((name) => ({ name, namespace: "gateway" })) };
}

function buildBlogRoute(name: string, rule: object): object {
  return buildRoute(`blog/${name}`, ["blog.apps.example.com"], { rules: [{ backendRefs: [WEB], ...rule }] });
}

function setHeader(name: string, value: string): object {
  return { filters: [{ type: "RequestHeaderModifier", requestHeaderModifier: { set: [{ name, value }] } }] };
}

/** One request for each target, which the load balancer takes in turn. */
function expectStatus(kind: GatewayKind, url: string, status: number): Promise<void> {
  return retry(async () => {
    for (const _ of WORKERS) expect([url, await request(kind, url)]).toMatchObject([url, { status }]);
  });
}

function expectHealth(...expected: readonly (readonly string[])[]): Promise<void> {
  return retry(async () => {
    const health = await Promise.all(gateways.balancers.map((balancer) => balancer.describeHealth()));
    expect(health.map((states) => Object.values(states))).toEqual(expected);
  }, 180);
}
const HEALTHY = ["healthy", "healthy"];

async function loadShop(during: string, work: () => Promise<unknown>, keepAlive = false): Promise<LoadResult> {
  const settings = { url: SHOP, address: findBalancer(gateways, "public"), perSecond: 50, keepAlive };
  // The pauses let the client start, and show late effects.
  const result = await sendLoad(gateways, settings, () =>
    sleep(3000)
      .then(work)
      .then(() => sleep(10_000)),
  );
  report(`Requests during ${during}`, { ...result, lost: result.lost.length });
  expect(result.sent).toBeGreaterThan(0);
  return result;
}

/** Restarts the DaemonSets at the same time, while one client opens a connection for each request and one reuses them. */
async function listLostInRestart(...names: readonly string[]): Promise<readonly string[]> {
  const during = `a rolling restart of ${names.join(" and ")}`;
  const restart = async (): Promise<void> => {
    await lab.kubectl("rollout restart daemonset --namespace=kube-system", ...names);
    for (const name of names)
      await lab.kubectl(`rollout status daemonset/${name} --namespace=kube-system --timeout=8m`);
    await expectHealth(HEALTHY, HEALTHY);
  };
  const reusing = loadShop(`${during}, with keep-alive`, restart, true);
  const results = await Promise.all([loadShop(during, () => reusing), reusing]);
  return results.flatMap(({ lost }) => lost);
}

/** As the scraper reads it. */
async function countRejections(node: string): Promise<number> {
  const script = `wget -qO- '${findAddress(node)}:9964/metrics?filter=update_rejected'`;
  const metrics = await lab.exec("monitoring/scraper", script);
  expect(metrics).toContain("envoy_http_rds_update_rejected");
  return (metrics.match(/(?<= )\d+$/gm) ?? []).reduce((sum, count) => sum + Number(count), 0);
}

function findEnvoy(node: string): Promise<string> {
  return lab.kubectl(
    `get pods ${ENVOYS} --output=jsonpath={.items[?(@.status.hostIP=="${findAddress(node)}")].metadata.name}`,
  );
}

async function readAccessLog(node: string, userAgent: string): Promise<readonly Readonly<Record<string, unknown>>[]> {
  const lines = (await lab.kubectl(`logs --namespace=kube-system --tail=500 ${await findEnvoy(node)}`)).split("\n");
  return lines.filter((line) => line.includes(`"${userAgent}"`)).map((line) => JSON.parse(line));
}

beforeAll(async () => {
  gateways = await startGatewaySite();
  lab = gateways.lab;
  await formCluster(gateways);
}, 2_400_000);

afterAll(async () => {
  await gateways?.site.stop();
});

test("both load balancers have healthy targets before a team has a route", () => expectHealth(HEALTHY, HEALTHY));

test("the shop answers through both gateways, on their domains and an apex", async () => {
  const namespaces: readonly NamespaceOptions[] = [
    { name: "shop", reachable: ["internal", "public"], hostnames: ["shop", "example.org", "www.example.org"] },
    { name: "blog", reachable: true, hostnames: ["blog", PREVIEWS, ...BATCH] },
    { name: "wiki", reachable: ["internal"], hostnames: ["wiki", "wiki.apps.example.com"] },
    { name: "news", reachable: true },
    { name: "monitoring" },
  ];
  await lab.apply(...namespaces.flatMap((options) => buildNamespaceObjects(options, { gateways: lab.plan.gateways })));
  const objects = [
    ...listShopObjects(),
    ...["blog/web", "wiki/web"].flatMap((pod) => buildProbe(pod)),
    { apiVersion: "v1", kind: "ServiceAccount", metadata: { name: "scraper", namespace: "monitoring" } },
    ...buildProbe("monitoring/scraper", [8080], { serviceAccountName: "scraper" }),
    buildRoute("shop/brand", ["example.org", "www.example.org"]),
    buildRoute("shop/internal", ["shop.corp.example.net"], attachTo("internal")),
  ];
  await retry(() => lab.apply(...objects));
  await lab.kubectl("rollout status deployment/web --namespace=shop --timeout=5m");
  await lab.kubectl("wait pods --all-namespaces --selector=app --for=condition=Ready --timeout=5m");
  for (const [kind, url] of SHOP_URLS) await expectStatus(kind, url, 200);
});

test("kubectl lists the pod of Getting started as Running", async () => {
  const objects = listHelloObjects();
  await retry(() => lab.apply(...objects));
  try {
    await lab.kubectl("rollout status deployment/hello --namespace=hello --timeout=5m");
    const output = await lab.kubectl("--namespace hello get pods");
    process.stderr.write(`$ kubectl --namespace hello get pods\n${output}\n`);
    expect(output).toMatch(/^NAME .*\nhello-\S+ +1\/1 +Running +0 +\S+$/);
  } finally {
    await lab.kubectl("delete deployment/hello --namespace=hello");
  }
});

describe("a request", () => {
  // cilium/cilium#47898
  test("reaches a pod under default deny from the Envoy on its own node, and from another", async () => {
    await lab.apply(buildBlogRoute("web", {}));
    await expectStatus("public", "https://blog.apps.example.com", 200);
    const callers = new Set<string>();
    for (const _ of WORKERS) callers.add((await request("public", "https://blog.apps.example.com")).body);
    expect(callers.size).toBe(WORKERS.length);
    expect(callers).toEqual(
      new Set(await lab.get("ciliumnodes --selector=palisade/gateway", ".items[*].spec.ingress.ipv4")),
    );
  });

  test("for an internal application gets 404 from the public gateway, even if the route names both", async () => {
    await lab.apply(buildRoute("wiki/web", ["wiki.corp.example.net"], attachTo("applications", "internal")));
    await expectStatus("internal", "https://wiki.corp.example.net", 200);
    for (const host of ["wiki.corp.example.net", "shop.corp.example.net"]) {
      expect(await request("public", SHOP, "--header", `Host: ${host}`)).toMatchObject({ status: 404 });
    }
  });

  test("for an internal name below the public wildcard is served only by the internal gateway", async () => {
    const host = "wiki.apps.example.com";
    await expect(lab.apply(buildRoute("wiki/below", [host]))).rejects.toThrow("a name of the internal one");
    await lab.apply(buildRoute("wiki/below", [host], attachTo("internal")));
    await expectStatus("internal", `https://${host}`, 200);
    await expectStatus("public", `https://${host}`, 404);
  });

  test("to port 80 is only redirected, even if a team's route names that listener", async () => {
    const parentRefs = ["http", "https"].map((sectionName) => ({
      name: "applications",
      namespace: "gateway",
      sectionName,
    }));
    await lab.apply(buildRoute("blog/plain", ["r0.apps.example.com"], { parentRefs }));
    await expectStatus("public", "https://r0.apps.example.com", 200);
    // The internal gateway has no redirect, and its HTTP listener serves nothing.
    expect(await request("internal", "http://shop.corp.example.net:443")).toMatchObject({ status: 404 });
    for (const [kind, url] of [...SHOP_URLS.slice(0, -1), ["public", "https://r0.apps.example.com"] as const]) {
      const { status, head } = await request(
        kind,
        `${url.replace("https", "http")}/a?b`,
        "--header",
        "X-Forwarded-Proto: https",
      );
      expect([status, URL.parse(/^location: (\S+)/m.exec(head)?.[1] ?? "")?.href]).toEqual([301, `${url}/a?b`]);
    }
  });

  test("has the client's address only as the last entry of X-Forwarded-For", async () => {
    const forged = ["X-Forwarded-For", "X-Real-IP"].flatMap((name) => ["--header", `${name}: 198.51.100.1`]);
    expect(JSON.parse((await request("public", `${SHOP}/headers`, ...forged)).body)).toMatchObject({
      "X-Forwarded-For": [`198.51.100.1,${CLIENT}`],
      "X-Real-Ip": ["198.51.100.1"],
      "X-Forwarded-Proto": ["https"],
    });
  });

  test("of gRPC passes a route without matches only if the Service has the appProtocol h2c", async () => {
    const buildService = (appProtocol?: string): object => ({
      apiVersion: "v1",
      kind: "Service",
      metadata: { name: "grpc", namespace: "blog" },
      spec: { selector: { pod: "web" }, ports: [{ port: 8080, appProtocol }] },
    });
    const call = (): ReturnType<typeof request> =>
      request("public", "https://r1.apps.example.com/lab.Probe/Echo", "-d", "", "-H", "Content-Type: application/grpc");
    const rules = [{ backendRefs: [{ ...WEB, name: "grpc" }] }];
    await lab.apply(buildService(), buildRoute("blog/grpc", ["r1.apps.example.com"], { rules }, "GRPCRoute"));
    await retry(async () => expect(await call()).toMatchObject({ status: 505 }));
    await lab.apply(buildService("kubernetes.io/h2c"));
    await retry(async () => expect(await call()).toMatchObject({ status: 200, body: "grpc-status: 0" }));
  });

  test("is in the access log, without its query string", async () => {
    for (const _ of WORKERS) await request("public", `${SHOP}/cart?token=secret`, "--user-agent", "logged");
    const line = {
      gateway: "applications",
      client: CLIENT,
      authority: "shop.apps.example.com",
      path: "/cart",
      response_code: 200,
    };
    await retry(async () => expect(await readAccessLog(WORKERS[0], "logged")).toMatchObject([line]), 30);
  });

  test("is answered while each node has 1,100 open ones to the same Service", async () => {
    const [address, count] = [findBalancer(gateways, "public"), 1100 * WORKERS.length];
    const result = await sendLoad(gateways, { url: `${SHOP}/hold`, address, perSecond: 100, count, hold: true });
    expect(result).toMatchObject({ sent: count, lost: [] });
  });

  test("has its latency measured beside a direct one from the pod's node", async () => {
    const [pod = "", host] = await lab.get("pod web --namespace=blog", ".status['podIP','hostIP']");
    const node = WORKERS.find((worker) => findAddress(worker) === host) ?? "";
    const gateway = { url: "https://blog.apps.example.com", address: findBalancer(gateways, "public") };
    for (const keepAlive of [true, false]) {
      for (const [path, target] of Object.entries({
        direct: { url: "http://web:8080", address: pod, node },
        gateway,
      })) {
        const result = await sendLoad(gateways, { ...target, keepAlive, perSecond: 50, count: 400 });
        report("Latency", { path, keepAlive, ...result });
        expect(result.lost).toEqual([]);
      }
    }
  });
});

describe("below a reserved wildcard", () => {
  afterAll(() => lab.kubectl("delete httproutes pr-1 previews --namespace=blog --ignore-not-found"));

  test("a new name answers, with its own route or the wildcard's", async () => {
    await lab.apply(buildRoute("blog/pr-1", ["pr-1.preview.example.org"]));
    await expectStatus("public", "https://pr-1.preview.example.org", 200);
    await expectStatus("public", "https://pr-2.preview.example.org", 404);
    await lab.apply(buildRoute("blog/previews", [PREVIEWS]));
    await expectStatus("public", "https://pr-2.preview.example.org", 200);
  });

  test("another team can't take a name, even if one of the two admission policies is missing", async () => {
    const claims = [["pr-1.preview.example.org"], ["pr-3.preview.example.org"], [PREVIEWS], ["*.example.org"], []];
    const take = (namespace: string, hostnames: readonly string[]): Promise<string> =>
      lab.apply(buildRoute(`${namespace}/taken`, hostnames));
    for (const hostnames of claims) {
      for (const namespace of ["shop", "news"])
        await expect(take(namespace, hostnames)).rejects.toThrow(/Policy 'routes-use-/);
    }
    await lab.kubectl("delete validatingadmissionpolicybinding routes-use-reserved-hostnames");
    try {
      for (const hostnames of claims) {
        await retry(() => expect(take("news", hostnames)).rejects.toThrow("is reserved for the namespace blog"));
      }
    } finally {
      await lab.install("team-isolation");
    }
    await expectStatus("public", "https://pr-3.preview.example.org", 200);
  });
});

test("only the scraper reads Envoy's metrics", async () => {
  for (const worker of WORKERS) expect(await countRejections(worker)).toBe(0);
  await lab.apply(...buildProbe("kube-system/other"));
  await lab.kubectl("wait pod other --namespace=kube-system --for=condition=Ready --timeout=5m");
  const targets = WORKERS.map((worker) => `${findAddress(worker)}:9964`);
  expect(Object.values(await lab.dial("kube-system/other", targets))).toEqual(["dropped", "dropped"]);
});

test("a pod can't reach Envoy through the Service for health checks, where it could forge a client's address", async () => {
  const [clusterIp] = await lab.get("service gateway-health --namespace=kube-system", ".spec.clusterIP");
  const targets = lab.plan.gateways.flatMap(({ httpPort, healthCheckPort }) => [
    `${clusterIp}:${httpPort}`,
    ...WORKERS.map((worker) => `${findAddress(worker)}:${healthCheckPort}`),
  ]);
  expect(Object.values(await lab.dial("kube-system/other", targets))).toEqual(targets.map(() => "dropped"));
});

// The sidecar that drains Envoy relies on this, and the lab's own starter imitates it.
test("Cilium's starter, as the first process of a container, keeps Envoy running after SIGTERM", async () => {
  const { folder } = lab.cluster.lab;
  const sources = ["main", "privileged_service_protocol", "privileged_service_server"].map(
    (name) => `starter/${name}.cc`,
  );
  const cwd = moduleSources("cilium", "github.com/cilium/proxy");
  execFileSync("g++", ["-std=c++17", "-I.", ...sources, "-o", join(folder, "envoy-starter")], { cwd });
  writeFileSync(join(folder, "envoy"), "#!/bin/sh\necho started\nsleep 3\necho survived\n", { mode: 0o755 });
  const container = spawn("unshare", ["--pid", "--fork", "--kill-child", join(folder, "envoy-starter")]);
  await once(container.stdout, "readable");
  process.kill(Number(readFileSync(`/proc/${container.pid}/task/${container.pid}/children`, "utf8")), "SIGTERM");
  expect(await text(container.stdout)).toBe("started\nsurvived\n");
});

describe("another team's routes", () => {
  test.each([
    ["HTTPRoute", 9],
    ["GRPCRoute", 3],
  ] as const)(
    "of the kind %s, generated, are accepted by Envoy if admission accepts them",
    async (kind, batches) => {
      const samples = generateRules(kind, batches * BATCH.length);
      const counts = { generated: samples.length, admitted: 0, deniedByPolicy: 0 };
      const clear = (): Promise<string> =>
        lab.kubectl("delete httproutes,grpcroutes --all --namespace=blog --wait=false");
      for (let batch = 0; batch < batches; batch++) {
        await clear();
        const routes = BATCH.map((name, index) =>
          buildRoute(
            `blog/${name}`,
            [`${name}.apps.example.com`],
            { rules: samples[batch * BATCH.length + index] },
            kind,
          ),
        );
        const input = routes.map((route) => JSON.stringify(route)).join("\n");
        const { stdout, stderr } = await lab.cluster.kubectl(["create", "--filename=-"], { input, timeout: 180_000 });
        expect(stderr).not.toContain("resulted in error");
        counts.admitted += stdout.match(/ created$/gm)?.length ?? 0;
        counts.deniedByPolicy += stderr.match(/Policy 'routes-are-valid-for-envoy'/g)?.length ?? 0;
        // A later route answers only if the operator, the agent and Envoy have all accepted the batch.
        const value = `/${kind}-${batch}`;
        await lab.apply(buildBlogRoute("later", { matches: [{ path: { value } }] }));
        await expectStatus("public", `https://blog.apps.example.com${value}`, 200);
      }
      await clear();
      report(kind, counts);
      expect(await countRejections(WORKERS[0])).toBe(0);
      expect(counts.admitted).toBeGreaterThan(samples.length / 4);
    },
    1_200_000,
  );

  test("can't take the health check, even with a route without host names that admission has missed", async () => {
    await lab.kubectl("delete validatingadmissionpolicybinding routes-use-reserved-hostnames");
    const rules = [{ matches: [{ path: { type: "Exact", value: GATEWAY_HEALTH_CHECK_PATH }, method: "GET" }] }];
    // Admission also rejects such a route if any namespace has reserved a wildcard.
    await lab.kubectl("delete validatingadmissionpolicybinding routes-use-their-own-hostnames");
    await retry(() => lab.apply(buildRoute("news/health", [], { rules })));
    await expectStatus("public", `https://news.apps.example.com${GATEWAY_HEALTH_CHECK_PATH}`, 500);
    const check = await request(
      "public",
      `https://${findBalancer(gateways, "public")}${GATEWAY_HEALTH_CHECK_PATH}`,
      "--insecure",
    );
    await lab.kubectl("delete httproute health --namespace=news");
    for (const part of ["admission", "team-isolation"]) await lab.install(part);
    expect(check).toMatchObject({ status: 302 });
  });

  test("of six harmful kinds cost the shop no request", async () => {
    const { lost } = await loadShop("another team's routes", async () => {
      for (const [rule, message] of [
        [setHeader("link", "</Open%20Sans.woff2>"), "single percent sign"],
        [setHeader("content-security-policy", "default-src 'self';\nimg-src *\n"), "must be one line"],
        [setHeader("host", "origin.example.com"), "must not modify the header Host"],
        [{ ...setHeader("x-large", "a".repeat(4096)), matches: MANY_MATCHES }, "must add at most"],
        [{ backendRefs: [8080, 5432].map((port) => ({ ...WEB, port, weight: 0 })) }, "weight must be from 1"],
      ] as const) {
        await expect(lab.apply(buildBlogRoute("harmful", rule))).rejects.toThrow(message);
      }
      await lab.apply(
        buildBlogRoute("regex", { matches: [{ path: { type: "RegularExpression", value: "/users/[^/]{1,32}" } }] }),
      );
      await expectStatus("public", "https://blog.apps.example.com/users/a", 200);
    });
    expect(lost).toEqual([]);
  });

  test("cost the shop no request while every Envoy restarts", async () => {
    expect(await listLostInRestart("cilium-envoy")).toEqual([]);
    for (const [kind, url] of SHOP_URLS) await expectStatus(kind, url, 200);
  }, 900_000);

  test("without the admission policy leave a restarted node without routes, and the health check removes it", async () => {
    await lab.kubectl("delete validatingadmissionpolicybinding routes-are-valid-for-envoy");
    try {
      // The weights' sum is 1, but Cilium omits the missing Service and merges the two matches.
      const backendRefs = [
        { ...WEB, weight: 0 },
        { ...WEB, name: "missing" },
      ];
      await retry(() => lab.apply(buildBlogRoute("harmful", { backendRefs, matches: [{}, {}] })));
      await retry(async () => expect(await countRejections(WORKERS[0])).toBeGreaterThan(0));
      await lab.kubectl(`delete pod --namespace=kube-system ${await findEnvoy(WORKERS[0])}`);
      await retry(async () => expect(await countRejections(WORKERS[0])).toBeGreaterThan(0));
      await expectHealth(["unhealthy", "healthy"], HEALTHY);
      await expectStatus("public", SHOP, 200);
    } finally {
      await lab.kubectl("delete httproutes --all --namespace=blog");
      await lab.install("team-isolation");
    }
    await expectHealth(HEALTHY, HEALTHY);
  });
});

describe("a client with 50 requests a second loses none", () => {
  test("while an upgrade moves the gateway from Cilium's class to the planned one", async () => {
    const expectAccessLog = (isOn: boolean): Promise<void> =>
      retry(async () => {
        const config = await lab.kubectl(
          "get ciliumenvoyconfig cilium-gateway-applications --namespace=gateway --output=json",
        );
        expect(config.includes('"accessLog"')).toBe(isOn);
      });
    const planned = lab.plan.addOns.parts
      .flatMap((part) => ("objects" in part ? part.objects : []))
      .find(({ kind }) => kind === "Gateway");
    await lab.apply({ ...planned, spec: { ...(planned?.["spec"] as object), gatewayClassName: "cilium" } });
    await expectAccessLog(false);
    const { lost } = await loadShop("the change of class", async () => {
      await lab.install("gateway");
      await expectAccessLog(true);
    });
    expect(lost).toEqual([]);
  });

  test("while every Envoy and every agent restarts, as in an update of Cilium", async () => {
    expect(await listLostInRestart("cilium", "cilium-envoy")).toEqual([]);
  }, 1_200_000);

  test("while a gateway worker with a pod of the shop is drained and replaced", async () => {
    const hosts = await lab.get("pods --namespace=shop", ".items[*].status.hostIP");
    const old = WORKERS.find((worker) => hosts.includes(findAddress(worker))) ?? "";
    const { lost } = await loadShop("a worker's replacement", async () => {
      await gateways.pool.launch("worker-3");
      await gateways.pool.admit("worker-3");
      await gateways.pool.remove(old);
      await lab.kubectl("rollout status deployment/web --namespace=shop --timeout=5m");
    });
    expect(lost).toEqual([]);
    await expectHealth(HEALTHY, HEALTHY);
  }, 1_200_000);
});
