/** Determines whether Palisade or the team's own code created a resource. */
import { ENVIRONMENT_COMPONENT_TYPE, findEnvironmentComponent } from "./environment";
import { memoizePerStack, type ResourceView, type StackView } from "./stack";

/**
 * Returns whether a resource belongs to Palisade's Environment component. Users configure such a resource through the
 * stack file.
 */
export function isFromStackFile(urn: string): boolean {
  return (urn.split("::")[2]?.split("$") ?? []).includes(ENVIRONMENT_COMPONENT_TYPE);
}

/**
 * Returns whether the team's own code added the resource beside a Palisade cluster. It is false in a stack without a
 * Palisade environment, where any resource may be a part of the cluster.
 */
export function isResourceAddedByUserCode(stack: StackView, { urn }: Pick<ResourceView, "urn">): boolean {
  return findEnvironmentComponent(stack) !== undefined && !isFromStackFile(urn);
}

const indexProviders = memoizePerStack((stack) => new Map(stack.resources.map(({ urn, provider }) => [urn, provider])));

/** Returns whether a resource uses a provider of the team, which for Kubernetes may lead to another cluster. */
export function hasOwnProvider(stack: StackView, resource: Pick<ResourceView, "urn" | "parent">): boolean {
  const providers = indexProviders(stack);
  // The objects of a Helm chart are not resources of the stack, so they use the provider of their parent.
  const urn = providers.get(resource.urn) ?? providers.get(resource.parent ?? "");
  return urn !== undefined && !/::default(?:_\w+)?$/.test(urn) && isResourceAddedByUserCode(stack, { urn });
}
