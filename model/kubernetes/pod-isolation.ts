/**
 * Plans the Cilium policies that keep pods from reaching the nodes' services. Talos' host firewall can't do that,
 * because it lets the pod networks through before any rule. In Cilium, a deny rule overrides any policy that allows,
 * whoever writes it.
 */

import type { StackConfig } from "../../config/schema/schema";
import { groupByKey } from "../grouping";
import { listScrapedNodeMetricsPorts } from "../network/ports";
import { CILIUM_POD_NAMESPACE_LABEL, toCiliumPorts } from "./allowed-traffic";
import { COREDNS_PATCH_GROUP_NAME } from "./cluster-dns";
import { listGatewayPorts } from "./gateway";
import { type KubernetesObject, type KubernetesObjectGroup, MANAGED_BY_PALISADE_LABEL } from "./object";
import {
  buildNodeAgentAccessObjects,
  buildScraperAccessObjects,
  CILIUM_SERVICE_ACCOUNT_LABEL,
  KUBELET_PORT,
  type MetricsScraperConfig,
  NODE_EXPORTER_PORT,
  type ServiceAccountReference,
} from "./scraper";

const METADATA_SERVICE = "169.254.169.254/32";
/** The ports of the Talos API, of trustd, and of etcd with its metrics. */
const NODE_SERVICE_PORTS = [50000, 50001, 2379, 2380, 2381, 2383];
/**
 * The `app.kubernetes.io/name` label of the metrics-server pods in kube-system, which may reach the kubelets to read
 * their metrics.
 */
const METRICS_SERVER = "metrics-server";

/**
 * The policy of `network.defaultDeny`. It allows nothing, not even DNS, because rules add up, and it would open what a
 * namespace's own policies deny. Deny rules can't be used either, because they would override those policies.
 */
export const DEFAULT_DENY_POLICY = {
  apiVersion: "cilium.io/v2",
  kind: "CiliumClusterwideNetworkPolicy",
  metadata: { name: "pods-deny-by-default", labels: MANAGED_BY_PALISADE_LABEL },
  spec: {
    endpointSelector: {
      matchExpressions: [
        // `NotIn` alone would also select the endpoints without a namespace: Cilium's health checks, and the gateway.
        { key: CILIUM_POD_NAMESPACE_LABEL, operator: "Exists" },
        { key: CILIUM_POD_NAMESPACE_LABEL, operator: "NotIn", values: ["kube-system"] },
      ],
    },
    enableDefaultDeny: { ingress: true, egress: true },
    // Cilium denies by default only in a direction that has a rule, and its empty rule allows nothing.
    ingress: [{}],
    egress: [{}],
  },
} as const satisfies KubernetesObject;

type Condition = readonly [key: string, operator: "In" | "NotIn", ...values: string[]];

/** A set of `egressDeny` rules, and the service accounts whose pods they don't apply to. */
interface Denial {
  readonly egressDeny: readonly object[];
  readonly exempt?: readonly ServiceAccountReference[];
}

/**
 * Plans the cluster-wide Cilium policies that keep pods from reaching the nodes' services, the kubelets and the
 * instance metadata service, and the default deny. The metrics scraper, the node agents with `kubelet: true` and
 * metrics-server get exceptions for the metrics that they read.
 */
export function planPodIsolation(config: StackConfig): KubernetesObjectGroup {
  const { scraper, nodeAgents = [] } = config.applications;
  const kubeletReaders = nodeAgents.filter(({ kubelet }) => kubelet === true);
  const scraped = listScrapedNodeMetricsPorts(config);
  // Pods may not connect to the gateway's ports on the nodes either. The gateway trusts the client address in the PROXY
  // protocol header, which a pod could forge, so only the load balancer may connect to those ports.
  const ports = NODE_SERVICE_PORTS.filter((port) => !scraped.includes(port)).concat(listGatewayPorts(config));
  const denyKubelets = (isSystem: boolean): readonly Denial[] => {
    const isSelected = ({ namespace }: ServiceAccountReference): boolean => (namespace === "kube-system") === isSystem;
    return listKubeletDenials(scraper === undefined ? [] : [scraper], kubeletReaders.filter(isSelected));
  };
  const systemPods: readonly Condition[] = [
    [CILIUM_POD_NAMESPACE_LABEL, "In", "kube-system"],
    ["app.kubernetes.io/name", "NotIn", METRICS_SERVER],
  ];
  return {
    name: "pod-isolation",
    after: [COREDNS_PATCH_GROUP_NAME],
    objects: [
      buildDenyPolicy("pods-reach-no-node-service", [], {
        egressDeny: [selectNodePorts(ports), { toCIDR: [METADATA_SERVICE] }],
      }),
      buildDenyPolicy(
        "pods-reach-no-kubelet",
        [[CILIUM_POD_NAMESPACE_LABEL, "NotIn", "kube-system"]],
        ...denyKubelets(false),
      ),
      buildDenyPolicy("system-pods-reach-no-kubelet", systemPods, ...denyKubelets(true)),
      ...(scraper === undefined ? [] : planScraperAccess(scraper, scraped)),
      ...buildNodeAgentAccessObjects(kubeletReaders),
      ...(config.network.defaultDeny ? [DEFAULT_DENY_POLICY] : []),
    ],
  };
}

