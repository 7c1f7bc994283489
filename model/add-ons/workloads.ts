/**
 * The Deployments and DaemonSets of the add-ons. Most exist only inside charts, which a preview doesn't render:
 * `npm run test:charts` compares this table with them.
 */

export interface Requests {
  readonly cpu: string;
  readonly memory: string;
}

interface Container {
  /** Dotted path of its `resources` in the release's values. */
  readonly path?: string;
  /** Its requests where the values set none. */
  readonly defaults?: Requests;
}

export interface AddOnWorkload {
  /** Name of its release or group of objects in the plan. */
  readonly addOn: string;
  readonly kind: "DaemonSet" | "Deployment";
  readonly namespace: string;
  readonly name: string;
  readonly nodes: "all" | "control-plane" | "workers";
  /** Dotted path of a Deployment's replicas in the release's values. One replica where they set none. */
  readonly replicas?: string;
  /** Dotted path of the value that must be true for the chart to install it. */
  readonly condition?: string;
  readonly containers: readonly Container[];
}

export const APPROVER_REQUESTS: Requests = { cpu: "20m", memory: "64Mi" };
export const FORWARDER_REQUESTS: Requests = { cpu: "20m", memory: "64Mi" };
/** Talos' manifest (k8stemplates/coredns.go). */
const DNS_REQUESTS: Requests = { cpu: "100m", memory: "70Mi" };
const EBS_PLUGIN_REQUESTS: Requests = { cpu: "10m", memory: "40Mi" };

const AGENT = { kind: "DaemonSet", namespace: "kube-system", nodes: "all" } as const;
const FORWARDER = { ...AGENT, addOn: "logs", containers: [{ defaults: FORWARDER_REQUESTS }] } as const;
const CONTROLLER = { kind: "Deployment", namespace: "kube-system", nodes: "control-plane" } as const;

function listContainers(...prefixes: readonly string[]): readonly Container[] {
  return prefixes.map((prefix) => ({ path: `${prefix}resources` }));
}

/** In the order in which they depend on each other, so the first that isn't ready is the likely cause. */
export const ADD_ON_WORKLOADS: readonly AddOnWorkload[] = [
  {
    ...CONTROLLER,
    kind: "DaemonSet",
    addOn: "aws-cloud-controller-manager",
    name: "aws-cloud-controller-manager",
    containers: listContainers(""),
  },
  {
    ...CONTROLLER,
    addOn: "kubelet-csr-approver",
    name: "kubelet-csr-approver",
    containers: [{ defaults: APPROVER_REQUESTS }],
  },
  {
    ...CONTROLLER,
    addOn: "cilium",
    name: "cilium-operator",
    replicas: "operator.replicas",
    containers: listContainers("operator."),
  },
  { ...AGENT, addOn: "cilium", name: "cilium", containers: listContainers("") },
  { ...AGENT, addOn: "cilium", name: "cilium-envoy", containers: listContainers("envoy.") },
  { ...CONTROLLER, addOn: "cluster-dns", name: "coredns", nodes: "all", containers: [{ defaults: DNS_REQUESTS }] },
  { ...FORWARDER, name: "log-forwarder", nodes: "control-plane" },
  { ...FORWARDER, name: "log-forwarder-worker", nodes: "workers" },
  { ...AGENT, addOn: "falco", name: "falco", containers: listContainers("") },
  {
    ...CONTROLLER,
    addOn: "metrics-server",
    name: "metrics-server",
    replicas: "replicas",
    containers: listContainers(""),
  },
  {
    ...CONTROLLER,
    addOn: "snapshot-controller",
    name: "snapshot-controller",
    replicas: "controller.replicaCount",
    containers: listContainers("controller."),
  },
  {
    ...CONTROLLER,
    addOn: "aws-ebs-csi-driver",
    name: "ebs-csi-controller",
    replicas: "controller.replicaCount",
    containers: [
      { path: "controller.resources", defaults: EBS_PLUGIN_REQUESTS },
      ...listContainers(
        ...["provisioner", "attacher", "snapshotter", "resizer", "livenessProbe"].map((name) => `sidecars.${name}.`),
      ),
    ],
  },
  {
    ...AGENT,
    addOn: "aws-ebs-csi-driver",
    name: "ebs-csi-node",
    containers: [
      { path: "node.resources", defaults: EBS_PLUGIN_REQUESTS },
      { path: "sidecars.nodeDriverRegistrar.resources", defaults: { cpu: "10m", memory: "32Mi" } },
      ...listContainers("sidecars.livenessProbe."),
    ],
  },
  {
    ...CONTROLLER,
    addOn: "cluster-autoscaler",
    name: "cluster-autoscaler",
    replicas: "replicaCount",
    containers: listContainers(""),
  },
  ...Object.entries({
    "cert-manager": "",
    "cert-manager-cainjector": "cainjector.",
    "cert-manager-webhook": "webhook.",
  }).map(([name, prefix]) => ({
    ...CONTROLLER,
    addOn: "cert-manager",
    namespace: "cert-manager",
    name,
    replicas: `${prefix}replicaCount`,
    containers: listContainers(prefix),
  })),
  ...["source", "kustomize", "helm"].map((part) => ({
    ...CONTROLLER,
    addOn: "flux",
    namespace: "flux-system",
    name: `${part}-controller`,
    ...(part === "helm" && { condition: "helmController.create" }),
    containers: listContainers(`${part}Controller.`),
  })),
];
