/** The permissions boundaries that somebody else writes, and the roles that each one limits. */
import type { StackConfig } from "../../../config/schema/schema";
import { deployRoleArns } from "../../../model/arns";
import { defined } from "../../../model/defined";
import { boundaryPolicy } from "../../../model/deploy-role/boundary";
import { buildInlinePolicy, toStatements } from "../../../model/deploy-role/team-permissions";
import { planRoles } from "../../../model/iam/roles";
import { physicalName, roleArn } from "../../../model/names";
import { type Document, type ManagedPolicy, type Statement, toDocument } from "./documents";

export interface BoundedRole {
  readonly arn: string;
  /** What its own policies allow. */
  readonly statements: readonly Statement[];
  /** Its KMS keys in this account have the environment's tag. */
  readonly usesOwnKeys?: boolean;
}

export interface ForeignBoundary {
  /** Of the stack file. */
  readonly key: string;
  readonly arn: string;
  readonly roles: readonly BoundedRole[];
}

function listAllowed(policies: readonly { readonly document: Document }[]): readonly Statement[] {
  return policies.flatMap(({ document }) => document.Statement).filter(({ Effect }) => Effect === "Allow");
}

/** `policies` are those that `bootstrap` writes. */
export function listDeployRoles(config: StackConfig, policies: readonly ManagedPolicy[]): readonly BoundedRole[] {
  const attached = [...policies.filter(({ isBoundary }) => !isBoundary), buildInlinePolicy(config) ?? []].flat();
  return deployRoleArns(config).map((arn) => ({ arn, statements: listAllowed(attached) }));
}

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
  return [
    { key: "account.permissionsBoundaryArn", arn: permissionsBoundaryArn, roles: ofEnvironment },
    { key: "account.podBoundaryArn", arn: podBoundaryArn, roles: [ofPods] },
    { key: "account.deployBoundaryArn", arn: deployBoundaryArn, roles: listDeployRoles(config, policies) },
  ].flatMap(({ arn, ...rest }) =>
    arn === undefined || policies.some((own) => own.arn === arn) ? [] : { ...rest, arn },
  );
}

/** For whoever writes them. The deploy role's permissions don't fit into one policy, so it has no example. */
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
