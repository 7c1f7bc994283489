/**
 * Restarts the workloads that watch the Kubernetes API after a rebuild. A restore sets resource versions back to older
 * values, because Talos can't bump etcd's revision (its BootstrapRequest has no such field). Watchers don't notice
 * that, and keep their cached objects from before the restore until they restart.
 */
import {
  hasReadyCondition,
  type KubernetesApiConnection,
  listKubernetesNodes,
  listKubernetesObjects,
  type ObjectWithConditions,
  sendKubernetesRequest,
} from "../kubernetes/api";
import { listUnfinishedPods, mountsServiceAccountToken, type Pod } from "../kubernetes/pods";
import { waitFor } from "./procedure";

const RESTARTED_AT_ANNOTATION = "kubectl.kubernetes.io/restartedAt";
const KUBE_SYSTEM_APPS_PATH = "/apis/apps/v1/namespaces/kube-system";
const CILIUM_AGENTS = `${KUBE_SYSTEM_APPS_PATH}/daemonsets/cilium`;
const CILIUM_OPERATOR = `${KUBE_SYSTEM_APPS_PATH}/deployments/cilium-operator`;
/**
 * The API path of Cilium's Envoy DaemonSet, which is not restarted after a rebuild. Envoy gets its configuration from
 * the Cilium agent and not from the Kubernetes API, so a restart would only make requests fail.
 */
const ENVOY = `${KUBE_SYSTEM_APPS_PATH}/daemonsets/cilium-envoy`;
/**
 * How long to wait for Cilium's agents to restart before the other workloads are restarted anyway. In a large cluster,
 * the rollout of the agents takes longer than this, but the other workloads must not keep their outdated caches of
 * Kubernetes objects for that long.
 */
const AGENT_TIMEOUT_MINUTES = 5;

/**
 * Starts a rolling restart of the add-ons. If etcd was restored from a snapshot (`isRestored`), it also restarts the
 * workloads whose pods mount a service account token. Cilium's Envoy is left out. Returns the names of the pods that
 * need a restart but won't get one this way, such as pods that belong to no Deployment, StatefulSet or DaemonSet.
 */
export async function restartWorkloadsUsingKubernetesApi(
  connect: () => Promise<KubernetesApiConnection>,
  addOnNamespaces: readonly string[],
  isRestored: boolean,
): Promise<readonly string[]> {
  const remainingPods: string[] = [];
  const podsByWorkload = new Map<string, string[]>();
  for await (const { metadata, spec } of listUnfinishedPods(await connect())) {
    const hasToken = mountsServiceAccountToken(spec);
    if (!(hasToken && isRestored) && !addOnNamespaces.includes(metadata.namespace)) continue;
    const path = findWorkloadPath(metadata);
    const name = `${metadata.namespace}/${metadata.name}`;
    if (path !== undefined) podsByWorkload.set(path, [...(podsByWorkload.get(path) ?? []), name]);
    else if (hasToken) remainingPods.push(name);
  }
  podsByWorkload.delete(ENVOY);

  const time = new Date().toISOString();
  const restartOnce = async (path: string): Promise<boolean> => {
    const pods = podsByWorkload.get(path);
    if (pods === undefined) return false;
    podsByWorkload.delete(path);
    const isRestarted = await restartWorkload(await connect(), path, time);
    if (!isRestarted) remainingPods.push(...pods);
    return isRestarted;
  };
  // Cilium is restarted before the other workloads, because a Cilium agent that has an outdated cache or is still
  // starting doesn't learn of new pods. If the CoreDNS pods were replaced during that time, every DNS lookup would
  // fail.
  await restartOnce(CILIUM_OPERATOR);
  if (await restartOnce(CILIUM_AGENTS)) await awaitAgents(await connect(), time);
  for (const path of podsByWorkload.keys()) await restartOnce(path);
  return remainingPods;
}

/** Waits until each Ready node has a ready Cilium agent from the restart at `time`, or until the time limit. */
async function awaitAgents(api: KubernetesApiConnection, time: string): Promise<void> {
  const areRestarted = async (): Promise<boolean> => {
    const agents = await listKubernetesObjects<Pod & ObjectWithConditions>(
      api,
      "/api/v1/namespaces/kube-system/pods?labelSelector=k8s-app%3Dcilium",
    );
    const served = agents
      .filter((pod) => pod.metadata.annotations?.[RESTARTED_AT_ANNOTATION] === time && hasReadyCondition(pod))
      .map(({ spec }) => spec.nodeName);
    return (await listKubernetesNodes(api)).every(
      (node) => !hasReadyCondition(node) || served.includes(node.metadata.name),
    );
  };
  await waitFor("Cilium's agents", AGENT_TIMEOUT_MINUTES, () => areRestarted().catch(() => false)).catch(
    () => undefined,
  );
}

/**
 * Returns the API path of the Deployment, StatefulSet or DaemonSet that controls a pod, or undefined if there is none.
 */
function findWorkloadPath({ namespace, labels = {}, ownerReferences = [] }: Pod["metadata"]): string | undefined {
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
 * Starts a rolling restart of a workload, as `kubectl rollout restart` does. Returns false if its pods won't be
 * replaced, because the request failed, the workload is paused, or its update strategy is OnDelete.
 */
async function restartWorkload(api: KubernetesApiConnection, path: string, time: string): Promise<boolean> {
  const annotations = { [RESTARTED_AT_ANNOTATION]: time };
  const content = { spec: { template: { metadata: { annotations } } } };
  // A failed request is tolerated, so that an admission webhook that is down does not keep the other workloads from
  // restarting.
  const answer = await sendKubernetesRequest(api, "PATCH", path, {
    type: "application/merge-patch+json",
    content,
  }).catch(() => undefined);
  if (answer?.status !== 200) return false;
  const { spec } = JSON.parse(answer.text) as {
    readonly spec: { readonly paused?: boolean; readonly updateStrategy?: { readonly type: string } };
  };
  return spec.paused !== true && spec.updateStrategy?.type !== "OnDelete";
}
