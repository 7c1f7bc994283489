/**
 * Checks the control plane pods and the Node object of each control plane node. Each node is checked on its own,
 * because the leaders on other nodes would hide a pod that can't start.
 */
import { minorOf } from "../../model/control-plane/cluster-target";
import { UNREADABLE } from "../../model/control-plane/roll";
import { find, isReady, type KubernetesApi, type KubernetesNode, list, nodePath } from "../kubernetes/api";
import { memberOf, type Observation } from "./observation";
import { observe } from "./observe";
import type { Session } from "./session";

const COMPONENTS = ["kube-apiserver", "kube-controller-manager", "kube-scheduler"];
/** The API path that lists the mirror pods of Talos' static control plane pods. */
const PODS = "/api/v1/namespaces/kube-system/pods?labelSelector=tier%3Dcontrol-plane";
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
export async function observeReadiness(session: Session): Promise<Observation> {
  const seen = await observe(session);
  // While the API servers run different minor versions, a pod only has to be started, not ready. A new scheduler may be
  // connected to an older API server, and wait for APIs that only the rest of the rolling update brings.
  const minors = new Set(seen.nodes.flatMap(({ apiRelease }) => (apiRelease === undefined ? [] : minorOf(apiRelease))));
  const probe = minors.size > 1 ? "started" : "ready";
  const read = await Promise.all(
    seen.nodes.map(async (node) => {
      const member = memberOf(node, seen.members ?? []);
      if (node.apiRelease === undefined || node.instance === undefined || member === undefined) return undefined;
      const { launched } = node.instance;
      const api = await session.kubernetes(node.target.address);
      return await readNode(api, member.hostname, (pod) => isStable(pod, launched, probe)).catch(() => ({
        unreadyPods: [UNREADABLE],
        isNodeReady: undefined,
      }));
    }),
  );
  // A NotReady Node counts only if another Node is Ready. Without a working CNI no Node is Ready, and only the add-ons,
  // which are deployed after the rolling update, can change that.
  const hasCni = read.some((one) => one?.isNodeReady);
  const nodes = seen.nodes.map((node, index) => {
    const { unreadyPods = [], isNodeReady = true } = read[index] ?? {};
    const unready = [...unreadyPods, ...(hasCni && !isNodeReady ? ["Node"] : [])];
    return unready.length === 0 ? node : { ...node, unready };
  });
  return { ...seen, nodes };
}

/** Returns the control plane pods of a node that aren't stable, and whether its Node object is Ready. */
async function readNode(api: KubernetesApi, hostname: string, isUp: (pod: Pod) => boolean) {
  const up = (await list<Pod>(api, PODS)).filter(isUp);
  // The Node's name is taken from a running pod, because the name may include the domain. After a restore in another
  // region, an old Node differs only in that domain.
  const name = up.map(({ spec }) => spec?.nodeName).find((one) => one?.split(".")[0] === hostname.split(".")[0]);
  const node = name === undefined ? undefined : await find<KubernetesNode>(api, nodePath(name));
  const stable = up.map(({ metadata }) => metadata.name);
  return {
    unreadyPods: COMPONENTS.filter((component) => !stable.includes(`${component}-${name}`)),
    isNodeReady: node !== undefined && isReady(node),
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
