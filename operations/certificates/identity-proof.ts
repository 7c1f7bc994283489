/**
 * Lets a caller prove its AWS identity to a Lambda function, because Lambda doesn't reveal who invoked a function. The
 * caller signs an sts:GetCallerIdentity request, and the Lambda function sends that request to STS. The signature also
 * covers the purpose of the proof, and the proof contains no secret key.
 */
import { createHash } from "node:crypto";
import type { STSClient } from "@aws-sdk/client-sts";
import { z } from "zod";

/** The schema of an identity proof, which consists of the SigV4 headers of a signed sts:GetCallerIdentity request. */
export const identityProofSchema = z.strictObject({
  authorization: z
    .string()
    .regex(/^AWS4-HMAC-SHA256 Credential=[\w/-]+, SignedHeaders=[a-z0-9;-]+;x-palisade-for, Signature=[0-9a-f]{64}$/),
  "x-amz-date": z.string().regex(/^\d{8}T\d{6}Z$/),
  "x-amz-content-sha256": z.hex().exactOptional(),
  "x-amz-security-token": z
    .string()
    .regex(/^[!-~]+$/)
    .exactOptional(),
});
export type IdentityProof = z.infer<typeof identityProofSchema>;

const REQUEST_BODY = "Action=GetCallerIdentity&Version=2011-06-15";

function buildPurposeHeaders(purpose: string): Readonly<Record<string, string>> {
  return {
    "content-type": "application/x-www-form-urlencoded",
    "x-palisade-for": createHash("sha256").update(purpose).digest("hex"),
  };
}

/**
 * Signs an sts:GetCallerIdentity request with the STS client's credentials, and returns the headers as an identity
 * proof that is valid only for `purpose`.
 */
export async function createIdentityProof(sts: STSClient, purpose: string): Promise<IdentityProof> {
  const host = `sts.${await sts.config.region()}.amazonaws.com`;
  const request = {
    method: "POST",
    protocol: "https:",
    hostname: host,
    path: "/",
    body: REQUEST_BODY,
    headers: { ...buildPurposeHeaders(purpose), host },
  };
  const { headers } = await (await sts.config.signer()).sign(request);
  return z.object(identityProofSchema.shape).parse(headers);
}

/**
 * Sends an identity proof to STS, and returns the ARN of the principal that signed it, or undefined if STS rejects it.
 * The URL and the request body are fixed here, so the sender of the proof can choose neither.
 */
export async function verifyIdentityProof(
  proof: IdentityProof,
  purpose: string,
  region: string,
): Promise<string | undefined> {
  const response = await fetch(process.env["AWS_ENDPOINT_URL"] ?? `https://sts.${region}.amazonaws.com`, {
    method: "POST",
    body: REQUEST_BODY,
    headers: { ...proof, ...buildPurposeHeaders(purpose) },
    redirect: "error",
    signal: AbortSignal.timeout(10_000),
  });
  return response.ok ? /<Arn>([^<]+)<\/Arn>/.exec(await response.text())?.[1] : undefined;
}
