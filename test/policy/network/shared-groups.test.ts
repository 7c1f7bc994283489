/** The ports of a team's own cluster, whose nodes the Talos provider configures. */
import { evaluatePoliciesOnState } from "../../../cli/evaluate/evaluator";
import type { UntypedStateResource } from "../../../cli/evaluate/state-view";
import {
  etcdControlPlaneOnlyPolicy,
  kubeletControlPlaneOnlyPolicy,
  kubernetesApiIngressRestrictedPolicy,
  trustdNodesOnlyPolicy,
} from "../../../policy/network/security-groups";
import { createResource, createState, type FixtureProperties, toResourceId } from "../../support/policy/fixture";

const [ETCD, KUBELET] = [etcdControlPlaneOnlyPolicy.name, kubeletControlPlaneOnlyPolicy.name];
const POLICIES = [
  kubernetesApiIngressRestrictedPolicy,
  etcdControlPlaneOnlyPolicy,
  kubeletControlPlaneOnlyPolicy,
  trustdNodesOnlyPolicy,
];

const allow = (port: number, ...groups: readonly string[]): FixtureProperties => ({
  protocol: "tcp",
  fromPort: port,
  toPort: port,
  ...(groups.length === 0 ? { self: true } : { securityGroups: groups.map(toResourceId) }),
});
const OWN_RULES = [6443, 2379, 10250, 50001].map((port) => allow(port));

function createGroup(name: string, ingress: readonly FixtureProperties[], role?: string): UntypedStateResource {
  return createResource("aws:ec2/securityGroup:SecurityGroup", name, { ingress, tags: { "palisade:role": role } });
}

function evaluate(groups: readonly UntypedStateResource[], workerGroup: string, workerTag?: string) {
  const nodes = [
    ["controlplane", "main", "10.0.0.11"],
    ["worker", workerGroup, "10.0.0.12", workerTag],
  ].flatMap(([type = "", group = "", node, role]) => [
    createResource("aws:ec2/instance:Instance", type, {
      privateIp: node,
      vpcSecurityGroupIds: [toResourceId(group)],
      tags: { "palisade:role": role },
    }),
    createResource("talos:machine/configurationApply:ConfigurationApply", `apply-${type}`, {
      node,
      machineConfigurationInput: `version: v1alpha1\nmachine:\n  type: ${type}\n`,
    }),
  ]);
  return evaluatePoliciesOnState(createState(...groups, ...nodes), POLICIES).findings;
}

test.each<[string, string?, string?]>([
  ["without tags"],
  ["with the tag of the control plane", "control-plane"],
  ["with tags on the group and the worker", "control-plane", "worker"],
])("a group that workers share opens etcd and the kubelet to them, %s", (...[, groupTag, workerTag]) => {
  expect(evaluate([createGroup("main", OWN_RULES, groupTag)], "main", workerTag)).toMatchObject(
    [ETCD, KUBELET].map((policy) => ({
      policy,
      level: "mandatory",
      message: expect.stringContaining("a security group that workers use"),
    })),
  );
});

test("the fix for a shared group is another group, and not a tag", () => {
  expect(evaluate([createGroup("main", [allow(2379)])], "main", "worker")).toMatchObject([
    { level: "mandatory", remediation: expect.stringContaining("that only control plane nodes use") },
  ]);
});

test("separate groups with the hardening guide's rules pass without tags", () => {
  const main = createGroup("main", [...OWN_RULES, allow(6443, "workers"), allow(50001, "workers")]);
  expect(evaluate([main, createGroup("workers", [allow(10250, "main")])], "workers")).toEqual([]);
});

test("a rule for etcd that names the workers' group fails", () => {
  const groups = [createGroup("main", [allow(2379, "workers")]), createGroup("workers", [])];
  expect(evaluate(groups, "workers")).toMatchObject([{ policy: ETCD, level: "mandatory" }]);
});

test("the rules between workers fail too", () => {
  const findings = evaluate([createGroup("main", []), createGroup("workers", OWN_RULES)], "workers");
  expect(findings.map(({ level }) => level)).toEqual(["mandatory", "mandatory"]);
});

describe("nodes without roles", () => {
  const listFailing = (servers: readonly FixtureProperties[], agents: readonly FixtureProperties[]) => {
    const resources = Object.entries({ servers, agents }).flatMap(([name, ingress]) => [
      createGroup(name, ingress),
      createResource("aws:ec2/instance:Instance", `${name}-1`, { vpcSecurityGroupIds: [toResourceId(name)] }),
    ]);
    const { findings } = evaluatePoliciesOnState(createState(...resources), POLICIES);
    return findings.map(({ policy, urn }) => [policy, urn.replace(/.*::/, "")]);
  };

  test("may reach the Kubernetes API and be reached by the control plane, but not each other's kubelets", () => {
    expect(listFailing([allow(6443, "agents")], [allow(10250, "servers")])).toEqual([]);
    expect(listFailing([allow(6443, "agents")], [allow(10250, "servers"), allow(10250)])).toEqual([
      [KUBELET, "agents"],
    ]);
  });

  test("get no role unless exactly one group serves the Kubernetes API", () => {
    expect(listFailing([allow(10250)], [])).toEqual([]);
    expect(listFailing([allow(6443), allow(2379, "agents")], [allow(6443)])).toEqual([[ETCD, "servers"]]);
  });
});
