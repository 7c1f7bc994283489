import { defaultNamespace, namespaceLabels, namespaceQuotas } from "../../../policy/kubernetes/namespaces";
import { type Inputs, PASS, resource, told, UNKNOWN } from "../../support/policy/fixture";
import { LABELS, namespace, object, pod, podSpec, quota } from "../../support/policy/kubernetes-fixture";
import { describeObjectRule, findings, hidden } from "../kubernetes-cases";

describeObjectRule(namespaceLabels, { clean: [namespace("apps")] });
describeObjectRule(namespaceQuotas, { clean: [namespace("apps"), quota("apps")] });
describeObjectRule(defaultNamespace, { clean: [pod()], other: namespace("apps") });

const PREFIX = "pod-security.kubernetes.io/";
const FIELD = `metadata.labels.${PREFIX}`;
const VERSION = "a release from v1.34, and not latest";

const labelled = (name: string, labels: Inputs) =>
  told(namespaceLabels, object("v1", "Namespace", name, {}, { labels: { ...LABELS, ...labels } }));

describe("Pod Security labels", () => {
  test("reports once that all labels are missing", () => {
    expect(told(namespaceLabels, object("v1", "Namespace", "apps", {}, {}))).toEqual(
      findings("apps", [
        "metadata.labels must have Pod Security labels: enforce restricted, audit restricted, warn restricted, each with its -version",
      ]),
    );
  });

  test.each<[string, string, string]>([
    ["enforce", "privileged", "restricted or baseline"],
    ["audit", "baseline", "restricted"],
    ["enforce-version", "latest", VERSION],
    ["warn-version", "v1.33", VERSION],
    ["warn-version", "v1.350x", VERSION],
    ["enforce-version", "v1.035", VERSION],
  ])("refuses %s %s", (label, value, says) => {
    expect(labelled("apps", { [PREFIX + label]: value })).toEqual(
      findings("apps", [`${FIELD}${label} must be ${says}`]),
    );
  });

  test("allows only listed namespaces to be privileged, by exact name", () => {
    const privileged = { [`${PREFIX}enforce`]: "privileged" };
    expect(labelled("kube-system", privileged)).toEqual(PASS);
    expect(labelled("kube-system-apps", privileged).outcome).toBe("fail");
  });

  test("judges only the fields in a patch", () => {
    const patch = (labels: Inputs) =>
      resource("kubernetes:core/v1:NamespacePatch", "patch", { metadata: { name: "apps", labels } });
    expect(told(namespaceLabels, patch({ team: "a" }))).toEqual(PASS);
    expect(told(namespaceLabels, patch({ [`${PREFIX}enforce`]: "privileged" }))).toEqual(
      findings("patch", [`${FIELD}enforce must be restricted or baseline`]),
    );
  });

  test("cannot judge labels that are not known", () => {
    expect(labelled("apps", { [`${PREFIX}enforce`]: UNKNOWN })).toEqual(
      hidden("apps", [`${FIELD}enforce is not known`]),
    );
    expect(told(namespaceLabels, object("v1", "Namespace", "apps", {}, { labels: UNKNOWN }))).toEqual(
      hidden("apps", ["metadata.labels is not known"]),
    );
  });

  describe("of a namespace with pods that need the host", () => {
    const exporter = object("apps/v1", "DaemonSet", "node-exporter", {
      spec: { template: { spec: podSpec({ hostPID: true, hostNetwork: true }) } },
    });

    test("let its pods start", () => {
      expect(told(namespaceLabels, object("v1", "Namespace", "apps", {}, {}), exporter)).toEqual(
        findings("apps", [
          "metadata.labels must have Pod Security labels: enforce privileged, because DaemonSet node-exporter needs the host, audit restricted, warn restricted, each with its -version",
        ]),
      );
      const labels = { ...LABELS, [`${PREFIX}enforce`]: "privileged" };
      expect(told(namespaceLabels, namespace("apps", { labels }), exporter)).toEqual(PASS);
    });

    test("are not for other namespaces", () => {
      const labels = { ...LABELS, [`${PREFIX}enforce`]: "privileged" };
      expect(told(namespaceLabels, namespace("apps"), namespace("shop", { labels }), exporter).outcome).toBe("fail");
    });
  });
});

describe("quotas", () => {
  const NONE = "it has no ResourceQuota with spec.hard";

  test("refuses a namespace without a quota, with an empty one, or with another namespace's", () => {
    expect(told(namespaceQuotas, namespace("apps"))).toEqual(findings("apps", [NONE]));
    const empty = object("v1", "ResourceQuota", "quota", { spec: { hard: {} } });
    expect(told(namespaceQuotas, namespace("apps"), empty)).toEqual(findings("apps", [NONE]));
    expect(told(namespaceQuotas, namespace("apps"), quota("other"))).toEqual(findings("apps", [NONE]));
  });

  test("ignores system namespaces and patches", () => {
    expect(told(namespaceQuotas, namespace("kube-system"), namespace("apps"), quota("apps"))).toEqual(PASS);
    const patch = resource("kubernetes:core/v1:NamespacePatch", "patch", { metadata: { name: "apps" } });
    expect(told(namespaceQuotas, patch).outcome).toBe("not-applicable");
  });

  test("finds the namespace through the engine's references, and cannot judge without them", () => {
    const made = namespace("apps", { name: UNKNOWN }, { id: null });
    const of = (extras: Parameters<typeof object>[5]) =>
      object("v1", "ResourceQuota", "quota", { spec: { hard: { pods: "9" } } }, { namespace: UNKNOWN }, extras);
    expect(told(namespaceQuotas, made, of({ refersTo: { metadata: [made] } }))).toEqual(PASS);
    expect(told(namespaceQuotas, made, of({}))).toEqual(hidden("apps", ["it is not known which quota it has"]));
  });
});

describe("the default namespace", () => {
  const judged = (kind: string, metadata: Inputs, apiVersion = "v1") =>
    told(defaultNamespace, object(apiVersion, kind, "x", {}, metadata));

  test.each([{ namespace: "default" }, { namespace: "" }, {}])("refuses %j", (metadata) => {
    expect(judged("ConfigMap", metadata)).toEqual(
      findings("x", ["metadata.namespace must name a namespace other than default"]),
    );
  });

  test("allows policies and quotas in it", () => {
    expect(judged("NetworkPolicy", {}, "networking.k8s.io/v1")).toEqual(PASS);
    expect(judged("ResourceQuota", {})).toEqual(PASS);
    expect(judged("ServiceAccount", { name: "default" })).toEqual(PASS);
    expect(judged("ServiceAccount", {}).outcome).toBe("fail");
  });

  test("finds the namespace through the engine's references, and cannot judge without them", () => {
    const made = namespace("apps", { name: UNKNOWN }, { id: null });
    const refersTo = { metadata: [made] };
    expect(told(defaultNamespace, made, object("v1", "Pod", "x", {}, { namespace: UNKNOWN }, { refersTo }))).toEqual(
      PASS,
    );
    expect(judged("Pod", { namespace: UNKNOWN })).toEqual(hidden("x", ["metadata.namespace is not known"]));
  });
});
