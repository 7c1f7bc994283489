import { defined } from "../defined";

/** The `Condition` element of an IAM statement: values by operator and condition key. */
export type ConditionBlock = Readonly<Record<string, Readonly<Record<string, string | readonly string[]>>>>;

export interface Statement {
  readonly Sid: string;
  readonly Effect: "Allow" | "Deny";
  readonly Principal?: "*" | Readonly<Record<string, string | readonly string[]>>;
  readonly Action: string | readonly string[];
  readonly Resource: string | readonly string[];
  readonly Condition?: ConditionBlock;
}

/**
 * An IAM policy document as plain data. ARNs and account IDs come from the plan, so every document is known in a
 * preview.
 */
export interface PolicyDocument<Entry = Statement> {
  readonly Version: "2012-10-17";
  readonly Statement: readonly Entry[];
}

/**
 * IAM's default quotas, in characters without white space. `inline` applies to all inline policies of a role together.
 */
export const IAM_LIMITS = { managed: 6144, inline: 10_240, trust: 2048, roleName: 64 } as const;

/** Returns the size of an IAM policy as IAM counts it: in characters without white space. */
export function measurePolicy(document: object | string): number {
  return (typeof document === "string" ? document : JSON.stringify(document)).replace(/\s/g, "").length;
}

export function policy<Entry = Statement>(...statements: readonly Entry[]): PolicyDocument<Entry> {
  return { Version: "2012-10-17", Statement: statements };
}

/** Builds an Allow statement for an identity policy, which names no principal. */
export function allow(Sid: string, Action: readonly string[], Resource: Names, Condition?: ConditionBlock): Statement {
  return { Sid, Effect: "Allow", Action, Resource, ...defined({ Condition }) };
}

/** Builds a Deny statement for a resource policy. The statement applies to every principal. */
export function deny(Sid: string, Action: Names, Resource: Names, Condition?: ConditionBlock): Statement {
  return { ...allowFor(Sid, "*", Action, Resource, Condition), Effect: "Deny" };
}

/** Builds an Allow statement for a resource policy, which names the principal. */
export function allowFor(
  Sid: string,
  Principal: NonNullable<Statement["Principal"]>,
  Action: Names,
  Resource: Names,
  Condition?: ConditionBlock,
): Statement {
  return { Sid, Effect: "Allow", Principal, Action, Resource, ...defined({ Condition }) };
}

type Names = Statement["Action" | "Resource"];

/** An IAM statement without its optional Sid, which saves room in a managed policy. */
export type Unnamed = Omit<Statement, "Sid">;
