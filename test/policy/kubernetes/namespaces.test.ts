import {
  defaultNamespaceEmptyPolicy,
  namespacesHaveQuotaPolicy,
  podSecurityLabelsSetPolicy,
} from "../../../policy/kubernetes/namespaces";
import {
  createResource,
  type FixtureProperties,
  getPolicyReport,
  PASSED_REPORT,
  UNKNOWN_STRING,
} from "../../support/policy/fixture";
import {
  createNamespaceResource,
  createObjectResource,
  createPodResource,
  createPodSpec,
  createQuotaResource,
  RESTRICTED_NAMESPACE_LABELS,
} from "../../support/policy/kubernetes-fixture";
import { describeObjectPolicy, findings, hidden } from "../kubernetes-cases";

describeObjectPolicy(podSecurityLabelsSetPolicy, { clean: [createNamespaceResource("apps")] });
describeObjectPolicy(namespacesHaveQuotaPolicy, {
  clean: [createNamespaceResource("apps"), createQuotaResource("apps")],
});
describeObjectPolicy(defaultNamespaceEmptyPolicy, {
  clean: [createPodResource()],
  other: createNamespaceResource("apps"),
});

const PREFIX = "pod-security.kubernetes.io/";
const FIELD = `metadata.labels.${PREFIX}`;
const VERSION = "v1.34 or a later version, and not latest";

const labelled = (name: string, labels: FixtureProperties) =>
  getPolicyReport(
    podSecurityLabelsSetPolicy,
    createObjectResource("v1", "Namespace", name, {}, { labels: { ...RESTRICTED_NAMESPACE_LABELS, ...labels } }),
  );

describe("Pod Security labels", () => {
  test("reports once that all labels are missing", () => {
    expect(
      getPolicyReport(podSecurityLabelsSetPolicy, createObjectResource("v1", "Namespace", "apps", {}, {})),
    ).toEqual(findings("apps", ["metadata.labels must have Pod Security labels that enforce the level restricted"]));
  });

  test.each<[string, string, string]>([
    ["enforce", "privileged", "restricted or baseline, got privileged"],
    ["audit", "baseline", "restricted, got baseline"],
    ["enforce-version", "latest", `${VERSION}, got latest`],
    ["warn-version", "v1.33", `${VERSION}, got v1.33`],
    ["warn-version", "v1.350x", VERSION],
    ["enforce-version", "v1.035", VERSION],
  ])("rejects %s %s", (label, value, says) => {
    expect(labelled("apps", { [PREFIX + label]: value })).toEqual(
      findings("apps", [`${FIELD}${label} must be ${says}`]),
    );
  });

  test("allows only listed namespaces to be privileged, by exact name", () => {
    const privileged = { [`${PREFIX}enforce`]: "privileged" };
    expect(labelled("kube-system", privileged)).toEqual(PASSED_REPORT);
    expect(labelled("kube-system-apps", privileged).outcome).toBe("fail");
  });

  test("asks for no version of the level privileged", () => {
    const report = (warn: string) => {
      const labels = { [`${PREFIX}enforce`]: "privileged", [`${PREFIX}audit`]: "privileged", [`${PREFIX}warn`]: warn };
      return getPolicyReport(
        podSecurityLabelsSetPolicy,
        createObjectResource("v1", "Namespace", "disks", {}, { labels }),
      );
    };
    const level = `${FIELD}enforce must be restricted or baseline, got privileged`;
    expect(report("privileged")).toEqual(findings("disks", [level]));
    expect(report("baseline")).toEqual(findings("disks", [level, `${FIELD}warn-version must be ${VERSION}`]));
  });

  test("evaluates only the fields in a patch", () => {
    const patch = (labels: FixtureProperties) =>
      createResource("kubernetes:core/v1:NamespacePatch", "patch", { metadata: { name: "apps", labels } });
    expect(getPolicyReport(podSecurityLabelsSetPolicy, patch({ team: "a" }))).toEqual(PASSED_REPORT);
    expect(getPolicyReport(podSecurityLabelsSetPolicy, patch({ [`${PREFIX}enforce`]: "privileged" }))).toEqual(
      findings("patch", [`${FIELD}enforce must be restricted or baseline, got privileged`]),
    );
  });

  test("cannot evaluate labels that are not known", () => {
    expect(labelled("apps", { [`${PREFIX}enforce`]: UNKNOWN_STRING })).toEqual(
      hidden("apps", [`${FIELD}enforce is not known`]),
    );
    expect(
      getPolicyReport(
        podSecurityLabelsSetPolicy,
        createObjectResource("v1", "Namespace", "apps", {}, { labels: UNKNOWN_STRING }),
      ),
    ).toEqual(hidden("apps", ["metadata.labels is not known"]));
  });

  describe("of a namespace with pods that need the host", () => {
    const exporter = createObjectResource("apps/v1", "DaemonSet", "node-exporter", {
      spec: { template: { spec: createPodSpec({ hostPID: true, hostNetwork: true }) } },
    });

    test("let its pods start", () => {
      expect(
        getPolicyReport(podSecurityLabelsSetPolicy, createObjectResource("v1", "Namespace", "apps", {}, {}), exporter),
      ).toEqual(
        findings("apps", [
          "metadata.labels must have Pod Security labels that enforce the level privileged, because DaemonSet node-exporter needs access to its node",
        ]),
      );
      const labels = { ...RESTRICTED_NAMESPACE_LABELS, [`${PREFIX}enforce`]: "privileged" };
      expect(
        getPolicyReport(podSecurityLabelsSetPolicy, createNamespaceResource("apps", { labels }), exporter),
      ).toEqual(PASSED_REPORT);
    });

    test("are not for other namespaces", () => {
      const labels = { ...RESTRICTED_NAMESPACE_LABELS, [`${PREFIX}enforce`]: "privileged" };
      expect(
        getPolicyReport(
          podSecurityLabelsSetPolicy,
          createNamespaceResource("apps"),
          createNamespaceResource("shop", { labels }),
          exporter,
        ).outcome,
      ).toBe("fail");
    });
  });
});

