/** Simulates AWS requests against IAM policies with @cloud-copilot/iam-simulate. */
import { createValidatedPolicy } from "@cloud-copilot/iam-policy";
import { anonymousPrincipal, runUnsafeSimulation } from "@cloud-copilot/iam-simulate";
import type { IamPolicyStatement } from "../../../model/iam/iam-document";

export interface SimulatedRequest {
  /** A principal ARN, a service principal, or "*" for an anonymous caller. */
  readonly principal?: string;
  readonly action: string;
  /** The resource's ARN. Without it, the request is for whatever the document is attached to. */
  readonly resource?: string;
  readonly context?: Readonly<Record<string, string | readonly string[]>>;
}

export interface SimulatedPolicyDocument {
  readonly Statement: readonly (Partial<IamPolicyStatement> & Pick<IamPolicyStatement, "Action">)[];
}

const DECISIONS = { Allowed: "allowed", ExplicitlyDenied: "denied", ImplicitlyDenied: "not allowed" } as const;
/** The result of a simulated request. "denied" is an explicit deny, which no other IAM policy can override. */
export type IamDecision = (typeof DECISIONS)[keyof typeof DECISIONS];

const ALLOW_ALL = { Statement: [{ Effect: "Allow", Action: "*", Resource: "*" }] } as const;

/** Returns the decision of a single identity or resource policy on a request. */
export function simulateSinglePolicy(document: SimulatedPolicyDocument, request: SimulatedRequest): IamDecision {
  const { principal = "arn:aws:iam::111122223333:role/caller", action, resource, context = {} } = request;
  const isResourcePolicy = document.Statement.some(({ Principal }) => Principal !== undefined);
  const policy =
    resource === undefined ? { Statement: document.Statement.map((one) => ({ ...one, Resource: "*" })) } : document;
  // Across accounts both sides must allow a request, so for a caller who may do everything the resource policy decides.
  const accountId = isResourcePolicy ? "000000000000" : (principal.split(":")[4] ?? "");
  // The simulator's KMS rules would ask for a key policy besides the identity policy.
  const keyPolicy = { Statement: [{ ...ALLOW_ALL.Statement[0], Principal: { AWS: accountId } }] };
  const impliedPolicy = action.startsWith("kms:") ? keyPolicy : undefined;
  const attached = isResourcePolicy ? policy : impliedPolicy;
  return simulatePolicySet(
    {
      principal,
      action,
      context,
      accountId,
      resource: resource ?? `arn:aws:${action.split(":")[0]}::${accountId}:key/any`,
    },
    { identity: isResourcePolicy ? ALLOW_ALL : policy, resource: attached },
  );
}

export interface SimulatedPolicySet {
  readonly identity: SimulatedPolicyDocument;
  readonly boundary?: SimulatedPolicyDocument | undefined;
  readonly resource?: SimulatedPolicyDocument | undefined;
}

/**
 * Returns the decision of an identity policy, a boundary and a resource policy together. The account `accountId` owns
 * the resource.
 */
export function simulatePolicySet(
  { principal, action, resource, accountId, context }: Required<SimulatedRequest> & { readonly accountId: string },
  policies: SimulatedPolicySet,
): IamDecision {
  const prepare = (document: SimulatedPolicyDocument) => ({
    Version: "2012-10-17",
    Statement: selectStatements(document, action),
  });
  // "Unsafe" only skips the validation of the request. It is synchronous, and keeps encryption contexts.
  const result = runUnsafeSimulation(
    {
      request: {
        principal: principal === "*" ? anonymousPrincipal : principal,
        action,
        // The simulator would read "*" as "some resource", but an action without resources matches only `Resource:
        // "*"`.
        resource: { resource: resource === "*" ? "arn:aws:none:::none" : resource, accountId },
        contextVariables: context as Record<string, string | string[]>,
      },
      identityPolicies: principal.startsWith("arn:") ? [{ name: "identity", policy: prepare(policies.identity) }] : [],
      ...(policies.boundary && {
        permissionBoundaryPolicies: [{ name: "boundary", policy: prepare(policies.boundary) }],
      }),
      // The resource policy gets a name, because the simulator fails without one.
      resourcePolicy:
        policies.resource && createValidatedPolicy(prepare(policies.resource), () => [], { name: "resource" }),
      serviceControlPolicies: [],
      resourceControlPolicies: [],
    },
    {},
  );
  return DECISIONS[result];
}

/**
 * Returns the statements that may apply to the action. The others are left out, because the simulator analyzes each
 * statement in full.
 */
function selectStatements(
  { Statement }: SimulatedPolicyDocument,
  action: string,
): SimulatedPolicyDocument["Statement"] {
  const wanted = action.toLowerCase();
  return Statement.flatMap((statement) => {
    const Action = [statement.Action]
      .flat()
      .filter((one) => wanted.startsWith(one.toLowerCase().replace(/[*?].*/, "")));
    return Action.length === 0 ? [] : [{ ...statement, Action }];
  });
}
