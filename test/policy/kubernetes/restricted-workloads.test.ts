import { restrictedWorkloads } from "../../../policy/kubernetes/restricted-workloads";
import { type Inputs, PASS, resource, told, UNKNOWN } from "../../support/policy/fixture";
import { container, deployment, object, pod, podSpec } from "../../support/policy/kubernetes-fixture";
import { describeObjectRule, findings, hidden } from "../kubernetes-cases";

describeObjectRule(restrictedWorkloads, { clean: [pod(), deployment()] });

const CONTAINER = "spec.containers.0";
const CONTEXT = `${CONTAINER}.securityContext`;
const VOLUMES = "configMap, csi, downwardAPI, emptyDir, ephemeral, image, persistentVolumeClaim, projected, secret";

/** The security context of a pod with more in it. */
const context = (more: Inputs) => ({ securityContext: { ...(podSpec()["securityContext"] as Inputs), ...more } });
const one = (more: Inputs, security: Inputs = {}) => ({ containers: [container(more, security)] });

describe("a workload that may use the host's network", () => {
  const listed = (spec: Inputs, name = "kubelet-csr-approver", namespace = "kube-system") =>
    told(restrictedWorkloads, object("v1", "Pod", name, { spec: podSpec(spec) }, { namespace }));

  test("passes", () => {
    expect(listed({ hostNetwork: true })).toEqual(PASS);
  });

  test("may not use anything else of the host, and is known by its exact name", () => {
    expect(listed({ hostNetwork: true, hostPID: true }).findings).toEqual([
      "fail kubelet-csr-approver: spec.hostPID must be false",
    ]);
    expect(listed({ hostNetwork: true }, "another").findings).toHaveLength(1);
    expect(listed({ hostNetwork: true }, "kubelet-csr-approver", "apps").findings).toHaveLength(1);
  });
});

describe("restricted-workloads", () => {
  test.each<[string, Inputs, readonly string[]]>([
    ["the host's network", { hostNetwork: true }, ["spec.hostNetwork must be false"]],
    ["the host's processes", { hostPID: true }, ["spec.hostPID must be false"]],
    ["the host's IPC", { hostIPC: true }, ["spec.hostIPC must be false"]],
    [
      "a path of the host",
      { volumes: [{ name: "v", hostPath: { path: "/" } }] },
      ["spec.volumes.0.hostPath must be absent"],
    ],
    ["a network's volume", { volumes: [{ name: "v", nfs: {} }] }, [`spec.volumes.0 must be one of ${VOLUMES}`]],
    ["a privileged container", one({}, { privileged: true }), [`${CONTEXT}.privileged must be false`]],
    [
      "a way to more rights",
      one({}, { allowPrivilegeEscalation: true }),
      [`${CONTEXT}.allowPrivilegeEscalation must be false`],
    ],
    [
      "a way that is open by default",
      one({}, { allowPrivilegeEscalation: undefined }),
      [`${CONTEXT}.allowPrivilegeEscalation must be false`],
    ],
    [
      "capabilities that are kept",
      one({}, { capabilities: { drop: ["NET_RAW"] } }),
      [`${CONTEXT}.capabilities.drop must have "ALL"`],
    ],
    [
      "capabilities that are added",
      one({}, { capabilities: { drop: ["ALL"], add: ["NET_BIND_SERVICE", "NET_RAW"] } }),
      [`${CONTEXT}.capabilities.add must have nothing but NET_BIND_SERVICE`],
    ],
    [
      "a port of the host",
      one({ ports: [{ containerPort: 80, hostPort: 80 }] }),
      [`${CONTAINER}.ports.0.hostPort must be absent`],
    ],
    ["root, said for the pod", context({ runAsNonRoot: false }), ["spec.securityContext.runAsNonRoot must be true"]],
    ["root, said for the container", one({}, { runAsNonRoot: false }), [`${CONTEXT}.runAsNonRoot must be true`]],
    ["root by number", one({}, { runAsUser: 0 }), [`${CONTEXT}.runAsUser must be more than 0`]],
    [
      "nothing said of users and system calls",
      { securityContext: {} },
      [`${CONTEXT}.seccompProfile.type must be RuntimeDefault or Localhost`, `${CONTEXT}.runAsNonRoot must be true`],
    ],
    [
      "every system call",
      context({ seccompProfile: { type: "Unconfined" } }),
      ["spec.securityContext.seccompProfile.type must be RuntimeDefault or Localhost"],
    ],
  ])("refuses %s", (_, spec, messages) => {
    expect(told(restrictedWorkloads, pod(spec))).toEqual(findings("pod", messages));
  });

  test.each(["initContainers", "ephemeralContainers"])("looks at %s", (list) => {
    expect(told(restrictedWorkloads, deployment({ [list]: [container({}, { privileged: true })] }))).toEqual(
      findings("deployment", [`spec.template.spec.${list}.0.securityContext.privileged must be false`]),
    );
  });

  test("combines the settings of pod and container", () => {
    const own = { runAsNonRoot: true, seccompProfile: { type: "Localhost" } };
    expect(told(restrictedWorkloads, pod({ securityContext: undefined, ...one({}, own) }))).toEqual(PASS);
  });

  test("allows root in a user namespace", () => {
    expect(
      told(restrictedWorkloads, pod({ hostUsers: false, ...one({}, { runAsNonRoot: false, runAsUser: 0 }) })),
    ).toEqual(PASS);
  });

  test("judges pods of custom kinds", () => {
    const rollout = (spec: Inputs) =>
      object("argoproj.io/v1alpha1", "Rollout", "rollout", { spec: { template: { spec: podSpec(spec) } } });
    expect(told(restrictedWorkloads, rollout({}))).toEqual(PASS);
    expect(told(restrictedWorkloads, rollout({ hostPID: true }))).toEqual(
      findings("rollout", ["spec.template.spec.hostPID must be false"]),
    );
  });

  test("ignores fields that a patch doesn't change", () => {
    const patch = (spec: Inputs) =>
      resource("kubernetes:apps/v1:DeploymentPatch", "patch", { kind: "Deployment", spec: { template: { spec } } });
    expect(told(restrictedWorkloads, patch({ containers: [{ name: "main" }] }))).toEqual(PASS);
    expect(told(restrictedWorkloads, patch({ hostPID: true }))).toEqual(
      findings("patch", ["spec.template.spec.hostPID must be false"]),
    );
  });

  test.each<[string, Inputs, readonly string[]]>([
    ["a switch", { hostNetwork: UNKNOWN }, ["spec.hostNetwork"]],
    ["containers", { containers: UNKNOWN }, ["spec.containers"]],
    ["volumes", { volumes: [UNKNOWN] }, ["spec.volumes.0"]],
    ["capabilities", one({}, { capabilities: { drop: ["ALL"], add: [UNKNOWN] } }), [`${CONTEXT}.capabilities.add`]],
  ])("cannot judge %s that are not known", (_, spec, fields) => {
    expect(told(restrictedWorkloads, pod(spec))).toEqual(
      hidden(
        "pod",
        fields.map((field) => `${field} is not known`),
      ),
    );
  });
});
