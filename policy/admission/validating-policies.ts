/** Evaluates ValidatingAdmissionPolicies as the API server does (k8s.io/apiserver, admission/plugin/policy/validating). */
import { groupOf, isKind, isNamespace, type KubernetesObject } from "../kubernetes/kubernetes-objects";
import { cached } from "../stack/stack";
import { allOf, at, isObject, listItems, type Properties, UNKNOWN, type Value } from "../stack/value";
import { doubt, type Objection, type User } from "./answer";
import { addVariables, convertToCel, evaluateExpression, type Scope } from "./cel";
import { type Labels, matchesObject, matchesSelector, readLabels } from "./matching";
import { describeCreation, nameResource, spellName } from "./requests";

export const POLICY = "admissionregistration.k8s.io/ValidatingAdmissionPolicy";
const NAME_LABEL = "kubernetes.io/metadata.name";

/**
 * The fields that the API server or an admission plugin sets if they are absent. Palisade's admission policies don't
 * depend on them. A team's own policy may read an absent one, and its result is then undecided.
 */
const DEFAULTED = `allocateLoadBalancerNodePorts backoffLimit clusterIP completionMode completions concurrencyPolicy
  defaultMode dnsPolicy enableServiceLinks externalTrafficPolicy failureThreshold group imagePullPolicy ingressClassName
  internalTrafficPolicy ipFamilyPolicy kind matches maxSurge maxUnavailable minReplicas nodePort parallelism periodSeconds
  podManagementPolicy policyTypes priority progressDeadlineSeconds protocol replicas restartPolicy revisionHistoryLimit
  schedulerName scheme serviceAccountName sessionAffinity storageClassName strategy successThreshold suspend targetPort
  terminationGracePeriodSeconds terminationMessagePolicy timeoutSeconds type updateStrategy volumeMode`.split(/\s+/);

/** A ValidatingAdmissionPolicy together with one of its bindings. */
interface BoundPolicy {
  readonly name: string;
  readonly spec: Value | undefined;
  readonly binding: Value | undefined;
  readonly action: "deny" | "warn";
  readonly isPalisades: boolean;
  /** The cluster's objects of the policy's `paramKind`, among which the binding selects the parameters. */
  readonly candidates: readonly KubernetesObject[];
}

export interface AdmissionRequest {
  readonly object: KubernetesObject;
  readonly user: User;
  /** The object that the user wrote. In messages, its string values are replaced by the paths of their fields. */
  readonly origin: KubernetesObject;
}

/** Evaluates requests against the ValidatingAdmissionPolicies of a cluster that have a binding with Deny or Warn. */
export class ValidatingPolicies {
  private readonly policies: readonly BoundPolicy[];
  private readonly namespaces: ReadonlyMap<unknown, KubernetesObject>;
  private readonly converted = new Map<KubernetesObject, unknown>();

  /**
   * Reads the admission policies and their bindings from `cluster`, which lists every object known to be in the
   * cluster.
   */
  constructor(cluster: readonly KubernetesObject[]) {
    const whole = cluster.filter(({ partial }) => !partial);
    this.namespaces = new Map(whole.filter(isNamespace).map((one) => [one.name, one]));
    const definitions = new Map<unknown, KubernetesObject>(
      whole.filter((one) => isKind(one, POLICY)).map((one) => [one.name, one]),
    );
    this.policies = whole
      .filter((one) => isKind(one, `${POLICY}Binding`))
      .flatMap(({ body }): readonly BoundPolicy[] => {
        const policy = definitions.get(at(body, "spec", "policyName"));
        const actions = listItems(at(body, "spec", "validationActions"));
        if (policy === undefined || !(actions.includes("Deny") || actions.includes("Warn"))) return [];
        const paramKind = at(policy.body, "spec", "paramKind", "kind");
        return [
          {
            name: String(spellName(policy.name)),
            spec: at(policy.body, "spec"),
            binding: at(body, "spec"),
            action: actions.includes("Deny") ? "deny" : "warn",
            isPalisades: isPalisades(policy),
            candidates: paramKind === undefined ? [] : whole.filter(({ kind }) => kind === paramKind),
          },
        ];
      });
  }

