/** What follows from `network.destinations` and `applications.scraper` in each layer of the plan. */
import { MAX_DESTINATION_CIDRS } from "../../config/schema/destination-schema";
import type { StackConfig } from "../../config/schema/schema";
import { planHostFirewall } from "../../model/network/host-firewall";
import { getTierPlan, planNetwork } from "../../model/network/network";
import { planNetworkAcls } from "../../model/network/network-acl";
import { planNetworkFlows } from "../../model/network/ports";
import { findNetworkQuotaProblems } from "../../model/network/quotas";
import { planSecurityGroups } from "../../model/network/security-groups";
import { createStackConfig, type NetworkOptions } from "../support/model/stack-config";
import { aclAllows, hostAllows } from "./packets";

type Destination = NonNullable<StackConfig["network"]["destinations"]>[number];

function planWith(entries: readonly Partial<Destination>[], switches: Partial<NetworkOptions> = {}) {
  const base = createStackConfig({ adminCidrs: ["10.200.0.0/16"], ...switches });
  const destinations = entries.map(
    (entry, index): Destination => ({ name: `d${index}`, reason: "Test", protocol: "tcp", ports: [5432], ...entry }),
  );
  const config = { ...base, network: { ...base.network, destinations } };
  return { config, network: planNetwork(config), flows: planNetworkFlows(config) };
}

test("database subnets move no other subnet, have no route, and change no host firewall", () => {
  const [before, after] = [planWith([]), planWith([{ subnets: "database" }])];
  expect(after.network.segments.slice(0, -1)).toEqual(before.network.segments);
  expect(after.network.provisioning).toEqual(before.network.provisioning);
  expect(getTierPlan(after.network, "database").subnets.map(({ cidr }) => cidr)).toEqual([
    "10.40.80.0/23",
    "10.40.82.0/23",
    "10.40.84.0/23",
  ]);
  expect(after.network.routeTables.at(-1)).toMatchObject({ key: "database", routes: [], s3Gateway: false });
  expect(planHostFirewall(after.config, after.network, after.flows)).toEqual(
    planHostFirewall(before.config, before.network, before.flows),
  );
});

test.each([
  ["a", ["a", "b"]],
  ["c", ["c", "a"]],
])("an environment in zone %s has database subnets in %j", (letter, zones) => {
  const { network } = planWith([{ subnets: "database" }], { letters: [letter] });
  expect(getTierPlan(network, "database").subnets.map(({ zoneKey }) => zoneKey)).toEqual(zones);
});

test("databaseZones replaces the account's zones", () => {
  const { config } = planWith([{ subnets: "database" }]);
  const network = planNetwork({
    ...config,
    network: { ...config.network, databaseZones: ["eu-central-1b", "eu-central-1c"] },
  });
  expect(network.routeTables.at(-1)?.zoneKeys).toEqual(["b", "c"]);
});

test("only workers get routes to destinations", () => {
  const { network } = planWith([
    { cidrs: ["10.50.0.0/24"], peeringConnectionId: "pcx-1" },
    { cidrs: ["10.60.0.0/24", "198.51.100.0/24"] },
  ]);
  const routes = network.routeTables.flatMap(({ segment, routes }) =>
    routes
      .filter(({ cidr }) => !/^(?:0|10\.200)\./.test(cidr))
      .map(({ cidr, target }) => `${segment} ${cidr} ${target.kind}`),
  );
  expect([...new Set(routes)]).toEqual(["worker 10.60.0.0/24 transit-gateway", "worker 10.50.0.0/24 peering"]);
});

