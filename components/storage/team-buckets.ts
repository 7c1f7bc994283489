import * as pulumi from "@pulumi/pulumi";
import type { TeamBucket } from "../../model/iam/pod-role-problems";

/**
 * Starts to record the S3 buckets that the Pulumi program creates, and returns the list, which grows as buckets are
 * registered. A bucket is recorded only if its name is a plain string and it uses either `provider` or no explicit
 * provider. `provider` is the AWS provider for `homeRegion`.
 */
export function trackBucketsCreatedByProgram(
  provider: pulumi.ProviderResource,
  homeRegion: string,
): readonly TeamBucket[] {
  const buckets: TeamBucket[] = [];
  pulumi.runtime.registerStackTransformation(({ type, props: { bucket: name, region = homeRegion }, opts }) => {
    if (!/^aws:s3\/bucket(?:V2)?:/.test(type) || typeof name !== "string" || opts.id !== undefined) return;
    const bucketProvider = opts.provider ?? opts.parent?.getProvider(type);
    if (bucketProvider === provider) buckets.push({ name, isInHomeRegion: region === homeRegion });
    if (bucketProvider === undefined) buckets.push({ name, lacksProvider: true });
    return undefined;
  });
  return buckets;
}
