/**
 * Repairs a Pulumi state after an interrupted run. Resources that the run did create are added to the state, and the
 * remaining pending operations are removed.
 *
 * `pulumi refresh --import-pending-creates` should do the same, but in CLI 3.259.0 it doesn't. It marks the pending
 * operation as an import, and the refresh then drops the operation, so the next run creates the resource a second time.
 * This was observed with test/rigs/mock-cloud, and no code in Pulumi's pkg/v3 reads the import mark.
 */
import { escapeControlCharacters } from "../../../config/read/visible-text";
import { SECURITY_GROUP_TYPE } from "../../../model/change/accidents";
import { omitUndefined } from "../../../model/optional-properties";
import { type ExportedState, isLive, readProviderUrn, type StateResource } from "../../../model/state";
import { ExpectedError } from "../../lib/exit";
import { formatShellCommand } from "../../lib/terminal";
import { recordAsCreated } from "./adoption";
import type { PendingOperation } from "./pending";
import { RESOURCE_ID_PLACEHOLDER } from "./steps";
import { rejectResourceIdAlreadyInState } from "./taken-ids";

/** The results of the lookup commands, which the user passes with `--found` and `--absent`. */
export interface FoundAndAbsentResources {
  /** The IDs that the lookup commands printed, by the resource's label or URN. */
  readonly found: ReadonlyMap<string, string>;
  /** The labels or URNs of the resources for which the lookup command printed nothing. */
  readonly absent: readonly string[];
  /** The IDs from `--delete`. Each is one of two resources with the same URN: the live one, or the pending one. */
  readonly deleted?: readonly string[];
}

/** A resource that a repair names. */
export interface ResourceWithId {
  readonly urn: string;
  readonly id: string;
}

/**
 * A repaired Pulumi state. `adopted` lists the URNs of the pending resources that exist and were added to the state,
 * and `cleared` those of the other pending operations, which were only removed.
 */
export interface RepairedPulumiState {
  readonly state: ExportedState;
  readonly adopted: readonly string[];
  readonly cleared: readonly string[];
  /** The resources that the next `up` deletes. */
  readonly deleted: readonly ResourceWithId[];
  /** The pending resources that exist and stay out of the state, because it has a live resource with their URN. */
  readonly unused: readonly ResourceWithId[];
}

/**
 * Returns a copy of the Pulumi state without pending operations, and with the resources that the interrupted run did
 * create. Throws `ExpectedError` if a `--found` or `--absent` option is missing, names no pending creation, or gives
 * the ID of another resource. The function doesn't guess, because a wrong guess could duplicate or delete a resource.
 * So it marks a resource for deletion only if `--delete` names its ID.
 */
export function repairPendingOperationsInState(
  state: ExportedState,
  pending: readonly PendingOperation[],
  answers: FoundAndAbsentResources,
  parseId: (operation: PendingOperation, printed: string) => string,
): RepairedPulumiState {
  rejectUnknownNames(pending, answers);
  const ids = new Map<string, string>();
  for (const operation of pending.filter(({ operation }) => operation === "creating")) {
    const id = findIdToAdopt(operation, answers, parseId);
    if (id === undefined) continue;
    if (operation.meaning === "unknown") rejectResourceIdAlreadyInState(state, ids, operation, id);
    ids.set(operation.urn, id);
  }
  const { deleted, unused, successors } = chooseBetweenCopies(state, ids, answers.deleted ?? []);
  const isDeleted = ({ urn, id }: StateResource): boolean => deleted.some((one) => one.urn === urn && one.id === id);
  const added = collectAdoptedResources(
    state,
    new Map([...ids].filter(([urn]) => !unused.some((one) => one.urn === urn))),
  );
  const { pending_operations: _, ...deployment } = state.deployment;
  const existing = (deployment.resources ?? []).flatMap((resource): readonly StateResource[] => {
    const copy = added.get(resource.urn);
    if (copy === undefined || resource.delete === true) return [resource];
    if (isDeleted(resource)) return [{ ...resource, delete: true }];
    if (isLive(resource)) return [resource];
    // The resource was already deleted for its replacement, which takes its place before its dependents.
    added.delete(resource.urn);
    return [recordAsCreated(state, copy)];
  });
  const appended = sortByDependencies([...added.values()]).map((resource) => ({
    ...recordAsCreated(state, resource),
    ...(isDeleted(resource) && { protect: false, retainOnDelete: false, delete: true }),
  }));
  const urns = pending.map(({ urn }) => urn);
  return {
    state: { ...state, deployment: { ...deployment, resources: [...existing, ...appended] } },
    adopted: urns.filter((urn) => successors.includes(urn)),
    cleared: urns.filter((urn) => !ids.has(urn)),
    deleted,
    unused,
  };
}

/**
 * Decides about each found resource whose URN has a live resource too. By default, the live one stays and the found one
 * is unused. `successors` are the URNs whose found resource becomes the live one. Throws `ExpectedError` if `--delete`
 * names any other resource, both of a URN, or a protected live one.
 */