// The reachability proof doesn't follow replies to UDP.
test.each<[Partial<Destination>, string, readonly (readonly [string, "ingress" | "egress", "far" | "worker"])[]]>([
  [{ subnets: "database" }, "10.40.80.9", [["database", "egress", "worker"]]],
  [{ cidrs: ["10.60.0.0/24"] }, "10.60.0.9", [["transit", "egress", "worker"]]],
  [
    { hosts: ["a.example.com"] },
    "198.51.100.9",
    [
      ["public", "ingress", "far"],
      ["public", "egress", "worker"],
    ],
  ],
])("UDP replies from %j reach ephemeral ports, but not VXLAN", (entry, far, hops) => {
  const { config, network, flows } = planWith([{ ...entry, protocol: "udp", ports: [8125] }]);
  const acls = planNetworkAcls(config, network, flows);
  for (const [segment, direction, end] of [...hops, ["worker", "ingress", "far"] as const]) {
    expect(aclAllows(acls, segment, direction, "udp", end === "far" ? far : "10.40.128.9", 40000)).toBe(true);
  }
  expect(aclAllows(acls, "worker", "ingress", "udp", far, 8472)).toBe(false);
});

function listWorkerRules(entries: readonly Partial<Destination>[]) {
  const { config, flows } = planWith(entries);
  const rules = planSecurityGroups(config, flows).find(({ role }) => role === "worker")?.rules ?? [];
  return rules.filter(({ flowId }) => flowId.includes("destination"));
}

test("a rule for addresses keeps its key when its destination is renamed or removed, and exists once", () => {
  const mail = { hosts: ["a.example.com"], ports: [443, 587] };
  expect(listWorkerRules([mail, mail]).map(({ key }) => key)).toEqual(["tcp-587-0-0-0-0-0"]);
  expect(listWorkerRules([{ ...mail, name: "other" }]).map(({ key }) => key)).toEqual(["tcp-587-0-0-0-0-0"]);
});

test("a reason becomes a description that EC2 accepts", () => {
  expect(listWorkerRules([{ subnets: "database", reason: `Zoë's "orders"` }])).toMatchObject([
    { description: "d0: Zo__s _orders_" },
  ]);
});

test("reports each exceeded quota", () => {
  const cidrs = Array.from({ length: 52 }, (_, index) => `10.60.${index}.0/24`);
  const { config, network, flows } = planWith([{ cidrs }]);
  expect(findNetworkQuotaProblems(config, network, flows).map(({ path, message }) => `${path}: ${message}`)).toEqual([
    expect.stringMatching(/^palisade:network.destinations: the network ACL of the worker subnets .* AWS allows 20$/),
    expect.stringMatching(/^palisade:network.destinations: the security group of worker .* AWS allows 60$/),
    "palisade:network.destinations: the route tables of the worker subnets would need 54 routes, AWS allows 50",
  ]);
});

test("the limits of the stack file fit into the quotas", () => {
  const cidrs = Array.from({ length: MAX_DESTINATION_CIDRS }, (_, index) => `10.60.${index}.0/24`);
  const { config, network, flows } = planWith([
    { cidrs, ports: [5432, 6379, 9092] },
    { subnets: "database", ports: [1433, 1521, 2049, 3306, 5432, 6379, 9094, 9098, 11211, 27017] },
  ]);
  expect(findNetworkQuotaProblems(config, network, flows)).toEqual([]);
});

test.each([true, false])("host firewalls admit workers and pods on 10250 and 9100: %s", (isOpen) => {
  const base = createStackConfig();
  const scraper = { namespace: "monitoring", serviceAccount: "prometheus" };
  const config = isOpen ? { ...base, applications: { ...base.applications, scraper } } : base;
  const firewall = planHostFirewall(config, planNetwork(config), planNetworkFlows(config));
  for (const documents of Object.values(firewall)) {
    for (const port of [9100, 10250]) {
      expect(hostAllows(documents, "10.40.128.9", "tcp", port)).toBe(isOpen);
      expect(hostAllows(documents, "10.40.32.9", "tcp", port)).toBe(false);
    }
  }
  expect(hostAllows(firewall.worker, "10.244.1.9", "tcp", 9100)).toBe(isOpen);
});
