import { kubeletSettings } from "../../../policy/machine-config/component-arguments";
import { failed, PASS, told } from "../../support/policy/fixture";
import { carried, changed, hardened } from "../../support/policy/machine-config-fixture";
import { describeMachineConfigRule } from "../machine-config-cases";

describeMachineConfigRule(kubeletSettings);

describe("kubelet-settings", () => {
  test("accepts arguments in place of the file", () => {
    const args = {
      "rotate-server-certificates": "true",
      "pod-max-pids": 2048,
      "read-only-port": "0",
      "anonymous-auth": "false",
    };
    const documents = changed(
      hardened("1.13", "worker"),
      ["", "machine/kubelet/extraArgs", args],
      ["", "machine/kubelet/extraConfig", { readOnlyPort: 0, tlsMinVersion: "VersionTLS13" }],
    );
    expect(told(kubeletSettings, carried(documents))).toEqual(PASS);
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
    const documents = changed(
      hardened("1.14", "worker"),
      ["KubeletConfig", "config", settings],
      ["KubeletConfig", "extraArgs", args],
    );
    expect(told(kubeletSettings, carried(documents))).toEqual(PASS);
  });

  test("lists everything that an empty kubelet configuration lacks", () => {
    expect(told(kubeletSettings, carried(changed(hardened("1.13"), ["", "machine/kubelet", undefined])))).toEqual(
      failed(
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
