/** Checks what the URL in `access.serviceAccountIssuer` serves. */
import { isDeepStrictEqual } from "node:util";
import { S3 } from "@aws-sdk/client-s3";
import type { StackConfig } from "../config/schema/schema";
import { OIDC_ISSUER_FILE_PATHS } from "../model/iam/bucket-policies";
import { getBucketName } from "../model/names";
import { getTokenIssuerUrl } from "../model/token-issuer";
import { formatDocsPath } from "../policy/spelling";
import { createClient } from "./aws-client";
import { toAwsError } from "./aws-error";
import { ExpectedError } from "./expected-error";
import { fetchWithProxyAndCa } from "./fetch";

export const ISSUER_REPAIR_ADVICE = `Let the URL serve the bucket without a cache: ${formatDocsPath("docs/guides/oidc-issuer.md")}`;

/**
 * Reads the issuer's files without credentials, as STS does, and describes the first that differs from the bucket's.
 * Rejects with `ExpectedError` if the bucket can't be read, or if this machine can't connect to the URL.
 */
export async function findServedIssuerProblem(config: StackConfig): Promise<string | undefined> {
  const s3 = createClient(S3, config.account, { explain: toAwsError });
  for (const Key of Object.values(OIDC_ISSUER_FILE_PATHS)) {
    const { Body } = await s3.getObject({ Bucket: getBucketName(config, "issuer"), Key });
    const stored: unknown = JSON.parse((await Body?.transformToString()) ?? "{}");
    const url = `${getTokenIssuerUrl(config)}/${Key}`;
    const response = await fetchWithProxyAndCa(url, { signal: AbortSignal.timeout(10_000) }).catch(() => {
      throw new ExpectedError(`${url} cannot be reached from here`, { next: "check that it answers on the internet" });
    });
    const served: unknown = await response
      .text()
      .then(JSON.parse)
      .catch(() => undefined);
    if (!response.ok) return `${url} answers with the status ${response.status}`;
    if (!isDeepStrictEqual(served, stored)) return `${url} differs from the file in the issuer's bucket`;
  }
  return undefined;
}
