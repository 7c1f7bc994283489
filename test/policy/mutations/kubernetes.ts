/** Kubernetes objects that a cluster must not get, in the spellings that a program has for them. The others that each needs are clean. */

import { stringify } from "yaml";
import type { UntypedStateResource } from "../../../cli/evaluate/state-view";
import { computeDigest } from "../../../policy/kubernetes/helm-digest";
import { createAdmissionResources } from "../../support/policy/admission-fixture";
import { createResource, type FixtureProperties, UNKNOWN_STRING } from "../../support/policy/fixture";
import {
  createContainerSpec,
  createDenyAllResource,
  createDeploymentResource,
  createNamespaceResource,
  createObjectResource,
  createPodResource,
  createPodSpec,
  createQuotaResource,
  PINNED_PAUSE_IMAGE,
  RESTRICTED_NAMESPACE_LABELS,
} from "../../support/policy/kubernetes-fixture";
import { getLogicalResourceName } from "../../support/stack/recorded-environment";
import type { Mutation } from "./mutation";

const RBAC = "rbac.authorization.k8s.io";
const POLICY = "networking.k8s.io/v1";
const GATEWAY_API = "gateway.networking.k8s.io/v1";
const GATEWAY = { name: "applications", namespace: "gateway" };
const ACCOUNT_ACCESS = "namespace-access-must-not-lead-to-more-rights";
const ADMISSION = "admission-policies-must-be-enforced";
const ADMISSION_POLICY = "kubernetes:admissionregistration.k8s.io/v1:ValidatingAdmissionPolicy";
const PLACEMENT = "pods-stay-off-control-plane-nodes";
const GROUP = "kubernetes:yaml/v2:ConfigGroup";

/** "<resource>: <message>" for each finding; the rule is the same for all. */
type Added = readonly [
  rule: string,
  change: string,
  added: readonly UntypedStateResource[],
  findings: readonly string[],
];

const withOneContainer = (more: FixtureProperties, security: FixtureProperties = {}) => ({
  containers: [createContainerSpec(more, security)],
});
const manifest = (of: UntypedStateResource) =>
  createResource(GROUP, "group", { yaml: stringify(of.inputs, { aliasDuplicateObjects: false }) });
const binding = (role: string, subject: FixtureProperties, kind = "ClusterRoleBinding") =>
  createObjectResource(`${RBAC}/v1`, kind, "binding", {
    roleRef: { apiGroup: RBAC, kind: "ClusterRole", name: role },
    subjects: [subject],
  });
const role = (group: string, resources: string, verb: string) =>
  createObjectResource(
    `${RBAC}/v1`,
    "ClusterRole",
    "role",
    { rules: [{ apiGroups: [group], resources: [resources], verbs: [verb] }] },
    {},
  );
const allowAll = createObjectResource(POLICY, "NetworkPolicy", "allow", { spec: { podSelector: {}, ingress: [{}] } });
const allowMail = createObjectResource(
  POLICY,
  "NetworkPolicy",
  "allow-mail",
  {
    spec: {
      podSelector: {},
      egress: [{ to: [{ ipBlock: { cidr: "0.0.0.0/0" } }], ports: [{ port: 587, protocol: "TCP" }] }],
    },
  },
  { namespace: "apps", labels: { "app.kubernetes.io/managed-by": "palisade" } },
);
const apps = [createNamespaceResource("apps"), createDenyAllResource("apps"), createQuotaResource("apps")];
const falco = (spec: FixtureProperties) =>
  createObjectResource("apps/v1", "DaemonSet", "falco", {
    spec: {
      template: {
        spec: createPodSpec({
          ...withOneContainer({
            image: `docker.io/falcosecurity/falco${PINNED_PAUSE_IMAGE.slice(PINNED_PAUSE_IMAGE.indexOf("@"))}`,
          }),
          tolerations: [{ operator: "Exists" }],
          ...spec,
        }),
      },
    },
  });

const VISIBLE = "kubernetes-objects-must-be-in-the-stack";
const RESTRICTED = "workloads-must-meet-the-restricted-standard";
const ISOLATED = "namespaces-must-deny-traffic-by-default";
const ADMINISTRATORS = "cluster-administrators-must-be-listed";
const EVERYBODY = "cluster-rights-must-not-be-for-everybody";
const ROLES = "kubernetes-roles-must-not-lead-to-more-rights";
const TOKENS = "service-account-tokens-must-be-bound-and-short-lived";
const LABELLED = "namespaces-must-have-pod-security-labels";
const PINNED = "images-must-be-pinned-and-from-listed-registries";
const RESOURCES = "containers-must-have-requests-and-limits";
const SENSOR = "runtime-sensor-must-be-on-every-node";

