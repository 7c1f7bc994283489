/** Plans the VPC endpoints: which AWS services are reached privately, and what each endpoint's policy allows. */

import { WORKLOAD_ENDPOINT_SERVICES } from "../../config/schema/network-schema";
import type { StackConfig } from "../../config/schema/schema";
import { hasOwnCloudTrail } from "../arns";
import {
  ASSUME_ROLE_ACTIONS,
  allowPrincipal,
  buildPolicyDocument,
  type IamConditionBlock,
  type IamPolicyStatement,
  type PolicyDocument,
} from "../iam/iam-document";
import { buildBucketArn, getBucketName } from "../names";
import { ECR_PULL_ACTIONS, listEcrRepositories } from "../registries";

export interface InterfaceEndpointPlan {
  /** The short service name, such as "ssmmessages". The full name is com.amazonaws.<region>.<service>. */
  readonly service: string;
  readonly serviceName: string;
  readonly reason: string;
  readonly policy: PolicyDocument;
}

/** The interface endpoints and the S3 gateway endpoint of the VPC. */
export interface VpcEndpointsPlan {
  readonly interfaces: readonly InterfaceEndpointPlan[];
  readonly s3: { readonly serviceName: string; readonly policy: PolicyDocument };
}

interface InterfaceService {
  /**
   * The short service name, such as "kms" or "ecr.api". Up to its first dot, it is also the prefix of the service's IAM
   * actions.
   */
  readonly service: string;
  readonly reason: string;
  /**
   * Whether the endpoint's policy limits calls to resources of the allowed accounts. It is false if calls may
   * legitimately reach resources of other accounts.
   */
  readonly ownResources: boolean;
}

/**
 * The AWS services that get an interface endpoint with `network.endpoints: all`, because nodes, the bastion or Lambda
 * functions call them. With that setting, the bastion and the Lambda functions have no default route, so they can't
 * reach an AWS service that has no VPC endpoint.
 *
 * ec2messages is left out, because only older Session Manager agents need it in addition to ssmmessages (this is
 * general knowledge, and was not tested).
 */
// biome-ignore format: one service per line, as a table
const INTERFACE_SERVICES: readonly InterfaceService[] = [
  // The EC2 endpoint allows resources of other accounts, because Describe calls return their public images and
  // snapshots.
  { service: "ec2", reason: "Nodes and functions describe instances and read console output", ownResources: false },
  { service: "kms", reason: "Functions decrypt, and sign with the environment's keys", ownResources: true },
  { service: "secretsmanager", reason: "Functions read the secrets bundle", ownResources: true },
  { service: "logs", reason: "Session logs and function logs reach their log groups", ownResources: true },
  { service: "sts", reason: "Instance and function roles prove and change their identity", ownResources: true },
  // The SSM endpoint allows resources of other accounts, because session documents may belong to AWS.
  { service: "ssm", reason: "Bastion registers with Session Manager", ownResources: false },
  { service: "ssmmessages", reason: "Bastion carries sessions over its own outbound channel", ownResources: true },
  { service: "elasticloadbalancing", reason: "Functions read target health", ownResources: true },
  { service: "autoscaling", reason: "Functions complete lifecycle actions of worker groups", ownResources: true },
  { service: "lambda", reason: "Functions call each other", ownResources: true },
];

/**
 * The ECR services, which get interface endpoints only in isolated environments that pull from ECR. In other
 * environments, workers reach ECR through their default route, and download its image layers through the S3 endpoint.
 */
// biome-ignore format: one service per line, as a table
const ECR_SERVICES: readonly InterfaceService[] = [
  { service: "ecr.api", reason: "Workers sign in to ECR", ownResources: true },
  { service: "ecr.dkr", reason: "Workers pull images from ECR", ownResources: true },
];

/**
 * Returns whether AWS services are reached through interface endpoints. If not, those calls take the default route, for
 * example through a NAT gateway.
 */
export function hasInterfaceEndpoints(config: StackConfig): boolean {
  return config.network.endpoints === "all";
}

