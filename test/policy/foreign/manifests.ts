/** A stack that installs applications only: YAML files, whose objects are children of a ConfigFile, and one custom resource. No cluster and no AWS in it. */
import { createResource, createState } from "../../support/policy/fixture";

type Body = Readonly<Record<string, unknown>>;

const FILE = createResource("kubernetes:yaml:ConfigFile", "orders.yaml", {}, { id: null });

const child = (
  type: string,
  apiVersion: string,
  kind: string,
  name: string,
  namespace: string | undefined,
  body: Body,
) => ({
  ...createResource(`kubernetes:${type}`, `${namespace ?? "cluster"}/${name}`, {
    apiVersion,
    kind,
    metadata: { name, ...(namespace === undefined ? {} : { namespace }) },
    ...body,
  }),
  parent: FILE.urn,
});

const restricted = {
  allowPrivilegeEscalation: false,
  readOnlyRootFilesystem: true,
  runAsNonRoot: true,
  capabilities: { drop: ["ALL"] },
  seccompProfile: { type: "RuntimeDefault" },
};

const container = (name: string, more: Body = {}) => ({
  name,
  image: `registry.example.com/${name}@sha256:${"0123456789abcdef".repeat(4)}`,
  securityContext: restricted,
  resources: { requests: { cpu: "100m", memory: "64Mi" }, limits: { memory: "64Mi" } },
  ...more,
});

const deployment = (name: string, containers: readonly Body[], pod: Body = {}) =>
  child("apps/v1:Deployment", "apps/v1", "Deployment", name, "orders", {
    spec: {
      selector: { matchLabels: { app: name } },
      template: {
        metadata: { labels: { app: name } },
        spec: { automountServiceAccountToken: false, serviceAccountName: name, containers, ...pod },
      },
    },
  });

const network = (name: string, spec: Body) =>
  child("networking.k8s.io/v1:NetworkPolicy", "networking.k8s.io/v1", "NetworkPolicy", name, "orders", {
    spec: { podSelector: {}, ...spec },
  });

export const MANIFESTS = createState(
  createResource("pulumi:pulumi:Stack", "apps-live", {}, { id: null }),
  FILE,
  child("core/v1:Namespace", "v1", "Namespace", "orders", undefined, {
    metadata: {
      name: "orders",
      labels: Object.fromEntries(
        ["enforce", "audit", "warn"].flatMap((mode) => [
          [`pod-security.kubernetes.io/${mode}`, "restricted"],
          [`pod-security.kubernetes.io/${mode}-version`, "v1.35"],
        ]),
      ),
    },
  }),
  network("deny-all", { policyTypes: ["Ingress", "Egress"] }),
  network("from-the-gateway", {
    podSelector: { matchLabels: { app: "shop" } },
    policyTypes: ["Ingress"],
    ingress: [
      { from: [{ namespaceSelector: { matchLabels: { team: "edge" } } }], ports: [{ protocol: "TCP", port: 8080 }] },
    ],
  }),
  deployment("shop", [container("shop")]),
  // As its vendor's page shows it.
  deployment("agent", [{ name: "agent", image: "vendor/agent:latest", securityContext: { privileged: true } }], {
    hostNetwork: true,
    volumes: [{ name: "host", hostPath: { path: "/" } }],
  }),
  child("rbac.authorization.k8s.io/v1:ClusterRole", "rbac.authorization.k8s.io/v1", "ClusterRole", "agent", undefined, {
    rules: [{ apiGroups: ["*"], resources: ["*"], verbs: ["*"] }],
  }),
  child(
    "rbac.authorization.k8s.io/v1:ClusterRole",
    "rbac.authorization.k8s.io/v1",
    "ClusterRole",
    "reader",
    undefined,
    {
      rules: [{ apiGroups: [""], resources: ["pods"], verbs: ["get", "list"] }],
    },
  ),
);
