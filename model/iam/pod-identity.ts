/**
 * Builds the settings and trust policies with which pods assume IAM roles (IRSA). AWS verifies a service account token
 * with two public files, which describe the cluster's token issuer and its signing keys. Each role names the one
 * service account that may assume it.
 */
import type { StackConfig } from "../../config/schema/schema";
import { getRoleArn, type IamRoleShortName } from "../arns";
import { AWS_TOKEN_AUDIENCE, buildPodAwsIdentity, type PodAwsIdentity } from "../kubernetes/aws-identity";
import { buildArn } from "../names";
import { omitUndefined } from "../optional-properties";
import { getTokenIssuerUrl } from "../token-issuer";
import { OIDC_ISSUER_FILE_PATHS } from "./bucket-policies";
import { buildPolicyDocument } from "./iam-document";
import type { TrustPolicyDocument } from "./role-policies";

/** Renders the issuer's OpenID discovery document, with the content that the API server serves at the same path. */
export function renderOidcDiscoveryDocument(issuer: string): string {
  return JSON.stringify({
    issuer,
    jwks_uri: `${issuer}/${OIDC_ISSUER_FILE_PATHS.keys}`,
    response_types_supported: ["id_token"],
    subject_types_supported: ["public"],
    id_token_signing_alg_values_supported: ["RS256"],
  });
}

/** Returns the ARN of the IAM OIDC provider that makes AWS trust the cluster's token issuer. */
export function getOidcProviderArn(config: StackConfig): string {
  return buildArn(config, "iam", `oidc-provider/${getTokenIssuerUrl(config).replace("https://", "")}`, "");
}

/**
 * Builds a trust policy that lets exactly one service account assume a role. With `access.podRoleVpcArns`, the token
 * works only through an STS endpoint in those VPCs, because other requests have no aws:SourceVpcArn (IAM User Guide,
 * "Use VPC condition keys to control federated access").
 */
export function buildServiceAccountTrustPolicy(
  config: StackConfig,
  namespace: string,
  serviceAccount: string,
): TrustPolicyDocument {
  const issuer = getTokenIssuerUrl(config).replace("https://", "");
  return buildPolicyDocument({
    Sid: "Assume",
    Effect: "Allow",
    Principal: { Federated: getOidcProviderArn(config) },
    Action: "sts:AssumeRoleWithWebIdentity",
    Condition: {
      StringEquals: {
        [`${issuer}:aud`]: AWS_TOKEN_AUDIENCE,
        [`${issuer}:sub`]: `system:serviceaccount:${namespace}:${serviceAccount}`,
        ...omitUndefined({ "aws:SourceVpcArn": config.access.podRoleVpcArns }),
      },
    },
  });
}

/** Returns the settings with which a pod assumes one of the environment's IAM roles. */
export function planPodIdentity(config: StackConfig, role: IamRoleShortName): PodAwsIdentity {
  return buildPodAwsIdentity(getRoleArn(config, role), config.account.region);
}
