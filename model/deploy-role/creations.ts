/**
 * Predicts the requests with which a run creates its new AWS resources, and finds those that IAM is certain to deny.
 * Whatever isn't known about a request counts as allowed.
 */
import { getOwnProperty } from "../../config/read/schema-walk";
import { createArnBuilder } from "../aws/service";
import { evaluatePermissionAgainstPolicy, type NeededPermission } from "../iam/policy-coverage";
import type { ParsedIamStatement } from "../iam/policy-statements";
import { IAM_ACTIONS_BY_RESOURCE_TYPE } from "./type-actions";

/** The inputs by which IAM policies tell the resources of a type apart. */
const IDENTIFYING_INPUTS = ["name", "bucket", "dashboardName", "zoneId", "region"] as const;

/** An AWS resource of the program or the state, with those of its identifying inputs that are known. */
export type AwsResourceIdentity = { readonly type: string } & Readonly<
  Partial<Record<(typeof IDENTIFYING_INPUTS)[number], string>>
>;

type ArnBuilder = ReturnType<typeof createArnBuilder>["arn"];

/** The ARNs on which AWS authorizes a creation, for the types that the deploy role may create only under some names. */
const ARNS_BY_TYPE: Readonly<Record<string, (resource: AwsResourceIdentity, arn: ArnBuilder) => string>> = {
  "aws:cloudtrail/trail:Trail": ({ name = "*" }, arn) => arn("cloudtrail", `trail/${name}`),
  "aws:cloudwatch/dashboard:Dashboard": ({ dashboardName = "*" }, arn) =>
    arn("cloudwatch", `dashboard/${dashboardName}`, ""),
  "aws:cloudwatch/eventRule:EventRule": ({ name = "*" }, arn) => arn("events", `rule/${name}`),
  "aws:cloudwatch/metricAlarm:MetricAlarm": ({ name = "*" }, arn) => arn("cloudwatch", `alarm:${name}`),
  "aws:iam/instanceProfile:InstanceProfile": ({ name = "*" }, arn) => arn("iam", `instance-profile/${name}`, ""),
  "aws:iam/role:Role": ({ name = "*" }, arn) => arn("iam", `role/${name}`, ""),
  "aws:kms/alias:Alias": ({ name = "*" }, arn) => arn("kms", name),
  "aws:lambda/function:Function": ({ name = "*" }, arn) => arn("lambda", `function:${name}`),
  "aws:route53/record:Record": ({ zoneId = "*" }, arn) => arn("route53", `hostedzone/${zoneId}`, "", ""),
  "aws:s3/bucket:Bucket": ({ bucket = "*" }, arn) => arn("s3", bucket, "", ""),
  "aws:sns/topic:Topic": ({ name = "*" }, arn) => arn("sns", name),
  "aws:ssm/document:Document": ({ name = "*" }, arn) => arn("ssm", `document/${name}`),
};

/** Returns the identity of a resource in a list, which is empty if model/aws doesn't describe the type. */
export function identifyAwsResource(type: string, inputs: unknown): readonly AwsResourceIdentity[] {
  if (!(type in IAM_ACTIONS_BY_RESOURCE_TYPE)) return [];
  const entries = IDENTIFYING_INPUTS.map((key) => [key, getOwnProperty(inputs, key)]);
  return [{ type, ...Object.fromEntries(entries.filter(([, value]) => typeof value === "string")) }];
}

/** Returns the planned resources that differ from every deployed one, and that the run must therefore create. */
export function listNewResources(
  planned: readonly AwsResourceIdentity[],
  deployed: readonly AwsResourceIdentity[],
): readonly AwsResourceIdentity[] {
  const mayBeSame = (first: AwsResourceIdentity, second: AwsResourceIdentity): boolean =>
    first.type === second.type &&
    IDENTIFYING_INPUTS.every(
      (key) => first[key] === undefined || second[key] === undefined || first[key] === second[key],
    );
  return planned.filter((resource) => !deployed.some((other) => mayBeSame(resource, other)));
}

/**
 * Returns the creations that the statements certainly deny, each as an action and the resource's name. Only the first
 * create action of a type is evaluated, because the provider sends the others only for some inputs.
 */
export function listDeniedCreations(
  account: { readonly id: string; readonly region: string },
  statements: readonly ParsedIamStatement[],
  resources: readonly AwsResourceIdentity[],
): readonly string[] {
  const distinct = new Map(resources.map((resource) => [JSON.stringify(resource), resource]));
  const denied = [...distinct.values()].flatMap((resource) => {
    const [action] = IAM_ACTIONS_BY_RESOURCE_TYPE[resource.type]?.create ?? [];
    if (action === undefined) return [];
    const { arn } = createArnBuilder(resource.region ?? account.region, account.id);
    const target = ARNS_BY_TYPE[resource.type]?.(resource, arn);
    const need = { action, resource: target ?? "*", conditions: [], context: predictContext(resource) };
    if (evaluatePermissionAgainstPolicy(statements, need) !== "none") return [];
    const name = target && (resource.name ?? resource.bucket ?? resource.dashboardName);
    return name === undefined ? action : `${action} for ${name}`;
  });
  return [...new Set(denied)];
}

function predictContext({ type, name }: AwsResourceIdentity): NeededPermission["context"] {
  if (type !== "aws:route53/record:Record" || name === undefined) return {};
  return { "route53:changeresourcerecordsetsnormalizedrecordnames": [name.replace("*", "\\052")] };
}
