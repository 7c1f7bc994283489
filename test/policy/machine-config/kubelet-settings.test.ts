import { kubeletHardenedPolicy } from "../../../policy/machine-config/component-arguments";
import { getPolicyReport, PASSED_REPORT, toFailedReport } from "../../support/policy/fixture";
import {
  applyDocumentChanges,
  createHardenedDocuments,
  toMachineConfigResource,
} from "../../support/policy/machine-config-fixture";
import { describeMachineConfigPolicy } from "../machine-config-cases";

describeMachineConfigPolicy(kubeletHardenedPolicy);

describe("kubelet-settings", () => {
  test("accepts arguments in place of the file", () => {
    const args = {
      "rotate-server-certificates": "true",
      "pod-max-pids": 2048,
      "read-only-port": "0",
      "anonymous-auth": "false",
    };
    const documents = applyDocumentChanges(
      createHardenedDocuments("1.13", "worker"),
      ["", "machine/kubelet/extraArgs", args],
      ["", "machine/kubelet/extraConfig", { readOnlyPort: 0, tlsMinVersion: "VersionTLS13" }],
    );
    expect(getPolicyReport(kubeletHardenedPolicy, toMachineConfigResource(documents))).toEqual(PASSED_REPORT);
  });

  test("accepts settings about size and speed, and safe values", () => {
    const settings = {
      podPidsLimit: 4096,
      serverTLSBootstrap: true,
      maxPods: 200,
      kubeAPIQPS: 50,
      imageGCHighThresholdPercent: 80,
      clusterDNS: ["10.3.0.10"],
      evictionHard: { "memory.available": "5%" },
      featureGates: { UserNamespacesSupport: true, RotateKubeletServerCertificate: true },
      healthzBindAddress: "127.0.0.1",
      streamingConnectionIdleTimeout: "4h0m0s",
      tlsCipherSuites: ["TLS_AES_128_GCM_SHA256"],
    };
    const args = { "node-labels": "a=b", "feature-gates": "UserNamespacesSupport=true", "fail-swap-on": true, v: "2" };
    const documents = applyDocumentChanges(
      createHardenedDocuments("1.14", "worker"),
      ["KubeletConfig", "config", settings],
      ["KubeletConfig", "extraArgs", args],
    );
    expect(getPolicyReport(kubeletHardenedPolicy, toMachineConfigResource(documents))).toEqual(PASSED_REPORT);
  });

  test("lists everything that an empty kubelet configuration lacks", () => {
    expect(
      getPolicyReport(
        kubeletHardenedPolicy,
        toMachineConfigResource(
          applyDocumentChanges(createHardenedDocuments("1.13"), ["", "machine/kubelet", undefined]),
        ),
      ),
    ).toEqual(
      toFailedReport(
        ...[
          "extraConfig.serverTLSBootstrap must be true",
          "extraConfig.podPidsLimit must be a number above 0",
          "defaultRuntimeSeccompProfileEnabled must be true",
          "disableManifestsDirectory must be true",
        ].map((text) => `machine-configs: node: machine.kubelet.${text}`),
      ),
    );
  });
});