/** Returns the services that get an interface endpoint only because a team's pods may call them. */
export function listWorkloadEndpoints(config: StackConfig): readonly string[] {
  return WORKLOAD_ENDPOINT_SERVICES.filter((service) => config.network.workloadEndpoints?.includes(service) ?? true);
}

/**
 * Returns the AWS services that need an interface endpoint. In an existing VPC, the VPC's owner provides the endpoints.
 */
export function listEndpointServices(config: StackConfig): readonly InterfaceService[] {
  if (!hasInterfaceEndpoints(config)) return [];
  const pullsFromEcr = config.network.mode === "isolated" && listEcrRepositories(config).length > 0;
  const ofWorkloads = listWorkloadEndpoints(config).map((service) => ({
    service,
    reason: "Only for pods (network.workloadEndpoints)",
    ownResources: true,
  }));
  return [...INTERFACE_SERVICES, ...ofWorkloads, ...(pullsFromEcr ? ECR_SERVICES : [])];
}

/** Plans the interface endpoints and the S3 gateway endpoint, each with its endpoint policy. */
export function planVpcEndpoints(config: StackConfig): VpcEndpointsPlan {
  const { region } = config.account;
  const services = config.network.vpcId === undefined ? listEndpointServices(config) : [];
  const byOwnAccount = buildAccountCondition(config.account.id, false);
  const pull = allowPrincipal("ListedRepositories", "*", ECR_PULL_ACTIONS, listEcrRepositories(config), byOwnAccount);
  return {
    interfaces: services.map(({ service, reason, ownResources }) => {
      const serviceActions = `${service.split(".")[0]}:*`;
      const accountCondition = buildAccountCondition(listAccounts(config), ownResources);
      return {
        service,
        serviceName: `com.amazonaws.${region}.${service}`,
        reason,
        policy: buildPolicyDocument(
          allowPrincipal("OwnAccount", "*", serviceActions, "*", accountCondition),
          ...(service === "sts" ? [buildAssumeRoleStatement(config)] : []),
          // The ECR endpoints also allow pulls from the listed repositories, which may belong to other accounts.
          ...(service.startsWith("ecr.") ? [pull] : []),
        ),
      };
    }),
    s3: { serviceName: `com.amazonaws.${region}.s3`, policy: buildPolicyDocument(...buildS3Statements(config)) },
  };
}

function listAccounts({ account, network }: StackConfig): string | readonly string[] {
  return network.workloadAccounts?.length ? [...new Set([account.id, ...network.workloadAccounts])] : account.id;
}

/**
 * Returns the IAM condition that limits a VPC endpoint to callers from the given accounts. With `ownResources`, the
 * called resources must belong to those accounts too. That check uses "IfExists", because calls without a resource
 * (GetCallerIdentity, session channels) have no resource account.
 *
 * An endpoint policy grants nothing, and only limits what IAM grants.
 */
function buildAccountCondition(id: string | readonly string[], ownResources: boolean): IamConditionBlock {
  return {
    StringEquals: { "aws:PrincipalAccount": id },
    ...(ownResources ? { StringEqualsIfExists: { "aws:ResourceAccount": id } } : {}),
  };
}

/**
 * Returns the statement of the STS endpoint's policy that lets callers from outside this account assume its roles.
 * There are two kinds of such callers:
 *
 * - principals of another account, such as an identity account
 * - users of SAML or a web identity, who have no AWS identity before the call
 *
 * The statement is needed because their calls also arrive at this VPC endpoint if they use the VPN or the VPC's DNS
 * resolver. The role's trust policy still decides whether a call succeeds.
 */
function buildAssumeRoleStatement(config: StackConfig): IamPolicyStatement {
  const actions = [...ASSUME_ROLE_ACTIONS, "sts:AssumeRoleWithSAML", "sts:AssumeRoleWithWebIdentity"];
  return allowPrincipal("AssumeOwnRoles", "*", actions, "*", {
    StringEquals: { "aws:ResourceAccount": config.account.id },
  });
}

