/**
 * Builds the AWS requests for a resource of the offline preview. They are NOT RECORDED, but derived from the deploy
 * role's tables. They cover what test/iam cannot record, any configuration, and what the role must not reach.
 */

import type { RecordedResource } from "../../../../cli/offline/deployment";
import { getArnPartition } from "../../../../config/schema/regions";
import type { StackConfig } from "../../../../config/schema/schema";
import { getAutoScalingRoleArn, getKmsViaService } from "../../../../model/arns";
import {
  IAM_ACTIONS_BY_RESOURCE_TYPE,
  RESOURCE_OPERATIONS,
  type ResourceOperation,
} from "../../../../model/deploy-role/type-actions";
import { buildArn, buildRoleArn, getPhysicalName } from "../../../../model/names";
import type { SimulatedRequest } from "../iam-evaluator";
import { type AuthorizedResourceType, listAuthorizedResourceTypes } from "./authorization-reference";
import { getArnsByResourceType, listEc2ResourceTypes } from "./resource-arns";

export const ENVIRONMENT_TAG_KEY = "palisade:environment";
const RESOURCE_TAG_CONDITION = `aws:ResourceTag/${ENVIRONMENT_TAG_KEY}`;
const REQUEST_TAG_CONDITION = `aws:RequestTag/${ENVIRONMENT_TAG_KEY}`;

/**
 * The EC2 resource types that an environment has. An action that may touch such a type is checked against a resource
 * with the environment's tag.
 */
const OWNED_EC2_TYPES = new Set([
  "vpc",
  "subnet",
  "internet-gateway",
  "elastic-ip",
  "natgateway",
  "route-table",
  "network-acl",
  "security-group",
  "vpc-endpoint",
  "transit-gateway-attachment",
  "client-vpn-endpoint",
  "network-interface",
  "instance",
  "volume",
  "launch-template",
]);
/** The EC2 resource types that belong to others, who may or may not tag them. */
const FOREIGN_EC2_TYPES = new Set(["image", "snapshot", "transit-gateway", "transit-gateway-route-table"]);
/** The Pulumi types that are tagged after their creation, in a separate call. */
const TAGGED_LATER = new Set([
  "aws:ec2/defaultSecurityGroup:DefaultSecurityGroup",
  "aws:ec2/defaultNetworkAcl:DefaultNetworkAcl",
  "aws:ec2/defaultRouteTable:DefaultRouteTable",
]);
const CREATE_ACTIONS =
  /:(?:Create(?!OrUpdateTags|Alias|LaunchTemplateVersion|Route$|NetworkAclEntry|Grant|Listener)|Allocate|RunInstances|AuthorizeSecurityGroup|PutRule$)/;
const TAG_ACTIONS =
  /:(?:CreateTags|AddTags|TagResource|TagRole|TagInstanceProfile|CreateOrUpdateTags|AddTagsToResource|PutBucketTagging|ChangeTagsForResource)$/;
const UNTAG_ACTIONS = /:(?:DeleteTags|RemoveTags|UntagResource|UntagRole|UntagInstanceProfile|RemoveTagsFromResource)$/;

export interface ResourceOperationRequest extends SimulatedRequest {
  readonly resource: string;
  readonly context: Readonly<Record<string, string | readonly string[]>>;
  /** The Pulumi type and the operation that need the request. */
  readonly of: string;
}

type Context = Record<string, string | readonly string[]>;

/** Returns all requests that the operations on a resource need. The deploy role must allow each of them. */
export function listRequestsForResource(
  config: StackConfig,
  resource: RecordedResource,
): readonly ResourceOperationRequest[] {
  const actions = IAM_ACTIONS_BY_RESOURCE_TYPE[resource.type];
  if (actions === undefined) return [];
  return RESOURCE_OPERATIONS.flatMap((operation) =>
    actions[operation].flatMap((action) => new RequestBuilder(config, resource, operation, action).requests()),
  );
}

/** Builds the requests of one IAM action, for one operation on one resource. */
class RequestBuilder {
  private readonly config: StackConfig;
  private readonly resource: RecordedResource;
  private readonly operation: ResourceOperation;
  private readonly action: string;
  private readonly region: string;

  constructor(config: StackConfig, resource: RecordedResource, operation: ResourceOperation, action: string) {
    this.config = config;
    this.resource = resource;
    this.operation = operation;
    this.action = action;
    const { region } = resource.inputs;
    this.region = typeof region === "string" ? region : config.account.region;
  }

