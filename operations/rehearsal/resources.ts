/** Decides which resources of the Pulumi state belong to a rehearsal. */
import { type ExportedState, getResourceNameFromUrn, keepReferences, type StateResource } from "../../model/state";
import type { Rehearsal, RehearsalInventory } from "./record";

const ENVIRONMENT_TYPE = "palisade:index:Environment";
const OTHER_STANDBY_TYPES = ["pulumi:pulumi:Stack", "palisade:index:DestroyGuard", "palisade:index:ReadyCluster"];

export interface RehearsalResources {
  /** The resources that leave the state. Those with `retainOnDelete` are not deleted. */
  readonly removed: readonly StateResource[];
  /** All others, including the cluster's own. */
  readonly kept: readonly StateResource[];
}

function belongsToProgram({ urn, type }: StateResource): boolean {
  return !urn.includes(ENVIRONMENT_TYPE) && !OTHER_STANDBY_TYPES.includes(type);
}

/** Checks whether a resource uses the Kubernetes provider of the standby's cluster. */
export function isInCluster({ type, provider = "" }: StateResource): boolean {
  return type.startsWith("kubernetes:") && provider.includes(ENVIRONMENT_TYPE);
}

/** Checks whether a resource is the program's, and deleting it would delete something outside the cluster. */
export function isOutsideCluster(resource: StateResource): boolean {
  const { custom = false, external, type } = resource;
  const isManaged = custom && !external && !type.startsWith("pulumi:providers:");
  return isManaged && belongsToProgram(resource) && !isInCluster(resource);
}

/** Checks whether the program has created a resource in the cluster, which it can't do while the standby waits. */
export function isProgramWorkload(resource: StateResource): boolean {
  return belongsToProgram(resource) && isInCluster(resource) && !resource.importID && !resource.external;
}

function isRelease(resource: StateResource): boolean {
  return resource.type === "kubernetes:helm.sh/v3:Release" && isProgramWorkload(resource);
}

/** Returns the program's Helm releases, each as "<namespace>/<name>". A pending one has no ID yet. */
export function listReleases(resources: readonly StateResource[]): readonly string[] {
  return resources.filter(isRelease).map(({ id, inputs }) => id || `${inputs?.["namespace"]}/${inputs?.["name"]}`);
}

/** Returns the resources whose creation was interrupted. They may exist, and `recover` can add them to the state. */
export function listPendingCreations(state: ExportedState["deployment"]): readonly StateResource[] {
  return (state.pending_operations ?? []).filter(({ type }) => type === "creating").map(({ resource }) => resource);
}

export function formatResource({ urn, type }: StateResource): string {
  return `${getResourceNameFromUrn(urn)} (${type})`;
}

/**
 * Returns the URNs of the resources outside the cluster that the rehearsal has created. The state alone can't tell,
 * because `pulumi import` leaves no `importID`, and removing the option `import` removes it.
 */
export function listCreatedUrns(
  { createdUrns, urnsBeforeUpdate }: RehearsalInventory,
  state: readonly StateResource[],
): readonly string[] {
  return state
    .filter((resource) => isOutsideCluster(resource) && !resource.importID)
    .map(({ urn }) => urn)
    .filter((urn) => createdUrns.includes(urn) || urnsBeforeUpdate?.includes(urn) === false);
}

export function groupResources(rehearsal: Rehearsal, state: readonly StateResource[]): RehearsalResources {
  const created = new Set(listCreatedUrns(rehearsal, state));
  const kept = new Set<string | undefined>();
  // The state lists parents and providers first, so one pass from its end finds those that kept resources need.
  for (const resource of state.toReversed()) {
    const { urn, importID, parent, provider } = resource;
    const isForeign = !belongsToProgram(resource) || importID || (isOutsideCluster(resource) && !created.has(urn));
    // Pulumi's default providers and stack references depend on nothing, and the standby's next update needs them.
    const isShared = /::pulumi:(?:providers:[^:]+::default|pulumi:StackReference::)/.test(urn);
    if (isForeign || isShared || kept.has(urn))
      kept
        .add(urn)
        .add(parent)
        .add(provider?.replace(/::[^:]*$/, ""));
  }
  const removed = state
    .filter(({ urn }) => !kept.has(urn))
    .map((resource) => (wasAdopted(resource, rehearsal) ? { ...resource, retainOnDelete: true } : resource));
  return { removed, kept: state.filter(({ urn }) => kept.has(urn)) };
}

/** Checks whether Pulumi has taken over a Kubernetes object that is older than the rehearsal. */
function wasAdopted({ type, outputs }: StateResource, { started }: Rehearsal): boolean {
  const created = (outputs?.["metadata"] as { readonly creationTimestamp?: unknown } | undefined)?.creationTimestamp;
  return type.startsWith("kubernetes:") && !type.endsWith("Patch") && typeof created === "string" && created < started;
}

/**
 * Returns the state in a form in which `pulumi destroy --target` can remove the rehearsal's resources: they are not
 * protected, adopted objects are retained, and no other resource depends on them. Helm releases are retained too,
 * because uninstalling one would run its delete hooks with production's Secrets. Their objects are deleted directly.
 */
export function releaseResources(rehearsal: Rehearsal, state: readonly StateResource[]): readonly StateResource[] {
  const removed = new Set(groupResources(rehearsal, state).removed.map(({ urn }) => urn));
  const isKept = (urn: string): boolean => !removed.has(urn);
  return state.map((resource) => {
    if (removed.has(resource.urn)) {
      const { protect: _, ...unprotected } = resource;
      return wasAdopted(resource, rehearsal) || isRelease(resource)
        ? { ...unprotected, retainOnDelete: true }
        : unprotected;
    }
    return keepReferences(resource, isKept);
  });
}
