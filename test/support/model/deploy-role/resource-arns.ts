/**
 * Returns the ARNs of a recorded resource and its parts, by the resource types of AWS' Service Authorization Reference.
 */

import type { RecordedResource } from "../../../../cli/offline/deployment";
import type { StackConfig } from "../../../../config/schema/schema";
import { buildArn, buildRoleArn } from "../../../../model/names";

/** The EC2 resource types that belong to each Pulumi type. The first is the resource itself. */
const EC2_TYPES: Readonly<Record<string, readonly string[]>> = {
  "aws:ec2/vpc:Vpc": ["vpc"],
  "aws:ec2/subnet:Subnet": ["subnet"],
  "aws:ec2/internetGateway:InternetGateway": ["internet-gateway"],
  "aws:ec2/eip:Eip": ["elastic-ip"],
  "aws:ec2/natGateway:NatGateway": ["natgateway"],
  "aws:ec2/routeTable:RouteTable": ["route-table"],
  "aws:ec2/defaultRouteTable:DefaultRouteTable": ["route-table"],
  "aws:ec2/route:Route": ["route-table"],
  "aws:ec2/routeTableAssociation:RouteTableAssociation": ["route-table"],
  "aws:ec2/networkAcl:NetworkAcl": ["network-acl"],
  "aws:ec2/defaultNetworkAcl:DefaultNetworkAcl": ["network-acl"],
  "aws:ec2/networkAclRule:NetworkAclRule": ["network-acl"],
  "aws:ec2/securityGroup:SecurityGroup": ["security-group"],
  "aws:ec2/defaultSecurityGroup:DefaultSecurityGroup": ["security-group"],
  "aws:vpc/securityGroupIngressRule:SecurityGroupIngressRule": ["security-group-rule"],
  "aws:vpc/securityGroupEgressRule:SecurityGroupEgressRule": ["security-group-rule"],
  "aws:ec2/vpcEndpoint:VpcEndpoint": ["vpc-endpoint"],
  "aws:ec2/flowLog:FlowLog": ["vpc-flow-log"],
  "aws:ec2transitgateway/vpcAttachment:VpcAttachment": ["transit-gateway-attachment"],
  "aws:ec2clientvpn/endpoint:Endpoint": ["client-vpn-endpoint"],
  "aws:ec2clientvpn/networkAssociation:NetworkAssociation": ["client-vpn-endpoint"],
  "aws:ec2clientvpn/authorizationRule:AuthorizationRule": ["client-vpn-endpoint"],
  "aws:ec2/networkInterface:NetworkInterface": ["network-interface"],
  "aws:ec2/instance:Instance": ["instance", "volume", "network-interface"],
  "aws:ec2/launchTemplate:LaunchTemplate": ["launch-template"],
  "aws:autoscaling/group:Group": ["instance", "volume", "network-interface"],
};

/** Returns the EC2 resource types of a resource, or an empty list for other services. */
export function listEc2ResourceTypes({ type }: Pick<RecordedResource, "type">): readonly string[] {
  return EC2_TYPES[type] ?? [];
}

type Inputs = RecordedResource["inputs"];

function readFirstString(inputs: Inputs, ...keys: readonly string[]): string {
  for (const key of keys) {
    const value = inputs[key];
    if (typeof value === "string" && value !== "") return value;
  }
  throw new Error(`none of ${keys.join(", ")} is a text`);
}

