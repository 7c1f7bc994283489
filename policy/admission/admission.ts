/**
 * Evaluates the creation of Kubernetes objects as the cluster's admission control does, with LimitRanges, Pod Security,
 * ValidatingAdmissionPolicies and ResourceQuotas. Every object counts as new, as it would be after a disaster.
 * test/e2e/lab/admission.lab.ts compares the results with those of real API servers.
 */
import { isKind, type KubernetesObject, part, podOf } from "../kubernetes/kubernetes-objects";
import { baseline, restricted } from "../kubernetes/restricted-workloads";
import { push } from "../stack/stack";
import { isHidden } from "../stack/value";
import { type Answers, describeServiceAccount, doubt, type Objection, type User } from "./answer";
import { addDefaults, checkLimits } from "./limit-ranges";
import { readLabels } from "./matching";
import { type Consumer, checkQuotas } from "./quotas";
import { isLasting, listDependents } from "./requests";
import { Surroundings } from "./surroundings";
import type { AdmissionRequest } from "./validating-policies";

const CONTROLLER = describeServiceAccount("kube-system", "replicaset-controller");

/**
 * Returns the denials, warnings and undecided results that admission control would give for each new object, including
 * those for the pods and PVCs that controllers create for it.
 *
 * @param cluster Every object that is known to be in the cluster, including `newObjects`. All of them count for quotas.
 * @param newObjects The objects that `user` creates.
 */
export function evaluateAdmission(
  cluster: readonly KubernetesObject[],
  subjects: readonly KubernetesObject[],
  user: User,
): Answers {
  const surroundings = new Surroundings(cluster);
  const answers = new Map(subjects.map((one): [KubernetesObject, Objection[]] => [one, []]));
  const add = (origin: KubernetesObject, objection: Objection): void => {
    // A workload and its pod often get the same objection. Messages are compared by their start, because the pod's
    // message may end with a reason why it is undecided.
    const repeats = ({ source, message }: Objection): boolean =>
      source === objection.source && objection.message.startsWith(message);
    const known = answers.get(origin);
    if (known !== undefined && !known.some(repeats)) known.push(objection);
  };

  const consumers = new Map<KubernetesObject["namespace"], Consumer[]>();
  for (const origin of cluster) {
    if (origin.partial) {
      // Admission policies evaluate an object after the patch is applied, and most of that object is known only to the
      // cluster. So an objection to a patch is reported as undecided.
      const objections = answers.has(origin) ? surroundings.policies.evaluate({ object: origin, origin, user }) : [];
      for (const one of objections.filter(({ action }) => action !== "undecided"))
        add(origin, doubt(one, "it patches an existing object"));
      continue;
    }
    const dependents = listDependents(origin, surroundings.list("HorizontalPodAutoscaler", origin));
    const requests = [
      { object: origin, count: Number(isLasting(origin)), isCertain: true, user },
      ...dependents.map((one) => ({ ...one, user: CONTROLLER })),
    ];
    for (const request of requests) {
      const object = addDefaults(request.object, surroundings.list("LimitRange", origin));
      if (request.isCertain) push(consumers, origin.namespace, { object, count: request.count, origin });
      if (!answers.has(origin)) continue;
      const reason = request.isCertain ? surroundings.doubtObject(object, origin) : "its operator may change the pod";
      for (const one of evaluateRequest(surroundings, { object, origin, user: request.user }))
        add(origin, doubt(one, reason));
    }
    for (const one of findUnknownUsage(surroundings, origin)) add(origin, one);
  }
  for (const inNamespace of consumers.values()) {
    const quotas = inNamespace.slice(0, 1).flatMap(({ origin }) => surroundings.list("ResourceQuota", origin));
    for (const [{ object, origin }, objection] of checkQuotas(inNamespace, quotas))
      add(origin, doubt(objection, surroundings.doubtSettings("ResourceQuota", object)));
  }
  return answers;
}

/** Evaluates one request against LimitRanges, Pod Security and ValidatingAdmissionPolicies. */
function evaluateRequest(surroundings: Surroundings, request: AdmissionRequest): readonly Objection[] {
  const { object } = request;
  const limits = checkLimits(object, surroundings.list("LimitRange", object));
  const security = checkPodSecurity(object, surroundings.findNamespace(object));
  return [
    ...limits.map((one) => doubt(one, surroundings.doubtSettings("LimitRange", object))),
    ...security.map((one) => doubt(one, surroundings.doubtSettings("Namespace", object))),
    ...surroundings.policies.evaluate(request),
  ];
}

/** Returns the objections of Pod Security admission to a Pod, at the level that its namespace enforces. */
function checkPodSecurity(object: KubernetesObject, namespace: KubernetesObject | undefined): readonly Objection[] {
  const pod = isKind(object, "/Pod") ? podOf(object) : undefined;
  const level = namespace && readLabels(namespace)("pod-security.kubernetes.io/enforce");
  // Palisade's API servers exempt kube-system from Pod Security, and enforce "baseline" in a namespace without a label.
  if (pod === undefined || object.namespace === "kube-system" || level === "privileged") return [];
  const reason = typeof level === "string" ? undefined : "unless the namespace is privileged in the cluster";
  return (level === "restricted" ? restricted(pod) : baseline(pod))
    .filter(({ outcome }) => outcome !== "pass")
    .map(({ outcome, message }) =>
      doubt({ action: outcome === "fail" ? "deny" : "undecided", source: "PodSecurity", message }, reason),
    );
}

/**
 * Returns an undecided objection if the namespace has a ResourceQuota, and a Service's type or a workload's number of
 * replicas is not known. Unknown amounts of CPU, memory and storage are not reported here.
 */
function findUnknownUsage(surroundings: Surroundings, object: KubernetesObject): readonly Objection[] {
  const { field, value } = part(object, "spec", isKind(object, "/Service") ? "type" : "replicas");
  const matters = isKind(object, "/Service") || podOf(object) !== undefined;
  return matters && isHidden(value) && surroundings.list("ResourceQuota", object).length > 0
    ? [{ action: "undecided", source: "ResourceQuota", message: `${field} is not known` }]
    : [];
}
