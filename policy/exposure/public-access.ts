/**
 * The policy against settings, defaults and resource policies that make an AWS resource public.
 * test/policy/exposure/sdk.test.ts compares the tables in this file with every type of @pulumi/aws.
 */
import { admitsEverybody, statementsOf } from "../identity/iam";
import { isKind, type KubernetesObject, kubernetesObjects } from "../kubernetes/kubernetes-objects";
import { exposedServices, isPublic } from "../kubernetes/kubernetes-traffic";
import { type Check, fail, inconclusive, type Judgement, judged, must, PASS, stackRule } from "../rule";
import { spellDocs } from "../spelling";
import { isBlockedInAccount } from "../stack/account-defaults";
import { isFromStackFile } from "../stack/origin";
import type { ResourceView, StackView } from "../stack/stack";
import { at, isHidden } from "../stack/value";
import { type AwsResource, checkSettings, judgeSettings, requireSetting, type Unsafe } from "./settings";

const ON = /^(?:true|enabled)$/i;

/** The settings that can make a resource public, each with the values that do so. */
export const PUBLIC_SETTINGS: readonly Unsafe[] = [
  [/(?:^|\.)(?:(?:isP|p)ubliclyAccessible|publicConnectivity|endpointPublicAccess|directInternetAccess)$/, ON],
  [/(?:^|\.)(?:(?:assign|associate|create)PublicIp(?:Address)?|enable(?:Default)?InternetAccess)$/, ON],
  [/^allowUnauthenticatedIdentities$/, ON],
  [/^internal$/, /^false$/],
  [/\.publicAccess\.type$/, /^(?!DISABLED$)/],
  [/(?:^|\.)(?:acl|cannedAcl\w*)$/, /^(?:public|authenticated)-read/],
  [/(?:^|\.)(?:grantee|grants?)\.uri$/, /\/(?:All|Authenticated)Users$/],
  [/^(?:endpointType|webserverAccessMode|projectVisibility)$/, /^PUBLIC/],
  [/^visibility$/, /^GLOBAL$/],
  [/^endpointConfiguration\.types$/, /^(?:EDGE|REGIONAL)$/],
  [/^(?:sharedAccounts|permissions\.account_?[iI]ds)$/, /^all$/i],
];

/** The types that are public by default, each with the setting and the value that make it private. */
export const PUBLIC_BY_DEFAULT: Readonly<Record<string, readonly [setting: string, value: string]>> = {
  "apigateway/restApi": ["endpointConfiguration.types", "PRIVATE"],
  "apprunner/service": ["networkConfiguration.ingressConfiguration.isPubliclyAccessible", "false"],
  "appsync/graphQLApi": ["visibility", "PRIVATE"],
  "dms/instanceProfile": ["publiclyAccessible", "false"],
  "eks/cluster": ["vpcConfig.endpointPublicAccess", "false"],
  "elasticsearch/domain": ["vpcOptions.subnetIds", "private subnets"],
  "elb/loadBalancer": ["internal", "true"],
  "lb/loadBalancer": ["internal", "true"],
  "opensearch/domain": ["vpcOptions.subnetIds", "private subnets"],
  "sagemaker/notebookInstance": ["directInternetAccess", "Disabled"],
  "transfer/server": ["endpointType", "VPC"],
};

/** The types whose purpose is to provide an endpoint on the internet. */
export const ALWAYS_PUBLIC: ReadonlySet<string> = new Set([
  "amplify/app",
  "apigatewayv2/api",
  "appsync/api",
  "cloudfront/distribution",
  "cloudfront/multitenantDistribution",
  "ecrpublic/repository",
  "globalaccelerator/accelerator",
  "globalaccelerator/customRoutingAccelerator",
  "lightsail/containerService",
  "lightsail/distribution",
  "lightsail/instance",
  "lightsail/lb",
]);

/** Matches the types that this policy skips, because their own policies would report the same findings. */
const HAS_OWN_POLICY =
  /^(?:ec2\/(?:instance|launchTemplate|vpcEndpoint(?:Policy)?)|iam\/\w+|kms\/(?:key|keyPolicy|replicaKey)|lambda\/permission|s3\/bucketPolicy|secretsmanager\/\w+|sns\/topic(?:Policy)?|sqs\/\w+)$/;

export const publicAccess = stackRule({
  id: "INF-23",
  name: "resources-must-not-be-public",
  since: "0.2.0",
  statement: "No setting, default or resource policy makes an AWS resource or a Kubernetes Service public",
  severity: "high",
  references: ["AWS FSBP RDS.1", "AWS FSBP RDS.2", "AWS FSBP Redshift.1", "AWS FSBP EKS.1", "AWS FSBP ECS.2"],
  remediation: `Make the resource private. If it is meant to be public, declare that in policy/suppressions.yaml (${spellDocs("docs/guides/policies.md#declare-a-resource-public")}).`,
  judge: (stack) => [...judgeServices(stack), ...judgeSettings(stack, checkResource)],
});

