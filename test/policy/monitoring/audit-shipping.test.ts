import { auditShipping } from "../../../policy/monitoring/node-agents";
import { environment, failed, type Inputs, NOT_APPLICABLE, PASS, resource, told } from "../../support/policy/fixture";

const TOLERATIONS = [{ key: "node-role.kubernetes.io/control-plane", operator: "Exists", effect: "NoSchedule" }];
const AUDIT = { name: "audit", hostPath: { path: "/var/log/audit" } };
const TO = "--to=tls://siem.example.com:6514";

const shipper = (args: readonly unknown[], spec: Inputs = {}) =>
  resource("kubernetes:apps/v1:DaemonSet", "forwarder", {
    metadata: { name: "forwarder", namespace: "logging" },
    spec: {
      template: {
        spec: { tolerations: TOLERATIONS, volumes: [AUDIT], containers: [{ name: "forwarder", args }], ...spec },
      },
    },
  });
const config = (text: unknown) =>
  resource("kubernetes:core/v1:ConfigMap", "config", {
    metadata: { name: "forwarder", namespace: "logging" },
    data: { "fluent-bit.yaml": text },
  });
const mounted = { volumes: [AUDIT, { name: "config", configMap: { name: "forwarder" } }] };

const NONE = failed("environment: has no workload that sends the API's audit log off its nodes");
const CLEAR = failed("forwarder: must name a collector that it reaches over TLS, and verify its certificate");
const NOT_THERE = failed(
  "forwarder: must run on control plane nodes (tolerations, nodeSelector, affinity): the audit log is there",
);

test("passes for a forwarder on control planes with TLS, in its arguments or configuration", () => {
  expect(told(auditShipping, environment(), shipper([TO]))).toEqual(PASS);
  const fluentBit = "[OUTPUT]\n  host siem.example.com\n  tls on\n";
  expect(told(auditShipping, shipper([], mounted), config(fluentBit))).toEqual(PASS);
  expect(told(auditShipping, shipper([TO], { tolerations: [{ operator: "Exists" }] }))).toEqual(PASS);
});

test("fails for a cluster without one", () => {
  expect(told(auditShipping, environment())).toEqual(NONE);
  const pods = { volumes: [{ name: "logs", hostPath: { path: "/var/log/pods" } }] };
  expect(told(auditShipping, environment(), shipper([TO], pods))).toEqual(NONE);
  const all = { volumes: [{ name: "root", hostPath: { path: "/" } }] };
  expect(told(auditShipping, environment(), shipper(["--report=https://vendor.example.com"], all))).toEqual(NONE);
  expect(told(auditShipping, environment(), shipper(["--read=/host/var/log/audit/kube/*.log", TO], all))).toEqual(PASS);
  expect(told(auditShipping, resource("aws:ec2/vpc:Vpc", "vpc"))).toEqual(NOT_APPLICABLE);
});

test.each(["uri: tcp://198.51.100.3:514", "host siem.example.com\ntls on\ntls.verify off\n", "tls off", ""])(
  "fails without TLS, or without verifying the certificate: %j",
  (text) => {
    expect(told(auditShipping, shipper([], mounted), config(text))).toEqual(CLEAR);
  },
);

test("fails for a forwarder that isn't on control planes", () => {
  expect(told(auditShipping, shipper([TO], { tolerations: [] }))).toEqual(NOT_THERE);
  expect(told(auditShipping, shipper([TO], { nodeSelector: { pool: "workers" } }))).toEqual(NOT_THERE);
});
