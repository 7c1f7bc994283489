/**
 * Completes the launch lifecycle hook of new workers once their node is Ready and can mount volumes. A worker behind a
 * gateway must also be a healthy load balancer target, if the gateway has any other healthy target. Until the hook
 * completes, an instance refresh keeps the old worker.
 *
 * Auto Scaling's ELB health checks aren't used instead, because they would terminate running nodes, even all of them if
 * a route or a certificate is broken.
 */

import { setTimeout as sleep } from "node:timers/promises";
import {
  CILIUM_NOT_READY_TAINT,
  type ClusterTarget,
  WORKER_READY_TIMEOUT_SECONDS,
} from "../../model/control-plane/cluster-target";
import { EBS_CSI_DRIVER_NAME } from "../../model/kubernetes/volume-classes";
import {
  findKubernetesObject,
  getNodeApiPath,
  getNodeInternalIp,
  hasReadyCondition,
  type KubernetesApiConnection,
  type KubernetesNode,
  listKubernetesNodes,
} from "../kubernetes/api";
import { formatErrorMessage, StepError } from "../step-error";
import type { TargetGroupsClient, WorkerInstance } from "./cloud";
import { getNodeName } from "./csr-decision";
import { reconcileTokensAndCsrs } from "./identities";
import { ClusterSession, type ReconcileDependencies } from "./session";
import {
  createWorkerGroupsClient,
  hasOtherHealthyNode,
  listTargetGroupsWithOtherNode,
  type WorkerGroup,
  type WorkerGroupsClient,
} from "./worker-groups";

const PAUSE_MILLISECONDS = 5_000;
/**
 * How long a new gateway node and its Cilium agent must have been ready before the node is registered with a load
 * balancer.
 *
 * The agent reports ready, and Envoy passes the health check, before the node can forward requests. The agent must
 * first compile and attach the BPF programs that carry Envoy's requests to other nodes, and no Kubernetes object shows
 * when that is done. It took 41 seconds in a test cluster with three nodes on two busy cores.
 */
export const GATEWAY_WARM_UP_SECONDS = 60;
/**
 * How long the launch lifecycle hook of a Ready worker waits for the EBS CSI plugin to register on the node. The wait
 * is limited, because the add-on's Helm values can keep the plugin off a node on purpose.
 */
const VOLUME_PLUGIN_SECONDS = 300;
/** The Node annotation in which the kubelet lists the CSI drivers that have registered with it (nodeinfomanager.go). */
const CSI_DRIVERS_ANNOTATION = "csi.volume.kubernetes.io/nodeid";
const VOLUME_PLUGIN_PATH = "/apis/apps/v1/namespaces/kube-system/daemonsets/ebs-csi-node";

/** What a Ready worker still waits for. */
interface Wait {
  readonly reason: string;
  /**
   * Returns whether the wait goes on, from the worker's own Node or target alone. Each worker of a batch polls, so
   * reading all instances and targets each time would grow with the square of the pool.
   */
  readonly lasts?: (node: KubernetesNode) => boolean | Promise<boolean>;
}

/**
 * Waits until a new worker is ready, and then completes its launch lifecycle hook. Throws a `StepError` if the worker
 * isn't ready within `seconds`.
 */
export async function completeLaunchHookWhenReady(
  instanceId: string,
  target: ClusterTarget,
  dependencies: ReconcileDependencies,
  seconds: number,
  client = createWorkerGroupsClient(target),
): Promise<void> {
  const end = Date.now() + seconds * 1000;
  const [worker] = await dependencies.cloud.workers(instanceId);
  if (worker === undefined) return;
  const session = await ClusterSession.open(target, dependencies);
  const path = getNodeApiPath(getNodeName(worker.address, target.region));
  let wait: Wait | undefined;
  const tryToAdmit = async (): Promise<boolean> => {
    const api = await session.readyKubernetes();
    if (api === undefined) return false;
    const node = await findKubernetesObject<KubernetesNode>(api, path);
    if (node === undefined || !hasReadyCondition(node)) {
      await reconcileTokensAndCsrs(session, api, worker);
      return false;
    }
    if (await wait?.lasts?.(node)) return false;
    wait = await admitUnlessWaiting(session, api, client, worker, node);
    return wait === undefined;
  };
  while (!(await tryToAdmit().catch((error: unknown) => logFailure(session, error, instanceId)))) {
    if (Date.now() >= end) {
      throw new StepError(
        "admit",
        undefined,
        `the new worker ${instanceId} is not in service yet: it must be Ready, run the EBS CSI driver, and pass the health checks of its gateways' load balancers`,
        "this is normal while it boots, and it is checked again automatically",
      );
    }
    await sleep(PAUSE_MILLISECONDS);
  }
}

/**
 * Completes the launch lifecycle hook of recently launched workers that are ready by now. This catches workers that
 * became ready only after the Lambda invocations for their launch event had given up.
 */
