/** The `check-manifests` command evaluates a team's Kubernetes manifests with the same code as the policy pack. */
import { visible } from "../../../config/read/visible-text";
import { evaluateAdmission } from "../../../policy/admission/admission";
import { describeObjection, describeServiceAccount, type Objection } from "../../../policy/admission/answer";
import { nameResource } from "../../../policy/admission/requests";
import {
  groupOf,
  isClusterScoped,
  isNamespace,
  type KubernetesObject,
  objectsIn,
} from "../../../policy/kubernetes/kubernetes-objects";
import { type ResourceView, StackView } from "../../../policy/stack/stack";
import { at, properties, type Value } from "../../../policy/stack/value";
import { ExitCode, ExpectedError } from "../../lib/exit";
import { count } from "../../lib/render/findings";
import { formatJson, print, WIDTH, wrapped } from "../../lib/terminal";
import { type Manifest, readManifests } from "./manifests";
import { type NamespaceRules, readRules } from "./rules-file";

export interface CheckOptions {
  readonly rules: string;
  readonly json?: true;
}

/**
 * The admission result for one Kubernetes object. `objections` is empty if the cluster would admit the object without a
 * warning.
 */
export interface ObjectResult {
  readonly location: string;
  readonly kind: string;
  readonly name: string;
  readonly objections: readonly Objection[];
}

const NO_STACK = new StackView([]);
const NO_RESOURCE: ResourceView = { urn: "", type: "", name: "", props: {}, protect: false, propertyDependencies: {} };
const LABELS = { deny: "denied", warn: "warning", undecided: "undecided" } as const;

/**
 * Evaluates the manifests at `paths`, prints the results and returns the exit code. Throws ExpectedError if a file is
 * invalid or the manifests contain no object.
 */
export function checkManifests(paths: readonly string[], options: CheckOptions): number {
  const rules = readRules(options.rules);
  const results = evaluateManifests(rules, readManifests(paths, rules.flux?.variables));
  if (results.length === 0) {
    throw new ExpectedError(
      `${visible(paths.join(", "))}: has no Kubernetes object; name the folder that Flux applies`,
    );
  }
  const countWith = (action: Objection["action"]): number =>
    results.filter(({ objections }) => objections.some((one) => one.action === action)).length;
  const passed = countWith("deny") === 0;
  const { environment, namespace } = rules;
  if (options.json) process.stdout.write(formatJson({ environment, namespace, passed, objects: results }));
  else {
    const tally = `${countWith("deny")} denied, ${countWith("warn")} with warnings, ${countWith("undecided")} undecided`;
    const verdict = `${passed ? "PASSED" : "FAILED"} ${namespace} in ${environment}: ${count(results.length, "object")}, ${tally}`;
    print(...results.flatMap(renderResult), ...wrapped(visible(verdict), WIDTH));
  }
  return passed ? ExitCode.passed : ExitCode.failed;
}

function renderResult({ location, kind, name, objections }: ObjectResult): readonly string[] {
  const lines = objections.flatMap((one) =>
    wrapped(visible(`${LABELS[one.action]}: ${describeObjection(one)}`), WIDTH - 4).map(
      (line, index) => `${index === 0 ? "  " : "    "}${line}`,
    ),
  );
  return lines.length === 0 ? [] : [visible(`${location}: ${kind} ${name}`), ...lines, ""];
}

/**
 * Evaluates the objects in the manifests against a namespace's admission rules and Flux's RBAC permissions. Throws
 * ExpectedError if a manifest is not a Kubernetes object, because Flux would then apply nothing at all.
 */
export function evaluateManifests(rules: NamespaceRules, manifests: readonly Manifest[]): readonly ObjectResult[] {
  const { namespace, flux } = rules;
  const read = (value: Value) => objectsIn(value, { stack: NO_STACK, resource: NO_RESOURCE, field: "" });
  const found = manifests.flatMap(({ location, value }) => read(value).map((object) => ({ location, object })));
  const problems = found.flatMap(({ location, object }) =>
    typeof object === "string"
      ? `${location}: ${object}; give it apiVersion and kind, or move it out of the folder`
      : [],
  );
  if (problems.length > 0) throw new ExpectedError(problems.join("\n"));
  const subjects = found.flatMap(({ location, object }) => {
    // Skip the team's Namespace, which the stack owns, and a chart's test pods, which no Helm install creates.
    if (typeof object === "string" || (isNamespace(object) && object.name === namespace)) return [];
    if (isHelmTestHook(object)) return [];
    // Flux moves every namespaced object into the team's namespace. Without Flux, the namespace is only a default.
    const isMoved = !isClusterScoped(NO_STACK, object) && (flux || !at(object.body, "metadata", "namespace"));
    return { location, object: { ...object, field: "", ...(isMoved && { namespace }) } };
  });
  const cluster = rules.objects.flatMap((one) => read(properties(one))).filter((one) => typeof one !== "string");
  const objects = subjects.map(({ object }) => object);
  // Objects that RBAC denies are never created, so a team's own quota or admission policy doesn't affect its other
  // objects.
  const permissions = new Map(objects.map((object) => [object, flux ? checkPermission(flux, object) : []]));
  const permitted = objects.filter((object) => permissions.get(object)?.every(({ action }) => action !== "deny"));
  const user = describeServiceAccount(namespace, flux?.serviceAccount ?? "deployer");
  const answers = evaluateAdmission([...cluster, ...permitted], permitted, user);
  return subjects.map(({ location, object }) => ({
    location,
    kind: object.kind,
    name: typeof object.name === "string" && object.name !== "" ? object.name : "(unknown name)",
    objections: [
      ...(permissions.get(object) ?? []),
      ...checkNamespace(object, namespace),
      ...(answers.get(object) ?? []),
    ],
  }));
}

function isHelmTestHook({ body }: KubernetesObject): boolean {
  return /^test(?:-success)?$/.test(String(at(body, "metadata", "annotations", "helm.sh/hook")));
}

function checkNamespace(object: KubernetesObject, namespace: string): readonly Objection[] {
  if (object.namespace === undefined || object.namespace === namespace) return [];
  return [{ action: "undecided", source: "Namespace", message: `the rules are only those of ${namespace}` }];
}

/** Checks that Flux's service account has the RBAC permission to create the object. */
function checkPermission(flux: NonNullable<NamespaceRules["flux"]>, object: KubernetesObject): readonly Objection[] {
  const group = groupOf(object);
  const resource = [nameResource(object), group].filter(Boolean).join(".");
  if (object.namespace !== undefined && flux.resources.includes(resource)) return [];
  // A custom resource may be allowed after all, because an operator's chart can add its kinds to the ClusterRole
  // `edit`.
  const mayBeAggregated =
    object.namespace !== undefined && group.includes(".") && !/\.k8s\.io$|^cilium\.io$/.test(group);
  if (flux.hasOnlyKnownRoles && !mayBeAggregated) {
    const message = `Flux may not create ${resource}; have the platform project create it`;
    return [{ action: "deny", source: "RBAC", message }];
  }
  return [
    { action: "undecided", source: "RBAC", message: `only the cluster knows whether Flux may create ${resource}` },
  ];
}
