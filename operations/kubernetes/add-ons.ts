/**
 * Finds add-ons that don't work: workloads whose pods aren't ready, and problems with a gateway's certificate. Nothing
 * here changes the cluster.
 */
import type { AddOnWorkload } from "../../model/add-ons/catalog";
// The workload names are imported from a generated list instead of the add-ons' own modules. Those modules would put
// the pinned chart versions into the Lambda bundle, and every chart update would then redeploy the Lambda functions.
import { WORKLOAD_NAMES } from "../../model/add-ons/workload-names";
import {
  findKubernetesObject,
  type KubernetesApiConnection,
  type KubernetesCondition,
  listKubernetesObjects,
  type ObjectWithConditions,
} from "./api";
import type { ContainerStatus } from "./pods";

/**
 * How long a pod without a readiness probe must have had the Ready condition before Palisade counts it as ready.
 * Kubernetes marks such a pod as Ready whenever it runs, even between two crashes.
 */
export const UNPROBED_POD_MIN_READY_SECONDS = 60;
/**
 * A gateway's certificate is reported if it expires in fewer than this many days, because its renewal is then overdue.
 * cert-manager renews after two thirds of the lifetime, which is 30 days before a 90-day certificate expires, and 15
 * days before a 45-day one does.
 */
export const CERTIFICATE_WARNING_DAYS = 14;
const GATEWAYS_PATH = "/apis/gateway.networking.k8s.io/v1/namespaces/gateway/gateways";

type WorkloadName = Pick<AddOnWorkload, "addOn" | "kind" | "namespace" | "name">;

/** An add-on's workload with its numbers of ready and desired pods. */
export interface UnreadyWorkload extends WorkloadName {
  readonly ready: number;
  readonly desired: number;
  /** The number of pods that a DaemonSet's rolling update has yet to replace. It is absent if there are none. */
  readonly outdated?: number;
  /** The label selector of the workload's pods. */
  readonly selector: string;
}

/** The fields that Palisade reads from a Deployment, a StatefulSet or a DaemonSet. */
export interface KubernetesWorkload {
  readonly metadata: { readonly namespace: string; readonly name: string; readonly generation?: number };
  readonly spec: {
    readonly replicas?: number;
    readonly updateStrategy?: { readonly type: string };
    readonly selector: { readonly matchLabels?: Readonly<Record<string, string>> };
    readonly template: { readonly spec: { readonly containers: readonly { readonly readinessProbe?: object }[] } };
  };
  readonly status?: {
    readonly readyReplicas?: number;
    readonly observedGeneration?: number;
    readonly updatedNumberScheduled?: number;
    readonly numberReady?: number;
    readonly desiredNumberScheduled?: number;
  };
}

/** Returns the numbers of desired and ready pods of a Deployment, StatefulSet or DaemonSet. */
export function readDesiredAndReadyPodCounts({
  spec,
  status,
}: KubernetesWorkload): Pick<UnreadyWorkload, "desired" | "ready"> {
  return {
    desired: spec.replicas ?? status?.desiredNumberScheduled ?? 0,
    ready: status?.readyReplicas ?? status?.numberReady ?? 0,
  };
}

/**
 * Returns the installed add-on workloads that have fewer ready pods than desired, or an unfinished update. They are in
 * the order of `WORKLOAD_NAMES`, so that a workload whose failure may explain the others comes first. Rejects if the
 * API fails.
 *
 * A workload without any ready pod has an outage. One with some ready pods may only be in a rollout, or waiting for a
 * new node. A pod without a readiness probe counts as ready only after `UNPROBED_POD_MIN_READY_SECONDS`, so right after
 * a deployment, callers should poll until the list is empty.
 */
export async function listUnreadyAddOns(api: KubernetesApiConnection, now: Date): Promise<readonly UnreadyWorkload[]> {
  const counted = await countAddOnPods(api, now, WORKLOAD_NAMES);
  return counted.filter(({ ready, desired, outdated }) => ready < desired || outdated !== undefined);
}

/** Counts the pods of each of `workloads` that is installed. */
export async function countAddOnPods(
  api: KubernetesApiConnection,
  now: Date,
  workloads: readonly WorkloadName[],
): Promise<readonly UnreadyWorkload[]> {
  const paths = [...new Set(workloads.map(formatListPath))];
  const lists = new Map(
    await Promise.all(
      paths.map(async (path) => [path, await listKubernetesObjects<KubernetesWorkload>(api, path)] as const),
    ),
  );
  const counted = await Promise.all(
    workloads.map(async (planned) => {
      const found = lists.get(formatListPath(planned))?.find(({ metadata }) => metadata.name === planned.name);
      return found === undefined ? [] : [await countPods(api, planned, found, now)];
    }),
  );
  return counted.flat();
}

/** Returns one message for each add-on workload that has no ready pod at all. */
export async function listAddOnOutages(api: KubernetesApiConnection, now: Date): Promise<readonly string[]> {
  return (await listUnreadyAddOns(api, now)).filter(({ ready }) => ready === 0).map(describeUnreadyWorkload);
}

