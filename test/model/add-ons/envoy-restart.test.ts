import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { createServer, type Server } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { StackConfig } from "../../../config/schema/schema";
import { listEnvoyRestartWarnings, planEnvoyRestart } from "../../../model/add-ons/envoy-restart";
import { GATEWAY_DRAIN_SECONDS, GATEWAY_TARGET_GROUP_SETTINGS, planGateways } from "../../../model/applications";
import { planGatewayObjects } from "../../../model/kubernetes/gateway";
import { planHostFirewall } from "../../../model/network/host-firewall";
import { planNetwork } from "../../../model/network/network";
import { planNetworkAcls } from "../../../model/network/network-acl";
import { findNodePortTarget, planNetworkFlows } from "../../../model/network/ports";
import { createStackConfig, enableAllAddOns } from "../../support/model/stack-config";

const config: StackConfig = enableAllAddOns(createStackConfig());

function resizePools(min = 2, max = 4, otherWorkers = 0): StackConfig {
  const [pool] = config.workers;
  const workers = [
    { ...pool, min, max },
    { ...pool, name: "other", max: otherWorkers },
  ];
  return { ...config, workers } as StackConfig;
}

function planValues(...sizes: readonly number[]) {
  return planEnvoyRestart(resizePools(...sizes), "envoy")?.values as {
    extraContainers: [{ command: [string, string, string]; volumeMounts: [{ mountPath: string }] }];
    readinessProbe: { periodSeconds: number; failureThreshold: number };
    updateStrategy: { rollingUpdate: { maxUnavailable: number | string } };
  };
}

test("the health check fails within the first third of the drain", () => {
  const { periodSeconds, failureThreshold } = planValues().readinessProbe;
  const { interval, unhealthyThreshold, timeout } = GATEWAY_TARGET_GROUP_SETTINGS.healthCheck;
  expect(periodSeconds * failureThreshold + interval * unhealthyThreshold + timeout).toBeLessThan(
    GATEWAY_DRAIN_SECONDS / 3,
  );
});

test.each([
  [1, 1, 0, 1],
  [2, 60, 15, "5%"],
  [2, 60, 16, 1],
  [4, 60, 33, "5%"],
  [4, 60, 34, 1],
])("a gateway pool of %d to %d nodes beside %d workers has maxUnavailable %s", (min, max, others, expected) => {
  expect(planValues(min, max, others).updateStrategy.rollingUpdate.maxUnavailable).toBe(expected);
});

test("a rollout that up can't wait for causes a warning, which the suggested min removes", () => {
  expect(listEnvoyRestartWarnings(resizePools(3, 30, 20))).toMatchObject([
    {
      path: "palisade:workers[0].min",
      message: expect.stringContaining("up may fail"),
      got: "3",
      fix: expect.stringContaining("raise it to 4"),
    },
  ]);
  expect(listEnvoyRestartWarnings(resizePools(4, 30, 20))).toEqual([]);
  expect(listEnvoyRestartWarnings(resizePools(2, 3, 40))).toEqual([]);
});

test.each([
  [{ terminationGracePeriodSeconds: 30 }, ["terminationGracePeriodSeconds"]],
  [{ terminationGracePeriodSeconds: 600, readinessProbe: { periodSeconds: 1 } }, []],
  [{ enabled: false, readinessProbe: { periodSeconds: 30 } }, ["enabled", "readinessProbe.periodSeconds"]],
])("the Helm values %j cause warnings for %j", (envoy, paths) => {
  const overridden = { ...config, addOns: { cilium: { values: { envoy } } } } as StackConfig;
  expect(listEnvoyRestartWarnings(overridden).map(({ path }) => path)).toEqual(
    paths.map((path) => `palisade:addOns.cilium.values.envoy.${path}`),
  );
});

test.each([{}, { allowList: { cidrs: ["203.0.113.0/24"] } }, { exposure: "networks" }])(
  "the health check of a gateway with %j needs no network ACL entry of its own",
  (settings) => {
    const changed = { ...config, applications: { ...config.applications, ...settings } } as StackConfig;
    const [network, flows] = [planNetwork(changed), planNetworkFlows(changed)];
    const others = flows.filter(({ service }) => findNodePortTarget(service) === undefined);
    expect(planNetworkAcls(changed, network, flows)).toEqual(planNetworkAcls(changed, network, others));
  },
);

function listFirewallPorts(given: StackConfig): readonly unknown[] {
  const { worker } = planHostFirewall(given, planNetwork(given), planNetworkFlows(given));
  return worker.flatMap((document) => ("portSelector" in document ? document.portSelector.ports : []));
}

test("the health check's node port leads to another port than requests, which the host firewall opens", () => {
  const objects = planGatewayObjects(config).flatMap((group) => group.objects);
  expect(objects.find(({ kind }) => kind === "Service")?.["spec"]).toMatchObject({
    externalTrafficPolicy: "Local",
    ports: [{ port: 8480, nodePort: planGateways(config)[0]?.healthCheckPort }],
  });
  expect(objects.find(({ kind }) => kind === "Gateway")?.["spec"]).toMatchObject({
    listeners: [{ port: 8443 }, { port: 8443 }, { port: 8480 }],
  });
  expect(listFirewallPorts(config)).toEqual(expect.arrayContaining([8443, 8480]));
});

describe("the sidecar, with a drain of one second", () => {
  let folder: string;
  let requests: string[];
  const servers: Server[] = [];

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "drain-"));
    requests = [];
  });

  afterEach(() => {
    for (const server of servers.splice(0)) server.close();
    rmSync(folder, { recursive: true });
  });

  async function listen(name: string, listeners = ""): Promise<void> {
    const server = createServer(({ method, url }, response) => {
      requests.push(`${method} ${url}`);
      response.end(listeners);
    });
    servers.push(server.listen(join(folder, `${name}.sock`)));
    await once(server, "listening");
  }

  /** Starts the program, and sends it SIGTERM as soon as it handles that. Returns its exit code. */
  async function terminate(): Promise<unknown> {
    const [{ command, volumeMounts }] = planValues().extraContainers;
    const program = command[2]
      .replace(volumeMounts[0].mountPath, folder)
      .replace(`< ${GATEWAY_DRAIN_SECONDS};`, "< 1;")
      .replace(/^sleep/m, 'kill "TERM", $$$$; sleep');
    return (await once(spawn(command[0], ["-e", program], { stdio: "inherit" }), "exit"))[0];
  }

  test("stops Envoy at once on a node without a gateway", async () => {
    await listen("admin", "envoy-health-listener::127.0.0.1:9878\n");
    expect(await terminate()).toBe(0);
    expect(requests).toEqual(["GET /listeners", "POST /quitquitquit"]);
  });

  test("exits if Envoy isn't running", async () => {
    expect(await terminate()).toBe(0);
  });

  test("keeps a gateway's Envoy running until the agent is back", async () => {
    await listen("admin", "gateway/cilium-gateway-applications/listener::0.0.0.0:8443\n");
    const exit = terminate();
    while (requests.length < 2) await sleep(20);
    await sleep(1500);
    expect(requests).toEqual(["GET /listeners", "POST /healthcheck/fail"]);
    await listen("xds");
    expect(await exit).toBe(0);
    expect(requests.at(-1)).toBe("POST /quitquitquit");
  }, 20_000);
});
