import { runtimeSensor } from "../../../policy/monitoring/node-agents";
import {
  environment,
  failed,
  type Inputs,
  NOT_APPLICABLE,
  PASS,
  resource,
  told,
  UNKNOWN,
} from "../../support/policy/fixture";
import { container, deployment, IMAGE, object, pod, podSpec } from "../../support/policy/kubernetes-fixture";
import { carried, hardened } from "../../support/policy/machine-config-fixture";
import { findings, hidden } from "../kubernetes-cases";

const DIGEST = IMAGE.slice(IMAGE.indexOf("@"));
const NONE = "the cluster has no runtime sensor (Falco or Tetragon)";
const LEAVES = "its findings must leave the node: the stack has neither Falcosidekick nor a log collector";

const tolerations = [{ key: "node-role.kubernetes.io/control-plane", effect: "NoSchedule" }];
const sensor = (spec: Inputs = {}, image = `docker.io/falcosecurity/falco:0.42.0${DIGEST}`) =>
  object("apps/v1", "DaemonSet", "falco", {
    spec: { template: { spec: podSpec({ containers: [container({ image })], tolerations, ...spec }) } },
  });
const collector = deployment({ containers: [container({ image: "falcosecurity/falcosidekick:2" })] }, "sidekick");
const release = (inputs: Inputs) =>
  resource("kubernetes:helm.sh/v3:Release", "falco", { chart: "falco", version: "7.0.1", ...inputs });

describe("runtime-sensor", () => {
  test("passes for a sensor on every node that sends its findings", () => {
    expect(told(runtimeSensor, environment(), sensor(), collector)).toEqual(PASS);
    const all = { tolerations: [{ operator: "Exists" }], nodeSelector: { "kubernetes.io/os": "linux" } };
    expect(told(runtimeSensor, sensor(all, `mirror.example.com/cilium/tetragon${DIGEST}`), collector)).toEqual(PASS);
  });

  test("accepts one complete sensor beside another", () => {
    const audit = deployment({ containers: [container({ image: "falcosecurity/falco:1" })] }, "audit");
    expect(told(runtimeSensor, audit, sensor(), collector)).toEqual(PASS);
    expect(told(runtimeSensor, audit, collector).outcome).toBe("fail");
  });

  test("fails for any cluster without one", () => {
    expect(told(runtimeSensor, environment())).toEqual(failed(`environment: ${NONE}`));
    expect(told(runtimeSensor, environment(), pod())).toEqual(failed(`environment: ${NONE}`));
    expect(told(runtimeSensor, carried(hardened("1.13")))).toEqual(failed(`machine-configs: ${NONE}`));
  });

  test("ignores a stack without a cluster", () => {
    expect(told(runtimeSensor, pod())).toEqual(NOT_APPLICABLE);
  });

  const SPEC = "spec.template.spec";
  const EVERYWHERE = `${SPEC} must tolerate control plane nodes and choose no nodes: every node is watched`;

  test.each<[string, Inputs]>([
    ["stays away from control planes", { tolerations: undefined }],
    ["tolerates another taint", { tolerations: [{ key: "x", operator: "Exists" }] }],
    ["is on some nodes", { nodeSelector: { pool: "general" } }],
  ])("refuses one that %s", (_, spec) => {
    expect(told(runtimeSensor, sensor(spec), collector)).toEqual(findings("falco", [EVERYWHERE]));
  });

  test("refuses one that isn't pinned, isn't a DaemonSet, or sends no findings", () => {
    expect(told(runtimeSensor, sensor({}, "falcosecurity/falco:latest"), collector)).toEqual(
      findings("falco", [`${SPEC}.containers.0.image must be named by digest (@sha256:...)`]),
    );
    const single = pod({ containers: [container({ image: `falcosecurity/falco${DIGEST}` })], tolerations });
    expect(told(runtimeSensor, single, collector)).toEqual(
      findings("pod", ["it must be a DaemonSet: no other kind is on every node"]),
    );
    expect(told(runtimeSensor, sensor())).toEqual(findings("falco", [LEAVES]));
  });

  test("cannot judge an unknown placement", () => {
    expect(told(runtimeSensor, sensor({ tolerations: UNKNOWN }), collector)).toEqual(
      hidden("falco", [`${EVERYWHERE}; whether it is so is not known`]),
    );
  });

  test("leaves Helm releases to the rule that reports them", () => {
    expect(told(runtimeSensor, environment(), release({ values: { tolerations: [] } }))).toEqual(PASS);
    expect(told(runtimeSensor, environment(), release({ chart: "falco-exporter" }))).toEqual(
      failed(`environment: ${NONE}`),
    );
  });
});
