/** Names the objects of Flux to which admission policies, alarms and the teams' namespaces refer. */

export const FLUX_NAMESPACE = "flux-system";

/**
 * The service account as which Flux applies a repository. Each repository's namespace has its own account of this name.
 */
export const FLUX_SERVICE_ACCOUNT = "flux";

/** The name of the Flux source and of the Kustomization that the stack creates for a repository. */
export const MANAGED_FLUX_SOURCE_NAME = "applications";
