/** Describes the Elastic Load Balancing resource types, and the deploy role's permissions for them. */

import type { StackConfig } from "../../config/schema/schema";
import { calledIn, type Grant, grantCalls, keepsTag, made, own, staysOwn } from "../deploy-role/grant";
import { arn, physicalName } from "../names";
import { pricePublicAddresses } from "./ec2";
import { joinInputs, matchArn, outputIdAsArn } from "./ids";
import { chargeHourly } from "./prices";
import { column, equal, findByName, ifAny, same } from "./query";
import { type AwsService, type AwsTypes, countItems, listCalls, listDescribeCalls } from "./service";

const SERVICE = "elasticloadbalancing";
const HEX = "[0-9a-f]{16}";
/**
 * The EC2 reads that Elastic Load Balancing performs with the caller's permissions. The source is the managed policy
 * ElasticLoadBalancingFullAccess.
 */
const BALANCER_LOOKUPS = [
  "ec2:DescribeAccountAttributes",
  "ec2:DescribeAddresses",
  "ec2:DescribeAvailabilityZones",
  "ec2:DescribeInternetGateways",
  "ec2:DescribeSecurityGroups",
  "ec2:DescribeSubnets",
  "ec2:DescribeVpcPeeringConnections",
  "ec2:DescribeVpcs",
  "ec2:GetSecurityGroupsForVpc",
];

const TYPES: AwsTypes = {
  "aws:lb/loadBalancer:LoadBalancer": {
    calls: {
      create: [
        "CreateLoadBalancer",
        "AddTags",
        "ModifyLoadBalancerAttributes",
        "SetSecurityGroups",
        "iam:CreateServiceLinkedRole",
        ...BALANCER_LOOKUPS,
      ],
      read: ["DescribeLoadBalancers", "DescribeLoadBalancerAttributes", "DescribeCapacityReservation", "DescribeTags"],
      update: ["ModifyLoadBalancerAttributes", "SetSecurityGroups", "SetSubnets", "AddTags", "RemoveTags"],
      delete: ["ModifyLoadBalancerAttributes", "DeleteLoadBalancer", "ec2:DescribeNetworkInterfaces"],
    },
    form: matchArn(SERVICE, `loadbalancer/(?:net|app)/[\\w-]+/${HEX}`, "loadbalancer/net/NAME/0123456789abcdef"),
    mockId: ({ arn, input, hex }) => arn(SERVICE, `loadbalancer/net/${input("name", "recorded")}/${hex.slice(0, 16)}`),
    outputs: ({ input, hex, region }, id) => ({
      arn: id,
      arnSuffix: id.split("loadbalancer/")[1] ?? "",
      dnsName: `${input("name", "recorded")}-${hex.slice(0, 16)}.elb.${region}.amazonaws.com`,
      zoneId: "Z3F0SRJ5LGBH90",
    }),
    lookup: findByName("elbv2 describe-load-balancers", "LoadBalancers", "LoadBalancerName", "LoadBalancerArn"),
    price: ({ internal, subnets }, { hour }) => [
      chargeHourly("load balancers", hour.loadBalancer),
      pricePublicAddresses(internal === true ? 0 : countItems(subnets)),
    ],
  },
  "aws:lb/targetGroup:TargetGroup": {
    calls: {
      create: ["CreateTargetGroup", "AddTags", "ModifyTargetGroupAttributes", "ec2:DescribeVpcs"],
      read: ["DescribeTargetGroups", "DescribeTargetGroupAttributes", "DescribeTags"],
      update: ["ModifyTargetGroup", "ModifyTargetGroupAttributes", "AddTags", "RemoveTags"],
      delete: ["DeleteTargetGroup"],
    },
    form: matchArn(SERVICE, `targetgroup/[\\w-]+/${HEX}`, "targetgroup/NAME/0123456789abcdef"),
    mockId: ({ arn, input, hex }) => arn(SERVICE, `targetgroup/${input("name", "recorded")}/${hex.slice(0, 16)}`),
    outputs: (_, id) => ({ arn: id, arnSuffix: id.split(":").at(-1) ?? "" }),
    lookup: findByName("elbv2 describe-target-groups", "TargetGroups", "TargetGroupName", "TargetGroupArn"),
  },
  "aws:lb/targetGroupAttachment:TargetGroupAttachment": {
    calls: { create: ["RegisterTargets"], read: ["DescribeTargetHealth"], delete: ["DeregisterTargets"] },
    id: joinInputs(",", "targetGroupArn", "targetId", "port"),
    mockId: ({ input, hex }) => `${input("targetGroupArn")}-${hex.slice(0, 26)}`,
    lookup: {
      identity: ["targetGroupArn", "targetId", "port"],
      command: "elbv2 describe-target-health --target-group-arn {targetGroupArn}",
      query: ({ input }, id) =>
        ifAny(
          "TargetHealthDescriptions",
          id,
          equal("Target.Id", input("targetId")),
          same("Target.Port", input("port")),
        ),
    },
  },
  "aws:lb/listener:Listener": {
    calls: {
      create: ["CreateListener", "AddTags"],
      read: ["DescribeListeners", "DescribeListenerAttributes", "DescribeTags"],
      update: ["ModifyListener", "ModifyListenerAttributes", "AddTags", "RemoveTags"],
      delete: ["DeleteListener"],
    },
    form: matchArn(
      SERVICE,
      `listener/(?:net|app)/[\\w-]+/${HEX}/${HEX}`,
      "listener/net/NAME/0123456789abcdef/0123456789abcdef",
    ),
    mockId: ({ input, hex }) =>
      `${input("loadBalancerArn").replace(":loadbalancer/", ":listener/")}/${hex.slice(0, 16)}`,
    outputs: outputIdAsArn,
    lookup: {
      identity: ["loadBalancerArn", "port"],
      command: "elbv2 describe-listeners --load-balancer-arn {loadBalancerArn}",
      query: ({ input }) => column("Listeners", "ListenerArn", same("Port", input("port"))),
    },
  },
};

const grant = grantCalls("nodes", SERVICE);

export const LOAD_BALANCING: AwsService = { prefix: SERVICE, types: TYPES, grants: balancerGrants };

function balancerGrants(config: StackConfig): readonly Grant[] {
  const elb = (type: string) => arn(config, SERVICE, `${type}/${physicalName(config, "*")}`);
  const balancers = elb("loadbalancer/net");
  const targets = elb("targetgroup");
  const all = [balancers, targets, elb("listener/net")];
  const reads = listDescribeCalls(TYPES);
  const creations = ["CreateLoadBalancer", "CreateTargetGroup"];
  const whileCreating = { "elasticloadbalancing:CreateAction": [...creations, "CreateListener"] };
  return [
    grant("BalancerReads", reads, "*", calledIn([config.account.region])),
    grant("BalancerMake", creations, [balancers, targets], made(config)),
    grant("BalancerTagMade", ["AddTags"], all, made(config, whileCreating)),
    grant("BalancerOwn", listCalls(TYPES, [...reads, ...creations, "AddTags", "RemoveTags"]), all, own(config)),
    grant("BalancerTagOwn", ["AddTags"], all, staysOwn(config)),
    grant("BalancerUntag", ["RemoveTags"], all, keepsTag(own(config))),
  ];
}
