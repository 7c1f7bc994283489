/** Finds add-ons that don't work: workloads whose pods aren't ready, and the gateway's certificate. Only reads. */
import type { AddOnWorkload } from "../../model/add-ons/catalog";
// Not the add-ons' modules: with their pins in the functions' bundle, a chart update would redeploy the functions.
import { WORKLOAD_NAMES } from "../../model/add-ons/workload-names";
import { type Condition, type Conditioned, find, type KubernetesApi, list } from "./api";

/** Without a readiness probe a pod is Ready whenever it runs, also between two crashes. */
export const SETTLING_SECONDS = 60;
/** cert-manager renews after two thirds of the lifetime: 30 days before the end of 90, and 15 before the end of 45. */
export const CERTIFICATE_DAYS = 14;
const GATEWAYS = "/apis/gateway.networking.k8s.io/v1/namespaces/gateway/gateways";

type WorkloadName = Pick<AddOnWorkload, "addOn" | "kind" | "namespace" | "name">;

export interface UnreadyWorkload extends WorkloadName {
  readonly ready: number;
  readonly desired: number;
  /** Label selector of its pods. */
  readonly selector: string;
}

/** A Deployment, a StatefulSet or a DaemonSet. */
export interface Workload {
  readonly metadata: { readonly namespace: string; readonly name: string };
  readonly spec: {
    readonly replicas?: number;
    readonly selector: { readonly matchLabels?: Readonly<Record<string, string>> };
    readonly template: { readonly spec: { readonly containers: readonly { readonly readinessProbe?: object }[] } };
  };
  readonly status?: {
    readonly readyReplicas?: number;
    readonly numberReady?: number;
    readonly desiredNumberScheduled?: number;
  };
}

/** Returns the numbers of pods that the workload's controller reports. */
export function readPodCounts({ spec, status }: Workload): Pick<UnreadyWorkload, "desired" | "ready"> {
  return {
    desired: spec.replicas ?? status?.desiredNumberScheduled ?? 0,
    ready: status?.readyReplicas ?? status?.numberReady ?? 0,
  };
}

/**
 * The installed add-on workloads with fewer ready pods than desired, the likely cause first. `ready: 0` is an outage;
 * more may be a rollout or a joining node. A pod without a readiness probe counts after SETTLING_SECONDS, so after a
 * deployment, call this until it returns nothing. Rejects if the API fails.
 */
export async function listUnreadyAddOns(api: KubernetesApi, now: Date): Promise<readonly UnreadyWorkload[]> {
  const paths = [...new Set(WORKLOAD_NAMES.map(formatListPath))];
  const lists = new Map(await Promise.all(paths.map(async (path) => [path, await list<Workload>(api, path)] as const)));
  const counted = await Promise.all(
    WORKLOAD_NAMES.map(async (planned) => {
      const found = lists.get(formatListPath(planned))?.find(({ metadata }) => metadata.name === planned.name);
      return found === undefined ? [] : [await countPods(api, planned, found, now)];
    }),
  );
  return counted.flat().filter(({ ready, desired }) => ready < desired);
}

/** One sentence for each workload without any ready pod. */
export async function listAddOnOutages(api: KubernetesApi, now: Date): Promise<readonly string[]> {
  return (await listUnreadyAddOns(api, now)).filter(({ ready }) => ready === 0).map(describeUnready);
}

/** "kube-system/ebs-csi-controller has 0 of 1 pods ready" */
export function describeUnready({ namespace, name, ready, desired }: UnreadyWorkload): string {
  return `${namespace}/${name} has ${ready} of ${desired} pods ready`;
}

function formatListPath({ kind, namespace }: WorkloadName): string {
  return `/apis/apps/v1/namespaces/${namespace}/${kind.toLowerCase()}s`;
}

async function countPods(
  api: KubernetesApi,
  { addOn, kind, namespace, name }: WorkloadName,
  found: Workload,
  now: Date,
): Promise<UnreadyWorkload> {
  const { spec } = found;
  const selector = Object.entries(spec.selector.matchLabels ?? {})
    .map((label) => label.join("="))
    .join();
  const workload = { addOn, kind, namespace, name, selector, ...readPodCounts(found) };
  if (spec.template.spec.containers.some(({ readinessProbe }) => readinessProbe !== undefined)) return workload;
  const path = `/api/v1/namespaces/${namespace}/pods?labelSelector=${encodeURIComponent(selector)}`;
  const settled = (await list<Conditioned>(api, path)).filter((pod) => {
    const { status: isReady, lastTransitionTime = "" } = findCondition(pod, "Ready") ?? {};
    return isReady === "True" && now.getTime() - Date.parse(lastTransitionTime) >= SETTLING_SECONDS * 1000;
  });
  return { ...workload, ready: settled.length };
}

/** Also the names of their Certificates and Secrets. The CRD is missing early in the first `up`. */
export async function listGatewayNames(api: KubernetesApi): Promise<readonly string[]> {
  const found = await find<{ readonly items: readonly Pick<Workload, "metadata">[] }>(api, GATEWAYS);
  return found?.items.map(({ metadata }) => metadata.name) ?? [];
}

/**
 * What is wrong with a gateway's Certificate; undefined if nothing is, or if cert-manager doesn't manage it. Pulumi
 * doesn't wait for it, because a failed order at Let's Encrypt would then stop every `up`, also one that repairs a node.
 */
export async function findCertificateProblem(api: KubernetesApi, name: string, now: Date): Promise<string | undefined> {
  const path = `/apis/cert-manager.io/v1/namespaces/gateway/certificates/${name}`;
  const certificate = await find<Conditioned & { readonly status?: { readonly notAfter?: string } }>(api, path);
  if (certificate === undefined) return undefined;
  const ready = findCondition(certificate, "Ready");
  // A failed order is only in this condition: Ready describes the Secret.
  const issuing = findCondition(certificate, "Issuing")?.message;
  const describe = (state: string, reason: string | undefined): string =>
    `the Certificate gateway/${name} ${state}${reason === undefined ? "" : ` (${reason})`}`;
  if (ready?.status !== "True") return describe("is not Ready", issuing ?? ready?.message);
  const { notAfter = "" } = certificate.status ?? {};
  const isExpiring = Date.parse(notAfter) - now.getTime() < CERTIFICATE_DAYS * 86_400_000;
  return isExpiring ? describe(`expires at ${notAfter}`, issuing) : undefined;
}

function findCondition({ status }: Conditioned, type: string): Condition | undefined {
  return status?.conditions?.find((condition) => condition.type === type);
}
