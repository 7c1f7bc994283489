import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { createServer, type Server } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { StackConfig } from "../../../config/schema/schema";
import { planEnvoyRestart } from "../../../model/add-ons/envoy-restart";
import { GATEWAY_DRAIN_SECONDS, GATEWAY_TARGET_GROUP_SETTINGS, planGateways } from "../../../model/applications";
import { planGatewayObjects } from "../../../model/kubernetes/gateway";
import { planHostFirewall } from "../../../model/network/host-firewall";
import { planNetwork } from "../../../model/network/network";
import { planNetworkFlows } from "../../../model/network/ports";
import { createStackConfig, enableAllAddOns } from "../../support/model/stack-config";

const config = enableAllAddOns(createStackConfig());

function planValues(min = 2, max = 4, otherWorkers = 0) {
  const [pool] = config.workers;
  const workers = [
    { ...pool, min, max },
    { ...pool, name: "other", max: otherWorkers },
  ];
  return planEnvoyRestart({ ...config, workers } as StackConfig, "web", "envoy")?.values as {
    extraContainers: [{ command: [string, string, string]; volumeMounts: [{ mountPath: string }] }];
    readinessProbe: { periodSeconds: number; failureThreshold: number };
    updateStrategy: { rollingUpdate: { maxUnavailable: number | string } };
  };
}

test("the health check fails within the first half of the drain", () => {
  const { periodSeconds, failureThreshold } = planValues().readinessProbe;
  const { interval, unhealthyThreshold, timeout } = GATEWAY_TARGET_GROUP_SETTINGS.healthCheck;
  expect(periodSeconds * failureThreshold + interval * unhealthyThreshold + timeout).toBeLessThan(
    GATEWAY_DRAIN_SECONDS / 2,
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

test("the health check's node port is open in the security groups, and leaves the host firewall unchanged", () => {
  const [gateway] = planGateways(config);
  const service = planGatewayObjects(config)
    .flatMap(({ objects }) => objects)
    .find(({ kind }) => kind === "Service");
  expect(service?.["spec"]).toMatchObject({
    externalTrafficPolicy: "Local",
    ports: [{ port: gateway?.gatewayPort, nodePort: gateway?.healthCheckPort }],
  });
  const flows = planNetworkFlows(config);
  const others = flows.filter(({ fromPort }) => fromPort !== gateway?.healthCheckPort);
  expect(flows.filter((flow) => !others.includes(flow))).toMatchObject([
    { from: gateway?.loadBalancer.role, to: "worker" },
  ]);
  const network = planNetwork(config);
  expect(planHostFirewall(config, network, flows)).toEqual(planHostFirewall(config, network, others));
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
