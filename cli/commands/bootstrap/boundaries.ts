/** Lists the permissions boundaries that are managed outside Palisade, and the IAM roles that each of them limits. */
import type { StackConfig } from "../../../config/schema/schema";
import { deployRoleArns } from "../../../model/arns";
import { defined } from "../../../model/defined";
import { boundaryPolicy } from "../../../model/deploy-role/boundary";
import { buildInlinePolicy, toStatements } from "../../../model/deploy-role/team-permissions";
import { planRoles } from "../../../model/iam/roles";
import { physicalName, roleArn } from "../../../model/names";
import { type Document, type ManagedPolicy, type Statement, toDocument } from "./documents";

/** An IAM role that a permissions boundary limits, with the permissions that the role needs. */
export interface BoundedRole {
  readonly arn: string;
  /** The Allow statements of the role's own IAM policies. */
  readonly statements: readonly Statement[];
  /** True if the KMS keys that the role uses in this account have the environment's tag. */
  readonly usesOwnKeys?: boolean;
}

/** A permissions boundary that `bootstrap` doesn't write, with the roles that it limits. */
export interface ForeignBoundary {
  /** The stack file key that names the boundary, such as "account.podBoundaryArn". Messages start with it. */
  readonly key: string;
  readonly arn: string;
  readonly roles: readonly BoundedRole[];
}

function listAllowed(policies: readonly { readonly document: Document }[]): readonly Statement[] {
  return policies.flatMap(({ document }) => document.Statement).filter(({ Effect }) => Effect === "Allow");
}

/**
 * Returns the deploy roles with the Allow statements of their managed and inline IAM policies.
 *
 * @param policies The managed policies that `bootstrap` writes.
 */
export function listDeployRoles(config: StackConfig, policies: readonly ManagedPolicy[]): readonly BoundedRole[] {
  const attached = [...policies.filter(({ isBoundary }) => !isBoundary), buildInlinePolicy(config) ?? []].flat();
  return deployRoleArns(config).map((arn) => ({ arn, statements: listAllowed(attached) }));
}

/**
 * Returns the permissions boundaries that the stack file names and that are not among the `policies` that `bootstrap`
 * writes.
 */
export function listForeignBoundaries(
  config: StackConfig,
  policies: readonly ManagedPolicy[],
): readonly ForeignBoundary[] {
  const { permissionsBoundaryArn, podBoundaryArn, deployBoundaryArn, podPermissions = [] } = config.account;
  const ofPods = { arn: roleArn(config, physicalName(config, "pod-*")), statements: toStatements(podPermissions) };
  const ofEnvironment = planRoles(config).map((role) => ({
    arn: role.arn,
    statements: listAllowed(role.policies),
    usesOwnKeys: true,
  }));
  const boundaries = [
    { key: "account.permissionsBoundaryArn", arn: permissionsBoundaryArn, roles: ofEnvironment },
    { key: "account.podBoundaryArn", arn: podBoundaryArn, roles: [ofPods] },
    { key: "account.deployBoundaryArn", arn: deployBoundaryArn, roles: listDeployRoles(config, policies) },
  ];
  const isWrittenByBootstrap = (arn: string): boolean => policies.some((policy) => policy.arn === arn);
  return boundaries.flatMap(({ arn, ...rest }) =>
    arn === undefined || isWrittenByBootstrap(arn) ? [] : { ...rest, arn },
  );
}

/**
 * Returns a JSON description of each external boundary for its owner: the actions that it must allow, and an example
 * document. The deploy role's boundary has no example, because that role's permissions don't fit into one IAM policy.
 */
export function describeForeignBoundaries(config: StackConfig, policies: readonly ManagedPolicy[]): readonly object[] {
  const examples: Readonly<Record<string, Document>> = {
    "account.permissionsBoundaryArn": boundaryPolicy(config).document,
    "account.podBoundaryArn": toDocument(toStatements(config.account.podPermissions ?? [])),
  };
  return listForeignBoundaries(config, policies).map(({ key, arn, roles }) => {
    const actions = roles.flatMap(({ statements }) => statements.flatMap(({ Action = [] }) => Action));
    return { key, arn, mustAllow: [...new Set(actions)].sort(), ...defined({ example: examples[key] }) };
  });
}
