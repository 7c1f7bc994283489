/**
 * Plans the IAM role with which users of single sign-on reach the Kubernetes API. It gives no identity in Kubernetes,
 * so it needs no MFA: the identity provider asks for that.
 */
import type { StackConfig } from "../config/schema/schema";
import { buildBastionTunnelGrants } from "./deploy-role/access-grants";
import { allowActions, buildPolicyDocument, type PolicyDocument } from "./iam/iam-document";
import type { TrustPolicyDocument } from "./iam/role-policies";
import { buildBucketArn, getBucketName } from "./names";
import { trustPrincipals } from "./talos-access";

/**
 * The key of the Kubernetes CA certificates in the token issuer's bucket. That bucket suits them, because only the
 * deploy role writes to it, and reading needs no KMS key. Its policy doesn't make this file public.
 */
export const KUBERNETES_CA_S3_KEY = "kubernetes-ca.pem";

export function buildSsoTunnelTrustPolicy(config: StackConfig): TrustPolicyDocument {
  return buildPolicyDocument(...trustPrincipals(config, "Named", config.access.singleSignOn?.tunnel ?? [], {}));
}

export function buildSsoTunnelPolicy(config: StackConfig): PolicyDocument {
  const bucket = buildBucketArn(config, getBucketName(config, "issuer"));
  const sessions = config.access.bastion === undefined ? [] : buildBastionTunnelGrants(config, "kubernetes-api");
  return buildPolicyDocument(
    allowActions("Find", ["ec2:DescribeInstances", "ec2:DescribeNetworkInterfaces"], "*"),
    allowActions("Certificates", ["s3:GetObject"], `${bucket}/${KUBERNETES_CA_S3_KEY}`),
    ...sessions.map(({ sid, actions, resources, condition }) => allowActions(sid, actions, resources, condition)),
  );
}