/** Returns a message such as "kube-system/ebs-csi-controller has 0 of 1 pods ready". */
export function describeUnreadyWorkload({ namespace, name, ready, desired, outdated }: UnreadyWorkload): string {
  const update = outdated === undefined ? "" : `, and ${outdated} still to update`;
  return `${namespace}/${name} has ${ready} of ${desired} pods ready${update}`;
}

/** Returns whether a container has restarted so recently that it may only be between two crashes. */
export function hasJustRestarted({ restartCount, state }: ContainerStatus, now: Date): boolean {
  const startedAt = state?.running?.startedAt;
  if (startedAt === undefined) return false;
  return restartCount > 0 && now.getTime() - Date.parse(startedAt) < UNPROBED_POD_MIN_READY_SECONDS * 1000;
}

/**
 * Counts the pods that a DaemonSet's rolling update has yet to replace. Pulumi doesn't wait for a sensor's update, so
 * right after `up`, the ready pods may all be the old ones.
 */
function countOutdatedPods({ metadata, spec, status = {} }: KubernetesWorkload): number {
  if (spec.updateStrategy?.type !== "RollingUpdate") return 0;
  const { observedGeneration, desiredNumberScheduled = 0, updatedNumberScheduled = 0 } = status;
  return desiredNumberScheduled - (observedGeneration === metadata.generation ? updatedNumberScheduled : 0);
}

function formatListPath({ kind, namespace }: WorkloadName): string {
  return `/apis/apps/v1/namespaces/${namespace}/${kind.toLowerCase()}s`;
}

/**
 * Counts a workload's desired and ready pods. If none of its containers has a readiness probe, a pod counts as ready
 * only after it has been Ready for `UNPROBED_POD_MIN_READY_SECONDS`.
 */
async function countPods(
  api: KubernetesApiConnection,
  { addOn, kind, namespace, name }: WorkloadName,
  found: KubernetesWorkload,
  now: Date,
): Promise<UnreadyWorkload> {
  const { spec } = found;
  const selector = Object.entries(spec.selector.matchLabels ?? {})
    .map((label) => label.join("="))
    .join();
  const outdated = countOutdatedPods(found);
  const counts = { ...readDesiredAndReadyPodCounts(found), ...(outdated > 0 && { outdated }) };
  const workload = { addOn, kind, namespace, name, selector, ...counts };
  if (spec.template.spec.containers.some(({ readinessProbe }) => readinessProbe !== undefined)) return workload;
  const path = `/api/v1/namespaces/${namespace}/pods?labelSelector=${encodeURIComponent(selector)}`;
  const settled = (await listKubernetesObjects<ObjectWithConditions>(api, path)).filter((pod) => {
    const { status: isReady, lastTransitionTime = "" } = findCondition(pod, "Ready") ?? {};
    return (
      isReady === "True" && now.getTime() - Date.parse(lastTransitionTime) >= UNPROBED_POD_MIN_READY_SECONDS * 1000
    );
  });
  return { ...workload, ready: settled.length };
}

/**
 * Returns the names of the Gateways, which are also the names of their Certificates and Secrets. The list is empty
 * while the Gateway CRD is missing, as it is early in the first `up`.
 */
export async function listGatewayNames(api: KubernetesApiConnection): Promise<readonly string[]> {
  const found = await findKubernetesObject<{ readonly items: readonly Pick<KubernetesWorkload, "metadata">[] }>(
    api,
    GATEWAYS_PATH,
  );
  return found?.items.map(({ metadata }) => metadata.name) ?? [];
}

/**
 * Returns a message if a gateway's Certificate isn't Ready or expires soon. Returns undefined if the certificate is
 * fine, or if cert-manager doesn't manage it.
 *
 * This check is needed because `up` doesn't wait for the Certificate. If `up` did wait, a failed order at Let's Encrypt
 * would stop every `up`, even one that is meant to repair a node.
 */
export async function findCertificateProblem(
  api: KubernetesApiConnection,
  name: string,
  now: Date,
): Promise<string | undefined> {
  const path = `/apis/cert-manager.io/v1/namespaces/gateway/certificates/${name}`;
  const certificate = await findKubernetesObject<
    ObjectWithConditions & { readonly status?: { readonly notAfter?: string } }
  >(api, path);
  if (certificate === undefined) return undefined;
  const ready = findCondition(certificate, "Ready");
  // The Issuing condition is read too, because only that condition shows why cert-manager failed to obtain a new
  // certificate. The Ready condition describes just the certificate that is already in the Secret.
  const issuing = findCondition(certificate, "Issuing")?.message;
  const describe = (state: string, reason: string | undefined): string =>
    `the Certificate gateway/${name} ${state}${reason === undefined ? "" : ` (${reason})`}`;
  if (ready?.status !== "True") return describe("is not Ready", issuing ?? ready?.message);
  const { notAfter = "" } = certificate.status ?? {};
  const isExpiring = Date.parse(notAfter) - now.getTime() < CERTIFICATE_WARNING_DAYS * 86_400_000;
  return isExpiring ? describe(`expires at ${notAfter}`, issuing) : undefined;
}

function findCondition({ status }: ObjectWithConditions, type: string): KubernetesCondition | undefined {
  return status?.conditions?.find((condition) => condition.type === type);
}
