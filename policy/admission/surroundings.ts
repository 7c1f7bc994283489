/** The objects of a cluster that decide what it admits, and the reasons for which they may not tell the whole truth. */
import { byNamespace, isKind, isNamespace, type KubernetesObject } from "../kubernetes/kubernetes-objects";
import { at, hasHidden, listItems, type Value } from "../stack/value";
import { matchesObject } from "./matching";
import { isPalisades, ValidatingPolicies } from "./validating-policies";

const GROUP = "admissionregistration.k8s.io";
/** The label selector that matches every object. */
const EVERYTHING: Value = {};

/** A team's own mutation may add what a rule requires. Palisade's add nothing that a rule reads. */
export function isTeamMutation(object: KubernetesObject): boolean {
  return (
    isKind(object, `${GROUP}/MutatingWebhookConfiguration`, `${GROUP}/MutatingAdmissionPolicy`) && !isPalisades(object)
  );
}

/** Returns what a mutating policy, or each webhook of a configuration, applies to. */
function listConstraints({ body }: KubernetesObject): readonly Value[] {
  const constraints = at(body, "spec", "matchConstraints");
  if (constraints !== undefined) return [constraints];
  return listItems(body["webhooks"])
    .filter((webhook) => at(webhook, "rules") !== undefined)
    .map(
      (webhook): Value => ({
        resourceRules: at(webhook, "rules") ?? [],
        namespaceSelector: at(webhook, "namespaceSelector") ?? EVERYTHING,
        objectSelector: at(webhook, "objectSelector") ?? EVERYTHING,
      }),
    );
}

export class Surroundings {
  readonly policies: ValidatingPolicies;
  private readonly namespaces: ReadonlyMap<unknown, KubernetesObject>;
  private readonly inNamespace: ReturnType<typeof byNamespace>;
  /** "<kind> <namespace>" of each patch of a namespace or of its limits. */
  private readonly patched: ReadonlySet<string>;
  /** What each of a team's mutations applies to, in the form of `matchConstraints`. */
  private readonly mutations: readonly Value[];

  /** `cluster`: every object that is known to be there, and the patches. */
  constructor(cluster: readonly KubernetesObject[]) {
    const whole = cluster.filter(({ partial }) => !partial);
    this.policies = new ValidatingPolicies(whole);
    this.namespaces = new Map(whole.filter(isNamespace).map((one) => [one.name, one]));
    const kinds = ["/LimitRange", "/ResourceQuota", "autoscaling/HorizontalPodAutoscaler"];
    this.inNamespace = byNamespace(whole.filter((one) => typeof one.namespace === "string" && isKind(one, ...kinds)));
    this.patched = new Set(
      cluster.flatMap((one) =>
        one.partial ? `${one.kind} ${String(isNamespace(one) ? one.name : one.namespace)}` : [],
      ),
    );
    this.mutations = whole.filter(isTeamMutation).flatMap(listConstraints);
  }

  findNamespace({ namespace }: KubernetesObject): KubernetesObject | undefined {
    return this.namespaces.get(namespace);
  }

  list(
    kind: "LimitRange" | "ResourceQuota" | "HorizontalPodAutoscaler",
    { namespace }: KubernetesObject,
  ): readonly KubernetesObject[] {
    return this.inNamespace(namespace).filter((one) => one.kind === kind);
  }

  /** Returns why the object may reach the rules in another form, or in another namespace. */
  doubtObject(object: KubernetesObject, origin: KubernetesObject): string | undefined {
    if (origin.namespace === "default" && at(origin.body, "metadata", "namespace") === undefined)
      return "it names no namespace, so its provider chooses one";
    const labels = this.policies.readNamespaceLabels(object.namespace);
    const isMutated = this.mutations.some((match) => matchesObject(match, object, labels) !== false);
    return isMutated ? "a mutation may change the object first" : undefined;
  }

  /** Returns why the cluster may have other settings of this kind than the stack shows. */
  doubtSettings(kind: "LimitRange" | "ResourceQuota" | "Namespace", object: KubernetesObject): string | undefined {
    if (this.patched.has(`${kind} ${String(object.namespace)}`)) return `a patch changes the ${kind}`;
    if (kind === "Namespace") return undefined;
    if (this.list(kind, object).some(({ body }) => hasHidden(body["spec"]))) return `the ${kind} is not known`;
    const hasDefaults = ({ body }: KubernetesObject): boolean =>
      listItems(at(body, "spec", "limits")).some((item) => at(item, "type") === "Container");
    const isAmbiguous = isKind(object, "/Pod") && this.list("LimitRange", object).filter(hasDefaults).length > 1;
    return isAmbiguous ? "Kubernetes takes the defaults from any one of the LimitRanges" : undefined;
  }
}
