/**
 * The `doctor` check that asks EC2 about regions and instance families that Palisade doesn't know. The offline preview
 * can only warn about them.
 */
import { EC2 } from "@aws-sdk/client-ec2";
import type { StackConfig } from "../../../config/schema/schema";
import { listUnknownRegions, listUnknownTypes } from "../../../model/unknown-names";
import { findTypeProblems } from "../../../operations/instance-types";
import { connect } from "../../lib/aws/client";
import { gather, type Results, report } from "./result";

export function checkUnknownNames(config: StackConfig): Promise<Results> {
  const ec2 = connect(EC2, config.account);
  const types = findTypeProblems(ec2, listUnknownTypes(config), config.account.region).then((problems) =>
    problems.flatMap((problem) => report("fail", problem)),
  );
  return gather([checkRegions(ec2, config), types], "AWS has the regions and instance types that are new to Palisade");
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
