/**
 * Finds the resource types in a team's own code that no specific policy checks. Reports list these types, so that a
 * pass isn't mistaken for a full check.
 */
import { collectKubernetesObjects, findPodSpec, getApiGroup, isKind } from "./kubernetes/kubernetes-objects";
import { isConfigurationApply } from "./machine-config/talos-provider";
import { SECURITY_GROUP } from "./stack/aws-types";
import { findResourceRepresentingCluster } from "./stack/cluster";
import { hasPalisadeCluster, isFromStackFile } from "./stack/origin";
import type { StackView } from "./stack/stack";

export interface TypesWithoutPolicies {
  /**
   * The resource types of providers for which Palisade has no specific policies. Only policies that apply to any type
   * check them, such as the search for secrets. INF-03 reports some of them, such as commands, as undecided.
   */
  readonly types: readonly string[];
  /**
   * The AWS and Kubernetes types that have no policy of their own, and are checked only by the policies that apply to
   * many types.
   */
  readonly generalChecksOnly: readonly string[];
}

/**
 * The AWS resource types that have specific policies, by module of the AWS provider. For example, "trail" under
 * `cloudtrail` stands for aws:cloudtrail/trail.
 */
const COVERED_AWS_TYPES_BY_MODULE: Readonly<Record<string, string>> = {
  autoscaling: "attachment group",
  cloudtrail: "trail",
  cloudwatch: "logGroup",
  ebs: "volume",
  ec2: `defaultNetworkAcl defaultRouteTable defaultSecurityGroup eip eipAssociation flowLog instance internetGateway keyPair
    launchTemplate managedPrefixList natGateway networkAcl networkAclAssociation networkAclRule networkInterface route
    routeTable routeTableAssociation securityGroup securityGroupRule subnet vpc vpcEndpoint vpcEndpointPolicy`,
  ec2clientvpn: "authorizationRule endpoint networkAssociation",
  iam: "accessKey groupPolicy instanceProfile policy policyAttachment role rolePolicy rolePolicyAttachment user userPolicy",
  kms: "alias key keyPolicy replicaKey",
  lambda: "function functionUrl permission",
  lb: "listener listenerRule loadBalancer targetGroup targetGroupAttachment",
  s3: "bucket bucketObject bucketObjectv2 bucketPolicy",
  secretsmanager: "secret secretPolicy secretVersion",
  sns: "topic topicPolicy",
  sqs: "queue queuePolicy",
  ssm: "parameter",
  vpc: "securityGroupEgressRule securityGroupIngressRule",
};

const COVERED_AWS_TYPES = new Set(
  Object.entries(COVERED_AWS_TYPES_BY_MODULE).flatMap(([module, names]) =>
    names.split(/\s+/).map((name) => `${module}/${name}`),
  ),
);

/** The Kubernetes kinds that have policies of their own. Every kind with a pod template is covered as well. */
const COVERED_KINDS = [
  ..."ConfigMap LimitRange Namespace ResourceQuota Secret Service ServiceAccount".split(" ").map((kind) => `/${kind}`),
  ..."ClusterRole ClusterRoleBinding Role RoleBinding".split(" ").map((kind) => `rbac.authorization.k8s.io/${kind}`),
  "cilium.io/CiliumClusterwideNetworkPolicy",
  "cilium.io/CiliumNetworkPolicy",
  "networking.k8s.io/NetworkPolicy",
];

/**
 * Matches the resource types of providers that Palisade has policies for, and of providers such as random, whose
 * resources exist only in the Pulumi state.
 */
const KNOWN_PROVIDERS = /^(?:aws|kubernetes|palisade|pulumi|random|tls):/;

/** Returns the types of the team's own resources and Kubernetes objects that have no specific policy. */
export function findTypesWithoutPolicies(stack: StackView): TypesWithoutPolicies {
  const resources = stack.resources.filter(({ urn }) => !isFromStackFile(urn));
  const aws = resources.filter(
    ({ type }) => type.startsWith("aws:") && !COVERED_AWS_TYPES.has(type.split(":")[1] ?? ""),
  );
  const objects = collectKubernetesObjects(stack).objects.filter(
    (object) =>
      !isFromStackFile(object.resource.urn) && !isKind(object, ...COVERED_KINDS) && findPodSpec(object) === undefined,
  );
  const others = resources.filter(
    (resource) =>
      resource.isComponent !== true && !isConfigurationApply(resource) && !KNOWN_PROVIDERS.test(resource.type),
  );
  return {
    types: sortUnique(others.map(({ type }) => type)),
    generalChecksOnly: sortUnique([
      ...aws.map(({ type }) => type),
      ...objects.map(
        (object) => `kubernetes:${getApiGroup(object) === "" ? "core/" : ""}${object.apiVersion}:${object.kind}`,
      ),
    ]),
  };
}

/**
 * Returns a sentence, without a full stop, that names what only a Palisade environment can provide. Returns undefined
 * if the stack has one, or has neither nodes nor security groups.
 */
export function describeInapplicableChecks(stack: StackView): string | undefined {
  if (hasPalisadeCluster(stack)) return undefined;
  if (stack.ofType(SECURITY_GROUP).length === 0 && findResourceRepresentingCluster(stack) === undefined)
    return undefined;
  return "Not applicable without a Palisade environment: its lists of allowed networks, port matrix, scheduled jobs and stored secrets bundle";
}

function sortUnique(names: readonly string[]): readonly string[] {
  return [...new Set(names)].sort();
}

/**
 * Returns the sentences that name the types without a specific policy, for reports and notices. Callers may pass
 * `formatList` to shorten a list.
 */
export function describeTypesWithoutPolicies(
  { types, generalChecksOnly }: TypesWithoutPolicies,
  formatList: (names: readonly string[]) => string = (names) => names.join(", "),
): readonly string[] {
  return [
    ...(types.length === 0 ? [] : [`No policy for ${formatList(types)}`]),
    ...(generalChecksOnly.length === 0 ? [] : [`Only general checks for ${formatList(generalChecksOnly)}`]),
  ];
}
