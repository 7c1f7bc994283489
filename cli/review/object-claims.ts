/** Collects which resource owns each Kubernetes object of a stack, in the form in which the gate's report stores it. */
import { z } from "zod";
import { getAtDottedPath } from "../../config/read/schema-walk";
import { omitUndefined } from "../../model/optional-properties";
import { readProviderUrn } from "../../model/state";
import {
  collectKubernetesObjects,
  HELM_RELEASE_TYPE,
  type KubernetesObject,
} from "../../policy/kubernetes/kubernetes-objects";
import {
  describeObjectOwner,
  identifyObject,
  isHelmHook,
  type ObjectIdentity,
} from "../../policy/kubernetes/object-owners";
import { findReviewedChart } from "../../policy/kubernetes/reviewed-charts";
import { isFromStackFile } from "../../policy/stack/origin";
import type { ResourceView } from "../../policy/stack/stack";
import { getAtPath, listNestedStrings, toResourceProperties, UNKNOWN } from "../../policy/stack/value";
import { getStackViewForPolicies, type PulumiStateForPolicies } from "../evaluate/evaluator";
import type { UntypedStateResource } from "../evaluate/state-view";
import { PULUMI_SECRET_SIGNATURE } from "../offline/deployment";
import { computeShortDigest } from "./resource-changes";

const claimSchema = z.object({
  object: z.object({ group: z.string(), kind: z.string(), namespace: z.string().optional(), name: z.string() }),
  /** The resource that creates the object: its own, or that of its chart or group. */
  urn: z.string(),
  /** That resource in words. */
  owner: z.string(),
  /** A digest of the inputs that make a chart another owner although its URN stays, such as a release's name. */
  instance: z.string().optional(),
  /** The reason why it isn't certain that an existing object makes the creation fail. */
  doubt: z.string().optional(),
  /** The setting with which the owner takes over an existing object. */
  adoptsWith: z.string().optional(),
  /** True if the object stays in the cluster when its owner is removed. */
  isRetained: z.boolean().optional(),
  /** True for the namespace of `createNamespace`, which Helm creates only if it is missing, and never deletes. */
  isImplied: z.boolean().optional(),
  /** The URNs of the Helm releases that are updated before the object is created. */
  after: z.array(z.string()).readonly().optional(),
});
/** A resource's claim to a Kubernetes object. */
export type ObjectClaim = z.infer<typeof claimSchema>;

export const objectOwnersSchema = z.object({
  claims: z.array(claimSchema).readonly(),
  /** The add-ons' Helm releases. Their objects are not listed, because the record of each reviewed chart has them. */
  addOns: z
    .array(z.object({ urn: z.string(), chart: z.string(), namespace: z.string(), hasHelmController: z.boolean() }))
    .readonly(),
});
export type ObjectOwners = z.infer<typeof objectOwnersSchema>;

/** The group and kind that stand for a Helm release itself, whose name Helm also allows only once in a namespace. */
export const HELM_RELEASE_KIND = { group: "helm.sh", kind: "Release" } as const;

/** Matches the components whose children only the provider creates, so that an offline preview lacks them. */
const REMOTE_GROUP_TYPES = /^kubernetes:(?:helm\.sh\/v3:Release|helm\.sh\/v4:Chart|(?:yaml|kustomize)\/v2:\w+)$/;

/** Matches the plain text of each Pulumi secret in the JSON of a resource's inputs. */
const SECRET_TEXTS = new RegExp(String.raw`(?<=${PULUMI_SECRET_SIGNATURE}","\w+":"(?:\\")?)[^"\\]+`, "g");

/** Returns a function that replaces a name by a digest if it contains one of the secrets in `inputs`. */
export function createNameMask(inputs: unknown): (name: string) => string {
  const secrets = JSON.stringify(inputs).match(SECRET_TEXTS) ?? [];
  return (name) => (secrets.some((text) => name.includes(text)) ? computeShortDigest(name, 4) : name);
}

/**
 * Returns a lookup for the URNs of the selected resources on which a resource depends, directly, through its parent or
 * through other resources. A state lists each resource after its dependencies.
 */
