import type { StackConfig } from "../../../config/schema/schema";
import { getTalosVersion, type TalosDocumentLayout } from "../../../config/schema/talos-versions";
import { buildMachineConfigDocuments } from "../../../model/machine/documents";
import {
  formatMachineConfigFieldReference,
  HARDENING_MEASURES,
  type HardeningMeasure,
  readMachineConfigField,
} from "../../../model/machine/hardening";
import { HARDENED_SYSCTLS } from "../../../model/machine/host";
import { PLACEHOLDER_SECRETS_BUNDLE } from "../../../model/machine/redaction";
import {
  createFullConfig,
  createMinimalConfig,
  planMachinesForConfig,
  TALOS_MINOR_VERSIONS,
  type TalosMinorVersion,
} from "../../support/model/machine/clusters";

/** The expected value for each measure that has a single one: that a field exists doesn't prove that its value is right. */
const VALUES: Readonly<Record<string, unknown>> = {
  "Talos API's certificate: only the node's own addresses": [],
  "Host firewall closes what the port matrix does not open": "block",
  "Anonymous requests are denied": false,
  "No anonymous probes, which would be denied": false,
  "Authorizers: Node": "Node",
  "Authorizers: RBAC": "RBAC",
  "TLS 1.3 or newer": "VersionTLS13",
  "No profiling: scheduler (its argument has no effect)": false,
  "Secrets are encrypted at rest (secretbox)": "secret:secrets.secretboxencryptionsecret",
  "Enforced in namespaces without their own level": "baseline",
  "Audit records and warnings": "restricted",
  "Bound tokens expire when they say": "false",
  "KubeSpan, as configured: with it, no port is closed between nodes": true,
  "Images from mirrors only": true,
  "AWS cloud controller initializes nodes": true,
  "Project quotas on EPHEMERAL": true,
  "EPHEMERAL has no devices and no set-user-id programs": true,
  "KubePrism: each node reaches the API through a port on its own loopback": 7445,
  "No CNI from Talos: Cilium is an add-on": "none",
  "No discovery through Kubernetes, whose registry is deprecated": true,
  "Kernel addresses are hidden": "2",
  "Only root can read the kernel log": "1",
  "ICMP redirects are not sent": "0",
  "ICMP redirects are not sent (new interfaces)": "0",
  "ICMP redirects are ignored": "0",
  "ICMP redirects are ignored (new interfaces)": "0",
  "ICMP redirects from gateways are ignored too": "0",
  "ICMP redirects from gateways are ignored too (new interfaces)": "0",
  "ICMP redirects are ignored (IPv6)": "0",
  "ICMP redirects are ignored (IPv6, new interfaces)": "0",
  "No source routes": "0",
  "No source routes (new interfaces)": "0",
  "No source routes (IPv6)": "0",
  "No source routes (IPv6, new interfaces)": "0",
  "SYN cookies": "1",
  "Packets with impossible addresses are logged": "1",
  "Packets with impossible addresses are logged (new interfaces)": "1",
  "Host DNS, as configured": false,
  "No forwarding of cluster DNS to the host": false,
  "Days that the audit log is kept": "30",
  "Files of the audit log": "10",
  "Megabytes of each file": "100",
  "STATE is encrypted (LUKS2)": "luks2",
  "EPHEMERAL is encrypted (LUKS2)": "luks2",
  "EPHEMERAL opens only beside its own STATE": true,
  "kubelet: seccomp profile for every container": true,
  "kubelet: no pods from files on the node": true,
  "kubelet: serving certificate from the cluster's CA": true,
  "kubelet: limit on processes per pod": 4096,
  "Workloads in a sandbox of their own": true,
};

function wireGuard(contract: TalosMinorVersion): StackConfig {
  return { ...createMinimalConfig(contract), encryption: { kubeSpan: false, wireGuard: true, diskKey: "node-id" } };
}

/** Documents of the nodes that a row is about. */
function documentsOf(config: StackConfig, { role }: HardeningMeasure): readonly (readonly object[])[] {
  const { cluster, controlPlanes, workers } = planMachinesForConfig(config);
  const nodes = role === "node" ? [...controlPlanes.slice(0, 1), ...workers] : controlPlanes.slice(0, 1);
  expect(nodes).toHaveLength(role === "node" ? 2 : 1);
  return nodes.map((node) => buildMachineConfigDocuments(cluster, node, PLACEHOLDER_SECRETS_BUNDLE));
}