  requests(): readonly ResourceOperationRequest[] {
    const { action } = this;
    if (action === "iam:PassRole") return this.passRoleRequests();
    if (action === "iam:CreateServiceLinkedRole") return this.serviceLinkedRoleRequests();
    if (action === "iam:PutRolePermissionsBoundary" && this.resource.inputs["permissionsBoundary"] === undefined)
      return [];
    if (this.isEmptyingBucket() && this.resource.inputs["forceDestroy"] !== true) return [];
    return listAuthorizedResourceTypes(action).flatMap((type) =>
      this.arnsOf(type).map((resource) => this.toRequest(resource, this.contextOf(type))),
    );
  }

  private toRequest(resource: string, context: Context): ResourceOperationRequest {
    const { action, config, operation, resource: of } = this;
    // The partition is corrected, because the mock provider writes every ARN for the commercial partition.
    const inPartition = resource.replace(/^arn:aws:/, `arn:${getArnPartition(config.account.region)}:`);
    return { action, resource: inPartition, context, of: `${of.type} ${operation}` };
  }

  private isEmptyingBucket(): boolean {
    if (this.resource.type === "aws:s3/bucketObjectv2:BucketObjectv2") return false;
    return /:(?:ListBucketVersions|BypassGovernance\w+|DeleteObject\w*|\w+LegalHold)$/.test(this.action);
  }

  private arnsOf({ type, required }: AuthorizedResourceType): readonly string[] {
    if (type === "*") return ["*"];
    const [service = ""] = this.action.split(":");
    if (service === "ec2") return this.ec2Arns(type, required);
    if (service === "kms" && !this.resource.type.startsWith("aws:kms/"))
      return [buildArn(this.config, "kms", "key/0123", this.region)];
    // A resource of another service needs IAM or Route 53 for its instance profile, its trail's role or its VPC's zone.
    if (service === "iam" && this.action === "iam:GetInstanceProfile" && !this.resource.type.startsWith("aws:iam/")) {
      const profile = this.resource.inputs["iamInstanceProfile"];
      return [buildArn(this.config, "iam", `instance-profile/${String(profile)}`, "")];
    }
    if (service === "iam" && this.resource.type === "aws:cloudtrail/trail:Trail")
      return this.listPassedRoles().map(({ role }) => role);
    if (service === "iam" && this.resource.type === "aws:guardduty/detector:Detector")
      return [buildRoleArn(this.config, "AWSServiceRoleForAmazonGuardDutyMalwareProtection")];
    if (service === "route53" && !this.resource.type.startsWith("aws:route53/")) {
      return [`arn:${buildArn(this.config, "s3", "").split(":")[1]}:route53:::hostedzone/Z0123`];
    }
    return getArnsByResourceType(this.config, this.resource)[`${service}:${type}`] ?? [];
  }

  private ec2Arns(type: string, required: boolean): readonly string[] {
    const { config, region } = this;
    const own = listEc2ResourceTypes(this.resource);
    // Tag actions apply only to the resource's own EC2 types. Those of an instance include its root volume.
    if (TAG_ACTIONS.test(this.action) || UNTAG_ACTIONS.test(this.action))
      return own.includes(type) ? [this.ec2Arn(type)] : [];
    if (type === "image" || type === "snapshot")
      return [`arn:${buildArn(config, "s3", "").split(":")[1]}:ec2:${region}::${type}/x-0123`];
    if (type === "transit-gateway") {
      const id = this.resource.inputs["transitGatewayId"];
      return typeof id === "string"
        ? [`arn:${buildArn(config, "s3", "").split(":")[1]}:ec2:${region}:999988887777:transit-gateway/${id}`]
        : [];
    }
    if (required || own.includes(type) || OWNED_EC2_TYPES.has(type)) return [this.ec2Arn(type)];
    return [];
  }

  private ec2Arn(type: string): string {
    const isItself =
      listEc2ResourceTypes(this.resource)[0] === type && !this.resource.type.startsWith("aws:autoscaling/");
    return buildArn(this.config, "ec2", `${type}/${isItself ? (this.resource.id ?? "x-0123") : "x-0123"}`, this.region);
  }