describe("quotas", () => {
  const NONE = "has no ResourceQuota with spec.hard";

  test("rejects a namespace without a quota, with an empty one, or with another namespace's", () => {
    expect(getPolicyReport(namespacesHaveQuotaPolicy, createNamespaceResource("apps"))).toEqual(
      findings("apps", [NONE]),
    );
    const empty = createObjectResource("v1", "ResourceQuota", "quota", { spec: { hard: {} } });
    expect(getPolicyReport(namespacesHaveQuotaPolicy, createNamespaceResource("apps"), empty)).toEqual(
      findings("apps", [NONE]),
    );
    expect(
      getPolicyReport(namespacesHaveQuotaPolicy, createNamespaceResource("apps"), createQuotaResource("other")),
    ).toEqual(findings("apps", [NONE]));
  });

  test("ignores system namespaces and patches", () => {
    expect(
      getPolicyReport(
        namespacesHaveQuotaPolicy,
        createNamespaceResource("kube-system"),
        createNamespaceResource("apps"),
        createQuotaResource("apps"),
      ),
    ).toEqual(PASSED_REPORT);
    const patch = createResource("kubernetes:core/v1:NamespacePatch", "patch", { metadata: { name: "apps" } });
    expect(getPolicyReport(namespacesHaveQuotaPolicy, patch).outcome).toBe("not-applicable");
  });

  test("finds the namespace through the engine's references, and cannot evaluate without them", () => {
    const made = createNamespaceResource("apps", { name: UNKNOWN_STRING }, { id: null });
    const of = (extras: Parameters<typeof createObjectResource>[5]) =>
      createObjectResource(
        "v1",
        "ResourceQuota",
        "quota",
        { spec: { hard: { pods: "9" } } },
        { namespace: UNKNOWN_STRING },
        extras,
      );
    expect(getPolicyReport(namespacesHaveQuotaPolicy, made, of({ refersTo: { metadata: [made] } }))).toEqual(
      PASSED_REPORT,
    );
    expect(getPolicyReport(namespacesHaveQuotaPolicy, made, of({}))).toEqual(
      hidden("apps", ["it is not known whether the namespace has a ResourceQuota"]),
    );
  });
});

describe("the default namespace", () => {
  const judged = (kind: string, metadata: FixtureProperties, apiVersion = "v1") =>
    getPolicyReport(defaultNamespaceEmptyPolicy, createObjectResource(apiVersion, kind, "x", {}, metadata));

  test.each([{ namespace: "default" }, { namespace: "" }, {}])("rejects %j", (metadata) => {
    expect(judged("ConfigMap", metadata)).toEqual(
      findings("x", ["metadata.namespace must name a namespace other than default"]),
    );
  });

  test("allows policies and quotas in it", () => {
    expect(judged("NetworkPolicy", {}, "networking.k8s.io/v1")).toEqual(PASSED_REPORT);
    expect(judged("ResourceQuota", {})).toEqual(PASSED_REPORT);
    expect(judged("ServiceAccount", { name: "default" })).toEqual(PASSED_REPORT);
    expect(judged("ServiceAccount", {}).outcome).toBe("fail");
  });

  test("finds the namespace through the engine's references, and cannot evaluate without them", () => {
    const made = createNamespaceResource("apps", { name: UNKNOWN_STRING }, { id: null });
    const refersTo = { metadata: [made] };
    expect(
      getPolicyReport(
        defaultNamespaceEmptyPolicy,
        made,
        createObjectResource("v1", "Pod", "x", {}, { namespace: UNKNOWN_STRING }, { refersTo }),
      ),
    ).toEqual(PASSED_REPORT);
    expect(judged("Pod", { namespace: UNKNOWN_STRING })).toEqual(hidden("x", ["metadata.namespace is not known"]));
  });
});
