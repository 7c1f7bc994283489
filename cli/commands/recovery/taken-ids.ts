/**
 * Rejects an ID from `recover --found` that already belongs to another resource in the Pulumi state. If two URNs had
 * the same ID, replacing one resource would delete the other.
 */
import { escapeControlCharacters } from "../../../config/read/visible-text";
import type { ExportedState, StateResource } from "../../../model/state";
import { ExpectedError } from "../../lib/exit";
import { readResourceRegion } from "./lookups";
import { findProviderRegionAndAccount, type PendingOperation } from "./pending";

/**
 * Throws `ExpectedError` if a resource of the same type and region already has the ID. That includes an old resource
 * that the pending one replaces and that still exists, although both have the same URN.
 *
 * @param adopted The IDs that this repair has already given to other pending resources, by URN.
 */
export function rejectResourceIdAlreadyInState(
  state: ExportedState,
  adopted: ReadonlyMap<string, string>,
  operation: PendingOperation,
  id: string,
): void {
  const { resources = [], pending_operations: operations = [] } = state.deployment;
  const pending = new Map(operations.map(({ resource }) => [resource.urn, resource]));
  const own = pending.get(operation.urn);
  const region = own && findRegion(state, own);
  const isOwner = (candidate: StateResource | undefined, knownId: string | undefined): boolean =>
    candidate?.type === operation.type &&
    knownId === id &&
    (region === undefined || (findRegion(state, candidate) ?? region) === region);
  // An old resource that was already deleted for its replacement doesn't count as the ID's owner, because the new
  // resource may get the same name, and so the same ID.
  const isDeletedPredecessor = (candidate: StateResource) =>
    candidate.pendingReplacement && candidate.urn === operation.urn && operation.id === id;
  const owner =
    resources.find((candidate) => isOwner(candidate, candidate.id) && !isDeletedPredecessor(candidate))?.urn ??
    [...adopted.keys()].find((urn) => isOwner(pending.get(urn), adopted.get(urn)));
  if (owner === undefined) return;
  throw new ExpectedError(
    `${escapeControlCharacters(operation.label)}: cannot have an id that already belongs to ${escapeControlCharacters(owner)}, got ${escapeControlCharacters(id)}`,
    {
      next: "give this resource's own id with --found, or use --absent if it doesn't exist. Run recover without -o to see how to look it up",
    },
  );
}

function findRegion(state: ExportedState, resource: StateResource): string | undefined {
  const location = findProviderRegionAndAccount(state, resource);
  return location === undefined ? undefined : readResourceRegion(resource.inputs ?? {}, location);
}
