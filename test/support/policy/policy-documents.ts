/** Builds IAM policy documents for fixtures. A statement's effect is Allow unless it sets another. */
import type { UntypedStateResource } from "../../../cli/evaluate/state-view";
import { createResource, type FixtureProperties } from "./fixture";

export const TEST_ACCOUNT_ID = "123456789012";
export const ACCOUNT_ROOT_PRINCIPAL = { AWS: `arn:aws:iam::${TEST_ACCOUNT_ID}:root` };
export const createTestRoleArn = (name: string, account = TEST_ACCOUNT_ID) => `arn:aws:iam::${account}:role/${name}`;

export function createIamPolicyJson(...statements: readonly FixtureProperties[]): string {
  return JSON.stringify({
    Version: "2012-10-17",
    Statement: statements.map((statement) => ({ Effect: "Allow", ...statement })),
  });
}

export const POD_TRUST_POLICY_JSON = createIamPolicyJson({
  Principal: { Federated: `arn:aws:iam::${TEST_ACCOUNT_ID}:oidc-provider/issuer.example.com` },
  Action: "sts:AssumeRoleWithWebIdentity",
  Condition: { StringEquals: { "issuer.example.com:sub": "system:serviceaccount:shop:web" } },
});

export const OTHER_ACCOUNT_ID = "210987654321";

/** Creates the stack's AWS provider, with its inputs as the engine stores them. */
export function createAwsProviderResource(accounts: readonly string[] = [TEST_ACCOUNT_ID]): UntypedStateResource {
  return createResource("pulumi:providers:aws", "aws", { allowedAccountIds: JSON.stringify(accounts) });
}
