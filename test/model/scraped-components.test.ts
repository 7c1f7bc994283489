/** What follows from `applications.scraper.components` in each layer of the plan. */

import { formatProblem } from "../../config/error";
import { METRICS_SCRAPE_TARGETS, type MetricsScrapeTarget } from "../../config/schema/applications-schema";
import type { StackConfig } from "../../config/schema/schema";
import { readTalosPatches } from "../../config/talos/patches";
import { planCilium } from "../../model/add-ons/cilium";
import { planKubeBench } from "../../model/add-ons/kube-bench";
import { planPodIsolation } from "../../model/kubernetes/pod-isolation";
import { renderMachineConfig } from "../../model/machine/documents";
import { findPatchProblems } from "../../model/machine/patch-problems";
import { PLACEHOLDER_SECRETS_BUNDLE } from "../../model/machine/redaction";
import { planHostFirewall } from "../../model/network/host-firewall";
import { planNetwork } from "../../model/network/network";
import { planNetworkAcls } from "../../model/network/network-acl";
import { planNetworkFlows } from "../../model/network/ports";
import { planSecurityGroups } from "../../model/network/security-groups";
import {
  createMinimalConfig,
  planMachinesForConfig,
  TALOS_MINOR_VERSIONS,
  type TalosMinorVersion,
} from "../support/model/machine/clusters";
import { aclAllows, groupsAllow, hostAllows, type Party } from "./packets";

const WORKER: Party = { peer: "worker", address: "10.40.128.9" };
const CONTROL_PLANE: Party = { peer: "control-plane", address: "10.40.16.10" };
const ADMIN: Party = { peer: "admin", address: "10.40.32.9" };
const PORTS = [2379, 2380, 2381, 2383, 9962, 9963, 10257, 10259];

function scrape(components: readonly MetricsScrapeTarget[], contract: TalosMinorVersion = "1.14"): StackConfig {
  const base = createMinimalConfig(contract);
  const scraper = { namespace: "monitoring", serviceAccount: "prometheus", components: [...components] };
  return { ...base, applications: { ...base.applications, scraper } };
}

function render(config: StackConfig, role: "controlPlanes" | "workers"): string {
  const machines = planMachinesForConfig(config);
  return machines[role]
    .map((node) => renderMachineConfig(machines.cluster, node, PLACEHOLDER_SECRETS_BUNDLE))
    .join("\n");
}

function listPatchProblems(config: StackConfig, patch: string): readonly string[] {
  const given = { talos: { version: config.talos.version }, controlPlane: { patches: [patch] }, workers: [{}] };
  const { patches, problems } = readTalosPatches(given);
  const machines = planMachinesForConfig(config);
  const controlPlanes = machines.controlPlanes.map((node) => ({ ...node, patches: patches?.controlPlane ?? [] }));
  return [...problems, ...findPatchProblems({ ...machines, controlPlanes })].map(formatProblem);
}

test.each<[MetricsScrapeTarget[], number[]]>([
  [[], []],
  [["etcd"], [2381]],
  [["kube-controller-manager"], [10257]],
  [["kube-scheduler"], [10259]],
  [["cilium"], [9962, 9963]],
])("%j opens only %j of control plane nodes, and only to workers", (components, open) => {
  const config = scrape(components);
  const [network, flows] = [planNetwork(config), planNetworkFlows(config)];
  const groups = planSecurityGroups(config, flows);
  const firewall = planHostFirewall(config, network, flows)["control-plane"];
  for (const from of [WORKER, ADMIN]) {
    const expected = from === WORKER ? open : [];
    expect(PORTS.filter((port) => groupsAllow(groups, { from, to: CONTROL_PLANE, protocol: "tcp", port }))).toEqual(
      expected,
    );
    expect(PORTS.filter((port) => hostAllows(firewall, from.address, "tcp", port))).toEqual(expected);
  }
});

