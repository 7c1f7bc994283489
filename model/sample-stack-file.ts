/** Recognizes a sample stack file that `bootstrap` hasn't made into that of a real environment yet. */
import { SAMPLE_AGE_RECIPIENTS } from "../config/schema/backups-schema";
import { NEW_CLOUDFRONT_ISSUER } from "../config/schema/issuer-schema";

/**
 * Returns whether the settings are those of a sample. No deployed environment has them, because `up` rejects the
 * issuer's placeholder.
 *
 * @param issuer The value of `access.serviceAccountIssuer`.
 */
export function isSample(issuer: string | null | undefined, recipients: readonly string[] = []): boolean {
  return issuer === NEW_CLOUDFRONT_ISSUER && recipients.includes(SAMPLE_AGE_RECIPIENTS.snapshots);
}

export const KEEP_OWN_FILE_ADVICE =
  "keep your own stack file: restore the one with which you deployed, for example from Git's history";

export function describeSampleOverDeployment(environment: string): string {
  return `Pulumi.${environment}.yaml: is a sample, but ${environment} is already deployed with other settings and backup keys; ${KEEP_OWN_FILE_ADVICE}`;
}
