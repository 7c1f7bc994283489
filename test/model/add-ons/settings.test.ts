import { checkConfig } from "../../../config/check";
import { ConfigError, formatProblem } from "../../../config/error";
import { releasesOf } from "../../../model/add-ons/plan";
import type { ChartValues } from "../../../model/add-ons/release";
import { buildPlan, type Plan, planProblems } from "../../../model/plan";
import { flat } from "../../config/arbitrary";
import { type Edit, edited } from "../../config/sample";

function planWith(...edits: readonly Edit[]): Plan {
  const source = { environment: "staging", values: flat(edited(edits)), isSecret: () => false };
  return buildPlan(checkConfig(source, planProblems).config);
}

function listProblems(...edits: readonly Edit[]): readonly string[] {
  try {
    planWith(...edits);
    return [];
  } catch (error) {
    if (error instanceof ConfigError) return error.problems.map(formatProblem);
    throw error;
  }
}

function readValues(plan: Plan, name: string): ChartValues | undefined {
  return releasesOf(plan.addOns).find((release) => release.name === name)?.values;
}

const plain = planWith();

describe("Helm values", () => {
  it("are merged over the planned ones, and recorded for the policies", () => {
    const values = { resources: { limits: { memory: "2Gi" } }, args: ["--v=4"] };
    const plan = planWith(["addOns.metrics-server.values", values]);
    expect(readValues(plan, "metrics-server")).toEqual({
      ...readValues(plain, "metrics-server"),
      args: ["--v=4"],
      resources: { requests: { cpu: "100m", memory: "200Mi" }, limits: { memory: "2Gi" } },
      global: { palisadeOverrides: JSON.stringify(values) },
    });
    expect(readValues(plan, "cilium")).toEqual(readValues(plain, "cilium"));
    expect(plan.machines).toEqual(plain.machines);
  });

  it("may repeat a managed value", () => {
    expect(listProblems(["addOns.cilium.values.kubeProxyReplacement", true])).toEqual([]);
  });

  it.each([
    ["cilium.values.envoy.updateStrategy.rollingUpdate.maxUnavailable", "10%"],
    ["cilium.values.serviceAccounts.envoy.automount", true],
    ["aws-ebs-csi-driver.values.node.serviceAccount.disableMutation", false],
    ["falco.values.falco.falco_libs.thread_table_auto_purging_thread_timeout_s", 300],
  ])("may replace %s, which nothing depends on", (path, value) => {
    expect(listProblems([`addOns.${path}`, value])).toEqual([]);
  });

  it.each([
    [
      "cilium.values.kubeProxyReplacement",
      false,
      "is managed by Palisade, got false; remove it: the cluster depends on true",
    ],
    ["cilium.values.encryption.enabled", true, "it follows from encryption.wireGuard"],
    ["cilium.values.hubble.relay.enabled", true, "Hubble has no listener"],
    ["cilium.values.operator", "none", "must be a map"],
    ["cilium.values.global", 1, "must be a map"],
    ["cilium.values.global.palisadeOverrides", "{}", "it records the release's values"],
    ["falco.values.image.repository", "example/falco", "use registryMirrors"],
    ["falco.values.fullnameOverride", "sensor", "refer to the chart's names"],
    ["falco.values.falco.stdout_output.enabled", false, "the log forwarder reads"],
    ["aws-ebs-csi-driver.values.controller.env", [], "is managed by Palisade"],
    ["cluster-autoscaler.values.extraEnv.AWS_ROLE_ARN", "other", "is managed by Palisade"],
    ["metrics-server.values.resources", null, "has no value"],
    ["cilium.enabled", false, "cannot be turned off"],
    ["flux", { values: {} }, "is not installed"],
    ["cert-manager", { enabled: true }, "set applications.hostedZoneId"],
    ["metricsServer", {}, 'did you mean "metrics-server"'],
    ["kube-bench.values", {}, "is not a known key"],
    ["falco.values", { text: "x".repeat(200_000) }, "must have at most 128 KiB"],
  ])("%s is refused", (path, value, reason) => {
    const problems = listProblems([`addOns.${path}`, value]);
    expect(problems).toEqual([expect.stringContaining(reason)]);
    expect(problems[0]).toContain(`palisade:addOns.${path}: `);
  });
});

