import {
  containerImages,
  containerResources,
  readOnlyFileSystems,
  secretsInEnvironment,
  verifiedKubelets,
} from "../../../policy/kubernetes/containers";
import { repositoryOf } from "../../../policy/stack/image-references";
import { environment, type Inputs, PASS, resource, told, UNKNOWN } from "../../support/policy/fixture";
import { container, IMAGE, object, pod } from "../../support/policy/kubernetes-fixture";
import { describeObjectRule, findings, hidden } from "../kubernetes-cases";

const RULES = [containerImages, containerResources, readOnlyFileSystems, secretsInEnvironment, verifiedKubelets];
for (const rule of RULES) describeObjectRule(rule, { clean: [pod()] });

describe("images", () => {
  const DIGEST = IMAGE.slice(IMAGE.indexOf("@"));
  const FIELD = "spec.containers.0.image";
  const judged = (image: unknown, more: Inputs = {}) =>
    told(containerImages, environment(), pod({ containers: [container({ image })], ...more }));

  test.each([
    `quay.io/cilium/cilium:v1.18.1${DIGEST}`,
    `falcosecurity/falco${DIGEST}`,
    `public.ecr.aws/ebs-csi-driver/aws-ebs-csi-driver:v1.53.0${DIGEST}`,
  ])("passes for %s", (image) => {
    expect(judged(image)).toEqual(PASS);
  });

  test.each<[unknown, readonly string[]]>([
    ["falcosecurity/falco:latest", [`${FIELD} must be named by digest (@sha256:...)`]],
    ["registry.k8s.io/pause@sha256:abc", [`${FIELD} must be named by digest (@sha256:...)`]],
    [`nginx${DIGEST}`, [`${FIELD} must be from a listed registry`]],
    [`quay.io/cilium-apps/x${DIGEST}`, [`${FIELD} must be from a listed registry`]],
    [`registry.k8s.io.example.com/pause${DIGEST}`, [`${FIELD} must be from a listed registry`]],
    [undefined, [`${FIELD} must be named by digest (@sha256:...)`]],
  ])("refuses %s", (image, messages) => {
    expect(judged(image)).toEqual(findings("pod", messages));
  });

  test("accepts private registries in a stack without Palisade's component", () => {
    const elsewhere = (image: string) => told(containerImages, pod({ containers: [container({ image })] }));
    expect(elsewhere(`registry.example.com/shop${DIGEST}`)).toEqual(PASS);
    expect(judged(`registry.example.com/shop${DIGEST}`).outcome).toBe("fail");
    expect(elsewhere(`ghcr.io/anybody/shop${DIGEST}`).outcome).toBe("fail");
  });

  test("judges mounted images", () => {
    expect(
      judged(IMAGE, { volumes: [{ name: "v", image: { reference: "registry.k8s.io/x:1" } }, { name: "w" }] }),
    ).toEqual(findings("pod", ["spec.volumes.0.image.reference must be named by digest (@sha256:...)"]));
  });

  test("cannot judge an image that is not known", () => {
    expect(judged(UNKNOWN)).toEqual(hidden("pod", [`${FIELD} is not known`]));
  });

  test.each([
    ["nginx", "docker.io/library/nginx"],
    ["nginx:1.27@sha256:0", "docker.io/library/nginx"],
    ["index.docker.io/a/b:1", "docker.io/a/b"],
    ["a/b", "docker.io/a/b"],
    ["localhost/b", "localhost/b"],
    ["mirror:5000/a/b:1", "mirror:5000/a/b"],
  ])("reads %s as %s", (image, repository) => {
    expect(repositoryOf(image)).toBe(repository);
  });
});

