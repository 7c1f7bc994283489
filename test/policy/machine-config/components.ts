/** Encryption in etcd, components of the control plane and Pod Security. */
import {
  argumentRow,
  locateComponentSettings,
  type MachineConfigMutation,
  mutations,
  type Row,
  row,
  setting,
} from "./mutation";

const adviseLoopback = (component: string): string =>
  `must be 127.0.0.1; for its metrics in a Palisade environment, remove it and list ${component} in applications.scraper.components`;

const encryption = mutations("secrets-must-be-encrypted-in-etcd", [
  ...[undefined, ""].map((value) =>
    row(
      "1.13",
      `secretbox key ${JSON.stringify(value)}`,
      [["", "cluster/secretboxEncryptionSecret", value]],
      "cluster.secretboxEncryptionSecret must be set: without it secrets are written in plain text",
    ),
  ),
  row(
    "1.14",
    "no document",
    [["KubeEtcdEncryptionConfig", "", undefined]],
    "cluster.secretboxEncryptionSecret must be set: without it secrets are written in plain text",
  ),
  ...(
    [
      [
        "clear text first",
        [
          {
            resources: ["secrets"],
            providers: [{ identity: {} }, { secretbox: { keys: [{ name: "a", secret: "b" }] } }],
          },
        ],
      ],
      ["no key", [{ resources: ["secrets"], providers: [{ secretbox: { keys: [] } }] }]],
      ["an empty key", [{ resources: ["*.*"], providers: [{ secretbox: { keys: [{ name: "a", secret: "" }] } }] }]],
      ["another provider", [{ resources: ["*."], providers: [{ aesgcm: { keys: [{ name: "a", secret: "b" }] } }] }]],
    ] as const
  ).map(([change, resources]) =>
    row(
      "1.14",
      change,
      [["KubeEtcdEncryptionConfig", "config/resources", resources]],
      "KubeEtcdEncryptionConfig.config.resources.0.providers.0 must be secretbox, aescbc or kms, with a key: Kubernetes encrypts with the first provider",
    ),
  ),
  row(
    "1.14",
    "no provider",
    [["KubeEtcdEncryptionConfig", "config/resources", [{ resources: ["secrets"] }]]],
    "KubeEtcdEncryptionConfig.config.resources.0.providers.0 must be secretbox, aescbc or kms, with a key: Kubernetes encrypts with the first provider",
  ),
  row(
    "1.14",
    "nothing for secrets",
    [["KubeEtcdEncryptionConfig", "config/resources", [{ resources: ["configmaps"], providers: [{ identity: {} }] }]]],
    "KubeEtcdEncryptionConfig.config.resources must have an entry for secrets",
  ),
]);

const GATE = "has a feature gate that may remove a protection";

const components = mutations("control-plane-components-must-be-closed", [
  ...(["apiServer", "controllerManager", "scheduler"] as const).flatMap((component) =>
    ["true", ""].map((value) => argumentRow(component, "profiling", value, "must be false")),
  ),
  argumentRow("controllerManager", "bind-address", "0.0.0.0", adviseLoopback("kube-controller-manager")),
  argumentRow("controllerManager", "bind-address", "", adviseLoopback("kube-controller-manager")),
  argumentRow("scheduler", "bind-address", "::", adviseLoopback("kube-scheduler")),
  argumentRow("controllerManager", "use-service-account-credentials", "false", "must be true"),
  argumentRow(
    "controllerManager",
    "feature-gates",
    "UserNamespacesSupport=true,RotateKubeletServerCertificate=false",
    GATE,
  ),
  ...["RotateKubeletServerCertificate = false", "AllBeta=false", "UserNamespacesSupport=true,AllBeta=0"].map((gates) =>
    argumentRow("controllerManager", "feature-gates", gates, GATE),
  ),
  ...["AllAlpha=true", "UserNamespacesSupport=false", "Tomorrow=true", "UserNamespacesSupport"].map((gates) =>
    argumentRow("apiServer", "feature-gates", gates, GATE),
  ),
  ...["true", "", undefined].map((value) =>
    argumentRow("apiServer", "service-account-extend-token-expiration", value, "must be false"),
  ),
  {
    change: "the scheduler without a word about profiles, where Talos' argument does nothing",
    changes: (contract) => [setting(contract, "scheduler", "config", undefined)],
    findings: (contract) => [
      `${locateComponentSettings(contract, "scheduler").field}.config.enableProfiling must be false`,
    ],
  },
  {
    change: "profiles of the scheduler by its file",
    changes: (contract) => [setting(contract, "scheduler", "config/enableProfiling", true)],
    findings: (contract) => [
      `${locateComponentSettings(contract, "scheduler").field}.config.enableProfiling must be false`,
    ],
  },
]);

const PLUGIN = { "1.13": "cluster.apiServer.admissionControl.0", "1.14": "KubeAdmissionControlConfig.0" } as const;

function podSecurityRow(change: string, path: string, value: unknown, says: string): Row {
  return {
    change,
    changes: (contract) => [
      contract === "1.13"
        ? ["", `cluster/apiServer/admissionControl/0/configuration/${path}`, value]
        : ["KubeAdmissionControlConfig", `configuration/${path}`, value],
    ],
    findings: (contract) => [`${PLUGIN[contract]}.configuration.${path.replaceAll("/", ".")} ${says}`],
  };
}

const VERSION = "must be latest, or no older than the release in the tag of kube-apiserver's image";

const podSecurity = mutations("pod-security-must-have-a-cluster-default", [
  argumentRow(
    "apiServer",
    "admission-control-config-file",
    "/x",
    "must not be set: it replaces the configuration of every plugin",
  ),
  podSecurityRow("privileged pods", "defaults/enforce", "privileged", "must be baseline or restricted"),
  podSecurityRow("nothing enforced", "defaults/enforce", undefined, "must be baseline or restricted"),
  podSecurityRow("less recorded", "defaults/audit", "baseline", "must be restricted"),
  podSecurityRow("less told", "defaults/warn", "privileged", "must be restricted"),
  ...["enforce", "audit", "warn"].map((mode) =>
    podSecurityRow(`what ${mode} meant in 1.0`, `defaults/${mode}-version`, "v1.0", VERSION),
  ),
  podSecurityRow("a version that is none", "defaults/enforce-version", "1.99", VERSION),
  podSecurityRow("a namespace exempt", "exemptions/namespaces", ["kube-system", "app"], "must list only kube-system"),
  podSecurityRow("a user exempt", "exemptions/usernames", ["mallory"], "must be empty"),
  podSecurityRow("a runtime class exempt", "exemptions/runtimeClasses", ["kata"], "must be empty"),
  row(
    "1.13",
    "no plugin",
    [["", "cluster/apiServer/admissionControl", undefined]],
    "cluster.apiServer.admissionControl must have a configuration for PodSecurity",
  ),
  row(
    "1.14",
    "another plugin",
    [["KubeAdmissionControlConfig", "name", "EventRateLimit"]],
    "KubeAdmissionControlConfig must have a configuration for PodSecurity",
  ),
  row(
    "1.14",
    "no document",
    [["KubeAdmissionControlConfig", "", undefined]],
    "KubeAdmissionControlConfig must have a configuration for PodSecurity",
  ),
]);

export const componentMutations: readonly MachineConfigMutation[] = [...encryption, ...components, ...podSecurity];
