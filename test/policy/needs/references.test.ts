import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { UNKNOWN_STRING } from "../../support/policy/fixture";
import {
  createDeployment,
  createManifest,
  createResolver,
  createResourceView,
  formatNeeds,
  GENERAL_POOL,
  listAddedManifests,
  type Manifest,
  parseFix,
} from "../../support/policy/needs-references";

const resolve = createResolver();
const REMOTE_CHART = createResourceView("kubernetes:helm.sh/v3:Release", "remote", {
  chart: "oci://example.com/remote",
  namespace: "shop",
});
const resolveBesideRemoteChart = createResolver({ resources: [REMOTE_CHART] });

const createClaim = (spec: object): Manifest => createManifest("v1 PersistentVolumeClaim", "data", spec);
const withResources = (resources: object): object => ({ containers: [{ name: "web", resources }] });

describe("classes", () => {
  it("replaces the class and the access mode of a claim from EKS in one step", () => {
    const needs = resolve(createClaim({ storageClassName: "gp3", accessModes: ["ReadWriteMany"] }));
    expect(formatNeeds(needs)).toMatch(
      /uses the StorageClass gp3, .*\nSet in its spec:\n {2}storageClassName: encrypted\n/,
    );
    expect(resolve(createClaim({ ...parseFix(needs), ...parseFix(needs.slice(1)) }))).toEqual([]);
  });

  it("names the claim template, and gives an ephemeral volume the class that admission accepts", () => {
    const template = { spec: { storageClassName: "gp2" } };
    const volumes = [{ name: "work", ephemeral: { volumeClaimTemplate: template } }];
    const workload = { ...createDeployment({ volumes }, { volumeClaimTemplates: [template] }), kind: "StatefulSet" };
    expect(resolve(workload).flatMap(({ fixes }) => fixes)).toEqual([
      { instruction: "Set in its spec.volumeClaimTemplates.0.spec", lines: ["storageClassName: encrypted"] },
      {
        instruction: "Set in its spec.template.spec.volumes.0.ephemeral.volumeClaimTemplate.spec",
        lines: ["storageClassName: scratch"],
      },
    ]);
  });

  it("writes TypeScript for a program's resource", () => {
    const [need] = createResolver({ isProgram: true })(createClaim({ storageClassName: "gp3" }));
    expect(need?.fixes[0]?.lines).toEqual(['storageClassName: "encrypted",']);
  });

  it.each([
    ["PriorityClass high", createDeployment({ priorityClassName: "high" })],
    ["RuntimeClass gvisor", createDeployment({ runtimeClassName: "gvisor" })],
    [
      "GatewayClass istio",
      createManifest("gateway.networking.k8s.io/v1 Gateway", "own", { gatewayClassName: "istio" }),
    ],
    ["VolumeAttributesClass fast", createClaim({ volumeAttributesClassName: "fast" })],
    [
      "VolumeSnapshotClass ebs",
      createManifest("snapshot.storage.k8s.io/v1 VolumeSnapshot", "copy", { volumeSnapshotClassName: "ebs" }),
    ],
  ])("reports the missing %s until it is declared", (what, manifest) => {
    const [kind, name = ""] = what.split(" ");
    expect(formatNeeds(resolve(manifest))).toContain(`uses the ${what}, which the cluster lacks`);
    expect(formatNeeds(resolve(manifest, createManifest(`node.k8s.io/v1 ${kind}`, name)))).not.toContain("lacks");
    expect(resolveBesideRemoteChart(manifest)).toEqual([]);
  });

  it("accepts unknown names, static volumes, system priorities and shared io2 block volumes", () => {
    const io2 = {
      ...createManifest("storage.k8s.io/v1 StorageClass", "io2"),
      provisioner: "ebs.csi.aws.com",
      parameters: { type: "io2" },
    };
    const shared = { storageClassName: "io2", accessModes: ["ReadWriteMany"] };
    expect(
      resolve(
        createClaim({ storageClassName: UNKNOWN_STRING, accessModes: ["ReadWriteMany"] }),
        createClaim({ storageClassName: "manual", accessModes: ["ReadWriteMany"] }),
        createManifest("v1 PersistentVolume", "nfs", { storageClassName: "manual" }),
        createDeployment({ priorityClassName: "system-node-critical" }),
        createClaim({ ...shared, volumeMode: "Block" }),
        io2,
      ),
    ).toEqual([]);
    expect(resolve(createClaim(shared), io2)).toHaveLength(1);
  });

  it("reports the classes of EKS beside a chart that wasn't rendered", () => {
    expect(resolveBesideRemoteChart(createClaim({ storageClassName: "gp3" }))).toHaveLength(1);
  });
});