export function indexDependencies(
  resources: readonly UntypedStateResource[],
  isSelected: (urn: string) => boolean,
): (urn: string) => readonly string[] {
  const index = new Map<string, readonly string[]>();
  for (const { urn, parent = "", dependencies = [] } of resources) {
    const indirect = [parent, ...dependencies].flatMap((other) => index.get(other) ?? []);
    index.set(urn, [...new Set([...dependencies.filter(isSelected), ...indirect])]);
  }
  return (urn) => index.get(urn) ?? [];
}

/** Returns the resource that creates an object: its chart or group if it has one, and otherwise its own. */
export function findCreatingResource(
  { resource }: KubernetesObject,
  byUrn: ReadonlyMap<string, UntypedStateResource>,
): UntypedStateResource | undefined {
  const parent = byUrn.get(resource.parent ?? "");
  const own = byUrn.get(resource.urn);
  const isChild = own === undefined || (parent?.custom !== true && REMOTE_GROUP_TYPES.test(parent?.type ?? ""));
  return isChild ? parent : own;
}

/** Collects the owners of a stack's objects. `state` has the values of secrets, but the result has none. */
export function collectObjectOwners(state: PulumiStateForPolicies): ObjectOwners {
  const { resources } = state.deployment;
  const stack = getStackViewForPolicies(state);
  const byUrn = new Map(resources.map((resource) => [resource.urn, resource]));
  const listEarlierReleases = indexDependencies(
    resources,
    (urn) => urn.includes(`${HELM_RELEASE_TYPE}::`) && !isFromStackFile(urn),
  );
  const releases = stack.ofType(HELM_RELEASE_TYPE);
  const objects = [...releases.map(toReleaseObject), ...collectKubernetesObjects(stack).objects];
  const claims = objects.flatMap((object) => {
    const creator = findCreatingResource(object, byUrn);
    if (creator === undefined || creator.external || creator.delete || object.partial || isAutoNamed(object, creator))
      return [];
    const after = listEarlierReleases(creator.urn);
    const provider = byUrn.get(readProviderUrn(creator.provider ?? ""));
    return { ...buildClaim(object, creator, provider), ...(after.length > 0 && { after }) };
  });
  const addOns = releases.flatMap((release) => {
    const { urn, props } = release;
    const chart = findReviewedChart(release);
    const hasHelmController = getAtPath(props, "values", "helmController", "create") === true;
    return chart === undefined ? [] : { urn, chart, namespace: String(props["namespace"]), hasHelmController };
  });
  return { claims: maskSecretNames(claims, byUrn), addOns };
}

function toReleaseObject(resource: ResourceView): KubernetesObject {
  const { name = null } = resource.props;
  const namespace = resource.props["namespace"] || "default";
  return {
    apiVersion: `${HELM_RELEASE_KIND.group}/v3`,
    kind: HELM_RELEASE_KIND.kind,
    name: String(name),
    namespace: typeof namespace === "string" ? namespace : UNKNOWN,
    body: { metadata: { name } },
    resource,
    field: "",
    partial: false,
  };
}

/** Returns whether Pulumi or Kubernetes generates an object's name, so that it can't collide. */
function isAutoNamed(
  { body, field, resource }: KubernetesObject,
  { urn, type, inputs }: UntypedStateResource,
): boolean {
  if (getAtPath(body, "metadata", "name") === undefined) return true;
  if (resource.urn !== urn || field !== "") return false;
  // The offline preview gives an auto-named resource a name in its outputs, so only its inputs tell.
  if (type === HELM_RELEASE_TYPE) return !inputs["name"];
  const isMarked = getAtPath(body, "metadata", "annotations", "pulumi.com/autonamed") === "true";
  return isMarked || getAtPath(toResourceProperties(inputs), "metadata", "name") === undefined;
}

