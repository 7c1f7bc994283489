/**
 * Summarizes the cluster's nodes: their versions, their readiness, and the nodes on which the log forwarder or Falco
 * doesn't run.
 */
import {
  APPLICATION_LOG_FORWARDER_ACCOUNT,
  CONTROL_PLANE_LOG_FORWARDER_ACCOUNT,
  WORKER_LOG_FORWARDER_ACCOUNT,
} from "../../model/add-ons/service-accounts";
import type { ClusterTarget } from "../../model/control-plane/cluster-target";
import { hasJustRestarted } from "./add-ons";
import {
  hasReadyCondition,
  type KubernetesApiConnection,
  type KubernetesMetadata,
  listKubernetesObjects,
  type ObjectWithConditions,
} from "./api";
import type { ContainerStatus } from "./pods";

const NAME_LABEL = "app.kubernetes.io/name";
const AGENTS = ["falco", CONTROL_PLANE_LOG_FORWARDER_ACCOUNT.name];
/**
 * The name of the log forwarder on worker nodes. The health check treats it and the control plane's log forwarder as
 * one agent, named log-forwarder.
 */
const WORKER_FORWARDER = WORKER_LOG_FORWARDER_ACCOUNT.name;
const NEW_NODE_MINUTES = 10;
/**
 * For how many minutes a new Falco or log forwarder pod counts as running although it isn't ready yet. This avoids
 * false alarms during a rolling update, when some pod is always starting.
 */
const NEW_POD_MINUTES = 2;
/**
 * How long a cluster counts as new, so that missing agents raise no alarm yet. The first `pulumi up` installs Falco and
 * the log forwarder long after the control plane nodes have joined.
 */
const NEW_CLUSTER_MINUTES = 60;

interface ListedObject {
  readonly metadata: KubernetesMetadata;
  readonly status?: ObjectWithConditions["status"] & {
    readonly containerStatuses?: readonly ContainerStatus[];
    readonly nodeInfo?: Record<"osImage" | "kubeletVersion", string>;
  };
  readonly spec?: { readonly providerID?: string; readonly nodeName?: string; readonly unschedulable?: boolean };
}

/** A summary of the cluster's nodes, for the health check. */
export interface NodeHealthSummary {
  readonly count: number;
  /** The number of nodes for each combination of versions, with keys such as "Talos v1.14.1, Kubernetes v1.36.2". */
  readonly versions: Readonly<Record<string, number>>;
  readonly notReady: readonly string[];
  readonly missingAgents: readonly { readonly node: string; readonly agents: readonly string[] }[];
  readonly isNewCluster: boolean;
  /** When the namespace kube-system was created. A cluster that was restored from a backup keeps that time. */
  readonly clusterCreated?: string | undefined;
}

/** Returns the agents that should run on every node: Falco and the log forwarder, unless they are turned off. */
export function listExpectedAgents({ withoutFalco, withoutLogForwarder }: ClusterTarget): readonly string[] {
  return AGENTS.filter((agent) => !(agent === "falco" ? withoutFalco : withoutLogForwarder));
}

/**
 * Counts the nodes by version, and lists those that aren't Ready or that lack a running Falco or log forwarder pod. New
 * nodes and nodes that are leaving aren't expected to have these agents, but a pod that crashes counts on a new node
 * too. The forwarder of application logs is expected wherever it has a pod.
 */
export async function summarizeNodeHealth(
  api: KubernetesApiConnection,
  now: Date,
  expectedAgents: readonly string[] = AGENTS,
): Promise<NodeHealthSummary> {
  const names = [...AGENTS, WORKER_FORWARDER, APPLICATION_LOG_FORWARDER_ACCOUNT.name];
  const selector = encodeURIComponent(`${NAME_LABEL} in (${names.join()})`);
  const [nodes, pods, namespaces] = await Promise.all([
    listKubernetesObjects<ListedObject>(api, "/api/v1/nodes"),
    listKubernetesObjects<ListedObject>(api, `/api/v1/namespaces/kube-system/pods?labelSelector=${selector}`),
    listKubernetesObjects<ListedObject>(api, "/api/v1/namespaces?fieldSelector=metadata.name%3Dkube-system"),
  ]);
  const isNew = ({ metadata }: ListedObject, minutes: number): boolean =>
    now.getTime() - Date.parse(metadata.creationTimestamp) < minutes * 60_000;
  const podsByNode = new Map<string | undefined, readonly ListedObject[]>();
  for (const pod of pods) podsByNode.set(pod.spec?.nodeName, [...(podsByNode.get(pod.spec?.nodeName) ?? []), pod]);
  const listMissingAgents = (node: ListedObject): readonly string[] => {
    const own = podsByNode.get(node.metadata.name) ?? [];
    const crashing = own.filter((pod) => isCrashing(pod, now)).map(getAgentName);
    const running = own.filter((pod) => hasReadyCondition(pod) || isNew(pod, NEW_POD_MINUTES)).map(getAgentName);
    const optional = own.map(getAgentName).filter((agent) => agent === APPLICATION_LOG_FORWARDER_ACCOUNT.name);
    return [...expectedAgents, ...new Set(optional)].filter(
      (agent) => crashing.includes(agent) || !(running.includes(agent) || isNew(node, NEW_NODE_MINUTES)),
    );
  };
  const isLeaving = (node: ListedObject): boolean => node.spec?.unschedulable === true && !hasReadyCondition(node);
  const versions: Record<string, number> = {};
  for (const { osImage, kubeletVersion } of nodes.flatMap(({ status }) => status?.nodeInfo ?? [])) {
    const version = `${osImage.replaceAll(/[()]/g, "")}, Kubernetes ${kubeletVersion}`;
    versions[version] = (versions[version] ?? 0) + 1;
  }
  return {
    count: nodes.length,
    versions,
    notReady: nodes.filter((node) => !hasReadyCondition(node)).map(({ metadata }) => metadata.name),
    missingAgents: nodes
      .filter((node) => !isLeaving(node))
      .map((node) => ({ node: node.metadata.name, agents: listMissingAgents(node) }))
      .filter(({ agents }) => agents.length > 0),
    isNewCluster: namespaces.some((namespace) => isNew(namespace, NEW_CLUSTER_MINUTES)),
    clusterCreated: namespaces[0]?.metadata.creationTimestamp,
  };
}

function getAgentName({ metadata }: ListedObject): string {
  const name = metadata.labels?.[NAME_LABEL] ?? "";
  return name === WORKER_FORWARDER ? CONTROL_PLANE_LOG_FORWARDER_ACCOUNT.name : name;
}

/** Returns whether a pod has a container that has restarted, and has not been running steadily since. */
function isCrashing({ status }: ListedObject, now: Date): boolean {
  return (status?.containerStatuses ?? []).some(
    (container) => (container.restartCount > 0 && !container.ready) || hasJustRestarted(container, now),
  );
}
