/** Finds what keeps a cluster from serving its applications, without changing anything. */
import { groupByKey } from "../../model/grouping";
import type { Plan } from "../../model/plan";
import { findCertificateProblem, type KubernetesWorkload, readDesiredAndReadyPodCounts } from "../kubernetes/add-ons";
import { hasReadyCondition, type ObjectWithConditions } from "../kubernetes/api";
import { isFluxSource, readFluxStates } from "../kubernetes/flux";
import type { KubernetesObjectClient, KubernetesObjectIdentity } from "../kubernetes/objects";
import { listUnfinishedPods, type Pod } from "../kubernetes/pods";
import { checkGatewayTargetHealth } from "../target-health";
import { nameWorkloadOfPod, type SavedWorkload } from "./workloads";

interface NamespacedObject {
  readonly metadata: { readonly namespace: string; readonly name: string };
}

interface ArgoApplication extends NamespacedObject {
  readonly status?: { readonly health?: { readonly status?: string } };
}

interface Event {
  readonly involvedObject: NamespacedObject["metadata"];
  readonly message: string;
}

/** A workload or a pod of the standby. */
interface WorkloadState {
  /** The workload's title, also for a pod. */
  readonly title: string;
  readonly namespace: string;
  /** The number of the workload's ready pods. */
  readonly ready: number;
  readonly problem: string | undefined;
}

const WORKLOAD_KINDS = ["Deployment", "StatefulSet", "DaemonSet"];

/**
 * Returns a message for each workload, pod, GitOps object and gateway that is not ready, and for each PVC in `mounted`
 * that is not bound yet. A workload is also ready once it has as many ready pods as in `saved`. Objects in
 * `kube-system` are ignored.
 */
export async function describeUnreadyObjects(
  cluster: KubernetesObjectClient,
  { account, gateways }: Plan,
  mounted: readonly KubernetesObjectIdentity[],
  saved: readonly SavedWorkload[],
): Promise<readonly string[]> {
  const problems: string[] = [];
  const add = (kind: string, { metadata }: NamespacedObject | KubernetesObjectIdentity, problem: string): void => {
    if (metadata.namespace !== "kube-system")
      problems.push(`${kind} ${metadata.namespace}/${metadata.name} ${problem}`);
  };
  // Flux's objects are read before the workloads. Once Flux reports ready, it has created its workloads, so the later
  // checks can't miss them.
  const flux = (await readFluxStates((path) => cluster.find(path), new Date())) ?? [];
  const applications = await cluster.list<ArgoApplication>("/apis/argoproj.io/v1alpha1/applications");
  const workloads = [...(await readWorkloadStates(cluster)), ...(await readPodStates(cluster))].filter(
    ({ namespace }) => namespace !== "kube-system",
  );
  const wanted = new Map(saved.map(({ title, ready }) => [title, ready]));
  const hasEnough = ({ title, ready }: WorkloadState): boolean => ready >= (wanted.get(title) ?? Infinity);

  // A namespace is explained if it has an unready workload that is not awaited, and lacks none that is.
  const existing = new Set(workloads.map(({ title }) => title));
  const explained = new Set(workloads.filter((one) => one.problem && hasEnough(one)).map(({ namespace }) => namespace));
  for (const { title, namespace, ready } of saved) if (ready > 0 && !existing.has(title)) explained.delete(namespace);

  // Only a Kustomization that has applied everything is excused by such a workload. Any other failure may be a missing
  // route, and Flux may yet uninstall an unready HelmRelease, which deletes its restored PVCs.
  const unready = flux.filter(({ state }) => state === "progressing" || state === "stuck");
  for (const { kind, namespace, reason } of unready)
    if (kind !== "Kustomization" || reason !== "HealthCheckFailed") explained.delete(namespace);
  // A source is reported only as a likely cause, because one that nothing waits for must not hold up a failover.
  const waitingNamespaces = new Set(
    unready.filter((one) => !isFluxSource(one) && !explained.has(one.namespace)).map(({ namespace }) => namespace),
  );
  for (const object of unready.filter(({ namespace }) => waitingNamespaces.has(namespace)))
    add(object.kind, { metadata: object }, `is not ready (${object.message})`);
  const suspended = flux.filter(({ state, isPalisades }) => state === "suspended" && isPalisades);
  for (const object of suspended.filter((one) => !isFluxSource(one) || waitingNamespaces.has(one.namespace)))
    add(object.kind, { metadata: object }, "is suspended, by its team or by a pipeline that deploys the stage waiting");
  for (const application of applications) {
    const { status = "not synced yet" } = application.status?.health ?? {};
    if (status !== "Healthy") add("Application", application, `is ${status}`);
  }
  // Each PVC in `mounted` had a pod in the backup. With Palisade's storage classes, a new volume is only created when a
  // pod uses its PVC. An unbound PVC therefore suggests that the pod is still missing, for example because an operator
  // has not created it yet.
  for (const claim of mounted) {
    const live = await cluster.findLive<{ readonly status?: { readonly phase: string } }>(claim);
    if (live?.status?.phase !== "Bound") add("PVC", claim, "had a pod in the backup, and has no volume yet");
  }
  problems.push(...workloads.filter((one) => !hasEnough(one)).flatMap(({ problem }) => problem ?? []));
  const api = await cluster.connect();
  for (const { name } of gateways) {
    const problem = await findCertificateProblem(api, name, new Date());
    if (problem !== undefined) problems.push(problem);
  }
  const [areHealthy, detail] = await checkGatewayTargetHealth(account.region, gateways);
  return areHealthy ? problems : [...problems, `the load balancer's targets are not healthy (${detail})`];
}

