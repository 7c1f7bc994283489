/** Plans a network without an environment, from the same layout and port matrix as an environment's network. */
import { type StackConfig, stackConfigSchema } from "../../config/schema/schema";
import { parseSegmentedNetworkArgs, type SegmentedNetworkArgs } from "../../config/schema/segmented-network-args";
import { getLogGroupArn } from "../arns";
import { buildPolicyDocument } from "../iam/iam-document";
import { planFlowLogRole, type RolePlan } from "../iam/roles";
import { type KmsKeyPlan, planFlowLogKmsKey } from "../keys";
import type { LogGroupPlan } from "../monitoring/audit";
import { getBaseTags, getPhysicalName } from "../names";
import type { Plan } from "../plan";
import { planVpcEndpoints } from "./endpoints";
import { planNetwork } from "./network";
import { planNetworkAcls } from "./network-acl";
import { planNetworkFlows } from "./ports";
import { planSecurityGroups } from "./security-groups";

export interface SegmentedNetworkPlan
  extends Pick<Plan, "prefix" | "tags" | "network" | "networkAcls" | "securityGroups" | "endpoints"> {
  readonly flowLog: {
    readonly key: KmsKeyPlan;
    readonly logGroup: LogGroupPlan;
    readonly role: RolePlan;
    readonly protect: boolean;
  };
}

/**
 * Plans the resources of a `SegmentedNetwork`, or throws a `ConfigError`. The plan leaves out what only an environment
 * uses: the subnets and rules of its Lambda functions, and the S3 endpoint's statement for its buckets.
 */
export function planSegmentedNetwork(componentName: string, args: SegmentedNetworkArgs): SegmentedNetworkPlan {
  const settings = parseSegmentedNetworkArgs(componentName, args);
  const config = toPartialConfig(settings);
  const network = { ...planNetwork(config), provisioning: { cidrs: [], subnets: [] } };
  // The flows are planned as with a bastion, because the team needs one of its own to reach the nodes.
  const withBastion = { ...config, access: { ...config.access, bastion: {} } } as StackConfig;
  const flows = planNetworkFlows(withBastion).filter(({ from }) => from !== "management-function");
  const { interfaces, s3 } = planVpcEndpoints(config);
  const s3Policy = buildPolicyDocument(...s3.policy.Statement.filter(({ Sid }) => Sid !== "OwnBuckets"));
  return {
    prefix: getPhysicalName(config),
    tags: getBaseTags(config),
    network,
    networkAcls: planNetworkAcls(config, network, flows),
    securityGroups: planSecurityGroups(config, flows).filter(({ role }) => role !== "management-function"),
    endpoints: { interfaces, s3: { ...s3, policy: s3Policy } },
    flowLog: {
      key: planFlowLogKmsKey(config),
      logGroup: {
        key: "flow-logs",
        name: network.flowLog.logGroup,
        arn: getLogGroupArn(config, "flow-logs"),
        retentionDays: settings.flowLogRetentionDays,
      },
      role: planFlowLogRole(config),
      protect: settings.protect,
    },
  };
}

/**
 * Returns the configuration that the settings stand for, with the defaults of all other keys. It lacks the sections of
 * the nodes, which have no defaults, and which the plan of a network doesn't read.
 */
function toPartialConfig(settings: ReturnType<typeof parseSegmentedNetworkArgs>): StackConfig {
  const { name, accountId, region, zones, permissionsBoundaryArn, vpcCidr, nat, endpoints, workloadBuckets } = settings;
  const sections = stackConfigSchema.omit({ talos: true, kubernetes: true, controlPlane: true, workers: true }).parse({
    account: { id: accountId, region, zones: zones.toSorted(), permissionsBoundaryArn },
    network: { vpcCidr, nat, endpoints, workloadBuckets, workloadEndpoints: [] },
    access: {},
    tags: settings.tags,
  });
  // There is no deploy role and no trail, so the KMS key's policy must name neither.
  const account: StackConfig["account"] = { ...sections.account, deployRoleArns: [] };
  const logs = { ...sections.logs, trail: { mode: "existing" } };
  return { ...sections, environment: name, account, logs } as StackConfig;
}
