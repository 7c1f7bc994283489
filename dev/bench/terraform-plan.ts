/**
 * Converts a Pulumi state's resources to checkov's input: a Terraform plan as JSON, and Kubernetes manifests. It serves
 * only to compare Palisade with checkov.
 */
import type { PulumiStateForPolicies } from "../../cli/evaluate/evaluator";

type Properties = Readonly<Record<string, unknown>>;

/** The Terraform resource types whose names don't follow from Pulumi's module and type. */
const TYPES: Readonly<Record<string, string>> = {
  "aws:autoscaling/group:Group": "aws_autoscaling_group",
  "aws:cloudtrail/trail:Trail": "aws_cloudtrail",
  "aws:cloudwatch/eventRule:EventRule": "aws_cloudwatch_event_rule",
  "aws:cloudwatch/eventTarget:EventTarget": "aws_cloudwatch_event_target",
  "aws:cloudwatch/logGroup:LogGroup": "aws_cloudwatch_log_group",
  "aws:ec2clientvpn/endpoint:Endpoint": "aws_ec2_client_vpn_endpoint",
  "aws:ec2clientvpn/authorizationRule:AuthorizationRule": "aws_ec2_client_vpn_authorization_rule",
  "aws:ec2clientvpn/networkAssociation:NetworkAssociation": "aws_ec2_client_vpn_network_association",
  "aws:ec2transitgateway/vpcAttachment:VpcAttachment": "aws_ec2_transit_gateway_vpc_attachment",
  "aws:lb/loadBalancer:LoadBalancer": "aws_lb",
  "aws:ssm/document:Document": "aws_ssm_document",
};
/** The Pulumi modules whose name is not part of their resources' Terraform types. */
const WITHOUT_PREFIX = new Set(["ec2", "vpc"]);

/** The Terraform names of the blocks that have a plural name in Pulumi. */
const BLOCKS: Readonly<Record<string, string>> = {
  advancedEventSelectors: "advanced_event_selector",
  ebsBlockDevices: "ebs_block_device",
  eventSelectors: "event_selector",
  fieldSelectors: "field_selector",
  rules: "rule",
  subnetMappings: "subnet_mapping",
  transitions: "transition",
};
/** The inputs that are maps of strings. They aren't Terraform blocks, so they aren't wrapped in a list. */
const MAPS = new Set(["tags", "tagsAll", "variables", "parameters"]);

/** Converts a state's AWS resources to a Terraform plan. Resources of other providers are left out. */
export function toTerraformPlan(state: PulumiStateForPolicies): Properties {
  const converted = state.deployment.resources.flatMap((resource) => {
    const type = toTerraformType(resource.type);
    if (type === undefined) return [];
    const name = resource.urn.slice(resource.urn.lastIndexOf("::") + 2).replace(/[^A-Za-z0-9_-]/g, "_");
    return [{ resource, address: `${type}.${name}`, type, name }];
  });
  const resources = converted.map(({ resource, ...named }) => ({
    ...named,
    mode: "managed",
    values: toTerraformBlock(resource.inputs),
  }));
  const owners = new Map(
    converted.flatMap(({ resource: { id, outputs }, address }) =>
      [id, outputs["arn"]].flatMap((identity) => (typeof identity === "string" ? [[identity, address] as const] : [])),
    ),
  );
  return {
    format_version: "1.2",
    terraform_version: "1.9.0",
    planned_values: { root_module: { resources } },
    resource_changes: resources.map(({ values, ...resource }) => ({
      ...resource,
      change: { actions: ["create"], before: null, after: values },
    })),
    configuration: {
      root_module: {
        resources: converted.map(({ resource, ...named }) => ({
          ...named,
          mode: "managed",
          expressions: toReferenceExpressions(resource.inputs, owners),
        })),
      },
    },
  };
}

/**
 * Returns the Terraform expressions for the inputs that refer to other resources, which several of checkov's checks
 * need.
 */
function toReferenceExpressions(inputs: Properties, owners: ReadonlyMap<string, string>): Properties {
  return Object.fromEntries(
    Object.entries(inputs).flatMap(([name, value]) => {
      const values: readonly unknown[] = Array.isArray(value) ? value : [value];
      const references = values.flatMap((item) => {
        const owner = typeof item === "string" ? owners.get(item) : undefined;
        return owner === undefined ? [] : [`${owner}.id`, owner];
      });
      return references.length === 0 ? [] : [[toSnakeCase(name), { references }]];
    }),
  );
}

/** Lists the manifests of a state's Kubernetes objects, each with its apiVersion, kind and metadata. */
export function listKubernetesManifests(state: PulumiStateForPolicies): readonly Properties[] {
  return state.deployment.resources
    .filter(({ type, inputs }) => type.startsWith("kubernetes:") && typeof inputs["kind"] === "string")
    .map(({ inputs }) => inputs);
}

function toTerraformType(type: string): string | undefined {
  const [, module = "", name = ""] = /^aws:([^/]+)\/[^:]+:(.+)$/.exec(type) ?? [];
  if (name === "") return undefined;
  return TYPES[type] ?? `aws_${WITHOUT_PREFIX.has(module) ? "" : `${module}_`}${toSnakeCase(name)}`;
}

function toSnakeCase(name: string): string {
  return name.replace(/([a-z0-9])([A-Z])/g, "$1_$2").toLowerCase();
}

function toTerraformBlock(properties: Properties): Properties {
  return Object.fromEntries(
    Object.entries(properties)
      .filter(([name]) => !name.startsWith("__"))
      .map(([name, value]) => [BLOCKS[name] ?? toSnakeCase(name), MAPS.has(name) ? value : toTerraformValue(value)]),
  );
}

function toTerraformValue(value: unknown): unknown {
  if (Array.isArray(value)) return value.map((item) => (isObject(item) ? toTerraformBlock(item) : item));
  return isObject(value) ? [toTerraformBlock(value)] : value;
}

function isObject(value: unknown): value is Properties {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}
