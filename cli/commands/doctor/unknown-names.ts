/** Asks EC2 about the regions and instance families that the preview could only warn of. */
import { EC2, paginateDescribeInstanceTypes } from "@aws-sdk/client-ec2";
import type { StackConfig } from "../../../config/schema/schema";
import { listUnknownRegions, listUnknownTypes, type UnknownType } from "../../../model/unknown-names";
import { collect, connect } from "../../lib/aws/client";
import { gather, type Results, report } from "./result";

export function checkUnknownNames(config: StackConfig): Promise<Results> {
  const ec2 = connect(EC2, config.account);
  const types = listUnknownTypes(config).map((type) => checkType(ec2, type, config.account.region));
  return gather(
    [checkRegions(ec2, config), ...types],
    "AWS has the regions and instance types that are new to Palisade",
  );
}

async function checkRegions(ec2: EC2, config: StackConfig): Promise<Results> {
  const unknown = listUnknownRegions(config);
  if (unknown.length === 0) return [];
  const { Regions = [] } = await ec2.describeRegions({ AllRegions: true });
  return unknown.flatMap(({ key, region }) => {
    const found = Regions.find(({ RegionName }) => RegionName === region);
    if (found === undefined) {
      return report(
        "fail",
        `${key}: AWS has no region ${region}; choose one from aws ec2 describe-regions --all-regions`,
      );
    }
    return found.OptInStatus === "not-opted-in"
      ? report("fail", `${key}: ${region} is not enabled; run aws account enable-region --region-name ${region}`)
      : [];
  });
}

async function checkType(ec2: EC2, { key, instanceType, architecture }: UnknownType, region: string): Promise<Results> {
  // With a filter, a type that doesn't exist is no error.
  const Filters = [{ Name: "instance-type", Values: [instanceType] }];
  const types = await collect(
    paginateDescribeInstanceTypes({ client: ec2 }, { Filters }),
    (page) => page.InstanceTypes,
  );
  const type = types.find(({ InstanceType }) => InstanceType === instanceType);
  const reject = (reason: string): Results => report("fail", `${key}: ${instanceType} ${reason}; use another type`);
  if (type === undefined) return reject(`is not offered in ${region}`);
  if (type.Hypervisor === "xen") return reject("is not of a Nitro family");
  const supported = type.ProcessorInfo?.SupportedArchitectures ?? [];
  return architecture === undefined || supported.includes(architecture === "arm64" ? "arm64" : "x86_64")
    ? []
    : reject(`is for ${supported.join(", ")}, but the node's image is for ${architecture}`);
}
