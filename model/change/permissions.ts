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
    isDenial: Effect === "Deny",
    actions: [Action ?? "*"].flat(),
    resources: [Resource ?? "*"].flat(),
  }));
}

/** `first`: the run needs a permission that the role lacks. `afterwards`: the role only loses some. */
export function comparePermissions(
  before: readonly Permission[],
  after: readonly Permission[],
): "first" | "afterwards" | undefined {
  const [gained, lost] = [listMissing(after, before), listMissing(before, after)];
  if (gained.some(({ isDenial }) => !isDenial) || lost.some(({ isDenial }) => isDenial)) return "first";
  return gained.length + lost.length > 0 ? "afterwards" : undefined;
}

function listMissing(wanted: readonly Permission[], present: readonly Permission[]): readonly Permission[] {
  const scopes = grouped(present, ({ scope }) => scope);
  return wanted.filter(({ scope, actions, resources }) =>
    resources.some((resource) => {
      const covering = (scopes.get(scope) ?? []).filter((one) => one.resources.includes(resource));
      const covered = new Set(covering.flatMap((one) => one.actions));
      return actions.some((action) => !covered.has(action));
    }),
  );
}
