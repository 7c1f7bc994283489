/** What `bootstrap` writes for an environment, to tell whether a change needs it again. */

import { z } from "zod";
import type { StackConfig } from "../../config/schema/schema";
import { deployRoleArns } from "../arns";
import { type BoundaryPolicy, boundaryPolicy } from "../deploy-role/boundary";
import { buildPodBoundary } from "../deploy-role/pod-boundary";
import { DATA_SOURCES, deployPolicies } from "../deploy-role/policies";
import { buildInlinePolicy } from "../deploy-role/team-permissions";
import { TYPE_ACTIONS } from "../deploy-role/type-actions";
import { grouped } from "../grouped";
import { arn, nameStateBucket, PROJECT } from "../names";
import { digestValue } from "./settings";

export const permissionSchema = z.object({
  /** Digest of the policy's holder, the effect and the condition. */
  scope: z.string(),
  /**
   * The same digest without the values that the condition lists, and digests of those by their key. A statement covers
   * one with the same shape and fewer values. Reports of 0.4.0 and earlier lack both.
   */
  shape: z.string().optional(),
  values: z.record(z.string(), z.array(z.string())).optional(),
  isDenial: z.boolean(),
  actions: z.array(z.string()),
  resources: z.array(z.string()),
});
export type Permission = z.infer<typeof permissionSchema>;

export function listPermissions(config: StackConfig, types: readonly string[]): Permission[] {
  const { permissionsBoundaryArn, podBoundaryArn, deployBoundaryArn } = config.account;
  // The ids of the keys are the same on both sides of a change.
  const key = arn(config, "kms", "key/any");
  const backend = { project: PROJECT, bucket: nameStateBucket(config), stateKeyArn: key, configKeyArn: key };
  const known = [...types.filter((type) => type in TYPE_ACTIONS), ...DATA_SOURCES];
  const role = [...deployPolicies(config, known, backend), buildInlinePolicy(config) ?? []].flat();
  return [
    ...role.flatMap(({ document }) => listStatements("role", document)),
    ...(permissionsBoundaryArn ? listStatements(permissionsBoundaryArn, boundaryPolicy(config).document) : []),
    ...(podBoundaryArn ? listStatements(podBoundaryArn, buildPodBoundary(config).document) : []),
    ...(deployBoundaryArn
      ? [{ scope: "boundary", isDenial: false, actions: ["*"], resources: [deployBoundaryArn] }]
      : []),
    { scope: "state", isDenial: false, actions: ["kms:Decrypt"], resources: [...deployRoleArns(config)] },
  ];
}

function listStatements(holder: string, document: BoundaryPolicy["document"]): readonly Permission[] {
  return document.Statement.map(({ Effect, Action, Resource, Condition }) => ({
    scope: digestValue([holder, Effect, Condition]),
    ...describeCondition([holder, Effect], Condition),
    isDenial: Effect === "Deny",
    actions: [Action ?? "*"].flat(),
    resources: [Resource ?? "*"].flat(),
  }));
}

function describeCondition(owner: unknown, condition: object = {}): Pick<Permission, "shape" | "values"> {
  const entries = Object.entries(condition).flatMap(([operator, keys]: [string, object]) =>
    Object.entries(keys).map(([key, value]: [string, unknown]) => ({
      name: `${operator} ${key}`,
      values: [value].flat().map(digestValue),
      // With a negated operator, more values match fewer requests.
      isList: !operator.includes("Not"),
    })),
  );
  return {
    shape: digestValue([owner, entries.map(({ name, values, isList }) => (isList ? name : [name, values]))]),
    values: Object.fromEntries(entries.flatMap(({ name, values, isList }) => (isList ? [[name, values]] : []))),
  };
}

/** `first`: the role only gains permissions. `afterwards`: it only loses some. `both`: one `bootstrap` would do both. */
export function comparePermissions(
  before: readonly Permission[],
  after: readonly Permission[],
): "first" | "afterwards" | "both" | undefined {
  const [added, removed] = [listMissing(after, before), listMissing(before, after)];
  const gains = added.some(({ isDenial }) => !isDenial) || removed.some(({ isDenial }) => isDenial);
  const loses = removed.some(({ isDenial }) => !isDenial) || added.some(({ isDenial }) => isDenial);
  if (gains) return loses ? "both" : "first";
  return loses ? "afterwards" : undefined;
}

function listMissing(wanted: readonly Permission[], present: readonly Permission[]): readonly Permission[] {
  const [scopes, shapes] = [grouped(present, ({ scope }) => scope), grouped(present, ({ shape }) => shape)];
  return wanted.filter(({ scope, shape, values = {}, actions, resources }) => {
    const hasAllValues = (other: Permission): boolean =>
      Object.entries(values).every(([key, list]) => list.every((value) => other.values?.[key]?.includes(value)));
    const wider = [...(scopes.get(scope) ?? []), ...((shape && shapes.get(shape)?.filter(hasAllValues)) || [])];
    return resources.some((resource) => {
      const covered = new Set(wider.filter((one) => one.resources.includes(resource)).flatMap((one) => one.actions));
      return actions.some((action) => !covered.has(action));
    });
  });
}
