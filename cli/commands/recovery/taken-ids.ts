/**
 * Rejects a found ID that already belongs to another resource. If two URNs had the same ID, replacing one resource
 * would delete the other.
 */
import { visible } from "../../../config/read/visible-text";
import type { ExportedState, StateResource } from "../../../model/state";
import { ExpectedError } from "../../lib/exit";
import { regionOf } from "./lookups";
import { type PendingOperation, placeFor } from "./pending";

/**
 * Throws `ExpectedError` if a resource of the same type and region already has the ID. That includes the resource being
 * replaced, although it has the same URN.
 *
 * @param adopted The IDs that this repair has already adopted, by URN.
 */
export function rejectTakenId(
  state: ExportedState,
  adopted: ReadonlyMap<string, string>,
  operation: PendingOperation,
  id: string,
): void {
  const { resources = [], pending_operations: operations = [] } = state.deployment;
  const pending = new Map(operations.map(({ resource }) => [resource.urn, resource]));
  const own = pending.get(operation.urn);
  const region = own && regionFor(state, own);
  const isOwner = (one: StateResource | undefined, kept = ""): boolean =>
    one?.type === operation.type &&
    kept !== "" &&
    sameId(kept, id) &&
    (region === undefined || (regionFor(state, one) ?? region) === region);
  // A predecessor that is already deleted doesn't own its ID any more, because the new resource may reuse its name.
  const isGone = (one: StateResource) => one.pendingReplacement && one.urn === operation.urn && operation.id === id;
  const owner =
    resources.find((one) => isOwner(one, one.id) && !isGone(one))?.urn ??
    [...adopted.keys()].find((urn) => isOwner(pending.get(urn), adopted.get(urn)));
  if (owner === undefined) return;
  throw new ExpectedError(
    `${visible(operation.label)}: must not have the id of ${visible(owner)}, got ${visible(id)}; ` +
      "use the other id that its command prints, or --absent",
  );
}

/**
 * Returns whether an ID in the state and a found ID name the same resource. The importer of a Client VPN association
 * takes "endpoint,association", but the state has only the association.
 */
function sameId(kept: string, given: string): boolean {
  return kept === given || given.endsWith(`,${kept}`);
}

function regionFor(state: ExportedState, resource: StateResource): string | undefined {
  const place = placeFor(state, resource);
  return place === undefined ? undefined : regionOf(resource.inputs ?? {}, place);
}