  evaluate(request: AdmissionRequest): readonly Objection[] {
    const { object } = request;
    const labels = this.readNamespaceLabels(isNamespace(object) ? object.name : object.namespace);
    const scopes = new Map<boolean, Scope>();
    return this.policies.flatMap((policy) => {
      const matchesPolicy = matchesObject(at(policy.spec, "matchConstraints"), object, labels);
      if (matchesPolicy === false) return [];
      const matches = allOf([matchesPolicy, matchesObject(at(policy.binding, "matchResources"), object, labels)]);
      if (matches === false) return [];
      const scope = cached(scopes, policy.isPalisades, () => this.createScope(request, policy.isPalisades));
      const objections = this.evaluateWithParameters(policy, request, scope);
      return objections.map((one) =>
        doubt(one, matches === UNKNOWN ? "it is not known whether the policy applies" : undefined),
      );
    });
  }

  /**
   * Returns a lookup for a namespace's labels. If the namespace exists only in the cluster, every label is unknown
   * except `kubernetes.io/metadata.name`.
   */
  readNamespaceLabels(name: KubernetesObject["namespace"]): Labels | undefined {
    if (name === undefined) return undefined;
    const namespace = this.namespaces.get(name);
    return (key) => {
      if (key === NAME_LABEL) return spellName(name);
      return namespace ? readLabels(namespace)(key) : UNKNOWN;
    };
  }

  private createScope({ object, user }: AdmissionRequest, isPalisadesPolicy: boolean): Scope {
    const name = spellName(object.namespace ?? "");
    const group = groupOf(object);
    const version = object.apiVersion.split("/").at(-1) ?? "";
    const request: Properties = {
      operation: "CREATE",
      kind: { group, version, kind: object.kind },
      resource: { group, version, resource: nameResource(object) },
      name: spellName(object.name),
      namespace: name,
      // For a team's admission policy, the user who creates a pod or PVC from a template is unknown, because each kind
      // of workload has its own controller. Palisade's policies don't tell the controllers apart.
      userInfo: { ...user, ...(!isPalisadesPolicy && object.name === UNKNOWN && { username: UNKNOWN }) },
    };
    const namespace = this.namespaces.get(object.namespace);
    const unknownNamespace: Properties = { metadata: { name, labels: UNKNOWN, annotations: UNKNOWN } };
    return {
      object: convertToCel(describeCreation(object), "object", isPalisadesPolicy ? [] : DEFAULTED),
      oldObject: null,
      request: convertToCel(request, "request"),
      namespaceObject: namespace
        ? this.convert(namespace)
        : convertToCel(object.namespace === undefined ? null : unknownNamespace, "namespaceObject"),
    };
  }

  private convert(object: KubernetesObject): unknown {
    return cached(this.converted, object, () => convertToCel(describeCreation(object), object.kind));
  }

  private evaluateWithParameters(policy: BoundPolicy, request: AdmissionRequest, scope: Scope): readonly Objection[] {
    const surroundings = this.namespaces.get(request.object.namespace);
    const evaluate = (parameter?: KubernetesObject): readonly Objection[] =>
      validate(policy, { ...scope, params: parameter ? this.convert(parameter) : null }, (message) =>
        hideValues(message, request.origin, JSON.stringify([policy.spec, surroundings?.body, parameter?.body])),
      );
    const reference = at(policy.binding, "paramRef");
    if (reference === undefined || at(policy.spec, "paramKind") === undefined) return evaluate();
    const parameters = policy.candidates.filter((one) => isParameter(reference, one, request.object.namespace));
    if (parameters.length > 0) return parameters.flatMap(evaluate);
    if (at(reference, "parameterNotFoundAction") === "Allow") return [];
    return [{ action: "undecided", source: policy.name, message: "only the cluster has the policy's parameters" }];
  }
}

