/** Who the Kubernetes API answers, and how. */
import { argument, argumentRow, type MachineConfigMutation, mutations, ONLY_113, row } from "./mutation";

const DEFAULT_ANSWERS =
  "KubeAuthenticationConfig.configuration.anonymous.enabled must be false: by default kube-apiserver accepts anonymous requests";
const PATHS =
  "KubeAuthenticationConfig.configuration.anonymous.enabled must be false, even if anonymous access is limited to certain paths";
const anonymous = mutations("anonymous-requests-must-be-refused", [
  ...["true", true, "T", "", null, "0ff"].map((value) =>
    argumentRow("apiServer", "anonymous-auth", value, "must be false", ONLY_113),
  ),
  row("1.14", "everybody", [["KubeAuthenticationConfig", "configuration/anonymous/enabled", true]], PATHS),
  row(
    "1.14",
    "everybody on single paths",
    [["KubeAuthenticationConfig", "configuration/anonymous", { enabled: true, conditions: [{ path: "/livez" }] }]],
    PATHS,
  ),
  row(
    "1.14",
    "a text in place of a switch",
    [["KubeAuthenticationConfig", "configuration/anonymous/enabled", "no"]],
    PATHS,
  ),
  row("1.14", "nothing said", [["KubeAuthenticationConfig", "configuration/anonymous", undefined]], DEFAULT_ANSWERS),
  row("1.14", "an empty configuration", [["KubeAuthenticationConfig", "configuration", {}]], DEFAULT_ANSWERS),
  row("1.14", "no document", [["KubeAuthenticationConfig", "", undefined]], DEFAULT_ANSWERS),
]);

const authorizers = mutations("authorization-must-be-by-node-and-role", [
  ...["AlwaysAllow", "Node,RBAC,Webhook", "RBAC, ABAC"].map((value) =>
    argumentRow("apiServer", "authorization-mode", value, "must have no other authorizer than Node and RBAC", ONLY_113),
  ),
  row(
    "1.13",
    "a webhook by argument",
    [argument("1.13", "apiServer", "authorization-webhook-config-file", "/x")],
    "cluster.apiServer.extraArgs.authorization-webhook-config-file must not be set: an external webhook would authorize requests",
  ),
  row(
    "1.13",
    "a webhook beside",
    [
      [
        "",
        "cluster/apiServer/authorizationConfig",
        [
          { type: "Node", name: "node" },
          { type: "Webhook", name: "x" },
        ],
      ],
    ],
    "cluster.apiServer.authorizationConfig.1.type must be Node or RBAC",
  ),
  row(
    "1.14",
    "a webhook in place of RBAC",
    [["KubeAuthorizerConfig.1", "", { name: "x", type: "Webhook", webhook: {} }]],
    "KubeAuthorizerConfig.1.type must be Node or RBAC",
    "KubeAuthorizerConfig of type RBAC is missing, so kube-apiserver runs without that authorizer",
  ),
  row(
    "1.14",
    "no authorizer",
    [
      ["KubeAuthorizerConfig", "", undefined],
      ["KubeAuthorizerConfig", "", undefined],
    ],
    "KubeAuthorizerConfig of type Node is missing, so kube-apiserver runs without that authorizer",
    "KubeAuthorizerConfig of type RBAC is missing, so kube-apiserver runs without that authorizer",
  ),
]);

const admission = mutations("admission-must-keep-its-guards", [
  argumentRow(
    "apiServer",
    "enable-admission-plugins",
    "AlwaysAdmit",
    "must not have AlwaysAdmit, which admits everything",
  ),
  ...['"PodSecurity","NodeRestriction","ServiceAccount"', 'LimitRanger,"PodSecurity"', "LimitRanger\nPodSecurity"].map(
    (plugins) =>
      argumentRow("apiServer", "disable-admission-plugins", plugins, "has an entry that is not a plugin's name"),
  ),
  argumentRow("apiServer", "enable-admission-plugins", '"AlwaysAdmit"', "has an entry that is not a plugin's name"),
  argumentRow("apiServer", "disable-admission-plugins", "Pod-Security", "has an entry that is not a plugin's name"),
  row(
    "1.14",
    "guards off in a list with quotes",
    [argument("1.14", "apiServer", "disable-admission-plugins", ["LimitRanger", '"PodSecurity"'])],
    "KubeAPIServerConfig.extraArgs.disable-admission-plugins has an entry that is not a plugin's name",
  ),
  ...["NodeRestriction", "PodSecurity", "ServiceAccount", "NamespaceLifecycle"].map((plugin) =>
    argumentRow("apiServer", "disable-admission-plugins", `LimitRanger, ${plugin}`, `must not have ${plugin}`),
  ),
]);

const tls = mutations("kubernetes-api-must-speak-current-tls", [
  ...[undefined, "VersionTLS12", "VersionTLS10", "", null].map((value) =>
    argumentRow("apiServer", "tls-min-version", value, "must be VersionTLS13", ONLY_113),
  ),
  argumentRow("controllerManager", "tls-min-version", "VersionTLS12", "must be VersionTLS13"),
  argumentRow("scheduler", "tls-min-version", "", "must be VersionTLS13"),
  ...(["controllerManager", "scheduler"] as const).map((component) =>
    argumentRow(
      component,
      "tls-cipher-suites",
      "TLS_RSA_WITH_3DES_EDE_CBC_SHA",
      "has a cipher suite without forward secrecy or authenticated encryption",
    ),
  ),
  ...["TLS_RSA_WITH_AES_128_GCM_SHA256", "TLS_AES_128_GCM_SHA256,TLS_ECDHE_RSA_WITH_RC4_128_SHA"].map((value) =>
    argumentRow(
      "apiServer",
      "tls-cipher-suites",
      value,
      "has a cipher suite without forward secrecy or authenticated encryption",
    ),
  ),
]);

export const apiServerMutations: readonly MachineConfigMutation[] = [
  ...anonymous,
  ...authorizers,
  ...admission,
  ...tls,
];
