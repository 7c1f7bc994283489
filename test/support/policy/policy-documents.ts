/** Builds IAM policy documents for fixtures. A statement's effect is Allow unless it sets another. */
import type { StateResource } from "../../../cli/evaluate/state-view";
import { type Inputs, resource } from "./fixture";

export const ACCOUNT = "123456789012";
export const ROOT = { AWS: `arn:aws:iam::${ACCOUNT}:root` };
export const roleArn = (name: string, account = ACCOUNT) => `arn:aws:iam::${account}:role/${name}`;

export function document(...statements: readonly Inputs[]): string {
  return JSON.stringify({
    Version: "2012-10-17",
    Statement: statements.map((statement) => ({ Effect: "Allow", ...statement })),
  });
}

export const POD_TRUST = document({
  Principal: { Federated: `arn:aws:iam::${ACCOUNT}:oidc-provider/issuer.example.com` },
  Action: "sts:AssumeRoleWithWebIdentity",
  Condition: { StringEquals: { "issuer.example.com:sub": "system:serviceaccount:shop:web" } },
});

export const OTHER_ACCOUNT = "210987654321";

/** Creates the stack's AWS provider, with its inputs as the engine stores them. */
export function awsProvider(accounts: readonly string[] = [ACCOUNT]): StateResource {
  return resource("pulumi:providers:aws", "aws", { allowedAccountIds: JSON.stringify(accounts) });
}
