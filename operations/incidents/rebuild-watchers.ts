/**
 * Restarts the workloads that watch the Kubernetes API after a rebuild. Talos restores etcd without a revision bump
 * (its BootstrapRequest has no such field), so resource versions go back, and each watcher keeps a cache of the
 * abandoned state until it restarts.
 */
import { allNodes, ask, type Conditioned, isReady, type KubernetesApi, list } from "../kubernetes/api";
import { listPods, mountsToken, type Pod } from "../kubernetes/pods";
import { waitFor } from "./procedure";

const RESTARTED_AT = "kubectl.kubernetes.io/restartedAt";
const IN_SYSTEM = "/apis/apps/v1/namespaces/kube-system";
const CILIUM_AGENTS = `${IN_SYSTEM}/daemonsets/cilium`;
const CILIUM_OPERATOR = `${IN_SYSTEM}/deployments/cilium-operator`;
/**
 * The API path of Cilium's Envoy, which is not restarted. Envoy gets its configuration from the agent, so a restart
 * would only fail requests.
 */
const ENVOY = `${IN_SYSTEM}/daemonsets/cilium-envoy`;
/**
 * The time limit for the rollout of Cilium's agents. It takes longer in a large cluster, but the other workloads can't
 * keep their stale caches until then.
 */
const AGENT_MINUTES = 5;

/**
 * Starts a rolling restart of the add-ons, and after a restore of every workload whose pods mount a service account
 * token. Returns the pods that no rollout restarts.
 */
export async function restartWatchers(
  api: KubernetesApi,
  addOnNamespaces: readonly string[],
  isRestored: boolean,
): Promise<readonly string[]> {
  const left: string[] = [];
  const podsByWorkload = new Map<string, string[]>();
  for await (const { metadata, spec } of listPods(api)) {
    const hasToken = mountsToken(spec);
    if (!(hasToken && isRestored) && !addOnNamespaces.includes(metadata.namespace)) continue;
    const path = findWorkload(metadata);
    const name = `${metadata.namespace}/${metadata.name}`;
    if (path !== undefined) podsByWorkload.set(path, [...(podsByWorkload.get(path) ?? []), name]);
    else if (hasToken) left.push(name);
  }
  podsByWorkload.delete(ENVOY);

  const time = new Date().toISOString();
  const restartOnce = async (path: string): Promise<boolean> => {
    const pods = podsByWorkload.get(path);
    if (pods === undefined) return false;
    podsByWorkload.delete(path);
    const isRestarted = await restart(api, path, time);
    if (!isRestarted) left.push(...pods);
    return isRestarted;
  };
  // Cilium restarts first, because an agent that is stale or starting learns of no new pod. If CoreDNS were replaced
  // meanwhile, every DNS lookup would fail.
  await restartOnce(CILIUM_OPERATOR);
  if (await restartOnce(CILIUM_AGENTS)) await awaitAgents(api, time);
  for (const path of podsByWorkload.keys()) await restartOnce(path);
  return left;
}

/** Waits until each Ready node has a ready Cilium agent from the restart at `time`, or until the time limit. */
async function awaitAgents(api: KubernetesApi, time: string): Promise<void> {
  const areRestarted = async (): Promise<boolean> => {
    const agents = await list<Pod & Conditioned>(
      api,
      "/api/v1/namespaces/kube-system/pods?labelSelector=k8s-app%3Dcilium",
    );
    const served = agents
      .filter((pod) => pod.metadata.annotations?.[RESTARTED_AT] === time && isReady(pod))
      .map(({ spec }) => spec.nodeName);
    return (await allNodes(api)).every((node) => !isReady(node) || served.includes(node.metadata.name));
  };
  await waitFor("Cilium's agents", AGENT_MINUTES, () => areRestarted().catch(() => false)).catch(() => undefined);
}

/**
 * Returns the API path of the Deployment, StatefulSet or DaemonSet that controls a pod, or undefined if there is none.
 */
function findWorkload({ namespace, labels = {}, ownerReferences = [] }: Pod["metadata"]): string | undefined {
  const { kind, name = "" } = ownerReferences.find(({ controller }) => controller) ?? {};
  const format = (resource: string, owner: string): string =>
    `/apis/apps/v1/namespaces/${namespace}/${resource}/${encodeURIComponent(owner)}`;
  if (kind === "DaemonSet" || kind === "StatefulSet") return format(`${kind.toLowerCase()}s`, name);
  const suffix = `-${labels["pod-template-hash"]}`;
  return kind === "ReplicaSet" && name.endsWith(suffix)
    ? format("deployments", name.slice(0, -suffix.length))
    : undefined;
}

/**
 * Starts a rolling restart of a workload, as `kubectl rollout restart` does. Returns whether that replaces its pods.
 */
async function restart(api: KubernetesApi, path: string, time: string): Promise<boolean> {
  const annotations = { [RESTARTED_AT]: time };
  const content = { spec: { template: { metadata: { annotations } } } };
  // A failed request is tolerated, so that an admission webhook that is down does not keep the other workloads from
  // restarting.
  const answer = await ask(api, "PATCH", path, { type: "application/merge-patch+json", content }).catch(
    () => undefined,
  );
  if (answer?.status !== 200) return false;
  const { spec } = JSON.parse(answer.text) as {
    readonly spec: { readonly paused?: boolean; readonly updateStrategy?: { readonly type: string } };
  };
  return spec.paused !== true && spec.updateStrategy?.type !== "OnDelete";
}