function buildClaim(
  object: KubernetesObject,
  creator: UntypedStateResource,
  provider: UntypedStateResource | undefined,
): ObjectClaim {
  const { urn, type, inputs } = creator;
  const identity = identifyObject(object);
  const isRelease = type === HELM_RELEASE_TYPE;
  const isInRelease = isRelease && object.resource.urn !== urn;
  const isUpserted = !isRelease && String(provider?.inputs["upsertExistingObjects"]) === "true";
  const isKept = isInRelease && getAtPath(object.body, "metadata", "annotations", "helm.sh/resource-policy") === "keep";
  const instance = isRelease ? [inputs["name"], inputs["namespace"]] : inputs["resourcePrefix"];
  const [adoptsWith] = [
    ...(creator.importID ? ["import"] : []),
    ...(isInRelease && inputs["takeOwnership"] === true ? ["takeOwnership"] : []),
    ...(isUpserted ? ["upsertExistingObjects"] : []),
  ];
  const hasClusterProvider = provider !== undefined && isFromStackFile(provider.urn);
  const isImplied = inputs["createNamespace"] && identity.kind === "Namespace" && identity.name === inputs["namespace"];
  return {
    object: identity,
    urn,
    owner: describeObjectOwner({ urn, parent: creator.parent }),
    ...omitUndefined({
      instance: instance === undefined ? undefined : computeShortDigest(instance, 4),
      doubt: hasClusterProvider ? findDoubt(object, identity, creator) : "another provider may reach another cluster",
      adoptsWith,
    }),
    ...((creator.retainOnDelete === true || isKept) && { isRetained: true }),
    ...(isImplied ? { isImplied: true } : {}),
  };
}

function findDoubt(
  object: KubernetesObject,
  { name }: ObjectIdentity,
  { urn, type, inputs }: UntypedStateResource,
): string | undefined {
  if (type !== HELM_RELEASE_TYPE) {
    const release = getAtPath(object.body, "metadata", "annotations", "meta.helm.sh/release-name");
    return release === undefined ? undefined : "Helm adopts an object that has its release's annotations";
  }
  if (isHelmHook(object)) return "by default, a Helm hook deletes an existing object instead";
  // A release without a name is rendered under its resource's name, but deployed with a random suffix.
  const release = urn.slice(urn.lastIndexOf("::") + 2);
  if (inputs["name"] || !name.includes(release)) return undefined;
  const values = listNestedStrings(toResourceProperties(inputs["values"]));
  const isFromValues = values.some((value) => value.includes(release) && name.startsWith(value));
  return isFromValues ? undefined : "the name may get the release's random suffix";
}

/** Hides the names that contain a secret of their owner, in all claims, so that equal names stay equal. */
function maskSecretNames(
  claims: readonly ObjectClaim[],
  byUrn: ReadonlyMap<string, UntypedStateResource>,
): readonly ObjectClaim[] {
  const masks = new Map<string, (name: string) => string>();
  const masked = new Map<string, string>();
  for (const { urn, object } of claims) {
    // Only a chart or a manifest can copy any of its inputs into a name.
    const { type = "", inputs = {} } = byUrn.get(urn) ?? {};
    const mask = masks.get(urn) ?? createNameMask(REMOTE_GROUP_TYPES.test(type) ? inputs : pickName(inputs));
    masks.set(urn, mask);
    for (const name of [object.name, object.namespace ?? ""]) if (mask(name) !== name) masked.set(name, mask(name));
  }
  if (masked.size === 0) return claims;
  return claims.map((claim) => {
    const { name, namespace } = claim.object;
    const names = { name: masked.get(name) ?? name, namespace: masked.get(namespace ?? "") ?? namespace };
    return { ...claim, object: { ...claim.object, ...names } };
  });
}

/** Returns the inputs from which an object's own resource takes its name: two fields, or all metadata if it is secret. */
function pickName(inputs: UntypedStateResource["inputs"]): unknown {
  const name = getAtDottedPath(inputs, "metadata.name");
  if (name !== undefined) return [name, getAtDottedPath(inputs, "metadata.namespace")];
  const { metadata } = toResourceProperties(inputs);
  const isSecret = JSON.stringify(inputs["metadata"] ?? null).includes(PULUMI_SECRET_SIGNATURE);
  return isSecret ? { signature: PULUMI_SECRET_SIGNATURE, value: getAtPath(metadata, "name") } : null;
}