  private contextOf(type: AuthorizedResourceType): Context {
    const { config, action, operation } = this;
    const context: Context = { "aws:RequestedRegion": this.region };
    const tagging = TAG_ACTIONS.test(action);
    const creates =
      operation === "create" &&
      CREATE_ACTIONS.test(action) &&
      (this.resource.inputs["tags"] !== undefined || action === "ec2:RunInstances");
    const has = (key: string) => type.keys.includes(key);
    const fromTemplate = this.resource.type === "aws:autoscaling/group:Group" && action === "ec2:RunInstances";
    const isCreated = creates || (tagging && operation === "create") || this.isLaunchTemplateTagging();
    const tags = this.resource.inputs["tags"] !== undefined || !tagging;
    if (has("aws:RequestTag") && isCreated && tags && !fromTemplate && !this.isLaunchTemplateTagging())
      context[REQUEST_TAG_CONDITION] = config.environment;
    // A resource has the environment's tag already, unless this call creates it or tags it for the first time.
    const isItself = this.isTypeOfResource(type.type);
    if (has("aws:ResourceTag") && !(isCreated && isItself) && !FOREIGN_EC2_TYPES.has(type.type))
      context[RESOURCE_TAG_CONDITION] = config.environment;
    if (has("aws:TagKeys") && tagging && operation === "update" && !this.isLaunchTemplateTagging())
      context["aws:TagKeys"] = ["cost-center"];
    if (has("aws:TagKeys") && UNTAG_ACTIONS.test(action)) context["aws:TagKeys"] = ["cost-center"];
    Object.assign(context, this.actionContext(type));
    return Object.fromEntries(
      Object.entries(context).filter(
        ([key]) =>
          key === "aws:RequestedRegion" ||
          type.keys.some((known) => key === known || key.startsWith(`${known}/`) || key.startsWith(`${known}:`)),
      ),
    );
  }

  private isTypeOfResource(type: string): boolean {
    if (this.action.startsWith("ec2:")) return listEc2ResourceTypes(this.resource).includes(type);
    return true;
  }

  /**
   * Returns whether the action applies the tags of a group's launch template, which don't include the environment's
   * tag.
   */
  private isLaunchTemplateTagging(): boolean {
    return this.resource.type === "aws:autoscaling/group:Group" && this.action === "ec2:CreateTags";
  }

  /** Returns the condition keys that are specific to the action. */
  private actionContext(type: AuthorizedResourceType): Context {
    const { action, config, operation, resource } = this;
    switch (action) {
      case "ec2:CreateTags":
        return this.createAction(type);
      case "ec2:DetachNetworkInterface":
      case "ec2:DisassociateAddress":
      case "ec2:DisassociateRouteTable":
        return {
          "ec2:AllocationId": "eipalloc-0123",
          "ec2:InstanceID": "i-0123",
          "ec2:InternetGatewayID": "igw-0123",
          "ec2:Vpc": "vpc-0123",
        };
      case "ec2:RunInstances":
        return {
          ...(resource.type === "aws:autoscaling/group:Group" ? { "ec2:LaunchTemplate": "lt-0123" } : {}),
          "ec2:Owner": "540036508848",
          "ec2:Public": "true",
        };
      case "elasticloadbalancing:AddTags": {
        const createActionName =
          IAM_ACTIONS_BY_RESOURCE_TYPE[resource.type]?.create.find((one) => one.includes(":Create"))?.split(":")[1] ??
          "";
        return operation === "create" ? { "elasticloadbalancing:CreateAction": createActionName } : {};
      }
      case "route53:CreateHostedZone":
      case "route53:AssociateVPCWithHostedZone":
      case "route53:DisassociateVPCFromHostedZone":
        return { "route53:VPCs": [`VPCId=vpc-0123,VPCRegion=${config.account.region}`] };
      case "route53:ChangeResourceRecordSets":
        return {
          "route53:ChangeResourceRecordSetsNormalizedRecordNames": [String(resource.inputs["name"])],
          "route53:ChangeResourceRecordSetsRecordTypes": [String(resource.inputs["type"])],
        };
      case "iam:CreateRole":
      case "iam:UpdateAssumeRolePolicy":
      case "iam:PutRolePermissionsBoundary": {
        const boundary = resource.inputs["permissionsBoundary"];
        return typeof boundary === "string" ? { "iam:PermissionsBoundary": boundary } : {};
      }
      // For inline policies, the key has the boundary of the role, not of the policy.
      case "iam:PutRolePolicy":
      case "iam:DeleteRolePolicy": {
        const boundary = config.account.permissionsBoundaryArn;
        return boundary === undefined ? {} : { "iam:PermissionsBoundary": boundary };
      }
      case "kms:CreateGrant":
        return resource.type.startsWith("aws:lambda/")
          ? { "kms:ViaService": getKmsViaService(config, "lambda") }
          : { "kms:GrantIsForAWSResource": "true", "kms:ViaService": getKmsViaService(config, "ec2") };
      default:
        if (!action.startsWith("kms:") || resource.type.startsWith("aws:kms/")) return {};
        return { "kms:ViaService": getKmsViaService(config, getServiceUsingKey(resource)) };
    }
  }

