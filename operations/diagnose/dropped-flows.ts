/**
 * Reads a namespace's dropped packets from Hubble. Each Cilium agent keeps its node's latest flows in memory, and
 * serves them only on a local socket, so the `hubble` command of the agent's image is run in each agent's pod.
 */
import { type KubernetesApiConnection, listKubernetesObjectPages } from "../kubernetes/api";
import { runInContainer } from "../kubernetes/exec";
import type { Pod } from "../kubernetes/pods";
import { formatErrorMessage } from "../step-error";

/** One end of a flow. Labels have their source in front, as in "k8s:app=web" and "reserved:world". */
export interface HubbleEndpoint {
  readonly namespace?: string;
  readonly pod_name?: string;
  readonly labels?: readonly string[];
}

/** The fields that Palisade reads from a flow (api/v1/flow/flow.proto in Cilium). JSON omits zero values. */
export interface HubbleFlow {
  readonly time?: string;
  readonly IP?: { readonly source?: string; readonly destination?: string; readonly ipVersion?: string };
  readonly l4?: Readonly<
    Record<string, { readonly destination_port?: number; readonly flags?: Readonly<Record<string, boolean>> }>
  >;
  readonly source?: HubbleEndpoint;
  readonly destination?: HubbleEndpoint;
  /** The names that the source has looked up. Cilium knows them only if a policy sends its lookups to the DNS proxy. */
  readonly destination_names?: readonly string[];
  readonly traffic_direction?: string;
  /** A name such as "POLICY_DENIED", or a number if this `hubble` doesn't know the reason. */
  readonly drop_reason_desc?: string | number;
}

/** The packets of one connection that were dropped for the same reason. `flow` is the latest. */
export interface DroppedConnection {
  readonly flow: HubbleFlow;
  readonly protocol: string;
  readonly port: number | undefined;
  readonly packets: number;
}

export interface DropReading {
  readonly connections: readonly DroppedConnection[];
  readonly readNodes: number;
  /** For each node that could not be read, its name and why. */
  readonly failures: readonly string[];
}

const FLOWS_PER_NODE = 500;
const CONCURRENT_NODES = 8;
const NODE_MILLISECONDS = 15_000;

/** Reads the agents until `signal` is aborted, beginning with those on the nodes of the namespace's pods. */
export async function readDroppedConnections(
  api: KubernetesApiConnection,
  namespace: string,
  signal: AbortSignal,
): Promise<DropReading> {
  const [agents, pods] = await Promise.all([
    listPodNodes(api, "kube-system", { labelSelector: "k8s-app=cilium" }),
    listPodNodes(api, namespace, {}),
  ]);
  const ownNodes = new Set(pods.map(({ node }) => node));
  const queue = agents.toSorted((a, b) => Number(ownNodes.has(b.node)) - Number(ownNodes.has(a.node))).values();
  // The type is named, because Cilium reports each denied packet twice: as a policy verdict, and as a drop.
  const filter = ["--namespace", namespace, "--type", "drop", "--last", String(FLOWS_PER_NODE)];
  const command = ["hubble", "observe", ...filter, "--output", "jsonpb"];
  const connections = new Map<string, DroppedConnection>();
  const failures: string[] = [];
  const readNodes = async (): Promise<void> => {
    for (const { pod, node } of queue) {
      try {
        const limit = AbortSignal.any([signal, AbortSignal.timeout(NODE_MILLISECONDS)]);
        const agent = { namespace: "kube-system", pod, container: "cilium-agent" };
        for (const flow of parseFlows(await runInContainer(api, agent, command, limit))) addFlow(connections, flow);
      } catch (error) {
        failures.push(`${node}: ${formatErrorMessage(error)}`);
      }
    }
  };
  await Promise.all(Array.from({ length: CONCURRENT_NODES }, readNodes));
  return { connections: [...connections.values()], readNodes: agents.length - failures.length, failures };
}

async function listPodNodes(
  api: KubernetesApiConnection,
  namespace: string,
  query: Readonly<Record<string, string>>,
): Promise<readonly { readonly pod: string; readonly node: string }[]> {
  const found = [];
  for await (const { items } of listKubernetesObjectPages<Pod>(api, `namespaces/${namespace}/pods`, query)) {
    for (const { metadata, spec } of items) if (spec.nodeName) found.push({ pod: metadata.name, node: spec.nodeName });
  }
  return found;
}

/** Parses the lines of `hubble observe`. Those without a flow report lost events or the state of a node. */
function parseFlows(output: string): readonly HubbleFlow[] {
  return output
    .split("\n")
    .filter((line) => line.startsWith("{"))
    .flatMap((line) => (JSON.parse(line) as { readonly flow?: HubbleFlow }).flow ?? []);
}

/**
 * Counts a packet that tried to open a connection. Other TCP packets are the late replies of closed connections, whose
 * ports no policy should open. IPv6 packets are a pod's search for routers, because the pod network has only IPv4.
 */
function addFlow(connections: Map<string, DroppedConnection>, flow: HubbleFlow): void {
  const [protocol, header] = Object.entries(flow.l4 ?? {})[0] ?? [];
  if (protocol === undefined || flow.IP?.ipVersion !== "IPv4") return;
  if (protocol === "TCP" && (!header?.flags?.["SYN"] || header.flags["ACK"])) return;
  const port = header?.destination_port;
  const { source, destination } = flow.IP;
  const key = [source, destination, protocol, port, flow.traffic_direction, flow.drop_reason_desc].join();
  connections.set(key, { flow, protocol, port, packets: (connections.get(key)?.packets ?? 0) + 1 });
}
