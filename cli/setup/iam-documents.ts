/** Builds the IAM, bucket and key policy documents that `bootstrap` writes, and parses those that it reads from AWS. */

import type { StackConfig } from "../../config/schema/schema";
import { listDeployRoleArns } from "../../model/arns";
import { buildStateBackendGrants, type StateStorage } from "../../model/deploy-role/state-grants";
import { ASSUME_ROLE_ACTIONS } from "../../model/iam/iam-document";
import { TRUSTED_RESOURCES } from "../../model/iam/trusted-resources";
import { buildArn, buildBucketArn, getAccountRootArn } from "../../model/names";
import { PLACEHOLDER_ISSUER_URL } from "../../model/token-issuer";
import type { LoadedEnvironment } from "../lib/environment";
import { createDeployPolicyBuilder } from "./deploy-policies";

/** Matches the unique ID of an IAM user (AIDA...) or role (AROA...). */
const UNIQUE_ID_PATTERN = /^A(?:ID|RO)A[A-Z0-9]+$/;

/** One statement of an IAM, bucket or key policy, in AWS' JSON form. */
export interface IamStatementJson {
  readonly Sid?: string;
  readonly Effect: string;
  readonly Principal?: unknown;
  readonly Action?: string | readonly string[];
  readonly Resource?: unknown;
  readonly Condition?: unknown;
}

/** An IAM, bucket or key policy document, in AWS' JSON form. */
export interface IamPolicyJson {
  readonly Version: string;
  readonly Statement: readonly IamStatementJson[];
}

export function toIamPolicyJson(statements: readonly IamStatementJson[]): IamPolicyJson {
  return { Version: "2012-10-17", Statement: statements };
}

/**
 * Parses a policy document that AWS has returned, or returns an empty document for undefined. IAM URL-encodes its
 * documents, and S3 and KMS don't. A single statement that comes without a list is wrapped in one.
 */
export function parseIamPolicyJson(text: string | undefined): IamPolicyJson {
  if (text === undefined) return toIamPolicyJson([]);
  const document = JSON.parse(text.startsWith("%") ? decodeURIComponent(text) : text) as IamPolicyJson;
  return { ...document, Statement: [document.Statement].flat() };
}

/**
 * Removes deleted IAM users and roles from the statements' principals, and drops statements that have no principal
 * left. AWS shows a deleted user or role by its unique ID, and rejects a policy that still contains such an ID.
 */
export function dropDeletedPrincipals(statements: readonly IamStatementJson[]): {
  readonly kept: readonly IamStatementJson[];
  readonly deleted: readonly string[];
} {
  const deleted = new Set<string>();
  const kept = statements.flatMap((statement) => {
    const { AWS = [], ...others } = (statement.Principal ?? {}) as { readonly AWS?: string | string[] };
    const principals = [AWS].flat();
    const ids = principals.filter((principal) => UNIQUE_ID_PATTERN.test(principal));
    if (ids.length === 0) return [statement];
    for (const id of ids) deleted.add(id);
    const rest = principals.filter((principal) => !ids.includes(principal));
    const Principal = { ...others, ...(rest.length > 0 && { AWS: rest }) };
    return Object.keys(Principal).length === 0 ? [] : [{ ...statement, Principal }];
  });
  return { kept, deleted: [...deleted] };
}

/**
 * Returns whether two policy documents or statements are equal apart from formatting. AWS reorders lists and keys, and
 * replaces a list of one item with the item.
 */
export function isEquivalentIamJson(first: unknown, second: unknown): boolean {
  return toCanonicalText(first) === toCanonicalText(second);
}

/** Serializes a JSON value with sorted lists and keys, and with each list of one item replaced by that item. */
function toCanonicalText(value: unknown): string {
  if (Array.isArray(value)) {
    return value.length === 1 ? toCanonicalText(value[0]) : `[${value.map(toCanonicalText).sort()}]`;
  }
  if (typeof value !== "object" || value === null) return JSON.stringify(value);
  const entries = Object.entries(value).map(([key, child]) => `${key}:${toCanonicalText(child)}`);
  return `{${entries.sort()}}`;
}

/** A customer managed IAM policy that `bootstrap` creates. */
export interface ManagedIamPolicy {
  readonly name: string;
  readonly arn: string;
  /** True if the policy is a permissions boundary. Boundaries are not attached to the deploy role. */
  readonly isBoundary: boolean;
  readonly document: IamPolicyJson;
}

/**
 * A function that returns the managed IAM policies for a backend. The OIDC issuer of a new CloudFront distribution
 * appears as a placeholder, unless its URL is given.
 */
export type ManagedPolicyRenderer = (backend: StateStorage, issuerUrl?: string) => readonly ManagedIamPolicy[];

/**
 * Returns a function that builds the managed IAM policies that `bootstrap` writes. It is called again after the KMS keys
 * and the issuer have been created.
 *
 * Palisade's own permissions boundaries are included only if the stack file names their ARNs. If it names other
 * boundaries, the team manages those itself.
 */
