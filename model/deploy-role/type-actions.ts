/** Collects the IAM actions that each resource type in model/aws needs. */
import { AWS_SERVICES } from "../aws/services";

/** The IAM actions of a resource type for each operation, as "<service>:<Action>" and without duplicates. */
export type TypeActions = Readonly<Record<Operation, readonly string[]>>;

export const OPERATIONS = ["create", "read", "update", "delete"] as const;
export type Operation = (typeof OPERATIONS)[number];

function actionsOf(service: string, actions: readonly string[] = []): readonly string[] {
  return actions.map((action) => (action.includes(":") ? action : `${service}:${action}`));
}

/** The IAM actions of each resource type and data source, keyed by Pulumi type token. */
export const TYPE_ACTIONS: Readonly<Record<string, TypeActions>> = Object.fromEntries(
  AWS_SERVICES.flatMap(({ prefix, types }) =>
    Object.entries(types).map(([type, { calls }]) => {
      const list = (operation: Operation) => actionsOf(prefix, calls[operation]);
      return [type, { create: list("create"), read: list("read"), update: list("update"), delete: list("delete") }];
    }),
  ),
);

/**
 * Returns all IAM actions that the given resource types need. Throws an error that names a type without an entry,
 * because AWS would deny its deployment.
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