describe("kinds", () => {
  const monitor = createManifest("monitoring.coreos.com/v1 ServiceMonitor", "web");
  const createCrd = (kind: string): Manifest =>
    createManifest("apiextensions.k8s.io/v1 CustomResourceDefinition", "crd", {
      group: "monitoring.coreos.com",
      names: { kind },
    });

  it("reports a kind until its CRD is declared", () => {
    expect(formatNeeds(resolve(monitor, createCrd("PodMonitor")))).toContain(
      "monitoring.coreos.com that nothing installs",
    );
    expect(resolve(monitor, createCrd("ServiceMonitor"))).toEqual([]);
  });

  it("counts the CRDs of a rendered chart, whatever their schemas mention", () => {
    const folder = mkdtempSync(join(tmpdir(), "palisade-chart-"));
    const schema = "  versions:\n    - schema:\n        default:\n          kind: PodMonitor\n          group: other";
    const crd = `kind: CustomResourceDefinition\nspec:\n${schema}\n  group: monitoring.coreos.com\n  names:\n    kind: "ServiceMonitor"`;
    writeFileSync(join(folder, "helm"), `#!/bin/sh\ncat >/dev/null\necho '${crd}'\n`, { mode: 0o755 });
    const environment = jest.replaceProperty(process, "env", { ...process.env, PALISADE_HELM: join(folder, "helm") });
    try {
      const resources = [createResourceView(REMOTE_CHART.type, "operator", { chart: folder, namespace: "stock" })];
      const needs = createResolver({ resources })(monitor, { ...monitor, kind: "PodMonitor" });
      expect(needs.map(({ object }) => object.kind)).toEqual(["PodMonitor"]);
    } finally {
      environment.restore();
      rmSync(folder, { recursive: true });
    }
  });

  it("is silent if an unrendered chart or an operator may install the kind", () => {
    const rules = [{ apiGroups: ["apiextensions.k8s.io"], resources: ["customresourcedefinitions"], verbs: ["*"] }];
    const role = { ...createManifest("rbac.authorization.k8s.io/v1 ClusterRole", "operator"), rules };
    expect([...resolveBesideRemoteChart(monitor), ...resolve(monitor, role)]).toEqual([]);
  });

  it.each([
    ["policy/v1beta1 PodDisruptionBudget", "1.25", "policy/v1"],
    ["autoscaling/v2beta2 HorizontalPodAutoscaler", "1.26", "autoscaling/v2"],
    ["extensions/v1beta1 NetworkPolicy", "1.16", "networking.k8s.io/v1"],
  ])("names the successor of %s", (type, release, successor) => {
    const needs = resolve(createManifest(type, "old"));
    expect(needs.map(({ message }) => message)).toEqual([expect.stringContaining(`Kubernetes ${release} removed`)]);
    expect(parseFix(needs)).toEqual({ apiVersion: successor });
  });

  it("accepts a version that only a later Kubernetes removes", () => {
    expect(resolve(createManifest("networking.k8s.io/v1beta1 ServiceCIDR", "more"))).toEqual([]);
  });
});

describe("service accounts", () => {
  const workload = createDeployment({ serviceAccountName: "web" });
  const annotations = { "eks.amazonaws.com/role-arn": "arn:aws:iam::111122223333:role/web" };
  const fromEks = createManifest("v1 ServiceAccount", "web", undefined, { annotations });

  it("prints a missing account", () => {
    const needs = resolve(workload);
    expect(formatNeeds(needs)).toContain("uses the service account web, which doesn't exist");
    expect(resolve(workload, ...listAddedManifests(needs))).toEqual([]);
  });

  it("is silent where a chart or an operator may create the account", () => {
    expect(resolveBesideRemoteChart(workload)).toEqual([]);
    expect(formatNeeds(resolve(workload, createManifest("example.com/v1 Database", "db")))).not.toContain("account");
  });

  it("prints the PodRole for the annotation of EKS, and a repository's entry", () => {
    expect(resolve(fromEks)[0]?.fixes.map(({ lines }) => lines.join("\n"))).toEqual([
      'new PodRole("shop-web", {\n  cluster,\n  namespace: "shop",\n  serviceAccount: "web",\n  createServiceAccount: false,\n  policy,\n});',
      "podRoles: { web: shop-web }",
    ]);
  });

  it("accepts the annotation on an account that has a PodRole", () => {
    const assumeRolePolicy = JSON.stringify({ sub: "system:serviceaccount:shop:web" });
    const parent = "urn:pulumi:test::palisade::palisade:kubernetes:PodRole::web";
    const role = createResourceView("aws:iam/role:Role", "web", { assumeRolePolicy }, parent);
    expect(createResolver({ resources: [role] })(fromEks)).toEqual([]);
  });
});

