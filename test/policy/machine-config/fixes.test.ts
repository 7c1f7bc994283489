/** A fix that can take down a running cluster names what it needs first. */
import { evaluatePoliciesOnState } from "../../../cli/evaluate/evaluator";
import { POLICIES } from "../../../policy/catalog";
import { createResource, createState } from "../../support/policy/fixture";
import {
  applyDocumentChanges,
  createHardenedDocuments,
  type DocumentChange,
  type TalosMinorVersion,
  type TalosNodeRole,
  toMachineConfigYaml,
} from "../../support/policy/machine-config-fixture";
import { MACHINE_CONFIG_MUTATIONS } from "../machine-config-mutations";

function listFindings(
  policy: string,
  version: TalosMinorVersion,
  changes: readonly DocumentChange[],
  role?: TalosNodeRole,
) {
  const userData = toMachineConfigYaml(applyDocumentChanges(createHardenedDocuments(version, role), ...changes));
  const state = createState(createResource("aws:ec2/instance:Instance", "node", { userData }));
  return evaluatePoliciesOnState(
    state,
    POLICIES.filter(({ name }) => name === policy),
  ).findings;
}

test.each<[string, RegExp, RegExp]>([
  ["host-firewall-must-block-by-default", /must be block/, /NetworkRuleConfig.*same patch.*--mode=try/],
  ["host-firewall-must-block-by-default", /must not open .* to /, /--mode=try/],
  ["kubernetes-api-must-speak-current-tls", /apiServer.extraArgs.tls-min-version/, /only on Talos 1.13.*1.14/],
  ["anonymous-requests-must-be-refused", /anonymous.enabled/, /startupProbes: false/],
  ["anonymous-requests-must-be-refused", /anonymous/, /health checks/],
  ["authorization-must-be-by-node-and-role", /must be Node or RBAC|no other|webhook/, /First grant.*RBAC/],
  ["admission-must-keep-its-guards", /./, /First check/],
  ["control-plane-components-must-be-closed", /extend-token/, /First check.*tokens/],
  ["pod-security-must-have-a-cluster-default", /enforce must|exemptions|for PodSecurity/, /First label/],
  ["component-arguments-must-be-accepted", /./, /First check/],
  ["kubelet-settings-must-be-hardened", /serverTLSBootstrap|rotate-server/, /First install an approver/],
  ["kubelet-settings-must-be-hardened", /Seccomp/, /First check/],
  ["secrets-must-be-encrypted-in-etcd", /KubeEtcd/, /every control plane node.*Keep the other providers/],
  ["secrets-must-be-encrypted-in-etcd", /secretboxEncryptionSecret/, /the same/],
  ["system-volumes-must-be-encrypted", /not encrypted|cipher|keySize|machine.disks/, /First back up/],
  ["system-volumes-must-be-encrypted", /static must/, /another slot/],
  ["volume-keys-must-not-follow-from-the-node", /./, /another slot/],
  ["unused-features-must-be-off", /taints|allowScheduling/, /First check that workers/],
  ["unused-features-must-be-off", /anifests|acceptedCAs/, /First check/],
  ["workloads-must-be-isolated-from-the-host", /./, /iSCSI/],
  ["host-firewall-must-not-be-passed-by-an-overlay", /./, /First check that nodes reach/],
  ["pods-must-not-administer-the-host", /allowedRoles/, /First check/],
  ["kernel-parameters-must-not-be-weakened", /./, /First check/],
  ["releases-must-be-supported", /./, /First back up etcd/],
])("%s: the fix for %s has %s", (policy, message, prerequisite) => {
  const fixes = MACHINE_CONFIG_MUTATIONS.filter(({ rule }) => rule === policy)
    .flatMap(({ contract, changes, role }) => listFindings(policy, contract, changes, role))
    .flatMap((finding) => (message.test(finding.message) ? finding.remediation : []));
  expect(fixes).not.toEqual([]);
  expect(fixes.filter((fix) => !prerequisite.test(fix))).toEqual([]);
});

test.each([
  ["v1.13.9", 1],
  ["v1.14.1", 0],
])("the older layout without tls-min-version and with the installer %s has %i findings", (tag, count) => {
  const findings = listFindings("kubernetes-api-must-speak-current-tls", "1.13", [
    ["", "cluster/apiServer/extraArgs/tls-min-version", undefined],
    ["", "machine/install/image", `ghcr.io/siderolabs/installer:${tag}`],
  ]);
  expect(findings).toHaveLength(count);
});
