/** Checks that EC2 can launch the plan's instances: their AMIs, and their types in their zones. */
import { type _InstanceType, EC2, type InstanceTypeInfo, paginateDescribeInstanceTypes } from "@aws-sdk/client-ec2";
import { architectureOf } from "../../config/instance-type";
import type { Plan } from "../../model/plan";
import { describeMissingImage, findImage, listOfferings } from "../aws/catalog";
import { collect, connect } from "../aws/client";
import type { LoadedEnvironment } from "../environment";
import { BASTION, listInstances } from "../instances";
import { gather, type Results, report } from "./result";

/** Rejects if the region lacks one of the types. */
export function describeTypes(ec2: EC2, types: readonly string[]): Promise<readonly InstanceTypeInfo[]> {
  const InstanceTypes = [...new Set(types)] as _InstanceType[];
  return collect(paginateDescribeInstanceTypes({ client: ec2 }, { InstanceTypes }), (page) => page.InstanceTypes);
}

export function checkImages({ config, plan }: LoadedEnvironment): Promise<Results> {
  const ec2 = connect(EC2, plan.account);
  const needsTpm = config.encryption.diskKey === "tpm";
  const uses = new Map(listInstances(plan).map((one) => [one.key, one]));
  const parts = [...uses.values()].map(async ({ key, image, instanceType }) => {
    const ami = await findImage(ec2, image);
    if (ami === undefined) return report("fail", describeMissingImage(image, plan.account.region));
    const architecture = architectureOf(instanceType) === "arm64" ? "arm64" : "x86_64";
    if (ami.Architecture !== architecture) {
      return report(
        "fail",
        `${key}: ${ami.ImageId} is for ${ami.Architecture}; use an AMI for ${architecture}, as ${instanceType} needs`,
      );
    }
    if (!needsTpm || key === BASTION) return [];
    const [type] = await describeTypes(ec2, [instanceType]);
    return [
      ...(ami.TpmSupport === "v2.0" ? [] : [`the AMI ${ami.ImageId}`]),
      ...(type?.NitroTpmSupport === "supported" ? [] : [instanceType]),
    ].flatMap((what) =>
      report(
        "fail",
        `${what} has no NitroTPM; use one that has (docs/guides/nodes.md), or set encryption.diskKey to node-id`,
      ),
    );
  });
  return gather(parts, `all exist and fit their instances; ${needsTpm ? "nodes have a TPM" : "no TPM is needed"}`);
}

export async function checkInstanceTypes(plan: Plan): Promise<Results> {
  const instances = listInstances(plan);
  const types = [...new Set(instances.map(({ instanceType }) => instanceType))];
  const offered = await listOfferings(connect(EC2, plan.account), types);
  const zonesInUse = new Set(plan.network.segments.flatMap(({ subnets }) => subnets.map(({ zone }) => zone)));
  const problems = [
    ...[...zonesInUse]
      .filter((zone) => !offered.has(zone))
      .map((zone) => {
        const key = plan.account.zones.includes(zone) ? "account.zones" : "network.databaseZones";
        return `${key}: the account cannot use ${zone}; choose from ${[...offered.keys()].join(", ")}`;
      }),
    ...instances
      .filter(({ zone, instanceType }) => offered.get(zone)?.includes(instanceType) === false)
      .map(({ key, zone, instanceType }) => {
        const zones = [...offered].filter(([, has]) => has.includes(instanceType)).map(([name]) => name);
        const elsewhere = zones.length === 0 ? "" : `, or zones out of ${zones.join(", ")}`;
        return `${key}.instanceType: ${zone} does not offer ${instanceType}; use another type${elsewhere}`;
      }),
  ];
  if (problems.length === 0) return report("pass", `${types.join(", ")}: offered in their zones`);
  return problems.flatMap((problem) => report("fail", problem));
}