describe("pools", () => {
  const taints = [{ key: "example.com/batch", value: "true", effect: "NoSchedule" as const }];
  const batch = { ...GENERAL_POOL, name: "batch", instanceType: "m7i.xlarge", labels: { tier: "batch" }, taints };
  const workers = [GENERAL_POOL, batch];
  const resolveWithBatch = createResolver({ sections: { workers } });
  const require = (...terms: readonly (readonly object[])[]): object => {
    const nodeSelectorTerms = terms.map((matchExpressions) => ({ matchExpressions }));
    return { affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } } } };
  };

  it.each([
    ["a label", { nodeSelector: { tier: "reports" } }, /selects nodes with tier=reports, which no worker pool has/],
    ["an affinity", require([{ key: "disk", operator: "Exists" }]), /selects nodes with disk Exists/],
    ["an instance type", { nodeSelector: { "node.kubernetes.io/instance-type": "c7i.large" } }, /c7i.large/],
    ["CPUs", withResources({ requests: { cpu: "4" } }), /requests 4 of cpu for each pod/],
    ["a limit, which is the request too", withResources({ limits: { memory: "15.5Gi" } }), /15872Mi of memory/],
  ])("prints a pool that meets %s", (_, pod, message) => {
    const workload = createDeployment(pod, { strategy: { type: "Recreate" } });
    const needs = resolveWithBatch(workload);
    expect(formatNeeds(needs)).toMatch(message);
    const added = parseFix<(typeof GENERAL_POOL)[]>(needs);
    expect(createResolver({ sections: { workers: [...workers, ...added] } })(workload)).toEqual([]);
  });

  it("prints the tolerations for the only pool that a pod fits", () => {
    const pod = { nodeSelector: { tier: "batch" } };
    const needs = resolveWithBatch(createDeployment(pod));
    expect(parseFix(needs)).toEqual({ tolerations: taints });
    expect(resolveWithBatch(createDeployment({ ...pod, ...parseFix(needs) }))).toEqual([]);
  });

  it("reports the CronJob of a removed pool", () => {
    const template = { spec: { containers: [], nodeSelector: { tier: "batch" } } };
    const job = createManifest("batch/v1 CronJob", "report", { jobTemplate: { spec: { template } } });
    expect(formatNeeds(resolve(job))).toContain("CronJob report selects nodes with tier=batch");
  });

  it.each([
    [
      { nodeSelector: { "karpenter.sh/capacity-type": "spot" } },
      /only EKS and Karpenter.*\n.*\n {2}karpenter.sh\/capacity-type$/,
    ],
    [{ nodeSelector: { "kubernetes.io/arch": "arm64" } }, /an image for arm64:\n.*\n +instanceType: m7g.large/],
    [{ nodeSelector: { "topology.kubernetes.io/zone": "us-east-1a" } }, /; change the selector$/],
    [withResources({ limits: { "nvidia.com/gpu": 1 } }), /add a pool with an accelerator/],
  ])("explains %j", (pod, expected) => {
    expect(formatNeeds(resolve(createDeployment(pod)))).toMatch(expected);
  });

  it.each([
    { nodeSelector: { "beta.kubernetes.io/os": "linux", "topology.kubernetes.io/zone": "eu-central-1b" } },
    { nodeSelector: { tier: UNKNOWN_STRING } },
    { nodeSelector: { "feature.node.kubernetes.io/cpu-cpuid.AVX": "true" } },
    require([{ key: "eks.amazonaws.com/compute-type", operator: "NotIn", values: ["fargate"] }]),
    require([{ key: "tier", operator: "Exists" }], [{ key: "kubernetes.io/arch", operator: "In", values: ["amd64"] }]),
    withResources({ requests: { cpu: UNKNOWN_STRING } }),
  ])("accepts %j", (pod) => {
    expect(resolve(createDeployment(pod))).toEqual([]);
  });
});