async function readWorkloadStates(cluster: KubernetesObjectClient): Promise<readonly WorkloadState[]> {
  // The FailedCreate events are read because they tell why a controller creates no pod, for example because admission
  // control rejects the pod's PVC.
  const failures = await cluster.list<Event>("/api/v1/events?fieldSelector=reason=FailedCreate");
  const states: WorkloadState[] = [];
  for (const kind of WORKLOAD_KINDS) {
    for (const workload of await cluster.list<KubernetesWorkload>(`/apis/apps/v1/${kind.toLowerCase()}s`)) {
      const { desired, ready } = readDesiredAndReadyPodCounts(workload);
      const { namespace, name } = workload.metadata;
      // The name is matched as a prefix, because the names of a Deployment's ReplicaSets begin with the Deployment's
      // name.
      const failure = failures.findLast(
        ({ involvedObject: involved }) => involved.namespace === namespace && involved.name.startsWith(name),
      );
      const title = `${kind} ${namespace}/${name}`;
      const problem = `${title} has ${ready} of ${desired} pods ready${failure ? ` (${failure.message})` : ""}`;
      states.push({ title, namespace, ready, problem: ready < desired ? problem : undefined });
    }
  }
  return states;
}

/**
 * Reads the pods directly, because operators such as CloudNativePG create pods without a Deployment, StatefulSet or
 * DaemonSet. The pods of Jobs are left out, because they serve no requests.
 */
async function readPodStates(cluster: KubernetesObjectClient): Promise<readonly WorkloadState[]> {
  const pods: Pod[] = [];
  for await (const pod of listUnfinishedPods(await cluster.connect())) {
    const { deletionTimestamp, ownerReferences } = pod.metadata;
    if (!deletionTimestamp && !ownerReferences?.some(({ kind }) => kind === "Job")) pods.push(pod);
  }
  const isReady = (pod: Pod): boolean => hasReadyCondition(pod as ObjectWithConditions);
  return [...groupByKey(pods, ({ metadata }) => nameWorkloadOfPod(metadata))].flatMap(([title, members]) => {
    const ready = members.filter(isReady).length;
    return members.map((pod) => {
      const { namespace, name } = pod.metadata;
      const { initContainerStatuses = [], containerStatuses = [], phase } = pod.status;
      const waitingContainer = [...initContainerStatuses, ...containerStatuses].find(({ state }) => state?.waiting);
      const problem = `Pod ${namespace}/${name} is not ready (${waitingContainer?.state?.waiting?.reason ?? phase})`;
      return { title, namespace, ready, problem: isReady(pod) ? undefined : problem };
    });
  });
}
