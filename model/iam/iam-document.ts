import { omitUndefined } from "../optional-properties";

/** The `Condition` element of an IAM statement: values by operator and condition key. */
export type IamConditionBlock = Readonly<Record<string, Readonly<Record<string, string | readonly string[]>>>>;

export interface IamPolicyStatement {
  readonly Sid: string;
  readonly Effect: "Allow" | "Deny";
  readonly Principal?: "*" | Readonly<Record<string, string | readonly string[]>>;
  readonly Action: string | readonly string[];
  readonly Resource: string | readonly string[];
  readonly Condition?: IamConditionBlock;
}

/**
 * An IAM policy document as plain data. ARNs and account IDs come from the plan, so every document is known in a
 * preview.
 */
export interface PolicyDocument<Entry = IamPolicyStatement> {
  readonly Version: "2012-10-17";
  readonly Statement: readonly Entry[];
}

/**
 * IAM's default limits, in characters: the sizes of managed, inline and trust policies without white space, and the
 * length of a role's name. `inline` applies to all inline policies of a role together.
 */
export const IAM_LIMITS = { managed: 6144, inline: 10_240, trust: 2048, roleName: 64 } as const;

/**
 * The actions with which people assume a role. A source identity follows a chain of roles, and AWS denies the next role
 * unless its trust policy and the caller's own policies allow sts:SetSourceIdentity. Transitive session tags need
 * sts:TagSession in the same way. That is left out, because callers could then choose tags that other policies trust.
 */
export const ASSUME_ROLE_ACTIONS: readonly string[] = ["sts:AssumeRole", "sts:SetSourceIdentity"];

/** Returns the size of an IAM policy as IAM counts it: in characters without white space. */
export function countPolicyCharacters(document: object | string): number {
  return (typeof document === "string" ? document : JSON.stringify(document)).replace(/\s/g, "").length;
}

export function buildPolicyDocument<Entry = IamPolicyStatement>(
  ...statements: readonly Entry[]
): PolicyDocument<Entry> {
  return { Version: "2012-10-17", Statement: statements };
}

/** Builds an Allow statement for an identity policy, which names no principal. */
export function allowActions(
  Sid: string,
  Action: readonly string[],
  Resource: OneOrMoreNames,
  Condition?: IamConditionBlock,
): IamPolicyStatement {
  return { Sid, Effect: "Allow", Action, Resource, ...omitUndefined({ Condition }) };
}

/** Builds a Deny statement for a resource policy. The statement applies to every principal. */
export function denyAllPrincipals(
  Sid: string,
  Action: OneOrMoreNames,
  Resource: OneOrMoreNames,
  Condition?: IamConditionBlock,
): IamPolicyStatement {
  return { ...allowPrincipal(Sid, "*", Action, Resource, Condition), Effect: "Deny" };
}

/** Builds an Allow statement for a resource policy, which names the principal. */
export function allowPrincipal(
  Sid: string,
  Principal: NonNullable<IamPolicyStatement["Principal"]>,
  Action: OneOrMoreNames,
  Resource: OneOrMoreNames,
  Condition?: IamConditionBlock,
): IamPolicyStatement {
  return { Sid, Effect: "Allow", Principal, Action, Resource, ...omitUndefined({ Condition }) };
}

type OneOrMoreNames = IamPolicyStatement["Action" | "Resource"];

/** An IAM statement without its optional Sid, which saves room in a managed policy. */
export type StatementWithoutSid = Omit<IamPolicyStatement, "Sid">;