describe("an add-on that is turned off", () => {
  const listLost = (plan: Plan): readonly string[] => {
    const list = ({ addOns, roles, logAlarms, images }: Plan): readonly string[] => [
      ...addOns.parts.map(({ name }) => name),
      ...[...roles, ...logAlarms].map(({ key }) => key),
      ...images.filter(({ kind }) => kind !== "endpoint").map(({ kind, usedBy }) => `${kind}: ${usedBy}`),
    ];
    return list(plain).filter((item) => !list(plan).includes(item));
  };

  it.each([
    ["falco", ["falco", "alert-falco", "container-image: intrusion detection", "chart: intrusion detection"]],
    // `verify` still needs its image.
    ["kube-bench", ["benchmark", "alert-kube-bench"]],
    [
      "metrics-server",
      ["metrics-server", "container-image: usage of nodes and pods", "chart: usage of nodes and pods"],
    ],
    [
      "cluster-autoscaler",
      ["cluster-autoscaler", "pod-autoscaler", "container-image: number of nodes", "chart: number of nodes"],
    ],
  ])("%s takes what belongs to it, but no logs and no node", (name, lost) => {
    const plan = planWith([`addOns.${name}.enabled`, false]);
    expect(listLost(plan)).toEqual(lost);
    expect([plan.audit.logGroups, plan.machines]).toEqual([plain.audit.logGroups, plain.machines]);
    expect(plan.reconcile.target.withoutFalco).toBe(name === "falco" ? true : undefined);
  });
});

describe("Kubernetes versions", () => {
  it.each([
    ["1.32.9", "34", "34"],
    ["1.34.3", "34", "34"],
    ["1.35.4", "35", "35"],
    ["1.36.2", "36", "36"],
    ["1.37.0", "37", "36"],
  ])("%s gets the cloud controller 1.%s and the autoscaler 1.%s", (version, controller, autoscaler) => {
    const plan = planWith(["kubernetes.version", version]);
    const tags = ["aws-cloud-controller-manager", "cluster-autoscaler"].map(
      (name) => readValues(plan, name)?.["image"],
    );
    expect(tags).toEqual(
      [controller, autoscaler].map((minor) => ({ tag: expect.stringMatching(`^v1.${minor}.\\d+@sha256:`) })),
    );
  });

  it("before 1.34 get a warning", () => {
    expect(planWith(["kubernetes.version", "1.33.9"]).warnings).toEqual([
      expect.stringContaining("older than the add-ons"),
    ]);
  });
});

test("add-ons come from Docker Hub only through its mirror", () => {
  const countPulls = ({ addOns, images }: Plan): readonly number[] =>
    [addOns, images].map((part) => new Set(JSON.stringify(part).match(/(?<=")docker\.io\/[^"\\]+/g)).size);
  const mirror = { registry: "docker.io", endpoint: "https://mirror.example.com/v2/docker" };
  const mirrored = planWith(["registryMirrors", [mirror]]);
  expect(countPulls(plain)).toEqual([0, 0]);
  expect(countPulls(mirrored)).toEqual([3, 3]);
  expect(JSON.stringify(mirrored.addOns)).not.toMatch(/public\.ecr\.aws|ghcr\.io\/fluent/);
});

describe("pools", () => {
  it("may scale to zero, with a warning for the gateway's", () => {
    const gateway: Edit = ["applications", { exposure: "internet", pool: "general", domain: "apps.example.com" }];
    expect(planWith(["workers.0.min", 0]).warnings).toEqual([]);
    expect(planWith(gateway, ["workers.0.min", 0]).warnings).toEqual([
      expect.stringContaining("palisade:workers[0].min: lets the gateway's pool"),
    ]);
  });

  it("have their own AMI in the list of images, once", () => {
    const arm = { instanceType: "m7g.large", architecture: "arm64", image: { id: "ami-0123456789abcdef0" } };
    const pools = ["arm", "arm2"].map((name) => ({ ...arm, name, size: 1, min: 1, max: 1 }));
    const { images } = planWith(["workers", pools]);
    expect(images.filter(({ reference }) => reference === arm.image.id)).toMatchObject([{ usedBy: "pool arm" }]);
  });

  it("take further instance types of the same architecture and size", () => {
    const types = ["m6i.xlarge", "m7g.xlarge", "m6a.large", "m7i.xlarge", "m6i.xlarge"];
    expect(listProblems(["workers.0.additionalInstanceTypes", types])).toEqual([
      expect.stringContaining("[1]: must have the architecture and size of m7i.xlarge"),
      expect.stringContaining("[2]: must have the architecture and size of m7i.xlarge"),
      expect.stringContaining("[3]: is listed already"),
      expect.stringContaining("[4]: is listed already"),
    ]);
  });
});