describe("requests and limits", () => {
  const FIELD = "spec.containers.0.resources";
  const sized = (resources: unknown, more: Inputs = {}) => pod({ containers: [container({ resources })], ...more });
  const range = (namespace: string, type = "Container") =>
    object(
      "v1",
      "LimitRange",
      "range",
      { spec: { limits: [{ type, default: { cpu: "1", memory: "1Gi" } }] } },
      { namespace },
    );

  test("refuses a container without any", () => {
    expect(told(containerResources, sized(undefined))).toEqual(
      findings(
        "pod",
        ["requests.cpu", "requests.memory", "limits.memory"].map((name) => `${FIELD}.${name} must be set`),
      ),
    );
  });

  test("refuses requests without limits, and accepts limits as requests", () => {
    const both = { cpu: "1", memory: "1Gi" };
    expect(told(containerResources, sized({ limits: both }))).toEqual(PASS);
    expect(told(containerResources, sized({ requests: both }))).toEqual(
      findings("pod", [`${FIELD}.limits.memory must be set`]),
    );
  });

  test("treats 0 as missing", () => {
    const none = { requests: { cpu: 0, memory: "0Mi" }, limits: { cpu: "0.5", memory: "0" } };
    expect(told(containerResources, sized(none))).toEqual(
      findings(
        "pod",
        ["requests.cpu", "requests.memory", "limits.memory"].map((name) => `${FIELD}.${name} must be more than 0`),
      ),
    );
  });

  test("accepts those of the pod, and defaults of its namespace", () => {
    expect(told(containerResources, sized({}, { resources: { limits: { cpu: "1", memory: "1Gi" } } }))).toEqual(PASS);
    expect(told(containerResources, sized({}), range("apps"))).toEqual(PASS);
    expect(told(containerResources, sized({}), range("other")).outcome).toBe("fail");
    expect(told(containerResources, sized({}), range("apps", "Pod")).outcome).toBe("fail");
  });

  test("ignores ephemeral containers, which can't have any, and patches", () => {
    expect(told(containerResources, pod({ ephemeralContainers: [{ name: "debug" }] }))).toEqual(PASS);
    const patch = resource("kubernetes:core/v1:PodPatch", "patch", { spec: { containers: [{}] } });
    expect(told(containerResources, patch)).toEqual(PASS);
  });

  test("cannot judge unknown values", () => {
    expect(told(containerResources, sized({ limits: { cpu: "1", memory: UNKNOWN } }))).toEqual(
      hidden("pod", [`${FIELD}.requests.memory is not known`, `${FIELD}.limits.memory is not known`]),
    );
  });
});

describe("root file systems", () => {
  const FIELD = "spec.initContainers.0.securityContext.readOnlyRootFilesystem";
  const judged = (readOnlyRootFilesystem: unknown) =>
    told(readOnlyFileSystems, pod({ initContainers: [container({}, { readOnlyRootFilesystem })] }));

  test.each([false, undefined])("refuses %s", (value) => {
    expect(judged(value)).toEqual(findings("pod", [`${FIELD} must be true`]));
  });

  test("cannot judge unknown values", () => {
    expect(judged(UNKNOWN)).toEqual(hidden("pod", [`${FIELD} is not known`]));
  });

  test("judges only the fields in a patch", () => {
    const patch = (securityContext: Inputs) =>
      resource("kubernetes:core/v1:PodPatch", "patch", { spec: { containers: [{ securityContext }] } });
    expect(told(readOnlyFileSystems, patch({}))).toEqual(PASS);
    expect(told(readOnlyFileSystems, patch({ readOnlyRootFilesystem: false })).outcome).toBe("fail");
  });
});

describe("Secrets in the environment", () => {
  const judged = (more: Inputs) => told(secretsInEnvironment, pod({ containers: [container(more)] }));

  test("passes for other sources", () => {
    const env = [
      { name: "a", value: "b" },
      { name: "c", valueFrom: { fieldRef: {} } },
      { name: "d", value: UNKNOWN },
    ];
    expect(judged({ env, envFrom: [{ configMapRef: { name: "x" } }] })).toEqual(PASS);
  });

  test.each<[Inputs, string]>([
    [
      { env: [{ name: "a" }, { name: "b", valueFrom: { secretKeyRef: { name: "x" } } }] },
      "env.1.valueFrom.secretKeyRef",
    ],
    [{ envFrom: [{ secretRef: { name: "x" } }] }, "envFrom.0.secretRef"],
  ])("refuses %j", (more, field) => {
    expect(judged(more)).toEqual(
      findings("pod", [`spec.containers.0.${field} must be absent: mount the Secret as a file`]),
    );
  });

  test("cannot judge a source that is not known", () => {
    expect(judged({ env: UNKNOWN })).toEqual(hidden("pod", ["spec.containers.0.env is not known"]));
    expect(judged({ env: [{ name: "a", valueFrom: UNKNOWN }] })).toEqual(
      hidden("pod", ["spec.containers.0.env.0.valueFrom.secretKeyRef is not known"]),
    );
  });
});

describe("clients of kubelets", () => {
  const judged = (more: Inputs) => told(verifiedKubelets, pod({ containers: [container(more)] }));

  test("verify their certificates", () => {
    expect(judged({ args: ["--kubelet-preferred-address-types=InternalIP"] })).toEqual(PASS);
    expect(judged({ args: ["--cert-dir=/tmp", "--kubelet-insecure-tls"] })).toEqual(
      findings("pod", ["spec.containers.0.args must be without --kubelet-insecure-tls"]),
    );
    expect(judged({ command: ["/metrics-server", "--kubelet-insecure-tls=true"] }).outcome).toBe("fail");
    expect(judged({ args: ["--kubelet-insecure-tls=false"] })).toEqual(PASS);
    const release = resource("kubernetes:helm.sh/v3:Release", "metrics-server", {
      chart: "metrics-server",
      values: { args: ["--kubelet-insecure-tls"] },
    });
    expect(told(verifiedKubelets, release)).toEqual(
      findings("metrics-server", ["values must be without --kubelet-insecure-tls"]),
    );
  });
});