  /**
   * Returns `ec2:CreateAction`, in which EC2 names the call that the tags come with. A call that only sets tags has no
   * such key.
   */
  private createAction({ type }: AuthorizedResourceType): Context {
    const { operation, resource } = this;
    const late =
      TAGGED_LATER.has(resource.type) || (resource.type === "aws:ec2/instance:Instance" && type === "volume");
    if (this.isLaunchTemplateTagging()) return { "ec2:CreateAction": "RunInstances" };
    if (operation !== "create" || late) return {};
    const createActionName =
      IAM_ACTIONS_BY_RESOURCE_TYPE[resource.type]?.create.find((one) => CREATE_ACTIONS.test(one))?.split(":")[1] ?? "";
    return { "ec2:CreateAction": createActionName };
  }

  private serviceLinkedRoleRequests(): readonly ResourceOperationRequest[] {
    const services: Readonly<Record<string, readonly [string, string]>> = {
      "aws:lb/loadBalancer:LoadBalancer": [
        "elasticloadbalancing.amazonaws.com",
        "AWSServiceRoleForElasticLoadBalancing",
      ],
      "aws:ec2transitgateway/vpcAttachment:VpcAttachment": [
        "transitgateway.amazonaws.com",
        "AWSServiceRoleForVPCTransitGateway",
      ],
      "aws:guardduty/detector:Detector": ["guardduty.amazonaws.com", "AWSServiceRoleForAmazonGuardDuty"],
      "aws:ec2clientvpn/endpoint:Endpoint": ["clientvpn.amazonaws.com", "AWSServiceRoleForClientVPN"],
    };
    const [service, name] = services[this.resource.type] ?? [];
    if (service === undefined)
      return [this.toRequest(this.resource.id ?? "", { "iam:AWSServiceName": "autoscaling.amazonaws.com" })];
    return [
      this.toRequest(buildRoleArn(this.config, `aws-service-role/${service}/${name}`), {
        "iam:AWSServiceName": service,
      }),
    ];
  }

  private passRoleRequests(): readonly ResourceOperationRequest[] {
    return this.listPassedRoles().map(({ role, service }) => this.toRequest(role, { "iam:PassedToService": service }));
  }

  private listPassedRoles(): readonly { readonly role: string; readonly service: string }[] {
    const { inputs, type } = this.resource;
    const profile = (name: unknown) => [
      { role: buildRoleArn(this.config, String(name)), service: "ec2.amazonaws.com" },
    ];
    const roleFromInput = (key: string, service: string) =>
      typeof inputs[key] === "string" ? [{ role: String(inputs[key]), service }] : [];
    switch (type) {
      case "aws:ec2/instance:Instance":
        return profile(inputs["iamInstanceProfile"]);
      case "aws:iam/instanceProfile:InstanceProfile":
        return profile(inputs["role"]);
      case "aws:autoscaling/group:Group":
        return [
          { role: getAutoScalingRoleArn(this.config), service: "autoscaling.amazonaws.com" },
          ...profile(getPhysicalName(this.config, "worker")),
        ];
      case "aws:ec2/flowLog:FlowLog":
        return roleFromInput("iamRoleArn", "vpc-flow-logs.amazonaws.com");
      case "aws:cloudtrail/trail:Trail":
        return roleFromInput("cloudWatchLogsRoleArn", "cloudtrail.amazonaws.com");
      case "aws:s3/bucketReplicationConfig:BucketReplicationConfig":
        return roleFromInput("role", "s3.amazonaws.com");
      case "aws:cloudwatch/eventTarget:EventTarget":
        return roleFromInput("roleArn", "events.amazonaws.com");
      case "aws:dlm/lifecyclePolicy:LifecyclePolicy":
        return roleFromInput("executionRoleArn", "dlm.amazonaws.com");
      case "aws:lambda/function:Function":
        return roleFromInput("role", "lambda.amazonaws.com");
      default:
        throw new Error(`it is not known which role ${type} passes`);
    }
  }
}

/** Returns the service that uses a KMS key on behalf of the resource. */
function getServiceUsingKey({ type }: RecordedResource): string {
  if (type.startsWith("aws:ec2/")) return "ec2";
  return type.startsWith("aws:lambda/") ? "lambda" : "secretsmanager";
}