describe("budgets", () => {
  const createBudget = (spec: object, name = "web"): Manifest =>
    createManifest("policy/v1 PodDisruptionBudget", name, { selector: { matchLabels: { app: "web" } }, ...spec });
  const three = createDeployment({}, { replicas: 3 });

  it.each([{ minAvailable: 3 }, { minAvailable: "67%" }, { maxUnavailable: 0 }, { maxUnavailable: "0%" }])(
    "reports %j for three replicas",
    (spec) => {
      const needs = resolve(three, createBudget(spec));
      expect(formatNeeds(needs)).toContain("allows no eviction of any of its 3 pods");
      expect(resolve(three, createBudget(parseFix(needs)))).toEqual([]);
    },
  );

  it.each([{ minAvailable: 2 }, { minAvailable: "66%" }, { maxUnavailable: "1%" }, { minAvailable: UNKNOWN_STRING }])(
    "accepts %j for three replicas",
    (spec) => expect(resolve(three, createBudget(spec))).toEqual([]),
  );

  it("counts an autoscaler's minimum, and not an unknown number", () => {
    const scaleTargetRef = { kind: "Deployment", name: "web" };
    const scaler = createManifest("autoscaling/v2 HorizontalPodAutoscaler", "web", { scaleTargetRef, minReplicas: 2 });
    const budget = createBudget({ minAvailable: 1 });
    expect(resolve(createDeployment(), budget)).toHaveLength(1);
    expect(resolve(createDeployment(), budget, scaler)).toEqual([]);
    expect(resolve(createDeployment({}, { replicas: UNKNOWN_STRING }), budget)).toEqual([]);
  });

  it("accepts any budget for a workload that is scaled to zero", () => {
    expect(resolve(createDeployment({}, { replicas: 0 }), createBudget({ minAvailable: 1 }))).toEqual([]);
  });

  it("reports a second budget of the same pods", () => {
    const budgets = ["web", "all"].map((name) => createBudget({ maxUnavailable: 1 }, name));
    expect(formatNeeds(resolve(three, ...budgets))).toContain("all selects pods of the budget web too");
  });
});

describe("quotas", () => {
  const createLarge = (memory: string, spec: object): Manifest =>
    createDeployment(withResources({ requests: { memory: "1Gi" }, limits: { memory } }), spec);

  it("prints the quota that holds one more pod", () => {
    const workload = createLarge("6Gi", { replicas: 2 });
    const needs = resolve(workload);
    expect(formatNeeds(needs)).toContain("needs 18Gi of limits.memory, but its quota is 16Gi");
    expect(parseFix(needs)).toEqual({ quota: { memory: "18Gi" } });
    expect(createResolver({ namespace: parseFix(needs) })(workload)).toEqual([]);
  });

  it.each([
    ["4Gi", { replicas: 3 }],
    ["6Gi", { replicas: 2, strategy: { type: "Recreate" } }],
    ["6Gi", { replicas: 2, strategy: { rollingUpdate: { maxSurge: 0, maxUnavailable: 1 } } }],
  ])("accepts pods of %s with %j", (memory, spec) => {
    expect(resolve(createLarge(memory, spec))).toEqual([]);
  });

  it("counts an autoscaler's maximum with its surge, and rounds up", () => {
    const target = { scaleTargetRef: { kind: "Deployment", name: "web" }, minReplicas: 1, maxReplicas: 10 };
    const autoscaler = createManifest("autoscaling/v2 HorizontalPodAutoscaler", "web", target);
    // 13 pods of 1500Mi are 19.04Gi.
    expect(parseFix(resolve(createLarge("1500Mi", {}), autoscaler))).toEqual({ quota: { memory: "20Gi" } });
  });

  it("counts a DaemonSet on the most nodes of the pools that it runs on, beside the other workloads", () => {
    const taints = [{ key: "batch", value: "true", effect: "NoSchedule" as const }];
    const workers = [
      { ...GENERAL_POOL, max: 9 },
      { ...GENERAL_POOL, name: "batch", max: 6, taints },
    ];
    const findQuota = (pod: object): object => {
      const agent = { ...createDeployment(pod, {}, "agent"), kind: "DaemonSet" };
      return parseFix(createResolver({ sections: { workers } })(agent, createLarge("6Gi", {})));
    };
    // The Deployment takes 12Gi during a rollout, and each node 512Mi.
    expect(findQuota({})).toEqual({ quota: { memory: "17Gi" } });
    expect(findQuota({ tolerations: [{ key: "batch", operator: "Exists" }] })).toEqual({ quota: { memory: "20Gi" } });
  });
});
