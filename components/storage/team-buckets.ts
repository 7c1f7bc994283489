import * as pulumi from "@pulumi/pulumi";
import type { TeamBucket } from "../../model/iam/pod-role-problems";

/**
 * Returns a list that collects the S3 buckets that the program creates from now on, if they have a literal name and use
 * either `provider` or no explicit provider. `provider` is the AWS provider for `homeRegion`.
 */
export function collectProgramBuckets(provider: pulumi.ProviderResource, homeRegion: string): readonly TeamBucket[] {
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