/**
 * Reports the Kubernetes Services and Ingresses that create a public load balancer, unless the policy about exposed
 * Services already fails them.
 */
function judgeServices(stack: StackView): readonly Judgement[] {
  const reported = new Set(
    exposedServices.judge(stack).flatMap(({ urn, outcome }) => (outcome === "fail" ? [urn] : [])),
  );
  return kubernetesObjects(stack)
    .objects.filter(({ resource }) => !reported.has(resource.urn))
    .flatMap((object) => {
      const { urn } = object.resource;
      if (isKind(object, "/Service") && isHidden(at(object.body, "spec", "type")))
        return judged(urn, [inconclusive("spec.type is not known")]);
      return hasPublicLoadBalancer(object)
        ? judged(urn, [fail("creates a load balancer that is open to the internet")])
        : [];
    });
}

function hasPublicLoadBalancer(object: KubernetesObject): boolean {
  if (isKind(object, "/Service")) return isPublic(object);
  const scheme = at(object.body, "metadata", "annotations", "alb.ingress.kubernetes.io/scheme");
  return isKind(object, "networking.k8s.io/Ingress") && scheme === "internet-facing";
}

function checkResource(stack: StackView, one: AwsResource): readonly Check[] {
  const { resource, kind, settings } = one;
  if (HAS_OWN_POLICY.test(kind)) return [];
  // Palisade's own load balancers pass, because the stack file decides which of them are public, and checklist item
  // INF-08 checks what they allow.
  if (kind === "lb/loadBalancer" && isFromStackFile(resource.urn)) return [PASS];
  // A Gateway Load Balancer passes because it cannot be internet-facing.
  if (resource.props["loadBalancerType"] === "gateway") return [PASS];
  if (ALWAYS_PUBLIC.has(kind)) return [fail("has an endpoint on the internet")];
  const [name, value] = PUBLIC_BY_DEFAULT[kind] ?? [];
  const isAclIgnored = kind.startsWith("s3/") && isBlockedInAccount(stack, "ignorePublicAcls");
  return [
    ...(isAclIgnored ? [PASS] : checkSettings(settings, PUBLIC_SETTINGS, "makes it public")),
    ...(name === undefined ? [] : [requireSetting(settings, name, `is public by default; set ${name} to ${value}`)]),
    ...checkGrants(one),
    // Two kinds of resource policy are skipped. Checklist item ACC-12 evaluates those of buckets, and a private domain
    // or API is reachable only from its VPC, whatever its policy allows.
    ...(kind === "s3/bucket" || name !== undefined ? [] : checkPolicies(resource)),
  ];
}

/** Checks that a separate `...Permission` resource doesn't grant access to every AWS account. */
function checkGrants({ resource: { props }, kind, settings }: AwsResource): readonly Check[] {
  if (!kind.endsWith("Permission") || at(props, "organizationId") || at(props, "condition")) return [];
  return checkSettings(settings, [[/^(?:principal|group)$/, /^(?:\*|all)$/]], "grants access to every AWS account");
}

/** Matches the names of the properties in which the AWS provider takes a resource policy. */
export const POLICY_NAMES =
  /^(?:policy|policyDocument|accessPolic(?:y|ies)|(?:resource|repository|deliveryDestination)Policy)$/;
/**
 * Matches the types whose policy cannot make anything public, because it names no principal, or because only clients in
 * a VPC can reach the resource.
 */
const NOT_EXPOSING =
  /^aws:(?:ecr\/lifecyclePolicy|efs\/|eks\/|iot\/|organizations\/policy|networkmanager\/|transfer\/|(?:open|elastic)search\/domainPolicy|apigateway\/restApiPolicy)/;

function checkPolicies({ type, props }: ResourceView): readonly Check[] {
  if (NOT_EXPOSING.test(type)) return [];
  const documents = [...Object.entries(props), ["policy", at(props, "details", "policy")] as const];
  return documents.flatMap(([name, document]) => {
    if (!POLICY_NAMES.test(name)) return [];
    if (isHidden(document)) return [inconclusive(`${name} is not known`)];
    const statements = statementsOf(document);
    if (statements === undefined) {
      // If a document has a `Statement` that can't be parsed, one of its values is not known yet.
      const isIncomplete = at(document, "Statement") !== undefined;
      return isIncomplete ? [inconclusive(`${name} is not known`)] : checkNetworkPolicy(name, String(document));
    }
    return [
      must(!statements.some(admitsEverybody), `${name} allows every principal (*) without a condition on the caller`),
    ];
  });
}

/**
 * Checks that an OpenSearch Serverless network policy, which has a language of its own, doesn't allow public access.
 */
function checkNetworkPolicy(name: string, text: string): readonly Check[] {
  return /"AllowFromPublic"\s*:\s*true/.test(text) ? [fail(`${name} makes it public`)] : [];
}