const ADDED: readonly Added[] = [
  [
    ISOLATED,
    "a namespace without a network policy",
    [createNamespaceResource("apps"), createQuotaResource("apps")],
    ["ingress", "egress"].map((way) => `apps: has no default deny of its own for ${way}`),
  ],
  [
    ISOLATED,
    "a policy that allows everything beside one that refuses it",
    [...apps, allowAll],
    ["allow: spec.ingress.0 must not allow everything: it cancels what other policies deny"],
  ],
  [
    ISOLATED,
    "the same in a text",
    [...apps, manifest(allowAll)],
    ["group: yaml.0.spec.ingress.0 must not allow everything: it cancels what other policies deny"],
  ],
  [
    EVERYBODY,
    "cluster-admin for everybody who is signed in",
    [binding("cluster-admin", { kind: "Group", name: "system:authenticated" })],
    ["binding: subjects.0.name must not be everybody (system:authenticated)"],
  ],
  [
    EVERYBODY,
    "the rights of an administrator for every pod",
    [binding("admin", { kind: "Group", name: "system:serviceaccounts" })],
    ["binding: subjects.0.name must not be everybody (system:serviceaccounts)"],
  ],
  [
    ADMINISTRATORS,
    "a role of Kubernetes that may escalate, for an account",
    [binding("system:kube-controller-manager", { kind: "ServiceAccount", name: "app", namespace: "apps" })],
    ["binding: subjects.0 must not have system:kube-controller-manager: the role lets its holder become cluster-admin"],
  ],
  [
    ADMINISTRATORS,
    "cluster-admin for an account, in one namespace",
    [binding("cluster-admin", { kind: "ServiceAccount", name: "app", namespace: "apps" }, "RoleBinding")],
    ["binding: subjects.0 must not have cluster-admin"],
  ],
  [
    ROLES,
    "a role that may do anything with pods",
    [role("", "pods", "*")],
    ["role: rules.0.verbs must have no wildcard"],
  ],
  [
    ROLES,
    "a role that approves certificates, in a list",
    [
      createResource(`kubernetes:${RBAC}/v1:ClusterRoleList`, "roles", {
        items: [role("certificates.k8s.io", "certificatesigningrequests/approval", "update").inputs],
      }),
    ],
    ["roles: items.0.rules.0 must not give permission to approve certificates"],
  ],
  [
    ROLES,
    "a role that reads Secrets, bound across the cluster",
    [role("", "secrets", "list"), binding("role", { kind: "ServiceAccount", name: "app", namespace: "apps" })],
    [
      "role: rules.0 must not give permission to read Secrets across the cluster, where ClusterRoleBinding binding grants it",
    ],
  ],
  [
    "palisade-objects-must-not-be-changed",
    "patches that turn off Cilium's policies and an admission policy",
    [
      createResource("kubernetes:core/v1:ConfigMapPatch", "cilium", {
        metadata: { name: "cilium-config", namespace: "kube-system" },
        data: { "enable-policy": "never" },
      }),
      createResource("kubernetes:admissionregistration.k8s.io/v1:ValidatingAdmissionPolicyBindingPatch", "admission", {
        metadata: { name: "images-need-a-version" },
        spec: { validationActions: ["Warn"] },
      }),
    ],
    [
      "cilium: must not change ConfigMap kube-system/cilium-config, which belongs to the add-on cilium",
      "admission: must not change ValidatingAdmissionPolicyBinding images-need-a-version, which belongs to Palisade",
    ],
  ],
  [
    TOKENS,
    "a default account that mounts its token",
    [createObjectResource("v1", "ServiceAccount", "default")],
    ["default: automountServiceAccountToken must be false for the default account"],
  ],
  [
    TOKENS,
    "a token that never ends",
    [createObjectResource("v1", "Secret", "token", { type: "kubernetes.io/service-account-token" })],
    ["token: type must be other than kubernetes.io/service-account-token, whose token never expires"],
  ],
  [
    LABELLED,
    "a namespace that may be privileged",
    [
      createNamespaceResource("apps", {
        labels: { ...RESTRICTED_NAMESPACE_LABELS, "pod-security.kubernetes.io/enforce": "privileged" },
      }),
      ...apps.slice(1),
    ],
    ["apps: metadata.labels.pod-security.kubernetes.io/enforce must be restricted or baseline, got privileged"],
  ],
  [
    RESTRICTED,
    "a pod in the host's network",
    [...apps, createPodResource({ hostNetwork: true })],
    ["pod: spec.hostNetwork must be false"],
  ],
  [
    RESTRICTED,
    "a privileged container of a deployment",
    [...apps, createDeploymentResource(withOneContainer({}, { privileged: true }))],
    ["deployment: spec.template.spec.containers.0.securityContext.privileged must be false"],
  ],
  [
    RESTRICTED,
    "the same as a custom resource",
    [
      ...apps,
      createResource("kubernetes:apps/v1:Deployment", "custom", createDeploymentResource({ hostPID: true }).inputs),
    ],
    ["custom: spec.template.spec.hostPID must be false"],
  ],
  [
    RESTRICTED,
    "the same in a text",
    [...apps, manifest(createDeploymentResource({ hostIPC: true }))],
    ["group: yaml.0.spec.template.spec.hostIPC must be false"],
  ],
  [
    RESTRICTED,
    "a patch that makes a container run as root",
    [
      createResource("kubernetes:core/v1:PodPatch", "patch", {
        metadata: { namespace: "apps" },
        spec: { securityContext: { runAsUser: 0 } },
      }),
    ],
    ["patch: spec.securityContext.runAsUser must be more than 0"],
  ],
  [
    "root-file-systems-must-be-read-only",
    "a container that can change its programs",
    [...apps, createPodResource(withOneContainer({}, { readOnlyRootFilesystem: false }))],
    ["pod: spec.containers.0.securityContext.readOnlyRootFilesystem must be true"],
  ],
  [
    PINNED,
    "the latest image",
    [...apps, createPodResource(withOneContainer({ image: "falcosecurity/falco-exporter:latest" }))],
    ["pod: spec.containers.0.image must be named by digest (@sha256:...)"],
  ],
  [
    PINNED,
    "an image of anybody",
    [
      ...apps,
      createPodResource({
        initContainers: [
          createContainerSpec({ image: `nginx${PINNED_PAUSE_IMAGE.slice(PINNED_PAUSE_IMAGE.indexOf("@"))}` }),
        ],
      }),
    ],
    ["pod: spec.initContainers.0.image must be from a listed registry"],
  ],
  [
    RESOURCES,
    "a container that may take all memory",
    [...apps, createPodResource(withOneContainer({ resources: { requests: { cpu: "1", memory: "1Gi" } } }))],
    ["pod: spec.containers.0.resources.limits.memory must be set"],
  ],
  [
    "namespaces-must-have-a-quota",
    "a namespace that may take every node",
    [createNamespaceResource("apps"), createDenyAllResource("apps")],
    ["apps: has no ResourceQuota with spec.hard"],
  ],
  [
    "secrets-must-not-be-in-the-environment",
    "a Secret as a variable",
    [
      ...apps,
      createPodResource(
        withOneContainer({ env: [{ name: "a", valueFrom: { secretKeyRef: { name: "b", key: "c" } } }] }),
      ),
    ],
    ["pod: spec.containers.0.env.0.valueFrom.secretKeyRef must be absent: it puts a Secret into environment variables"],
  ],
  [
    "objects-must-not-be-in-the-default-namespace",
    "an object that names no namespace",
    [createObjectResource("v1", "ConfigMap", "settings", {}, {})],
    ["settings: metadata.namespace must name a namespace other than default"],
  ],
  [
    "services-must-not-open-databases-to-the-internet",
    "a database behind a public load balancer",
    [...apps, createObjectResource("v1", "Service", "db", { spec: { type: "LoadBalancer", ports: [{ port: 5432 }] } })],
    ["db: spec.ports.0 must not open PostgreSQL to the internet"],
  ],
  [
    "credentials-must-not-be-in-plain-text",
    "a password in a ConfigMap",
    [...apps, createObjectResource("v1", "ConfigMap", "settings", { data: { DB_PASSWORD: "Example-Passw0rd" } })],
    ["settings: data.DB_PASSWORD holds a password"],
  ],
  [
    "kubelets-must-be-verified",
    "a metrics server that believes every kubelet",
    [...apps, createDeploymentResource(withOneContainer({ args: ["--kubelet-insecure-tls"] }))],
    ["deployment: spec.template.spec.containers.0.args must not contain --kubelet-insecure-tls"],
  ],
  [
    "allowed-traffic-must-not-be-blocked",
    "an allow for a port that the workers' security group doesn't open",
    [...apps, allowMail],
    ["allow-mail: 587/tcp to 0.0.0.0/0 is blocked by the egress rules of security group security-groups-worker"],
  ],
  [
    SENSOR,
    "a sensor that stays away from control planes",
    [...apps, falco({ tolerations: [] })],
    [
      "falco: spec.template.spec must tolerate control plane nodes and have no node selector, so that the sensor runs on every node",
    ],
  ],
];

