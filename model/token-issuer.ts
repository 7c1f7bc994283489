/** Plans where the OIDC issuer of the cluster's service account tokens is served. */
import { ISSUER_BUCKET_URL, NEW_CLOUDFRONT_ISSUER } from "../config/schema/issuer-schema";
import type { StackConfig } from "../config/schema/schema";
import { getBucketName } from "./names";

/**
 * The issuer's URL in previews, until `bootstrap` has created the CloudFront distribution. It is never deployed. It is
 * as long as a distribution's URL, so that the IAM policies which name it have their final size.
 */
export const PLACEHOLDER_ISSUER_URL = "https://cloudfront.not-set-up.invalid";

/** Returns the host name of the issuer's bucket. S3 has the same domain in both partitions that Palisade supports. */
export function getIssuerBucketHost(config: StackConfig): string {
  return `${getBucketName(config, "issuer")}.s3.${config.account.region}.amazonaws.com`;
}

/** Returns the URL that service account tokens name as their issuer. */
export function getTokenIssuerUrl(config: StackConfig): string {
  const { serviceAccountIssuer = `https://${getIssuerBucketHost(config)}` } = config.access;
  return serviceAccountIssuer === NEW_CLOUDFRONT_ISSUER ? PLACEHOLDER_ISSUER_URL : serviceAccountIssuer;
}

/** Returns whether the issuer is a CloudFront distribution under its own name, as `bootstrap` creates it. */
export function hasCloudFrontIssuer({ access: { serviceAccountIssuer = "" } }: StackConfig): boolean {
  return (
    serviceAccountIssuer === NEW_CLOUDFRONT_ISSUER || /^https:\/\/\w+\.cloudfront\.net$/.test(serviceAccountIssuer)
  );
}

/**
 * Returns the value of `access.serviceAccountIssuer` that leads to an issuer's URL. Returns null for the issuers of a
 * stack file without that key: the bucket, or in early releases the Kubernetes API.
 */
export function toIssuerSetting(url: string): string | null {
  if (url === PLACEHOLDER_ISSUER_URL) return NEW_CLOUDFRONT_ISSUER;
  return ISSUER_BUCKET_URL.test(url) || /:\d+$/.test(url) ? null : url;
}

/** Reads the value of `access.serviceAccountIssuer` from a control plane node's machine configuration. */
export function readIssuerSetting(machineConfig: string): string | null | undefined {
  const [, url] = /service-account-jwks-uri: "?(\S+)\/openid\/v1\/jwks/.exec(machineConfig) ?? [];
  return url && toIssuerSetting(url);
}
