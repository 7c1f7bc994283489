/** What EC2 offers to an account in a region: zones, instance types and AMIs. */
import { type Image as Ami, type EC2, paginateDescribeInstanceTypeOfferings } from "@aws-sdk/client-ec2";
import type { Image } from "../../../config/schema/schema";
import { collect } from "./client";

/** The account's available zones, each with those of `types` that it offers. */
export async function listOfferings(
  ec2: EC2,
  types: readonly string[],
): Promise<ReadonlyMap<string, readonly string[]>> {
  const Filters = [{ Name: "instance-type", Values: [...new Set(types)] }];
  const [{ AvailabilityZones = [] }, offerings] = await Promise.all([
    ec2.describeAvailabilityZones({ Filters: [{ Name: "state", Values: ["available"] }] }),
    collect(
      paginateDescribeInstanceTypeOfferings({ client: ec2 }, { LocationType: "availability-zone", Filters }),
      (page) => page.InstanceTypeOfferings,
    ),
  ]);
  return new Map(
    AvailabilityZones.map(({ ZoneName = "" }) => [
      ZoneName,
      offerings.filter(({ Location }) => Location === ZoneName).map(({ InstanceType }) => String(InstanceType)),
    ]),
  );
}

/** The newest match. A name may have wildcards, and counts only with its owner: anybody can publish any name. */
export async function findImage(ec2: EC2, image: Image): Promise<Ami | undefined> {
  return (await listImages(ec2, image))[0];
}

/** Every match, the newest first. */
export async function listImages(ec2: EC2, image: Image): Promise<readonly Ami[]> {
  const { Images = [] } = await ec2.describeImages({
    ...("id" in image ? {} : { Owners: [image.owner] }),
    Filters: [
      "id" in image ? { Name: "image-id", Values: [image.id] } : { Name: "name", Values: [image.name] },
      { Name: "state", Values: ["available"] },
    ],
    IncludeDeprecated: true,
  });
  return Images.toSorted((a, b) => (b.CreationDate ?? "").localeCompare(a.CreationDate ?? ""));
}

export function describeMissingImage(image: Image, region: string): string {
  return "id" in image
    ? `${region} has no AMI ${image.id} that this account can use; use one of this region, or have its owner share it`
    : `${region} has no AMI ${image.name} of owner ${image.owner}; choose one from aws ec2 describe-images --region ${region} --owners ${image.owner}`;
}
