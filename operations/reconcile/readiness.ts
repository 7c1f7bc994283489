/**
 * Checks the control plane pods and the Node object of each control plane node. Each node is checked on its own,
 * because a scheduler or controller manager that can't start goes unnoticed while another node's is the leader.
 */
import { getMinorVersion } from "../../model/control-plane/cluster-target";
import { NODE_STATUS_UNREADABLE } from "../../model/control-plane/rolling-update";
import {
  findKubernetesObject,
  getNodeApiPath,
  hasReadyCondition,
  type KubernetesApiConnection,
  type KubernetesNode,
  listKubernetesObjects,
} from "../kubernetes/api";
import { type ControlPlaneObservation, findEtcdMember } from "./observation";
import { observeControlPlane } from "./observe";
import type { ClusterSession } from "./session";

const COMPONENTS = ["kube-apiserver", "kube-controller-manager", "kube-scheduler"];
/** The API path that lists the mirror pods of Talos' static control plane pods. */
const CONTROL_PLANE_PODS_PATH = "/api/v1/namespaces/kube-system/pods?labelSelector=tier%3Dcontrol-plane";
/**
 * How long a restarted container must have been running to count as stable, because a container in a crash loop can be
 * ready between two crashes.
 */
const STABLE_SECONDS = 30;

interface Pod {
  readonly metadata: { readonly name: string };
  readonly spec?: { readonly nodeName?: string };
  readonly status?: {
    readonly containerStatuses?: readonly {
      readonly ready: boolean;
      readonly started?: boolean;
      readonly restartCount: number;
      readonly state?: { readonly running?: { readonly startedAt: string } };
    }[];
  };
}

/**
 * Observes the control plane nodes and etcd, and also fills in `unready` for each node that serves the Kubernetes API.
 * Pods that can't be read count as not Ready.
 */
export async function observeControlPlaneReadiness(session: ClusterSession): Promise<ControlPlaneObservation> {
  const observation = await observeControlPlane(session);
  // While the API servers run different minor versions of Kubernetes, a control plane pod only has to be started, not
  // ready. An upgraded scheduler may be connected to an older API server that lacks APIs that the scheduler needs. The
  // scheduler then can't become ready until the rolling update has upgraded the remaining nodes.
  const minors = new Set(
    observation.nodes.flatMap(({ apiRelease }) => (apiRelease === undefined ? [] : getMinorVersion(apiRelease))),
  );
  const probe = minors.size > 1 ? "started" : "ready";
  const readiness = await Promise.all(
    observation.nodes.map(async (node) => {
      const member = findEtcdMember(node, observation.members ?? []);
      if (node.apiRelease === undefined || node.instance === undefined || member === undefined) return undefined;
      const { launched } = node.instance;
      const api = await session.kubernetes(node.target.address);
      return await readNode(api, member.hostname, (pod) => isStable(pod, launched, probe)).catch(() => ({
        unreadyPods: [NODE_STATUS_UNREADABLE],
        isNodeReady: undefined,
      }));
    }),
  );
  // A NotReady Node counts only if another Node is Ready. Without a working CNI no Node is Ready, and only the add-ons,
  // which are deployed after the rolling update, can change that.
  const hasCni = readiness.some((result) => result?.isNodeReady);
  const nodes = observation.nodes.map((node, index) => {
    const { unreadyPods = [], isNodeReady = true } = readiness[index] ?? {};
    const unready = [...unreadyPods, ...(hasCni && !isNodeReady ? ["Node"] : [])];
    return unready.length === 0 ? node : { ...node, unready };
  });
  return { ...observation, nodes };
}

/** Returns the control plane pods of a node that aren't stable, and whether its Node object is Ready. */
async function readNode(api: KubernetesApiConnection, hostname: string, isUp: (pod: Pod) => boolean) {
  const up = (await listKubernetesObjects<Pod>(api, CONTROL_PLANE_PODS_PATH)).filter(isUp);
  // The Node's full name is taken from one of its running pods, because it may include a domain that etcd's hostname
  // lacks. The short name alone is ambiguous: after a restore in another region, an old Node differs only in the
  // domain.
  const name = up
    .map(({ spec }) => spec?.nodeName)
    .find((nodeName) => nodeName?.split(".")[0] === hostname.split(".")[0]);
  const node = name === undefined ? undefined : await findKubernetesObject<KubernetesNode>(api, getNodeApiPath(name));
  const stable = up.map(({ metadata }) => metadata.name);
  return {
    unreadyPods: COMPONENTS.filter((component) => !stable.includes(`${component}-${name}`)),
    isNodeReady: node !== undefined && hasReadyCondition(node),
  };
}

/**
 * Returns whether a pod's container started after the instance's launch, passes the probe, and hasn't just restarted.
 * The start time matters because the pods of the previous instance have the same names, and can outlive it.
 */
function isStable({ status }: Pod, launched: Date, probe: "started" | "ready"): boolean {
  const { [probe]: passes = false, restartCount, state } = status?.containerStatuses?.[0] ?? {};
  const start = Date.parse(state?.running?.startedAt ?? "");
  return passes && start >= launched.getTime() && (restartCount === 0 || Date.now() - start >= STABLE_SECONDS * 1000);
}