function chooseBetweenCopies(
  { deployment }: ExportedState,
  ids: ReadonlyMap<string, string>,
  chosen: readonly string[],
): Pick<RepairedPulumiState, "deleted" | "unused"> & { readonly successors: readonly string[] } {
  const [deleted, unused, successors]: [ResourceWithId[], ResourceWithId[], string[]] = [[], [], []];
  const reject = (id: string, problem: string, next: string): never => {
    throw new ExpectedError(`--delete: ${escapeControlCharacters(id)} ${problem}`, { next });
  };
  for (const [urn, id] of ids) {
    const live = deployment.resources?.find((resource) => resource.urn === urn && isLive(resource));
    if (live?.id === undefined) successors.push(urn);
    else if (!chosen.includes(live.id)) (chosen.includes(id) ? deleted : unused).push({ urn, id });
    else if (chosen.includes(id)) reject(live.id, "is given together with its only copy", "leave one of them out");
    // The engine ignores `protect` for a resource that is marked for deletion.
    else if (live.protect === true) reject(live.id, "is protected", "keep it, and leave the option out");
    else {
      deleted.push({ urn, id: live.id });
      successors.push(urn);
    }
  }
  const stranger = chosen.find((id) => !deleted.some((resource) => resource.id === id));
  if (stranger !== undefined) {
    reject(
      stranger,
      "is not one of two resources with the same name",
      "give the id of a found resource that the state already has under another id, or that other id",
    );
  }
  return { deleted, unused, successors };
}

/**
 * Returns the ID of the resource that an interrupted creation left behind, or undefined if there is no resource to add
 * to the state.
 */
function findIdToAdopt(
  operation: PendingOperation,
  { found, absent }: FoundAndAbsentResources,
  parseId: (operation: PendingOperation, printed: string) => string,
): string | undefined {
  const { urn, label, meaning, id } = operation;
  const printed = found.get(label) ?? found.get(urn);
  const isAbsent = absent.includes(label) || absent.includes(urn);
  if (printed !== undefined && isAbsent) {
    throw new ExpectedError(`${escapeControlCharacters(label)}: is given with both --found and --absent`, {
      next: "leave one of them out",
    });
  }
  if (meaning === "made") return isAbsent ? undefined : id;
  if (meaning === "cleared" || isAbsent) return undefined;
  if (printed === undefined) {
    const options = [
      ["--found", `${label}=${RESOURCE_ID_PLACEHOLDER}`],
      ["--absent", label],
    ].map((words) => escapeControlCharacters(formatShellCommand(words)));
    throw new ExpectedError(
      `${escapeControlCharacters(label)}: may have been created by the interrupted up, so you must say whether it exists`,
      {
        next: `run recover without -o to see how to look it up, then add ${options.join(" or ")}`,
      },
    );
  }
  return parseId(operation, printed);
}

/** Throws if `--found` or `--absent` names something that is not a pending creation. */
function rejectUnknownNames(pending: readonly PendingOperation[], { found, absent }: FoundAndAbsentResources): void {
  const creations = pending.filter(({ operation }) => operation === "creating");
  const names = new Set(creations.flatMap(({ urn, label }) => [urn, label]));
  const unknownName = [...found.keys(), ...absent].find((name) => !names.has(name));
  if (unknownName !== undefined) {
    throw new ExpectedError(
      `${escapeControlCharacters(unknownName)}: is not a resource whose creation is pending in the state`,
      {
        next: "run recover without -o to list the names",
      },
    );
  }
}

/**
 * Returns the resources to add to the state, by URN:
 *
 * - the pending resources that have an ID in `ids`
 * - the pending component resources that they refer to, such as their parents (a component has no ID)
 *
 * Throws `ExpectedError` if an added resource depends on a resource that is neither in the state nor being added.
 */
function collectAdoptedResources(state: ExportedState, ids: ReadonlyMap<string, string>): Map<string, StateResource> {
  const creations = new Map(
    (state.deployment.pending_operations ?? [])
      .filter(({ type }) => type === "creating")
      .map(({ resource }) => [resource.urn, resource] as const),
  );
  const inState = new Set((state.deployment.resources ?? []).map(({ urn }) => urn));
  const adopted = new Map<string, StateResource>();
  const adopt = (urn: string): void => {
    const resource = creations.get(urn);
    if (resource === undefined || adopted.has(urn)) return;
    const id = ids.get(urn);
    // A security group is recorded as half-made, because the run may have ended before it revoked the default egress.
    const initErrors = resource.type === SECURITY_GROUP_TYPE ? ["creating: the run was interrupted"] : undefined;
    adopted.set(urn, { ...resource, ...omitUndefined({ id, initErrors }) });
    for (const needed of listReferencedUrns(resource)) {
      if (inState.has(needed)) continue;
      const other = creations.get(needed);
      if (other !== undefined && (ids.has(needed) || other.custom !== true)) adopt(needed);
      else {
        throw new ExpectedError(
          `${escapeControlCharacters(urn)}: depends on ${escapeControlCharacters(needed)}, which is neither in the state nor given with --found`,
          { next: "look that dependency up again, and give its id with --found" },
        );
      }
    }
  };
  for (const urn of ids.keys()) adopt(urn);
  return adopted;
}

/** Lists the URNs that a resource refers to: its parent, its provider and its dependencies. */
function listReferencedUrns({ parent, provider, dependencies = [], propertyDependencies = {} }: StateResource) {
  const providerUrn = provider && readProviderUrn(provider);
  return [parent, providerUrn, ...dependencies, ...Object.values(propertyDependencies).flat()].filter(
    (urn): urn is string => urn !== undefined && urn !== "",
  );
}

/**
 * Sorts resources so that each comes after those that it depends on, because Pulumi accepts no other order in a state.
 */
function sortByDependencies(resources: readonly StateResource[]): readonly StateResource[] {
  const byUrn = new Map(resources.map((resource) => [resource.urn, resource]));
  const ordered = new Set<StateResource>();
  const visit = (resource: StateResource): void => {
    if (ordered.has(resource)) return;
    for (const urn of listReferencedUrns(resource)) {
      const needed = byUrn.get(urn);
      if (needed !== undefined && needed !== resource) visit(needed);
    }
    ordered.add(resource);
  };
  for (const resource of resources) visit(resource);
  return [...ordered];
}
