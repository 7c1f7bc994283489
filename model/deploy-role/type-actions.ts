/**
 * IAM actions for each resource type: what the AWS provider calls to create, read, change and delete one, and what AWS
 * requires of the caller besides. `npm run test:providers` evaluates the provider's real requests. The actions in
 * test/golden/unrecorded-actions.txt come only from its source and AWS' documentation.
 */
import { RESOURCE_TYPES, type TypeRow } from "./resource-types";

/** Actions as "<service>:<Action>", without duplicates. */
export interface TypeActions {
  readonly create: readonly string[];
  readonly read: readonly string[];
  readonly update: readonly string[];
  readonly delete: readonly string[];
}

export type Operation = keyof TypeActions;

export const OPERATIONS: readonly Operation[] = ["create", "read", "update", "delete"];

function actionsOf({ service }: TypeRow, words: string | undefined): readonly string[] {
  const actions = (words ?? "").split(" ").filter((word) => word !== "");
  return actions.map((action) => (action.includes(":") ? action : `${service}:${action}`));
}

/** By Pulumi type token, including data sources. */
export const TYPE_ACTIONS: Readonly<Record<string, TypeActions>> = Object.fromEntries(
  Object.entries(RESOURCE_TYPES).map(([type, row]: readonly [string, TypeRow]) => [
    type,
    {
      create: actionsOf(row, row.create),
      read: actionsOf(row, row.read),
      update: actionsOf(row, row.update),
      delete: actionsOf(row, row.delete),
    },
  ]),
);

/**
 * All actions of the given types, without duplicates. Throws an error that names a type without an entry, because its
 * deployment would be refused.
 */
export function actionsOfTypes(types: Iterable<string>): ReadonlySet<string> {
  const actions = new Set<string>();
  for (const type of types) {
    const found = TYPE_ACTIONS[type];
    if (found === undefined) throw new Error(`deploy role: no IAM actions are known for ${type}`);
    for (const operation of OPERATIONS) for (const action of found[operation]) actions.add(action);
  }
  return actions;
}
