/**
 * Plans the Cilium policies that keep pods from reaching the nodes' services. Talos' host firewall can't do that,
 * because it lets the pod networks through before any rule. In Cilium, a deny rule overrides any policy that allows,
 * whoever writes it.
 */

import type { StackConfig } from "../../config/schema/schema";
import { listComponentPorts } from "../network/ports";
import { ciliumPorts, POD_NAMESPACE } from "./allowed-traffic";
import { POD_NETWORK } from "./cluster-dns";
import { listGatewayPorts } from "./gateway";
import { type KubernetesObject, type ObjectGroup, OURS } from "./object";
import { allowScraper, KUBELET_PORT, NODE_EXPORTER_PORT, POD_ACCOUNT, type Scraper } from "./scraper";

const METADATA_SERVICE = "169.254.169.254/32";
/** The ports of the Talos API, of trustd, and of etcd with its metrics. */
const NODE_SERVICES = [50000, 50001, 2379, 2380, 2381, 2383];
/** The name of the metrics-server pods in kube-system, which may reach the kubelets because they read their metrics. */
const METRICS_SERVER = "metrics-server";

type Condition = readonly [key: string, operator: "In" | "NotIn", value: string];

/**
 * Plans the cluster-wide Cilium policies that deny pods the nodes' services, the kubelets and the instance metadata
 * service, with exceptions for the scraper.
 */
export function podIsolation(config: StackConfig): ObjectGroup {
  const { scraper } = config.applications;
  const scraped = listComponentPorts(config);
  // The gateway's ports are denied too. The gateway trusts the client address in the PROXY header, so only the load
  // balancer may connect to it.
  const ports = NODE_SERVICES.filter((port) => !scraped.includes(port)).concat(listGatewayPorts(config));
  const kubelets = [selectNodePorts([KUBELET_PORT])];
  const systemPods: readonly Condition[] = [
    [POD_NAMESPACE, "In", "kube-system"],
    ["app.kubernetes.io/name", "NotIn", METRICS_SERVER],
  ];
  return {
    name: "pod-isolation",
    after: [POD_NETWORK],
    objects: [
      denial("pods-reach-no-node-service", [], [selectNodePorts(ports), { toCIDR: [METADATA_SERVICE] }]),
      denial("pods-reach-no-kubelet", [[POD_NAMESPACE, "NotIn", "kube-system"]], kubelets, scraper),
      denial("system-pods-reach-no-kubelet", systemPods, kubelets, scraper),
      ...(scraper === undefined ? [] : planScraperAccess(scraper, scraped)),
    ],
  };
}

/** Plans the objects that let the scraper, and no other pod, reach the node exporter and the scraped components. */
function planScraperAccess(scraper: Scraper, componentPorts: readonly number[]): readonly KubernetesObject[] {
  const hasComponents = componentPorts.length > 0;
  return [
    denial("pods-reach-no-node-exporter", [], [selectNodePorts([NODE_EXPORTER_PORT])], scraper),
    ...(hasComponents ? [denial("pods-reach-no-component", [], [selectNodePorts(componentPorts)], scraper)] : []),
    ...allowScraper(scraper, componentPorts),
  ];
}

/**
 * Builds a cluster-wide Cilium policy that denies traffic to the pods that match all conditions in `pods`, except those
 * of the scraper `exempt`.
 */
function denial(
  name: string,
  pods: readonly Condition[],
  egressDeny: readonly object[],
  exempt?: Scraper,
): KubernetesObject {
  const deny = (...more: readonly Condition[]): object => ({
    endpointSelector: where(...pods, ...more),
    // Default deny stays off, because pods that no other policy selects would otherwise lose all their other traffic.
    enableDefaultDeny: { ingress: false, egress: false },
    egressDeny,
  });
  // Exempting the scraper takes two rules, because a selector has no "or", and a pod isn't the scraper if either its
  // namespace or its service account differs.
  const rules =
    exempt === undefined
      ? { spec: deny() }
      : {
          specs: [
            deny([POD_NAMESPACE, "NotIn", exempt.namespace]),
            deny([POD_ACCOUNT, "NotIn", exempt.serviceAccount]),
          ],
        };
  return {
    apiVersion: "cilium.io/v2",
    kind: "CiliumClusterwideNetworkPolicy",
    metadata: { name, labels: OURS },
    ...rules,
  };
}

function where(...conditions: readonly Condition[]): object {
  const matchExpressions = conditions.map(([key, operator, value]) => ({ key, operator, values: [value] }));
  return conditions.length === 0 ? {} : { matchExpressions };
}

function selectNodePorts(ports: readonly number[]): object {
  return { toEntities: ["host", "remote-node"], toPorts: ciliumPorts(ports) };
}