export function isPalisades(object: KubernetesObject): boolean {
  return readLabels(object)("app.kubernetes.io/managed-by") === "palisade";
}

/** Returns whether a binding's `paramRef` selects the candidate as the parameter for a request in a namespace. */
export function isParameter(
  reference: Value,
  candidate: KubernetesObject,
  namespace: KubernetesObject["namespace"],
): boolean {
  if (candidate.namespace !== undefined && candidate.namespace !== (at(reference, "namespace") ?? namespace))
    return false;
  const name = at(reference, "name");
  return name === undefined
    ? matchesSelector(at(reference, "selector"), readLabels(candidate)) === true
    : name === candidate.name;
}

/**
 * Evaluates an admission policy's `matchConditions` and `validations`, and returns an objection for each validation
 * that fails or can't be evaluated.
 */
function validate(policy: BoundPolicy, given: Scope, redact: (message: string) => string): readonly Objection[] {
  const { name: source, spec, action } = policy;
  const readExpression = (entry: Value): string => String(at(entry, "expression"));
  const conditions = listItems(at(spec, "matchConditions")).map((one) =>
    evaluateExpression(readExpression(one), given),
  );
  if (conditions.some((one) => "value" in one && one.value === false)) return [];
  const [obstacle] = conditions.flatMap((one) => ("obstacle" in one ? one.obstacle : []));
  const variables = listItems(at(spec, "variables")).map(
    (one) => [String(at(one, "name")), readExpression(one)] as const,
  );
  const scope = addVariables(given, variables);
  return listItems(at(spec, "validations")).flatMap((validation, index): readonly Objection[] => {
    const result = evaluateExpression(readExpression(validation), scope);
    if ("obstacle" in result) return [{ action: "undecided", source, message: result.obstacle, validation: index }];
    if (result.value === true) return [];
    // Only Palisade's `messageExpression`s are evaluated, because a team's expression could put all or part of a secret
    // from its parameter into the message.
    const template = policy.isPalisades ? at(validation, "messageExpression") : undefined;
    const written = typeof template === "string" ? evaluateExpression(template, scope) : undefined;
    const message =
      written !== undefined && "value" in written
        ? redact(String(written.value))
        : String(at(validation, "message") ?? `failed expression: ${readExpression(validation)}`);
    return [doubt({ action, source, message, validation: index }, obstacle)];
  });
}

/** The minimum length of a string that is redacted from a message, because shorter strings would match by chance. */
const SHORTEST_HIDDEN = 4;

/** Replaces the object's string values in a message by the paths of their fields, unless `known` contains them too. */
function hideValues(message: string, { body }: KubernetesObject, known: string): string {
  // A string is split at its first dot and both parts are looked up, because a namespace's default host name is the
  // namespace's name, a dot and the domain.
  const isKnown = (text: string): boolean => text.split(/\.(.*)/s, 2).every((part) => known.includes(part));
  // The metadata is searched last, because the Kubernetes provider copies the inputs into an annotation, and adds the
  // object's name to it.
  const { metadata = null, ...rest } = body;
  const texts = listStringsWithPaths({ ...rest, metadata }, "")
    .filter(([text]) => text.length >= SHORTEST_HIDDEN && message.includes(text) && !isKnown(text))
    .toSorted(([one], [other]) => other.length - one.length);
  // Values are first replaced by numbered markers, so that a later value is not found inside an inserted field path.
  return texts
    .reduce((marked, [text], index) => marked.replaceAll(text, `\0${index}\0`), message)
    .split("\0")
    .map((piece, place) => (place % 2 === 0 ? piece : texts[Number(piece)]?.[1]))
    .join("");
}

function listStringsWithPaths(value: Value, path: string): readonly (readonly [text: string, path: string])[] {
  if (typeof value === "string") return [[value, path]];
  if (!isObject(value) && !Array.isArray(value)) return [];
  return Object.entries<Value>(value).flatMap(([key, child]) =>
    listStringsWithPaths(child, path ? `${path}.${key}` : key),
  );
}
