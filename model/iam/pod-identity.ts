/**
 * Builds what pods need to assume IAM roles (IRSA). AWS trusts service account tokens because two public files name
 * their issuer and its signing keys. Each role names the one service account that may assume it.
 */
import type { StackConfig } from "../../config/schema/schema";
import { type RoleKey, roleArnOf } from "../arns";
import { defined } from "../defined";
import { type PodIdentity, podIdentityFor, TOKEN_AUDIENCE } from "../kubernetes/aws-identity";
import { arn } from "../names";
import { issuerUrl } from "../storage";
import { ISSUER_FILES } from "./bucket-policies";
import { policy } from "./iam-document";
import type { TrustDocument } from "./role-policies";

/** Renders the issuer's OpenID discovery document, with the content that the API server serves at the same path. */
export function issuerConfiguration(issuer: string): string {
  return JSON.stringify({
    issuer,
    jwks_uri: `${issuer}/${ISSUER_FILES.keys}`,
    response_types_supported: ["id_token"],
    subject_types_supported: ["public"],
    id_token_signing_alg_values_supported: ["RS256"],
  });
}

/** Returns the ARN of the IAM OIDC provider that makes AWS trust the cluster's token issuer. */
export function identityProviderArn(config: StackConfig): string {
  return arn(config, "iam", `oidc-provider/${issuerUrl(config).replace("https://", "")}`, "");
}

/**
 * Builds a trust policy that lets exactly one service account assume a role. With `access.podRoleVpcArns`, the token
 * works only through an STS endpoint in those VPCs, because other requests have no aws:SourceVpcArn (IAM User Guide,
 * "Use VPC condition keys to control federated access").
 */
export function podTrust(config: StackConfig, namespace: string, serviceAccount: string): TrustDocument {
  const issuer = issuerUrl(config).replace("https://", "");
  return policy({
    Sid: "Assume",
    Effect: "Allow",
    Principal: { Federated: identityProviderArn(config) },
    Action: "sts:AssumeRoleWithWebIdentity",
    Condition: {
      StringEquals: {
        [`${issuer}:aud`]: TOKEN_AUDIENCE,
        [`${issuer}:sub`]: `system:serviceaccount:${namespace}:${serviceAccount}`,
        ...defined({ "aws:SourceVpcArn": config.access.podRoleVpcArns }),
      },
    },
  });
}

/** Returns the settings with which a pod assumes one of the environment's IAM roles. */
export function podIdentity(config: StackConfig, role: RoleKey): PodIdentity {
  return podIdentityFor(roleArnOf(config, role), config.account.region);
}
