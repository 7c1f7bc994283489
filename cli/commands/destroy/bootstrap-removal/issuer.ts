/** Plans the deletion of the OIDC issuer's CloudFront distribution and of its origin access control. */
import { setTimeout as sleep } from "node:timers/promises";
import {
  CloudFront,
  type DistributionSummary,
  paginateListDistributions,
  paginateListOriginAccessControls,
} from "@aws-sdk/client-cloudfront";
import type { StackConfig } from "../../../../config/schema/schema";
import { getPhysicalName } from "../../../../model/names";
import { getIssuerBucketHost, hasCloudFrontIssuer } from "../../../../model/token-issuer";
import { collectPageItems, createRetryingAwsClient } from "../../../lib/aws/client";
import { ExpectedError } from "../../../lib/exit";
import { describeUsers, type OtherStacks } from "./other-stacks";
import { joinPlans, type RemovalPlan } from "./plan";

const DEPLOYMENT_MINUTES = 30;

/** Finds the distribution by its comment and origin, because a copied stack file has another environment's URL. */
export async function planIssuerRemoval(config: StackConfig, others: OtherStacks): Promise<RemovalPlan> {
  // GovCloud has no CloudFront, and other accounts may be denied it.
  if (!hasCloudFrontIssuer(config)) return joinPlans();
  const client = createRetryingAwsClient(CloudFront, config.account);
  const name = getPhysicalName(config, "issuer");
  const [all, controls] = await Promise.all([
    collectPageItems(paginateListDistributions({ client }, {}), (page) => page.DistributionList?.Items),
    collectPageItems(paginateListOriginAccessControls({ client }, {}), (page) => page.OriginAccessControlList?.Items),
  ]);
  const origin = getIssuerBucketHost(config);
  const listOrigins = ({ Origins }: DistributionSummary) => Origins?.Items ?? [];
  const own = all.filter((one) => one.Comment === name && listOrigins(one).some((item) => item.DomainName === origin));
  const findReason = (distribution: DistributionSummary): string | undefined =>
    listOrigins(distribution).some(({ DomainName }) => DomainName !== origin)
      ? "which has other origins too"
      : describeUsers(others.namesakes);
  const kept = all.filter((distribution) => !own.includes(distribution) || findReason(distribution) !== undefined);

  const distributionPlans = own.map((distribution): Partial<RemovalPlan> => {
    const subject = `the CloudFront distribution ${distribution.Id}`;
    const reason = findReason(distribution);
    if (reason !== undefined) return { billed: [`${subject}, ${reason}: its requests`] };
    const text = `Disable and delete ${subject} of the OIDC issuer, which takes some minutes`;
    return { steps: [{ text, run: () => deleteDistribution(client, distribution.Id) }] };
  });
  const controlPlans = controls
    .filter(({ Name }) => Name === name)
    .map(({ Id }): Partial<RemovalPlan> => {
      const subject = `the origin access control ${name}`;
      const users = kept.filter((one) => listOrigins(one).some((item) => item.OriginAccessControlId === Id));
      const reason = describeUsers(users.map((user) => `the distribution ${user.Id}`));
      if (reason !== undefined) return { free: [`${subject}, ${reason}`] };
      const run = async (): Promise<void> => {
        const { ETag } = await client.getOriginAccessControl({ Id });
        await client.deleteOriginAccessControl({ Id, IfMatch: ETag });
      };
      return { steps: [{ text: `Delete ${subject}`, run }] };
    });
  return joinPlans(...distributionPlans, ...controlPlans);
}

/** CloudFront deletes a distribution only once it is disabled at every edge location. */
async function deleteDistribution(client: CloudFront, Id: string | undefined): Promise<void> {
  const { DistributionConfig, ETag } = await client.getDistributionConfig({ Id });
  if (DistributionConfig?.Enabled)
    await client.updateDistribution({
      Id,
      IfMatch: ETag,
      DistributionConfig: { ...DistributionConfig, Enabled: false },
    });
  const end = Date.now() + DEPLOYMENT_MINUTES * 60_000;
  let current = await client.getDistribution({ Id });
  while (current.Distribution?.Status !== "Deployed") {
    if (Date.now() > end) {
      throw new ExpectedError(
        `the CloudFront distribution ${Id} is still not disabled after ${DEPLOYMENT_MINUTES} minutes`,
        {
          next: "wait until CloudFront shows it as disabled",
        },
      );
    }
    await sleep(10_000);
    current = await client.getDistribution({ Id });
  }
  await client.deleteDistribution({ Id, IfMatch: current.ETag });
}