/** Here a rule cannot decide. */
const UNDECIDED: readonly Added[] = [
  [
    VISIBLE,
    "a release that installs workloads",
    [createResource("kubernetes:helm.sh/v3:Release", "release", { chart: "shop" })],
    [
      "release: the chart was not checked: it is not in the project; download it with helm pull, and set chart to the archive's path (digest: none)",
    ],
  ],
];

const mutation = ([rule, change, added, findings]: Added): Mutation => ({
  rule,
  change,
  apply: (draft) => {
    if (rule === SENSOR) draft.remove(draft.named("kubernetes:helm.sh/v3:Release", "add-ons-falco"));
    for (const item of added) draft.add(item.type, getLogicalResourceName(item), item.inputs, {});
    return findings.map((finding) => `${rule} ${finding}`);
  },
});

/** Its policy is advisory. */
export const ADMISSION_WARNING_MUTATION = mutation([
  "objects-must-get-no-admission-warning",
  "a Service whose type is not known",
  [...apps, createObjectResource("v1", "Service", "web", { spec: { type: UNKNOWN_STRING, ports: [{ port: 80 }] } })],
  [],
]);

export const KUBERNETES_MUTATIONS: readonly Mutation[] = [
  ...UNDECIDED.map((added): Mutation => ({ ...mutation(added), undecided: true })),
  ...ADDED.map(mutation),
  {
    rule: "network-policies-must-not-cut-off-the-cluster",
    change: "a policy that leaves CoreDNS only the Kubernetes API",
    apply: (draft) => {
      const spec = {
        endpointSelector: { matchLabels: { "k8s-app": "kube-dns" } },
        egress: [{ toEntities: ["kube-apiserver"] }],
      };
      const { type, inputs } = createObjectResource(
        "cilium.io/v2",
        "CiliumClusterwideNetworkPolicy",
        "dns",
        { spec },
        {},
      );
      draft.add(type, "dns", inputs, {});
      return [
        "network-policies-must-not-cut-off-the-cluster dns: spec denies egress by default, and no policy allows traffic from CoreDNS to its upstream resolver",
      ];
    },
  },
  mutation([
    "workloads-must-stay-off-control-plane-nodes",
    "a deployment that tolerates every taint, with the add-ons' priority",
    [
      ...apps,
      createDeploymentResource({ tolerations: [{ operator: "Exists" }], priorityClassName: "system-node-critical" }),
    ],
    [
      "deployment: pods-stay-off-control-plane-nodes: the pod must not tolerate the taint of control plane nodes; name another key in each toleration, or have its service account added to applications.nodeAgents of the stack file",
      "deployment: pods-stay-off-control-plane-nodes: the pod must not have a system priority class; remove priorityClassName, or have its service account added to applications.nodeAgents of the stack file",
    ],
  ]),
  mutation([
    "routes-must-use-reserved-hostnames",
    "a route for a name that nobody reserves",
    [
      ...apps,
      ...createAdmissionResources().filter(({ urn }) => urn.endsWith("::routes-use-reserved-hostnames")),
      createObjectResource(GATEWAY_API, "HTTPRoute", "www", {
        spec: { parentRefs: [GATEWAY], hostnames: ["www.example.com"] },
      }),
    ],
    [
      "www: routes-use-reserved-hostnames: spec.hostnames must be apps.example.com; have other names added to the hostnames of the namespace",
    ],
  ]),
  mutation([
    "objects-must-pass-admission",
    "more replicas than the quota has pods",
    [
      ...apps,
      createObjectResource("apps/v1", "Deployment", "web", {
        spec: { ...(createDeploymentResource().inputs["spec"] as FixtureProperties), replicas: 51 },
      }),
    ],
    ["web: ResourceQuota: it needs 51 of pods, above the quota of 50"],
  ]),
  {
    rule: ACCOUNT_ACCESS,
    change: "edit for a group in a node agent's namespace",
    apply: (draft) => {
      const nodeAgents = [{ namespace: "apps", serviceAccount: "agent" }];
      draft.changeOutputs(draft.first("palisade:index:Environment"), { nodeAgents });
      const added = [...apps, binding("edit", { kind: "Group", name: "sso:shop" }, "RoleBinding")];
      const finding =
        "binding: subjects.0 must not be bound to the role edit, which lets it act as a service account with access to nodes (applications.nodeAgents)";
      return mutation([ACCOUNT_ACCESS, "", added, [finding]]).apply(draft);
    },
  },
  {
    rule: "destinations-must-be-opened-only-by-their-allow",
    change: "two databases on one port",
    apply: (draft) => {
      const environment = draft.first("palisade:index:Environment");
      const matrix = environment.outputs?.["portMatrix"] as { networks: FixtureProperties };
      const destinations = ["orders", "stock"].map((name) => ({
        name,
        peer: `destination:${name}`,
        protocol: "tcp",
        ports: [5432],
      }));
      const networks = Object.fromEntries(destinations.map(({ peer }) => [peer, ["10.50.0.0/24"]]));
      draft.changeOutputs(environment, {
        portMatrix: { ...matrix, destinations, networks: { ...matrix.networks, ...networks } },
      });
      const egress = [{ to: [{ ipBlock: { cidr: "10.50.0.0/24" } }], ports: [{ port: 5432, protocol: "TCP" }] }];
      const metadata = { namespace: "apps", annotations: { "palisade/destination": "orders" } };
      const allow = createObjectResource(
        POLICY,
        "NetworkPolicy",
        "orders",
        { spec: { podSelector: {}, egress } },
        metadata,
      );
      const finding =
        "orders: its egress rule for port 5432 lets pods reach stock (in network.destinations), but the namespace's allow setting doesn't list that destination";
      return mutation(["destinations-must-be-opened-only-by-their-allow", "", [...apps, allow], [finding]]).apply(
        draft,
      );
    },
  },
  ...(
    [
      ["a binding that only audits", "Binding", { validationActions: ["Audit"] }, "must have the action Deny"],
      [
        "a binding for labelled objects only",
        "Binding",
        { matchResources: { objectSelector: { matchLabels: { checked: "true" } } } },
        "must exempt only kube-system",
      ],
      ["a policy that ignores errors", "", { failurePolicy: "Ignore" }, "must not have failurePolicy: Ignore"],
    ] as const
  ).map(
    ([change, kind, fields, message]): Mutation => ({
      rule: ADMISSION,
      change,
      apply: (draft) => {
        const target = draft.named(`${ADMISSION_POLICY}${kind}`, `add-ons-team-isolation-${PLACEMENT}`);
        draft.change(target, { spec: { ...(target.inputs["spec"] as FixtureProperties), ...fields } });
        return [`${ADMISSION} environment: the ${kind && "binding of the "}admission policy ${PLACEMENT} ${message}`];
      },
    }),
  ),
  {
    rule: ADMISSION,
    change: "an admission policy without a binding",
    apply: (draft) => {
      draft.remove(draft.named(`${ADMISSION_POLICY}Binding`, "add-ons-admission-images-need-a-version"));
      return [
        `${ADMISSION} environment: the admission policy images-need-a-version or its binding is missing, so the cluster doesn't enforce it`,
      ];
    },
  },
  {
    rule: "add-on-values-must-be-reviewed",
    change: "a Falco that leaves out tainted nodes",
    apply: (draft) => {
      const release = draft.named("kubernetes:helm.sh/v3:Release", "add-ons-falco");
      draft.change(release, { values: { global: { palisadeOverrides: '{"tolerations":[]}' } } });
      const digest = computeDigest([String(release.inputs["chart"]), ["tolerations"], []]);
      return [
        `add-on-values-must-be-reviewed add-ons-falco: addOns.falco.values.tolerations changes which nodes run its pods (digest: ${digest})`,
      ];
    },
  },
  {
    rule: SENSOR,
    change: "a sensor that nobody hears",
    apply: (draft) => {
      for (const _ of ["control plane", "workers"]) draft.remove(draft.first("kubernetes:apps/v1:DaemonSet"));
      const unheard =
        "falco: the sensor's alerts stay on the node: the stack has neither Falcosidekick nor a log collector";
      return [
        ...mutation([SENSOR, "", [...apps, falco({})], [unheard]]).apply(draft),
        "audit-log-must-leave-the-node-over-tls environment: no workload forwards the Kubernetes audit log from the control plane nodes",
        "workloads-must-stay-off-control-plane-nodes falco: pods-stay-off-control-plane-nodes: the pod must not tolerate the taint of control plane nodes; name another key in each toleration, or have its service account added to applications.nodeAgents of the stack file",
      ];
    },
  },
];
