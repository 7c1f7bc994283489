/**
 * Computes the IDs that a lasting suppression lists. Users' files have these IDs, so the computation must not change.
 *
 * An ID covers the policy, the resource or object, and a choice's field and grant. It leaves out the wording of the
 * message, and what differs between an offline preview and a deployment: the stack, list indexes, the API version,
 * defaults, and the random suffixes of names.
 */
import type { Choice, PolicyMetadata, PolicyResult } from "../definition";
import { computeDigest } from "../kubernetes/helm-digest";
import { getApiGroup } from "../kubernetes/kubernetes-objects";
import { memoizePerStack, type ResourceView, type StackView, toCanonicalType } from "../stack/stack";
import { containsUnknownOrSecret, getAtPath, isObjectValue, type ResourceValue, toArrayOrEmpty } from "../stack/value";
import { concernsPalisade } from "./ownership";

/** What a lasting suppression must list in order to accept one result of a policy. */
export interface IdentifiedResult {
  /** The URN that the suppression names: that of the resource, or of the chart or manifest that has the object. */
  readonly urn: string;
  /** One finding for each choice. `id` has sixteen hexadecimal digits, and `description` is never compared. */
  readonly findings: readonly { readonly id: string; readonly description: string }[];
}

/** Matches the types of Helm resources: `helm.v3.Release`, `helm.v3.Chart` and `helm.v4.Chart`. */
const HELM_TYPES = /^kubernetes:helm\.sh\/v\d:(?:Chart|Release)$/;
const MANIFEST_TYPES = /^kubernetes:(?:yaml(?:\/v2)?:Config(?:Group|File)|kustomize(?:\/v2)?:Directory)$/;
const GENERATED_SUFFIX = /-[0-9a-f]{8}$/;

/** Returns the type and the Pulumi name in a URN. */
export function parseUrn(urn: string): Pick<ResourceView, "type" | "name"> {
  const [, , types = "", ...name] = urn.split("::");
  return { type: toCanonicalType(types.slice(types.lastIndexOf("$") + 1)), name: name.join("::") };
}

export function isHelmResource(urn: string): boolean {
  return HELM_TYPES.test(parseUrn(urn).type);
}

/**
 * Returns the chart or manifest that an object's resource comes from. Its suppression covers the object, which in an
 * offline preview may have no resource of its own.
 */
export function findBundle(stack: StackView, resource: ResourceView): ResourceView | undefined {
  return [stack.find(resource.parent), resource].find(
    (candidate) => candidate !== undefined && (HELM_TYPES.test(candidate.type) || MANIFEST_TYPES.test(candidate.type)),
  );
}

/**
 * Returns undefined if no lasting suppression can accept the result: the policy is critical, the check offers no
 * choices, it concerns Palisade's own resources, or a choice depends on an unknown value.
 *
 * @param stack Is missing when the Pulumi engine evaluates a single resource.
 */
export function identifyResult(
  { name: policy, severity }: Pick<PolicyMetadata, "name" | "severity">,
  { urn, choices = [] }: PolicyResult,
  stack: StackView | undefined,
): IdentifiedResult | undefined {
  if (severity === "critical" || choices.length === 0 || concernsPalisade(stack, policy, urn)) return undefined;
  const subjects = choices.map((choice) => ({ choice, ...identifySubject(stack, urn, choice) }));
  const findings: IdentifiedResult["findings"][number][] = [];
  for (const { choice, identity: subject, label, mapText } of subjects) {
    const identity: ResourceValue = { policy, ...subject, field: choice.field, grant: choice.grant ?? null };
    if (containsUnknownOrSecret(identity)) return undefined;
    const id = computeDigest(normalizeGrant(identity, mapText)).slice(-16);
    findings.push({ id, description: `${label}${choice.description}` });
  }
  return { urn: subjects[0]?.urn ?? urn, findings };
}

/** The resource or object that makes a choice. */
interface Subject {
  readonly urn: string;
  readonly identity: Readonly<Record<string, ResourceValue>>;
  /** The start of a description. */
  readonly label: string;
  /** Removes what Pulumi has generated from a name. */
  readonly mapText?: (text: string) => string;
}

function identifySubject(stack: StackView | undefined, urn: string, { object, target = null }: Choice): Subject {
  if (object === undefined || stack === undefined) return { urn, identity: parseUrn(urn), label: "" };
  const { kind, namespace = null, name, resource } = object;
  const bundle = findBundle(stack, resource);
  const mapText = (text: string): string => indexGeneratedNames(stack).get(text) ?? text;
  if (bundle === undefined && object.field === "")
    return { urn: resource.urn, identity: { ...parseUrn(resource.urn), namespace, target }, label: "", mapText };
  const identity: Subject["identity"] = { group: getApiGroup(object), kind, namespace, name };
  const label = `${kind} ${namespace === null ? "" : `${String(namespace)}/`}${String(name)}: `;
  if (bundle === undefined || !HELM_TYPES.test(bundle.type))
    return { urn: (bundle ?? resource).urn, identity: { ...identity, target }, label, mapText };
  return { urn: bundle.urn, identity, label, mapText: (text) => removeReleaseSuffix(bundle, text) };
}

/**
 * Returns the Pulumi names of the Kubernetes resources without a fixed name. The keys are the generated names, and the
 * URNs, which stand for names that aren't known yet.
 */
const indexGeneratedNames = memoizePerStack((stack): ReadonlyMap<string, string> => {
  const names = new Map<string, string>();
  for (const { urn, type, name, props } of stack.resources) {
    if (!type.startsWith("kubernetes:")) continue;
    const actual = getAtPath(props, "metadata", "name");
    if (typeof actual !== "string") names.set(urn, name);
    else if (actual.replace(GENERATED_SUFFIX, "") === name) names.set(actual, name);
  }
  return names;
});

/**
 * Removes the random suffix that Pulumi gives a release without a `name`. Charts copy the release's name into the names
 * of their objects.
 */
function removeReleaseSuffix({ name, props }: ResourceView, text: string): string {
  const release = props["name"];
  const isGenerated = typeof release === "string" && release.replace(GENERATED_SUFFIX, "") === name;
  return isGenerated ? text.replaceAll(release, name) : text;
}

/** Treats each list in a value as a set, and removes null and empty lists from objects, as the API server does. */
export function normalizeGrant(
  value: ResourceValue,
  mapText: (text: string) => string = (text) => text,
): ResourceValue {
  if (typeof value === "string") return mapText(value);
  if (isObjectValue(value)) {
    const entries = Object.entries(value).map(([key, child]) => [key, normalizeGrant(child, mapText)] as const);
    return Object.fromEntries(entries.filter(([, child]) => child !== null));
  }
  if (!Array.isArray(value)) return value;
  const digests = toArrayOrEmpty(value).map((element) => computeDigest([normalizeGrant(element, mapText)]));
  return digests.length === 0 ? null : [...new Set(digests)].sort();
}