/**
 * Returns the statements of the S3 gateway endpoint's policy. All traffic from nodes and Lambda functions to S3 buckets
 * in this region goes through this endpoint. The policy must therefore also list the buckets to which registries
 * redirect downloads. Those bucket names are general knowledge about AWS and the registries, and were not tested.
 *
 * The SSM agent's buckets are left out, because the port matrix has no row from the bastion to S3, and the agent is
 * part of the bastion's image.
 */
function buildS3Statements(config: StackConfig): readonly IamPolicyStatement[] {
  const { region } = config.account;
  const purposes = [...(hasOwnCloudTrail(config) ? ["audit"] : []), "backups"];
  const own = purposes.map((purpose) => buildBucketArn(config, getBucketName(config, purpose)));
  const publicRead = (sid: string, buckets: readonly string[]): IamPolicyStatement =>
    allowPrincipal(
      sid,
      "*",
      "s3:GetObject",
      buckets.map((bucket) => `${buildBucketArn(config, bucket)}/*`),
    );
  return [
    allowPrincipal(
      "OwnBuckets",
      "*",
      [
        "s3:AbortMultipartUpload",
        "s3:GetBucketLocation",
        "s3:GetObject",
        "s3:GetObjectRetention",
        "s3:GetObjectVersion",
        "s3:ListBucket",
        "s3:ListBucketVersions",
        "s3:ListMultipartUploadParts",
        "s3:PutObject",
        "s3:PutObjectRetention",
      ],
      own.flatMap((bucketArn) => [bucketArn, `${bucketArn}/*`]),
      buildAccountCondition(config.account.id, true),
    ),
    ...buildWorkloadBucketStatements(config),
    // ECR redirects layer downloads to a bucket that AWS owns. That bucket is allowed in isolated environments too,
    // because they may reach ECR through another network's endpoints.
    publicRead("EcrLayers", [`prod-${region}-starport-layer-bucket`]),
    // The statements for the public registries' image layer buckets don't require that the caller belongs to this
    // account. The registry redirects to a URL that it has signed itself, so S3 sees the registry's account as the
    // caller.
    ...(config.network.mode === "public-egress"
      ? [publicRead("RegistryLayers", Object.values(listRegistryLayerBuckets(region)).flat())]
      : []),
  ];
}

/**
 * Returns the S3 buckets to which public image registries redirect layer downloads from a region, keyed by registry. It
 * covers the registries of Palisade's own images.
 */
export function listRegistryLayerBuckets(region: string): Readonly<Record<string, readonly string[]>> {
  return {
    // These bucket names come from cmd/archeio/internal/app/buckets.go in kubernetes/registry.k8s.io.
    "registry.k8s.io": [
      `${region === "eu-west-2" ? "767373bbdcb8270361b96548387bf2a9ad0d48758c35" : "prod-registry-k8s-io"}-${region}`,
    ],
    // The buckets of quay.io and docker.io are in us-east-1, so nodes in other regions reach them through NAT instead
    // of the S3 endpoint.
    "quay.io": ["quayio-production-s3"],
    "docker.io": ["docker-images-prod"],
    // The remaining registries are not known to redirect downloads to S3.
    "ghcr.io": [],
    "public.ecr.aws": [],
    "factory.talos.dev": [],
  };
}

/**
 * Returns the S3 endpoint's statements for the buckets in `network.workloadBuckets`. Callers of this account and of
 * `network.workloadAccounts` may do whatever IAM allows them. Reading objects is open to any caller, so that URLs that
 * other accounts signed work too, such as those of a company registry that redirects to its bucket.
 */
function buildWorkloadBucketStatements(config: StackConfig): readonly IamPolicyStatement[] {
  const buckets = config.network.workloadBuckets.map((name) => buildBucketArn(config, name));
  if (buckets.length === 0) return [];
  const objects = buckets.map((bucket) => `${bucket}/*`);
  return [
    allowPrincipal(
      "WorkloadBuckets",
      "*",
      "s3:*",
      [...buckets, ...objects],
      buildAccountCondition(listAccounts(config), false),
    ),
    allowPrincipal("WorkloadReads", "*", "s3:GetObject", objects),
  ];
}