/**
 * Returns the rules that deny the kubelets' port. Scrapers are exempt for every node, and node agents only for their
 * own. In Cilium, `host` is the node on which a pod runs, and `remote-node` is every other node.
 */
function listKubeletDenials(
  scrapers: readonly ServiceAccountReference[],
  agents: readonly ServiceAccountReference[],
): readonly Denial[] {
  if (agents.length === 0) return [{ egressDeny: [selectNodePorts([KUBELET_PORT])], exempt: scrapers }];
  return [
    { egressDeny: [selectNodePorts([KUBELET_PORT], ["host"])], exempt: [...scrapers, ...agents] },
    { egressDeny: [selectNodePorts([KUBELET_PORT], ["remote-node"])], exempt: scrapers },
  ];
}

/**
 * Plans the policies that let the metrics scraper, and no other pod on the pod network, reach two kinds of port on the
 * nodes: that of the node exporter, and those of the components in `applications.scraper.components`, such as etcd.
 */
function planScraperAccess(
  scraper: MetricsScraperConfig,
  componentPorts: readonly number[],
): readonly KubernetesObject[] {
  const denyToOthers = (name: string, ports: readonly number[]): KubernetesObject =>
    buildDenyPolicy(name, [], { egressDeny: [selectNodePorts(ports)], exempt: [scraper] });
  return [
    denyToOthers("pods-reach-no-node-exporter", [NODE_EXPORTER_PORT]),
    ...(componentPorts.length > 0 ? [denyToOthers("pods-reach-no-component", componentPorts)] : []),
    ...buildScraperAccessObjects(scraper, componentPorts),
  ];
}

/** Builds a cluster-wide Cilium policy that applies the denials to the pods that match all conditions in `pods`. */
function buildDenyPolicy(name: string, pods: readonly Condition[], ...denials: readonly Denial[]): KubernetesObject {
  const specs = denials.flatMap(({ egressDeny, exempt = [] }) =>
    selectOtherPods(exempt).map((conditions) => ({
      endpointSelector: buildSelector(...pods, ...conditions),
      // Default deny stays off, because pods that no other policy selects would otherwise lose all their other traffic.
      enableDefaultDeny: { ingress: false, egress: false },
      egressDeny,
    })),
  );
  return {
    apiVersion: "cilium.io/v2",
    kind: "CiliumClusterwideNetworkPolicy",
    metadata: { name, labels: MANAGED_BY_PALISADE_LABEL },
    ...(specs.length === 1 ? { spec: specs[0] } : { specs }),
  };
}

/**
 * Returns the lists of conditions that together select every pod except those of the service accounts. A label selector
 * can't express "or", so one list selects the other namespaces, and one list for each of the accounts' namespaces
 * selects its other accounts. That list needs to name its namespace only if there are several.
 */
function selectOtherPods(accounts: readonly ServiceAccountReference[]): readonly (readonly Condition[])[] {
  if (accounts.length === 0) return [[]];
  const byNamespace = groupByKey(accounts, ({ namespace }) => namespace);
  const limitTo = (namespace: string): readonly Condition[] =>
    byNamespace.size > 1 ? [[CILIUM_POD_NAMESPACE_LABEL, "In", namespace]] : [];
  return [
    [[CILIUM_POD_NAMESPACE_LABEL, "NotIn", ...byNamespace.keys()]],
    ...[...byNamespace].map(([namespace, own]): readonly Condition[] => [
      ...limitTo(namespace),
      [CILIUM_SERVICE_ACCOUNT_LABEL, "NotIn", ...new Set(own.map(({ serviceAccount }) => serviceAccount))],
    ]),
  ];
}

function buildSelector(...conditions: readonly Condition[]): object {
  const matchExpressions = conditions.map(([key, operator, ...values]) => ({ key, operator, values }));
  return conditions.length === 0 ? {} : { matchExpressions };
}

function selectNodePorts(ports: readonly number[], toEntities: readonly string[] = ["host", "remote-node"]): object {
  return { toEntities, toPorts: toCiliumPorts(ports) };
}
