/** Arguments of the control plane's components and of etcd that weaken them, or that no rule judges. */
import { argumentRow, type MachineConfigMutation, mutations, UNKNOWN_SETTING } from "./mutation";

const HEALTH = "must name health checks only: nobody has to sign in for these paths";

export const argumentMutations: readonly MachineConfigMutation[] = mutations("component-arguments-must-be-accepted", [
  ...[
    ["token-auth-file", "/x"],
    ["authentication-token-webhook-config-file", "/x"],
    ["encryption-provider-config", "/x"],
    ["etcd-servers", "http://x"],
    ["etcd-servers-overrides", "/secrets#http://x"],
    ["service-account-signing-key-file", "/x"],
    ["runtime-config", "api/all=true"],
    ["egress-selector-config-file", "/x"],
    ["requestheader-allowed-names", "front-proxy-client,mallory"],
    ["audit-log-truncate-enabled", "true"],
    ["an-argument-of-tomorrow", "true"],
    ["anonymous_auth", "true"],
  ].map(([name = "", value]) => argumentRow("apiServer", name, value, UNKNOWN_SETTING)),
  argumentRow("apiServer", "authorization-config", "/x", UNKNOWN_SETTING),
  argumentRow("apiServer", "audit-log-mode", "batch", "must be blocking or blocking-strict"),
  argumentRow(
    "apiServer",
    "service-account-lookup",
    "false",
    "must be true: otherwise tokens stay valid after they are deleted",
  ),
  argumentRow("apiServer", "v", "9", "must be 0 or 1 or 2 or 3 or 4 or 5"),
  ...(["controllerManager", "scheduler"] as const).flatMap((component) => [
    argumentRow(component, "authorization-always-allow-paths", "/*", HEALTH),
    argumentRow(component, "authorization-always-allow-paths", "/healthz,/metrics", HEALTH),
    argumentRow(component, "secure-port", "0", UNKNOWN_SETTING),
  ]),
  argumentRow("scheduler", "authentication-tolerate-lookup-failure", "true", UNKNOWN_SETTING),
  argumentRow("scheduler", "kubeconfig", "/x", UNKNOWN_SETTING),
  argumentRow("controllerManager", "root-ca-file", "/x", UNKNOWN_SETTING),
  argumentRow("controllerManager", "cluster-signing-duration", "876000h", "must be at most 8760h, in hours"),
  argumentRow("controllerManager", "controllers", "*,-serviceaccount-token", "must not switch off a controller"),
  argumentRow(
    "etcd",
    "listen-metrics-urls",
    "http://0.0.0.0:2381",
    "must be on loopback; for Prometheus in a Palisade environment, remove it and list etcd in applications.scraper.components",
  ),
  argumentRow("etcd", "client-cert-auth", "false", UNKNOWN_SETTING),
  argumentRow("etcd", "tls-min-version", "TLS1.2", UNKNOWN_SETTING),
  argumentRow("etcd", "unsafe-no-fsync", "true", UNKNOWN_SETTING),
]);