const ISSUER = "https://palisade-test-issuer-111122223333-eu-central-1.s3.eu-central-1.amazonaws.com";

/** The same for values that differ between layouts. */
const VALUES_BY_LAYOUT: Readonly<Record<TalosDocumentLayout, Readonly<Record<string, unknown>>>> = {
  "1.13": {
    "No kube-proxy": true,
    "Cluster discovery, as configured": true,
    "No workloads on control plane nodes": false,
    Issuer: [ISSUER, "https://api.test.palisade.internal:6443"],
  },
  "1.14": {
    "No kube-proxy": false,
    "Cluster discovery, as configured": "https://discovery.talos.dev/",
    "No workloads on control plane nodes": "NoSchedule",
    Issuer: ISSUER,
  },
};

describe.each(TALOS_MINOR_VERSIONS)("hardening of contract %s", (contract) => {
  const asked = (row: HardeningMeasure) => {
    if (row.setting === undefined) return createMinimalConfig(contract);
    return row.setting === "encryption.wireGuard" ? wireGuard(contract) : createFullConfig(contract);
  };

  it.each(HARDENING_MEASURES.map((row) => [row.section, row.measure, row] as const))("%s: %s", (_, measure, row) => {
    const at = row.at[getTalosVersion(contract).layout];
    if ("own" in at) {
      expect(at.own).not.toBe("");
      return;
    }
    for (const documents of documentsOf(asked(row), row)) {
      const value = readMachineConfigField(documents, at);
      const values = { ...VALUES, ...VALUES_BY_LAYOUT[getTalosVersion(contract).layout] };
      if (measure in values) expect(value).toEqual(values[measure]);
      else expect(value).toEqual(expect.anything());
    }
  });
});

/** Either switched off or absent. */
test.each(TALOS_MINOR_VERSIONS)("measures of contract %s that need a setting are off without it", (contract) => {
  const minimal = createMinimalConfig(contract);
  const config = {
    ...minimal,
    talos: { ...minimal.talos, discovery: "off" as const },
    kubernetes: { ...minimal.kubernetes, adminKubeconfigHours: 8760 },
    logs: { ...minimal.logs, talosHandshakes: false },
  };
  for (const row of HARDENING_MEASURES.filter(({ setting }) => setting !== undefined)) {
    const at = row.at[getTalosVersion(contract).layout];
    if ("own" in at) throw new Error(`${row.measure} has a setting and no field`);
    for (const documents of documentsOf(config, row)) {
      expect([row.measure, readMachineConfigField(documents, at) ?? false]).toEqual([row.measure, false]);
    }
  }
});

test("every expected value belongs to an existing measure", () => {
  const all = [VALUES, ...Object.values(VALUES_BY_LAYOUT)].flatMap(Object.keys);
  expect(all.filter((measure) => HARDENING_MEASURES.every((row) => row.measure !== measure))).toEqual([]);
});

test("every measure is listed once, with the items that ask for it", () => {
  expect(new Set(HARDENING_MEASURES.map(({ section, measure }) => `${section} ${measure}`)).size).toBe(
    HARDENING_MEASURES.length,
  );
  for (const { items } of HARDENING_MEASURES)
    for (const item of items) expect(item).toMatch(/^(INF|CRT|ACC|K8S|MON)-\d\d$/);
});

test("a place is shown in the form that users write", () => {
  expect(
    formatMachineConfigFieldReference({
      document: "VolumeConfig",
      name: "STATE",
      path: ["encryption", "keys", 0, "slot"],
    }),
  ).toBe("VolumeConfig STATE encryption.keys[0].slot");
});

/** The values from Talos (pkg/kernel/kspp), which ours must not weaken. */
test("no kernel parameter is weaker than Talos' own", () => {
  expect(Number(HARDENED_SYSCTLS["kernel.kptr_restrict"])).toBeGreaterThanOrEqual(2);
  expect(Number(HARDENED_SYSCTLS["kernel.dmesg_restrict"])).toBeGreaterThanOrEqual(1);
  for (const name of Object.keys(HARDENED_SYSCTLS)) expect(name).not.toMatch(/rp_filter|ip_forward|userns|bpf|ptrace/);
});