export async function createManagedPolicyRenderer(loaded: LoadedEnvironment): Promise<ManagedPolicyRenderer> {
  const { config } = loaded;
  const buildPolicies = await createDeployPolicyBuilder(loaded);
  const toPolicyArn = (name: string) => buildArn(config, "iam", `policy/${name}`, "");
  const namedBoundaryArns = [config.account.permissionsBoundaryArn, config.account.podBoundaryArn];
  return (backend, issuer = PLACEHOLDER_ISSUER_URL) => {
    const { policies, boundary, podBoundary } = buildPolicies(backend);
    const text = JSON.stringify([
      ...[boundary, podBoundary]
        .map((policy) => ({ ...policy, arn: toPolicyArn(policy.name), isBoundary: true }))
        .filter((policy) => namedBoundaryArns.includes(policy.arn)),
      ...policies.map((policy) => ({ ...policy, arn: toPolicyArn(policy.name), isBoundary: false })),
    ] satisfies ManagedIamPolicy[]);
    return JSON.parse(
      text.replaceAll(new URL(PLACEHOLDER_ISSUER_URL).host, new URL(issuer).host),
    ) as ManagedIamPolicy[];
  };
}

/**
 * Returns the statements with which another account lets the deploy roles use its bucket and keys, by the ARN of the
 * resource whose policy needs them. The roles are in a condition, because a principal would have to exist already.
 */
export function buildOwnerStatements(
  config: StackConfig,
  backend: StateStorage,
): Readonly<Record<string, readonly IamStatementJson[]>> {
  const statements: Record<string, readonly IamStatementJson[]> = {};
  for (const { effect, actions, resources, condition } of buildStateBackendGrants(config, backend)) {
    const [arn = ""] = [resources].flat();
    const [, , service, , owner] = arn.split(":");
    if (effect === "Deny" || owner === config.account.id) continue;
    const target = service === "s3" ? arn.replace(/\/.*/, "") : arn;
    const statement = {
      Effect: "Allow",
      Principal: { AWS: getAccountRootArn(config) },
      Action: actions,
      Resource: service === "s3" ? resources : "*",
      Condition: { ...condition, ArnEquals: { "aws:PrincipalArn": listDeployRoleArns(config) } },
    };
    statements[target] = [...(statements[target] ?? []), statement];
  }
  return statements;
}

/** The ID of a statement that every state bucket has which `bootstrap` has set up. */
export const KEEP_VERSIONS_SID = "KeepVersions";

/**
 * Returns the statements of the state bucket's policy. They deny plain HTTP, and the deletion of the bucket and of
 * object versions.
 */
export function buildStateBucketStatements(config: StackConfig, bucket: string): readonly IamStatementJson[] {
  const deny = {
    Effect: "Deny",
    Principal: "*",
    Resource: ["", "/*"].map((end) => buildBucketArn(config, bucket + end)),
  };
  return [
    { Sid: "TlsOnly", ...deny, Action: "s3:*", Condition: { Bool: { "aws:SecureTransport": "false" } } },
    { Sid: KEEP_VERSIONS_SID, ...deny, Action: ["s3:DeleteBucket", "s3:DeleteObjectVersion"] },
  ];
}

/**
 * Returns the bucket policy statement that lets only the deploy roles write the stack's state and Pulumi's copies of
 * it. Pulumi runs provider code that the state names. Other stacks in the bucket aren't affected, and neither are the
 * locks and the cached downloads, which are checked against their digests.
 */
export function buildStateWritersStatement(config: StackConfig, bucket: string, project: string): IamStatementJson {
  const { environment } = config;
  const stack = `${project}/${environment}`;
  return {
    Sid: `NamedWritersOnly-${environment}`,
    Effect: "Deny",
    Principal: "*",
    Action: TRUSTED_RESOURCES.stateObjects.actions,
    Resource: [`stacks/${stack}.json*`, `history/${stack}/*`, `backups/${stack}/${environment}.*`].map((path) =>
      buildBucketArn(config, `${bucket}/.pulumi/${path}`),
    ),
    Condition: { ArnNotEquals: { "aws:PrincipalArn": listDeployRoleArns(config) } },
  };
}

/**
 * Returns the key policy statement that lets only the deploy roles decrypt the stack's secrets, which include the
 * cluster's CA keys. Without this statement, any role that may read S3 buckets and decrypt with KMS could get the CA
 * keys from the Pulumi state, and so bypass the restriction on them in Secrets Manager. The statement doesn't affect
 * stacks with other names that share the KMS key.
 */
export function buildDenyDecryptStatement(config: StackConfig): IamStatementJson {
  return {
    Sid: `OnlyDeployRolesDecrypt-${config.environment}`,
    Effect: "Deny",
    Principal: "*",
    Action: ["kms:Decrypt", "kms:ReEncryptFrom"],
    Resource: "*",
    Condition: {
      StringEquals: { "kms:EncryptionContext:stack": config.environment },
      ArnNotEquals: { "aws:PrincipalArn": listDeployRoleArns(config) },
    },
  };
}

/**
 * Returns the trust policy statement that lets an IAM user or role assume the deploy role. The statement requires MFA
 * only of IAM users, because AWS reports MFA only for them. For a trusted role, MFA has to be enforced where people
 * sign in to that role.
 */
export function buildTrustStatement(config: StackConfig, principal: string): IamStatementJson {
  const allow = { Effect: "Allow", Action: ASSUME_ROLE_ACTIONS, Principal: { AWS: principal } };
  if (principal.includes(":user/")) return { ...allow, Condition: { Bool: { "aws:MultiFactorAuthPresent": "true" } } };
  if (!principal.startsWith(buildArn(config, "iam", "role/aws-reserved/sso.amazonaws.com/", ""))) return allow;
  // An IAM Identity Center role is matched by a pattern, because Identity Center recreates the role with another suffix
  // when its permission set is assigned again.
  const pattern = principal.replace(/[0-9a-f]{16}$/, "?".repeat(16));
  return {
    ...allow,
    Principal: { AWS: getAccountRootArn(config) },
    Condition: { ArnLike: { "aws:PrincipalArn": pattern } },
  };
}
