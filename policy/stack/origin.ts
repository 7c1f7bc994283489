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
 * Returns whether a resource is one of Palisade's components, or is inside one. A URN has the types of all parents, so
 * neither a name, nor a component around it, nor a state that lacks the parent changes the answer.
 */
export function isInPalisadeComponent(urn: string): boolean {
  return /(?:^|\$)palisade:/.test(urn.split("::")[2] ?? "");
}

/** Returns whether a stack is a team's own: it has no Palisade component at all. */
export function isOwnStack({ resources }: { readonly resources: readonly { readonly urn: string }[] }): boolean {
  return !resources.some(({ urn }) => isInPalisadeComponent(urn));
}

/** Matches the types of the Environment component, and of the components that create or configure nodes. */
const CLUSTER_COMPONENT_TYPES =
  /(?:^|\$)palisade:(?:index:Environment|aws:(?:ControlPlane|Workers)|talos:(?:Machines|MachineConfigs|NodeSecrets))(?:\$|$)/;

/**
 * Returns whether a stack has a cluster that Palisade builds, even if the program assembles it without `Environment`.
 * Only such a stack must have what Palisade's program provides, such as the stack file's lists of networks.
 */
export const hasPalisadeCluster = memoizePerStack((stack) =>
  stack.resources.some(({ urn }) => CLUSTER_COMPONENT_TYPES.test(urn.split("::")[2] ?? "")),
);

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
