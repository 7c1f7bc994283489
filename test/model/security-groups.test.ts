import fc from "fast-check";
import { planNetwork } from "../../model/network/network";
import { planNetworkFlows } from "../../model/network/ports";
import { planSecurityGroups } from "../../model/network/security-groups";
import { createStackConfig, networkOptionsArbitrary } from "../support/model/stack-config";
import { groupsAllow, matrixAllows, packets } from "./packets";

const groupsOf = (config: ReturnType<typeof createStackConfig>) => planSecurityGroups(config, planNetworkFlows(config));

test("one group per existing role, named after it", () => {
  expect(groupsOf(createStackConfig()).map(({ role, name }) => [role, name])).toEqual([
    ["admin", "palisade-test-admin"],
    ["api-load-balancer", "palisade-test-api-load-balancer"],
    ["control-plane", "palisade-test-control-plane"],
    ["worker", "palisade-test-worker"],
    ["management-function", "palisade-test-management-function"],
    ["endpoint", "palisade-test-endpoint"],
  ]);
  expect(groupsOf(createStackConfig({ clients: ["198.51.100.0/24"] })).map(({ role }) => role)).toContain(
    "api-public-load-balancer",
  );
});

test("one rule per address block of an external peer, a prefix list for S3, and any address only for the internet", () => {
  const config = createStackConfig({ adminCidrs: ["10.201.0.0/16", "10.200.0.0/16"] });
  const rules = groupsOf(config).find(({ role }) => role === "worker")?.rules ?? [];
  const talos = { protocol: "tcp", fromPort: 50000, toPort: 50000, direction: "ingress" };
  expect(rules.filter(({ fromPort }) => fromPort === 50000)).toEqual([
    expect.objectContaining({
      ...talos,
      key: "admin-to-worker-talos-api",
      peer: { kind: "security-group", role: "admin" },
    }),
    {
      ...talos,
      key: "admin-network-to-worker-talos-api-10-200-0-0-16",
      flowId: "admin-network-to-worker-talos-api",
      peer: { kind: "cidr", cidr: "10.200.0.0/16" },
      description:
        "Administrators behind the transit gateway use talosctl with the address of the node itself as endpoint",
    },
    expect.objectContaining({ ...talos, key: "admin-network-to-worker-talos-api-10-201-0-0-16" }),
    expect.objectContaining({ ...talos, peer: { kind: "security-group", role: "management-function" } }),
  ]);
  expect(rules.filter(({ peer }) => peer.kind === "prefix-list").map(({ key, direction }) => [key, direction])).toEqual(
    [["worker-to-s3-https", "egress"]],
  );
  const open = groupsOf(config).flatMap(({ role, rules }) =>
    rules
      .filter(({ peer }) => peer.kind === "cidr" && peer.cidr === "0.0.0.0/0")
      .map((rule) => [role, rule.direction, rule.fromPort, rule.toPort]),
  );
  expect(open).toEqual([
    ["control-plane", "egress", 443, 443],
    ["worker", "egress", 443, 443],
  ]);
});

test("keys and rules are unique in a group and direction", () => {
  fc.assert(
    fc.property(networkOptionsArbitrary, (on) => {
      for (const { rules } of groupsOf(createStackConfig(on))) {
        const keys = rules.map(({ direction, key }) => `${direction} ${key}`);
        const identities = rules.map(({ direction, protocol, fromPort, toPort, peer }) =>
          JSON.stringify([direction, protocol, fromPort, toPort, peer]),
        );
        expect(new Set(keys).size).toBe(keys.length);
        expect(new Set(identities).size).toBe(identities.length);
        expect(keys.every((key) => /^(in|e)gress [a-z0-9-]+$/.test(key))).toBe(true);
      }
    }),
  );
});

test("a rule that two flows need exists only once", () => {
  const config = createStackConfig();
  const [flow] = planNetworkFlows(config).filter(({ id }) => id === "worker-to-internet-https");
  if (flow === undefined) throw new Error("the matrix lost its internet flow");
  const groups = planSecurityGroups(config, [flow, { ...flow, id: "again" }]);
  expect(groups.find(({ role }) => role === "worker")?.rules.map(({ key }) => key)).toEqual([
    "worker-to-internet-https",
  ]);
});

test("security groups allow exactly what the matrix says, packet by packet", () => {
  fc.assert(
    fc.property(networkOptionsArbitrary, (on) => {
      const config = createStackConfig(on);
      const flows = planNetworkFlows(config);
      const groups = planSecurityGroups(config, flows);
      const wrong = packets(config, planNetwork(config), flows).filter(
        (packet) => groupsAllow(groups, packet) !== matrixAllows(config, flows, packet),
      );
      expect(wrong).toEqual([]);
    }),
    { numRuns: 20 },
  );
});