/** Returns the ARNs of a resource, keyed by "<service>:<resource type in AWS' reference>". */
export function getArnsByResourceType(
  config: StackConfig,
  resource: RecordedResource,
): Readonly<Record<string, readonly string[]>> {
  const { id = "", inputs, outputs, type } = resource;
  const region = typeof inputs["region"] === "string" ? inputs["region"] : config.account.region;
  const toRegionalArn = (service: string, rest: string) => buildArn(config, service, rest, region);
  const bucket = () => `arn:${buildArn(config, "s3", "").split(":")[1]}:s3:::${readFirstString(inputs, "bucket")}`;
  const service = type.split("/")[0] ?? "";
  switch (service) {
    case "aws:s3":
      return { "s3:bucket": [bucket()], "s3:object": [`${bucket()}/etcd/1.db`] };
    case "aws:iam":
      return getIamArns(config, resource);
    case "aws:kms":
      return {
        "kms:key": [
          toRegionalArn("kms", `key/${type === "aws:kms/key:Key" ? id : readFirstString(inputs, "targetKeyId")}`),
        ],
        ...(type === "aws:kms/alias:Alias"
          ? { "kms:alias": [toRegionalArn("kms", readFirstString(inputs, "name"))] }
          : {}),
      };
    case "aws:secretsmanager":
      return {
        "secretsmanager:Secret": [readFirstString({ ...outputs, ...inputs, id }, "secretArn", "secretId", "id")],
      };
    case "aws:sns":
      return { "sns:topic": [readFirstString({ ...inputs, id }, "topic", "arn", "id")] };
    case "aws:cloudtrail":
      return { "cloudtrail:trail": [id] };
    case "aws:guardduty":
      return { "guardduty:detector": [toRegionalArn("guardduty", `detector/${id}`)] };
    case "aws:dlm":
      return { "dlm:policy": [toRegionalArn("dlm", `policy/${id}`)] };
    case "aws:ssm":
      return { "ssm:document": [toRegionalArn("ssm", `document/${readFirstString(inputs, "name")}`)] };
    case "aws:route53":
      return {
        "route53:hostedzone": [`arn:${buildArn(config, "s3", "").split(":")[1]}:route53:::hostedzone/${id}`],
        "route53:change": [`arn:${buildArn(config, "s3", "").split(":")[1]}:route53:::change/C01234567`],
      };
    case "aws:autoscaling":
      return {
        "autoscaling:autoScalingGroup": [
          type === "aws:autoscaling/lifecycleHook:LifecycleHook"
            ? toRegionalArn(
                "autoscaling",
                `autoScalingGroup:1:autoScalingGroupName/${readFirstString(inputs, "autoscalingGroupName")}`,
              )
            : readFirstString(outputs, "arn"),
        ],
      };
    case "aws:cloudwatch":
      return getCloudWatchArns(toRegionalArn, resource);
    case "aws:lb":
      return getLoadBalancerArns(resource);
    case "aws:lambda":
      return {
        "lambda:function": [
          toRegionalArn("lambda", `function:${readFirstString(inputs, "function", "functionName", "name")}`),
        ],
      };
    default:
      return {};
  }
}

function getIamArns(
  config: StackConfig,
  { id = "", inputs, type }: RecordedResource,
): Readonly<Record<string, readonly string[]>> {
  if (type === "aws:iam/serviceLinkedRole:ServiceLinkedRole") return { "iam:role": [id] };
  if (type === "aws:iam/openIdConnectProvider:OpenIdConnectProvider") return { "iam:oidc-provider": [id] };
  if (type !== "aws:iam/instanceProfile:InstanceProfile")
    return { "iam:role": [buildRoleArn(config, readFirstString(inputs, "role", "name"))] };
  return {
    "iam:role": [buildRoleArn(config, readFirstString(inputs, "role"))],
    "iam:instance-profile": [buildArn(config, "iam", `instance-profile/${id}`, "")],
  };
}

function getCloudWatchArns(
  toRegionalArn: (service: string, rest: string) => string,
  { inputs, outputs, type }: RecordedResource,
): Readonly<Record<string, readonly string[]>> {
  if (type.endsWith(":MetricAlarm"))
    return { "cloudwatch:alarm": [toRegionalArn("cloudwatch", `alarm:${readFirstString(inputs, "name")}`)] };
  if (type.endsWith(":Dashboard")) return { "cloudwatch:dashboard": [readFirstString(outputs, "dashboardArn")] };
  if (type.includes("event"))
    return {
      "events:rule-on-default-event-bus": [toRegionalArn("events", `rule/${readFirstString(inputs, "rule", "name")}`)],
    };
  const group = toRegionalArn("logs", `log-group:${readFirstString(inputs, "logGroupName", "name")}`);
  // CloudWatch Logs writes a group's ARN with and without the ":*" for its streams.
  return { "logs:log-group": [group, `${group}:*`], "logs:log-stream": [`${group}:log-stream:connections`] };
}

function getLoadBalancerArns({ id = "", inputs, type }: RecordedResource): Readonly<Record<string, readonly string[]>> {
  switch (type) {
    case "aws:lb/loadBalancer:LoadBalancer":
      return { "elasticloadbalancing:loadbalancer/net/": [id] };
    case "aws:lb/listener:Listener":
      return {
        "elasticloadbalancing:loadbalancer/net/": [readFirstString(inputs, "loadBalancerArn")],
        "elasticloadbalancing:listener/net": [
          `${readFirstString(inputs, "loadBalancerArn").replace(":loadbalancer/", ":listener/")}/0123456789abcdef`,
        ],
      };
    default:
      return { "elasticloadbalancing:targetgroup": [readFirstString({ id, ...inputs }, "targetGroupArn", "id")] };
  }
}
