import { Provider } from "@pulumi/kubernetes/provider";
import * as pulumi from "@pulumi/pulumi";
import type { RecordedResource } from "../../../cli/offline/deployment";
import { AddOns, addDigestToChartValues } from "../../../components/kubernetes/add-ons";
import { listHelmReleases, planAddOns } from "../../../model/add-ons/plan";
import { planNetwork } from "../../../model/network/network";
import { ProgramRecording } from "../../support/components/recording";
import { createStackConfig } from "../../support/model/stack-config";

const RELEASE = "kubernetes:helm.sh/v3:Release";
const DEPLOYMENT = "kubernetes:apps/v1:Deployment";
const config = { ...createStackConfig(), kubernetes: { ...createStackConfig().kubernetes, dnsReplicas: 3 } };
const addOns = planAddOns(config, planNetwork(config));

let component: AddOns;
let recordedAddOns: ProgramRecording;
let own: readonly RecordedResource[];

beforeAll(async () => {
  recordedAddOns = await ProgramRecording.of(() => {
    const nodes = new pulumi.ComponentResource("palisade:test:Nodes", "nodes");
    const provider = new Provider("kubernetes", { kubeconfig: "{}" });
    component = new AddOns("add-ons", { addOns, provider, nodes });
  });
  own = recordedAddOns.stack.deployment.deployment.resources.filter(({ type }) => type.startsWith("kubernetes:"));
});

const nameOf = (urn = "") => urn.slice(urn.lastIndexOf("::") + 2);
const dependencies = (type: string, name: string) => recordedAddOns.one(type, name).dependencies.map(nameOf);

it("uses the given provider, and is deleted with the nodes", () => {
  expect(own.length).toBeGreaterThan(listHelmReleases(addOns).length);
  for (const { urn, provider, deletedWith } of own) {
    expect([urn, provider?.split("::").at(-2), nameOf(deletedWith)]).toEqual([urn, "kubernetes", "nodes"]);
  }
  expect(recordedAddOns.orphans().filter((urn) => urn.includes("$kubernetes:"))).toEqual([]);
});

it("starts the add-ons on the host network first, and metrics-server after them", () => {
  expect(dependencies(RELEASE, "add-ons-cilium")).toEqual(["add-ons-gateway-api"]);
  expect(dependencies(RELEASE, "add-ons-aws-cloud-controller-manager")).toEqual([]);
  expect(dependencies(RELEASE, "add-ons-metrics-server").sort()).toEqual([
    "add-ons-aws-cloud-controller-manager",
    "add-ons-cilium",
    "kubelet-csr-approver",
  ]);
});

it("patches Talos' CoreDNS once Cilium runs, and doesn't own it", () => {
  expect(dependencies(`${DEPLOYMENT}Patch`, "add-ons-cluster-dns-coredns").sort()).toEqual([
    "add-ons-aws-cloud-controller-manager",
    "add-ons-cilium",
    "kubelet-csr-approver",
  ]);
  expect(recordedAddOns.inputs(`${DEPLOYMENT}Patch`, "add-ons-cluster-dns-coredns")["kind"]).toBe("Deployment");
});

it("retains the patch of CoreDNS' replicas, whose deletion would leave one pod", () => {
  const retained = own.filter(({ retainOnDelete }) => retainOnDelete);
  expect(retained.map(({ type, urn }) => [type, nameOf(urn)])).toEqual([
    [`${DEPLOYMENT}Patch`, "add-ons-cluster-dns-replicas-coredns"],
  ]);
});

it("installs each chart in its exact version, from the file with its digest in the name", () => {
  for (const { name, namespace, chart, values } of listHelmReleases(addOns)) {
    const inputs = recordedAddOns.inputs(RELEASE, `add-ons-${name}`);
    expect(inputs).toMatchObject({ name, namespace, version: chart.version, values });
    expect(inputs["chart"]).toContain(chart.digest);
  }
});

it("gives each release a value that changes when another one is added, so that a refresh sees a restore", () => {
  for (const release of listHelmReleases(addOns)) {
    const { global } = recordedAddOns.inputs(RELEASE, `add-ons-${release.name}`)["values"] as {
      readonly global?: object;
    };
    expect(global).toHaveProperty("palisadeDigest");
    expect(addDigestToChartValues(release)["global"]).toEqual(global);
    expect(addDigestToChartValues({ ...release, values: { ...release.values, added: true } })["global"]).not.toEqual(
      global,
    );
  }
});