export async function completeLaunchHooksOfReadyWorkers(
  target: ClusterTarget,
  dependencies: ReconcileDependencies,
  client = createWorkerGroupsClient(target),
): Promise<void> {
  const since = Date.now() - WORKER_READY_TIMEOUT_SECONDS * 1000;
  const workers = (await dependencies.cloud.workers()).filter(({ launched }) => launched.getTime() > since);
  if (workers.length === 0) return;
  const session = await ClusterSession.open(target, dependencies);
  const api = await session.readyKubernetes();
  if (api === undefined) return;
  await reconcileTokensAndCsrs(session, api).catch((error: unknown) => logFailure(session, error));
  const nodes = (await listKubernetesNodes(api)).filter(hasReadyCondition);
  const byAddress = new Map(nodes.map((node) => [getNodeInternalIp(node), node]));
  let groups: Promise<readonly WorkerGroup[]> | undefined;
  const list = (): Promise<readonly WorkerGroup[]> => {
    groups ??= client.list();
    return groups;
  };
  for (const worker of workers) {
    const node = byAddress.get(worker.address);
    if (node !== undefined) await admitUnlessWaiting(session, api, { ...client, list }, worker, node);
  }
}

function logFailure(session: ClusterSession, error: unknown, instance?: string): void {
  session.log({ step: "admit", what: "failed", instance, reason: formatErrorMessage(error) });
}

/** Completes the launch lifecycle hook of a Ready worker, or returns what it still waits for. */
async function admitUnlessWaiting(
  session: ClusterSession,
  api: KubernetesApiConnection,
  { gateways, list }: WorkerGroupsClient,
  worker: WorkerInstance,
  node: KubernetesNode,
): Promise<Wait | undefined> {
  const findWait = async (): Promise<Wait | undefined> => {
    if (await awaitsVolumePlugin(api, node)) return { reason: "the EBS plugin has not registered" };
    const group = (await list()).find(({ name }) => name === worker.group);
    return await joinGateways(gateways, group, worker, node);
  };
  const wait = await findWait().catch((error: unknown): Wait => ({ reason: formatErrorMessage(error) }));
  if (wait === undefined) await session.cloud.admit(worker);
  session.log({ step: "admit", what: wait ? "waits" : "done", instance: worker.id, reason: wait?.reason });
  return wait;
}

/**
 * Returns whether a new node's launch lifecycle hook must wait until the EBS CSI plugin has registered on the node.
 * Without this wait, a database pod that was drained from an old node would be stuck on the new node, which can't mount
 * the pod's volume yet. There is no wait if no node of the cluster runs the plugin, and the wait ends after
 * `VOLUME_PLUGIN_SECONDS`.
 */
async function awaitsVolumePlugin(api: KubernetesApiConnection, node: KubernetesNode): Promise<boolean> {
  const hasPlugin = node.metadata.annotations?.[CSI_DRIVERS_ANNOTATION]?.includes(`"${EBS_CSI_DRIVER_NAME}"`);
  if (hasPlugin || isReadyFor(node, VOLUME_PLUGIN_SECONDS)) return false;
  const plugin = await findKubernetesObject<{ readonly status?: { readonly numberReady?: number } }>(
    api,
    VOLUME_PLUGIN_PATH,
  );
  return (plugin?.status?.numberReady ?? 0) > 0;
}

/**
 * Registers a new worker in its gateways' target groups, because Auto Scaling would register it only after the launch
 * lifecycle hook has completed. Returns what the worker still waits for, if anything.
 *
 * The worker doesn't wait to become healthy in a target group whose other targets are all unhealthy, because that
 * gateway may be new, lack its certificate or be down. It still warms up: after a change of the health check, those
 * targets serve requests only until the first target is healthy, which then gets all of them.
 */
async function joinGateways(
  gateways: TargetGroupsClient,
  group: WorkerGroup | undefined,
  { id }: WorkerInstance,
  node: KubernetesNode,
): Promise<Wait | undefined> {
  // Only instances that wait in the launch lifecycle hook are registered in the target groups. A recently launched
  // instance may already be terminating, and must then stay deregistered.
  if (!group?.arriving.includes(id)) return undefined;
  const unjoined = (await listTargetGroupsWithOtherNode(gateways, group, id)).filter(
    ({ states }) => states[id] !== "healthy",
  );
  if (unjoined.length === 0) return undefined;
  const warmsUp = (current: KubernetesNode): boolean => !isReadyFor(current, GATEWAY_WARM_UP_SECONDS);
  if (warmsUp(node))
    return { reason: `the node and Cilium have not been ready for ${GATEWAY_WARM_UP_SECONDS} s`, lasts: warmsUp };
  const pendingGroups = unjoined.filter((targetGroup) => hasOtherHealthyNode(targetGroup, id));
  if (pendingGroups.length === 0) return undefined;
  for (const { arn, states } of pendingGroups) if (states[id] === undefined) await gateways.register(arn, id);
  const arns = pendingGroups.map(({ arn }) => arn);
  return {
    reason: pendingGroups.map(({ arn, states }) => `${states[id] ?? "initial"} in ${arn}`).join(", "),
    lasts: async () => (await gateways.list(arns, id)).some(({ states }) => states[id] !== "healthy"),
  };
}

/**
 * Returns whether a Ready node and its Cilium agent have been ready for at least `seconds`. When the agent is ready,
 * Cilium's operator removes the node's taint and sets its NetworkUnavailable condition to False.
 */
function isReadyFor({ spec, status }: KubernetesNode, seconds: number): boolean {
  if (spec?.taints?.some(({ key }) => key === CILIUM_NOT_READY_TAINT)) return false;
  return (status?.conditions ?? [])
    .filter(({ type }) => type === "Ready" || type === "NetworkUnavailable")
    .every(({ lastTransitionTime = "" }) => Date.now() - Date.parse(lastTransitionTime) >= seconds * 1000);
}
