/** Indexes the objects that create pods, and resolves Services to those pods and their container ports. */
import { findPodSpec, isKind, type KubernetesObject } from "../kubernetes/kubernetes-objects";
import { isAddedLabel, type PodSelection } from "../kubernetes/network-policies";
import { appendToMapList, getOrCompute } from "../stack/stack";
import { containsUnknownOrSecret, getAtPath, isObjectValue, type ResourceValue, toArrayOrEmpty } from "../stack/value";
import type { NeedsContext } from "./need";
import { type Labels, listStableLabels, RELEASE_KEYS } from "./pod-labels";

export interface ContainerPort {
  readonly port: number;
  readonly protocol: string;
  /** The names that the containers give the port. It is undefined if the containers aren't known. */
  readonly portNames?: readonly string[];
}

/** An object that creates pods on the pod network, and whose namespace and pod labels are known. */
export interface Workload {
  readonly object: KubernetesObject;
  readonly namespace: string;
  readonly labels: Labels;
  /** The name of the service account, or undefined if it is not known. */
  readonly account: string | undefined;
  /** The pods as network policies see them. */
  readonly pods: PodSelection;
  readonly spec: ResourceValue | undefined;
  readonly containers: readonly ResourceValue[];
  readonly ports: readonly ContainerPort[];
}

/** A port of a Service, and the container port of one workload to which it leads. */
export interface ServiceTarget extends ContainerPort {
  readonly servicePort: number;
  /** The name of the Service's port, or else of the container's, or "". */
  readonly name: string;
}

export interface ServiceBackend {
  readonly workload: Workload;
  readonly targets: readonly ServiceTarget[];
}

const SERVICE_ACCOUNT_LABEL = "io.cilium.k8s.policy.serviceaccount";
const JOB_NAME_LABEL = "batch.kubernetes.io/job-name";

export function isHeadless({ body }: KubernetesObject): boolean {
  return getAtPath(body, "spec", "clusterIP") === "None";
}

/** Returns whether a port is for monitoring, according to its name. Applications don't call such a port. */
export function isMonitoringPort({ name }: Pick<ServiceTarget, "name">): boolean {
  return /metric|prom|monitor|exporter|telemetry|health|probe|pprof|debug/.test(name);
}

/** Returns the path of the pod template in an object that creates pods. It is empty for a Pod. */
export function findTemplatePath(object: KubernetesObject): readonly string[] | undefined {
  const field = findPodSpec({ ...object, field: "" })?.spec.field;
  return field?.split(".").slice(0, -1);
}

export class Workloads {
  readonly all: readonly Workload[];
  private readonly context: NeedsContext;
  /** The workloads by namespace, by namespace and label key, and by namespace and label. */
  private readonly index = new Map<string, Workload[]>();
  private readonly backends = new Map<KubernetesObject, readonly ServiceBackend[]>();
  private readonly selectors = new Map<Workload, Labels>();

  constructor(context: NeedsContext) {
    this.context = context;
    this.all = context.objects.flatMap((object) => readWorkload(context, object) ?? []);
    for (const workload of this.all) {
      const { namespace, labels } = workload;
      const keys = Object.entries(labels).flatMap(([key, value]) => [
        `${namespace} ${key}`,
        `${namespace} ${key}=${value}`,
      ]);
      for (const key of [namespace, ...keys]) appendToMapList(this.index, key, workload);
    }
  }

  /** Returns the workloads of a namespace whose pods have all the labels. */
  select(namespace: string, labels: Labels): readonly Workload[] {
    const entries = Object.entries(labels);
    const keys = entries.length === 0 ? [namespace] : entries.map(([key, value]) => `${namespace} ${key}=${value}`);
    const [fewest = []] = keys.map((key) => this.index.get(key) ?? []).sort((a, b) => a.length - b.length);
    return entries.length < 2
      ? fewest
      : fewest.filter((one) => entries.every(([key, value]) => one.labels[key] === value));
  }

  /** Returns the fewest stable labels that tell a workload's pods from the others of its namespace. */
  chooseLabels(workload: Workload): Labels {
    return getOrCompute(this.selectors, workload, () => {
      const { object, namespace } = workload;
      // A release without a name gets a random one when it is deployed, and its objects are named after it.
      const isUnnamed = this.context.facts.unnamedReleases?.includes(object.resource.parent ?? "") === true;
      const candidates = listStableLabels(workload.labels).filter(
        ([key]) => !(isUnnamed && RELEASE_KEYS.includes(key)),
      );
      let chosen: Labels = {};
      for (const [key, value] of candidates) {
        const count = this.select(namespace, chosen).length;
        const next = { ...chosen, [key]: value };
        if (Object.keys(chosen).length === 0 || this.select(namespace, next).length < count) chosen = next;
      }
      const name = getAtPath(object.body, "metadata", "name");
      const isNamedJob = isKind(object, "batch/Job") && typeof name === "string" && !isUnnamed;
      return candidates.length === 0 && isNamedJob ? { [JOB_NAME_LABEL]: name } : chosen;
    });
  }