it("runs the approver before there is a pod network, with permissions to approve only kubelet certificates", () => {
  const { name } = addOns.certificateApprover;
  expect(recordedAddOns.inputs(DEPLOYMENT, name)).toMatchObject({
    spec: {
      template: {
        spec: {
          hostNetwork: true,
          tolerations: expect.arrayContaining([
            expect.objectContaining({ key: "node.kubernetes.io/not-ready", effect: "NoSchedule" }),
            expect.objectContaining({ key: "node.cloudprovider.kubernetes.io/uninitialized" }),
            expect.objectContaining({ key: "node.cilium.io/agent-not-ready" }),
          ]),
          containers: [{ env: expect.arrayContaining([{ name: "KUBERNETES_SERVICE_PORT", value: "7445" }]) }],
        },
      },
    },
  });
  const { rules } = recordedAddOns.inputs("kubernetes:rbac.authorization.k8s.io/v1:ClusterRole", name);
  expect(rules).toContainEqual({
    apiGroups: ["certificates.k8s.io"],
    resources: ["signers"],
    resourceNames: ["kubernetes.io/kubelet-serving"],
    verbs: ["approve"],
  });
});

it("creates objects of Cilium's CRDs only after a pod is ready on its network", () => {
  const objects = own.filter(({ type }) => type.startsWith("kubernetes:cilium.io/"));
  expect(objects).not.toEqual([]);
  for (const object of objects) expect(object.dependencies.map(nameOf)).toContain("add-ons-cluster-dns-coredns");
});

it("tells teams to wait for CRDs, admission policies and volumes, but not for monitoring", async () => {
  const names = await Promise.all(
    component.prerequisites.map(({ urn }) => new Promise((resolve) => urn.apply((text) => resolve(nameOf(text))))),
  );
  expect(names).toEqual(
    expect.arrayContaining([
      "add-ons-pod-isolation-pods-reach-no-kubelet",
      "add-ons-admission-images-need-a-version",
      "add-ons-aws-ebs-csi-driver",
      "add-ons-volume-classes-encrypted",
    ]),
  );
  expect(names).not.toContain("add-ons-falco");
});

it("waits for the pods of every add-on but the sensors, on which nothing depends", () => {
  const skipped = own.filter(({ inputs }) => /skipAwait":"?true/.test(JSON.stringify(inputs))).map(({ urn }) => urn);
  expect(skipped.map((urn) => urn.replace(/^.*:(\w+)::/, "$1 ")).sort()).toEqual([
    "DaemonSet add-ons-logs-log-forwarder",
    "DaemonSet add-ons-logs-log-forwarder-worker",
    "Release add-ons-falco",
  ]);
  expect(own.filter(({ dependencies }) => dependencies.some((urn) => skipped.includes(urn)))).toEqual([]);
});

it("makes objects after their namespace, and as the kinds that the SDK knows", async () => {
  const objects = [
    { apiVersion: "v1", kind: "Namespace", metadata: { name: "shop" } },
    {
      apiVersion: "networking.k8s.io/v1",
      kind: "NetworkPolicy",
      metadata: { name: "deny", namespace: "shop" },
      spec: {},
    },
    { apiVersion: "rbac.authorization.k8s.io/v1", kind: "ClusterRole", metadata: { name: "palisade:sre" }, rules: [] },
  ];
  const parts = [{ name: "one", after: [], objects }];
  const recording = await ProgramRecording.of(() => {
    const nodes = new pulumi.ComponentResource("palisade:test:Nodes", "nodes");
    const provider = new Provider("kubernetes", { kubeconfig: "{}" });
    new AddOns("add-ons", { addOns: { ...addOns, parts }, provider, nodes });
  });
  expect(recording.inputs("kubernetes:core/v1:Namespace", "add-ons-one-shop")).toEqual(objects[0]);
  const policy = recording.one("kubernetes:networking.k8s.io/v1:NetworkPolicy", "add-ons-one-deny");
  expect(policy.dependencies.map(nameOf)).toEqual(["add-ons-one-shop"]);
  expect(
    recording.one("kubernetes:rbac.authorization.k8s.io/v1:ClusterRole", "add-ons-one-palisade-sre"),
  ).toBeDefined();
});
