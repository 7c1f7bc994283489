/**
 * Builds the state's entry for an AWS resource that an interrupted run did create.
 *
 * A pending creation has no outputs, and the AWS plugin takes the refresh of such a resource for an import (`Read` in
 * pkg/tfbridge/provider.go of pulumi-terraform-bridge). An import has only the ID. So it misses a resource outside the
 * provider's region, and loses the inputs that AWS doesn't return, such as an instance's `userDataBase64`. For a Lambda
 * function, it fails.
 */
import { AWS_RESOURCE_TYPES } from "../../../model/aws/services";
import type { ExportedState, StateResource } from "../../../model/state";
import { MissingResourceInputError, readResource } from "./lookups";
import { findProviderRegionAndAccount } from "./pending";

/**
 * Returns the resource as its provider would have recorded it: with the ID in the provider's form, and with its inputs
 * as outputs. The refresh then overwrites all that AWS returns, so `up` completes a half-made resource.
 *
 * A resource is returned unchanged if it has outputs, or if Palisade doesn't know the form of its ID. The refresh
 * imports the latter.
 */
export function recordAsCreated(state: ExportedState, resource: StateResource): StateResource {
  const id = Object.keys(resource.outputs ?? {}).length === 0 ? findStoredId(state, resource) : undefined;
  if (id === undefined) return resource;
  return { ...resource, id, outputs: { ...AWS_RESOURCE_TYPES[resource.type]?.storedOutputs, ...resource.inputs, id } };
}

function findStoredId(state: ExportedState, resource: StateResource): string | undefined {
  const type = AWS_RESOURCE_TYPES[resource.type];
  if (type?.storedId === undefined) return type && resource.id;
  try {
    return type.storedId(readResource(resource.inputs ?? {}, findProviderRegionAndAccount(state, resource) ?? {}));
  } catch (error) {
    // A team's resource may have other inputs than Palisade's, such as a route to a prefix list.
    if (error instanceof MissingResourceInputError) return undefined;
    throw error;
  }
}