  /** Returns the workloads behind a Service, each with the container ports to which the Service's ports lead. */
  listBackends(service: KubernetesObject): readonly ServiceBackend[] {
    return getOrCompute(this.backends, service, () => {
      const namespace = String(service.namespace);
      const selector = Object.entries(readStrings(getAtPath(service.body, "spec", "selector")) ?? {});
      // A label that no pod template has is set later, such as the one with which a database marks its primary.
      const known = selector.filter(([key]) => this.index.has(`${namespace} ${key}`));
      const isGuess = selector.some(([key]) => !this.index.has(`${namespace} ${key}`) && !isAddedLabel(key));
      if (known.length === 0) return [];
      return this.select(namespace, Object.fromEntries(known)).flatMap((workload) => {
        const targets = toArrayOrEmpty(getAtPath(service.body, "spec", "ports"))
          .flatMap((port) => resolveTarget(port, workload) ?? [])
          .filter(({ port }) => !isGuess || workload.ports.some((declared) => declared.port === port));
        // A Job often shares its chart's labels, but serves nothing.
        const serves = !isKind(workload.object, "batch/Job", "batch/CronJob") || workload.ports.length > 0;
        return serves && (targets.length > 0 || !isGuess) ? [{ workload, targets }] : [];
      });
    });
  }
}

/** Returns a map of strings, or undefined if the value or one of its entries is something else or not known. */
function readStrings(value: ResourceValue | undefined): Labels | undefined {
  const map = value ?? {};
  return isObjectValue(map) && Object.values(map).every((text) => typeof text === "string")
    ? (map as Labels)
    : undefined;
}

function readWorkload(context: NeedsContext, object: KubernetesObject): Workload | undefined {
  const { namespace } = object;
  const path = findTemplatePath(object);
  if (path === undefined || typeof namespace !== "string") return undefined;
  const spec = getAtPath(object.body, ...path, "spec");
  const labels = readStrings(getAtPath(object.body, ...path, "metadata", "labels"));
  // Network policies don't apply to pods on the host's network.
  if (labels === undefined || (getAtPath(spec, "hostNetwork") ?? false) !== false) return undefined;
  const containers = ["initContainers", "containers"].flatMap((list) => toArrayOrEmpty(getAtPath(spec, list)));
  const name = getAtPath(spec, "serviceAccountName") || getAtPath(spec, "serviceAccount") || "default";
  const account = typeof name === "string" ? name : undefined;
  const declaredNamespace = context.find("/Namespace", undefined, namespace);
  const pods: PodSelection = {
    namespace,
    labels: { ...labels, ...(account && { [SERVICE_ACCOUNT_LABEL]: account }) },
    hasNoOtherLabels: true,
    namespaceLabels: declaredNamespace && readStrings(getAtPath(declaredNamespace.body, "metadata", "labels")),
  };
  const ports = containers
    .flatMap((container) => toArrayOrEmpty(getAtPath(container, "ports")))
    .flatMap((entry): readonly ContainerPort[] => {
      const port = getAtPath(entry, "containerPort");
      const portName = getAtPath(entry, "name");
      const portNames = typeof portName === "string" ? [portName] : [];
      return typeof port === "number"
        ? [{ port, protocol: String(getAtPath(entry, "protocol") || "TCP"), portNames }]
        : [];
    });
  return { object, namespace, labels, account, pods, spec, containers, ports };
}

function resolveTarget(entry: ResourceValue, { ports }: Workload): ServiceTarget | undefined {
  const servicePort = getAtPath(entry, "port");
  if (typeof servicePort !== "number" || containsUnknownOrSecret(entry)) return undefined;
  const protocol = String(getAtPath(entry, "protocol") || "TCP");
  const target = getAtPath(entry, "targetPort") || servicePort;
  const declared = ports.filter(
    (one) => one.protocol === protocol && (one.port === target || one.portNames?.includes(String(target))),
  );
  const port = typeof target === "number" ? target : declared[0]?.port;
  if (port === undefined || !Number.isInteger(port) || port < 1 || port > 65535) return undefined;
  const portNames = declared.flatMap((one) => one.portNames ?? []);
  return { servicePort, port, protocol, portNames, name: String(getAtPath(entry, "name") ?? portNames[0] ?? "") };
}
