/** Lists what an account on moto has in its region, in the services that an environment uses. */

import type { Moto } from "../../rigs/drills/moto";
import { listAccountContents } from "../../support/cli/account-contents";

type Query = readonly [service: string, version: string, action: string, idElement: string, parameters?: string];

const LIVE_INSTANCES = ["pending", "running", "stopping", "stopped"]
  .map((state, index) => `&Filter.1.Value.${index + 1}=${state}`)
  .join("");

/** The lists that answer in XML. Terminated instances and deleted gateways stay visible for a while, as in AWS. */
const QUERIES: readonly Query[] = [
  ["ec2", "2016-11-15", "DescribeVpcs", "vpcId"],
  ["ec2", "2016-11-15", "DescribeSubnets", "subnetId"],
  ["ec2", "2016-11-15", "DescribeInstances", "instanceId", `&Filter.1.Name=instance-state-name${LIVE_INSTANCES}`],
  ["ec2", "2016-11-15", "DescribeNatGateways", "natGatewayId", "&Filter.1.Name=state&Filter.1.Value.1=available"],
  ["ec2", "2016-11-15", "DescribeAddresses", "allocationId"],
  ["ec2", "2016-11-15", "DescribeVolumes", "volumeId"],
  ["ec2", "2016-11-15", "DescribeSnapshots", "snapshotId"],
  ["ec2", "2016-11-15", "DescribeLaunchTemplates", "launchTemplateName"],
  ["ec2", "2016-11-15", "DescribeFlowLogs", "flowLogId"],
  ["autoscaling", "2011-01-01", "DescribeAutoScalingGroups", "AutoScalingGroupName"],
  ["elasticloadbalancing", "2015-12-01", "DescribeLoadBalancers", "LoadBalancerName"],
  ["elasticloadbalancing", "2015-12-01", "DescribeTargetGroups", "TargetGroupName"],
  ["iam", "2010-05-08", "ListInstanceProfiles", "InstanceProfileName"],
  ["sns", "2010-03-31", "ListTopics", "TopicArn"],
];

/** The lists that answer in JSON. That of Secrets Manager leaves out the secrets that wait for their deletion. */
const TARGETS = [
  ["logs", "Logs_20140328.DescribeLogGroups", "logGroupName"],
  ["events", "AWSEvents.ListRules", "Name"],
  ["secretsmanager", "secretsmanager.ListSecrets", "Name"],
  ["ssm", "AmazonSSM.DescribeParameters", "Name"],
  ["cloudtrail", "CloudTrail_20131101.DescribeTrails", "Name"],
] as const;

const PATHS = [
  ["lambda", "/2015-03-31/functions", "FunctionName"],
  ["route53", "/2013-04-01/hostedzone", "Name"],
] as const;

/** Returns sorted lines such as "ec2 vpc-1". */
export async function takeInventory(settings: Moto["settings"]): Promise<readonly string[]> {
  async function list(
    service: string,
    id: string,
    path: string,
    request: RequestInit = {},
  ): Promise<readonly string[]> {
    const authorization = `AWS4-HMAC-SHA256 Credential=stand-in/20270101/${settings.region}/${service}/aws4_request`;
    const response = await fetch(settings.endpoint + path, {
      ...request,
      headers: { ...request.headers, authorization },
    });
    if (!response.ok) throw new Error(`moto cannot list each ${id} of ${service}: status ${response.status}`);
    const ids = (await response.text()).match(new RegExp(`(?<=<${id}>|"${id}": ?")[^<"]+`, "g")) ?? [];
    return ids.map((one) => `${service} ${one}`);
  }
  const lists = await Promise.all([
    listAccountContents(settings),
    ...QUERIES.map(([service, version, action, id, parameters = ""]) =>
      list(service, id, "/", {
        method: "POST",
        body: new URLSearchParams(`Action=${action}&Version=${version}${parameters}`),
      }),
    ),
    ...TARGETS.map(([service, target, id]) =>
      list(service, id, "/", {
        method: "POST",
        body: "{}",
        headers: { "x-amz-target": target, "content-type": "application/x-amz-json-1.1" },
      }),
    ),
    ...PATHS.map(([service, path, id]) => list(service, id, path)),
  ]);
  return [...new Set(lists.flat())].sort();
}