test("the network ACL admits workers to etcd's metrics, and no reply from outside", () => {
  const config = scrape(["etcd"]);
  const acls = planNetworkAcls(config, planNetwork(config), planNetworkFlows(config));
  expect(aclAllows(acls, "control-plane", "ingress", "tcp", WORKER.address, 2381)).toBe(true);
  expect(aclAllows(acls, "control-plane", "ingress", "tcp", "8.8.4.4", 2381)).toBe(false);
  expect(aclAllows(acls, "control-plane", "ingress", "tcp", "8.8.4.4", 2382)).toBe(true);
});

test("while etcd isn't listed, its metrics are denied to the scraper too", () => {
  const readDenial = (config: StackConfig): string =>
    JSON.stringify(
      planPodIsolation(config).objects.find(({ metadata }) => metadata.name === "pods-reach-no-node-service"),
    );
  expect(readDenial(scrape(["cilium"]))).toContain('"2381"');
  expect(readDenial(scrape(["etcd"]))).not.toContain('"2381"');
  expect(readDenial(scrape(["etcd"]))).toContain('"2379"');
});

test("Cilium serves metrics, and kube-bench expects its failures, only for what is listed", () => {
  const operator = { prometheus: { enabled: true, port: 9963 } };
  expect(planCilium(scrape(["cilium"])).values).toMatchObject({ prometheus: { enabled: true, port: 9962 }, operator });
  expect(planCilium(scrape(["etcd"]))).toEqual(planCilium(createMinimalConfig("1.14")));
  const failures = JSON.stringify(planKubeBench(scrape(["kube-scheduler"]))).match(/1\.(?:3\.7|4\.2)=\w+/g);
  expect(failures).toEqual(["1.4.2=FAIL"]);
});

describe.each(TALOS_MINOR_VERSIONS)("with contract %s", (contract) => {
  test("only listed components listen beyond loopback", () => {
    const findListeners = (components: readonly MetricsScrapeTarget[]): readonly string[] =>
      render(scrape(components, contract), "controlPlanes").match(/(?:listen-metrics-urls|bind-address): .*/g) ?? [];
    const addresses = planMachinesForConfig(createMinimalConfig(contract)).cluster.controlPlanes;
    expect(findListeners(["cilium"])).toEqual([]);
    expect(findListeners(["etcd"])).toEqual(addresses.map((one) => `listen-metrics-urls: http://${one}:2381`));
    expect(findListeners(["kube-scheduler"])).toEqual(addresses.map(() => "bind-address: 0.0.0.0"));
  });

  test("only Cilium changes the workers, and the list's order changes no node", () => {
    const workers = render(scrape([], contract), "workers");
    expect(render(scrape(["etcd", "kube-controller-manager", "kube-scheduler"], contract), "workers")).toBe(workers);
    expect(render(scrape(["cilium"], contract), "workers")).toContain("9962");
    expect(render(scrape(METRICS_SCRAPE_TARGETS.toReversed(), contract), "controlPlanes")).toBe(
      render(scrape(METRICS_SCRAPE_TARGETS, contract), "controlPlanes"),
    );
  });

  test("patches for etcd's metrics are sent to the key", () => {
    const namesKey = [expect.stringContaining("palisade:applications.scraper.components")];
    const rule =
      "{apiVersion: v1alpha1, kind: NetworkRuleConfig, name: metrics, portSelector: {ports: [2381], protocol: tcp}, ingress: [{subnet: 10.40.0.0/16}]}";
    const listener = "cluster: {etcd: {extraArgs: {listen-metrics-urls: 'http://127.0.0.1:2381'}}}";
    expect(listPatchProblems(createMinimalConfig(contract), rule)).toEqual(namesKey);
    expect(listPatchProblems(scrape(["etcd"], contract), listener)).toEqual(namesKey);
    expect(listPatchProblems(scrape(["cilium"], contract), listener)).toEqual([]);
  });
});
