/** What most programs need: the cluster, and namespaces and IAM roles for its applications. */
import "./node-version";
import type { Region } from "@pulumi/aws";
import { Provider } from "@pulumi/aws/provider";
import * as pulumi from "@pulumi/pulumi";
import { DestroyGuard } from "../components/destroy-guard";
import { Environment } from "../components/environment";
import type { ApplicationHome } from "../components/kubernetes/application-home";
import { recordChartOutputs } from "../components/kubernetes/chart-outputs";
import type { LogGroupsByKey } from "../components/monitoring/log-groups";
import type { GatewayOutputs } from "../components/network/web-load-balancer";
import { PalisadeError } from "../components/palisade-error";
import { prepareDeployment, watchCluster } from "../components/run/preparation";
import { ReadyCluster } from "../components/run/ready-cluster";
import { holdStandby } from "../components/run/standby";
import { failIfUnfinished } from "../components/run/unfinished";
import { watchBuckets } from "../components/storage/team-buckets";
import { ConfigError } from "../config/error";
import { loadConfig, pulumiConfigSource } from "../config/load";
import { surroundingsOf } from "../model/add-ons/plan";
import { planIgnoredTags } from "../model/aws-provider";
import { defined } from "../model/defined";
import { selectPodBoundary } from "../model/deploy-role/pod-boundary";
import { podTrust } from "../model/iam/pod-identity";
import { hasMutations } from "../model/kubernetes/admission";
import { roleArn } from "../model/names";
import { buildPlan, planProblems } from "../model/plan";
import { limitObjectTags } from "./object-tags";

export { ApplicationNamespace, type ApplicationNamespaceArgs } from "../components/kubernetes/application-namespace";
export { PodRole, type PodRoleArgs } from "../components/kubernetes/pod-role";
export type { Allowed } from "../config/schema/allow";
export type { Quota } from "../config/schema/quota-schema";

/** The outputs of the stack. Return them from the program, with any of your own. A policy requires `caFingerprints`. */
export interface ClusterOutputs {
  /** URL of the Kubernetes API, inside the VPC. */
  readonly apiEndpoint: string;
  /** Private IP addresses of the control plane nodes. */
  readonly controlPlaneAddresses: readonly string[];
  /** ID of the VPC. */
  readonly vpcId: pulumi.Output<string>;
  /** ARN of the SNS topic that receives all alarms. Empty if it is turned off. */
  readonly alarmTopicArn: pulumi.Output<string>;
  /**
   * DNS names of the API's load balancers, for clients that can't resolve the API's own name: `internal`, and `public`
   * if there is an allow-list.
   */
  readonly apiLoadBalancers: Readonly<Record<string, pulumi.Output<string>>>;
  /** The load balancers of the gateways `internal` and `public`, each with `dnsName`, `zoneId` and `arn`. */
  readonly gateways: Readonly<Partial<Record<"internal" | "public", GatewayOutputs>>>;
  /** IDs of the access methods that exist: `bastionInstanceId`, `standbyBastionInstanceId`, `clientVpnEndpointId`. */
  readonly waysIn: Readonly<Record<string, pulumi.Output<string>>>;
  /** SHA-256 of the CA certificates `talos` and `kubernetes`. The daily check compares the nodes with them. */
  readonly caFingerprints: pulumi.Output<Readonly<Record<string, string>>>;
  /** The machine configurations, with a keyed digest in place of each secret, so that a preview shows what changes. */
  readonly machineConfigs: pulumi.Output<Readonly<Record<string, string>>>;
}

/** The result of `deploy()`: what your own resources build on. Pass it to `ApplicationNamespace` and `PodRole`. */
export interface Cluster extends ApplicationHome {
  /** The outputs of the stack. */
  readonly outputs: ClusterOutputs;
  /** IDs for resources in the cluster's VPC. */
  readonly network: {
    /** ID of the VPC. */
    readonly vpcId: pulumi.Output<string>;
    /** Subnet IDs by tier and zone letter, such as `worker-a`, `endpoints-a` and `public-a`. */
    readonly subnetIds: Readonly<Record<string, pulumi.Output<string>>>;
    /** For a subnet group, in at least two zones. Empty unless a destination has `subnets: database`. */
    readonly databaseSubnetIds: pulumi.Output<string>[];
    /** The entries of `network.destinations` that have `subnets`, by name. Attach the security group to the resource. */
    readonly destinations: Readonly<Record<string, { readonly securityGroupId: pulumi.Output<string> }>>;
    /** Security groups of the nodes. */
    readonly securityGroupIds: {
      readonly controlPlane: pulumi.Output<string>;
      readonly worker: pulumi.Output<string>;
    };
  };
  /** The CloudWatch log groups, such as `kubernetes-audit`, `nodes` and `flow-logs`, each with `name` and `arn`. */
  readonly logGroups: LogGroupsByKey;
  /**
   * The AWS provider for the cluster's account and region. It rejects other accounts, and adds the environment's tags.
   */
  readonly aws: pulumi.ProviderResource;
  /** Resource options for every Kubernetes resource. Pass them as `{ ...cluster.kubernetes }`. */
  readonly kubernetes: {
    /** The Kubernetes provider, which waits until the API answers. */
    readonly provider: pulumi.ProviderResource;
    /** The nodes. When they are deleted too, Pulumi doesn't call the cluster to delete the resource. */
    readonly deletedWith: pulumi.Resource;
    /** The add-ons that workloads need: CRDs, the StorageClass, admission policies and network policies. */
    readonly dependsOn?: pulumi.Resource[];
  };
}

/**
 * Creates the cluster. Call it once in a program. It has no options: all settings come from the `palisade:` keys of the
 * stack file. If they are invalid, it fails with one message that lists every problem. In an update of a standby that
 * waits for its failover, it rejects once the cluster is deployed, so that the program creates nothing else.
 *
 * @example
 * ```ts
 * import * as aws from "@pulumi/aws";
 * import { deploy } from "palisade";
 *
 * export = async () => {
 *   const cluster = await deploy();
 *   const queue = new aws.sqs.Queue("orders", { kmsMasterKeyId: "alias/aws/sqs" }, { provider: cluster.aws });
 *   return { ...cluster.outputs, queueUrl: queue.url };
 * };
 * ```
 */
export function deploy(): Promise<Cluster> {
  return failIfUnfinished(makeCluster);
}

async function makeCluster(): Promise<Cluster> {
  const { config, secrets } = load();
  const plan = buildPlan(config);
  const deployed = await prepareDeployment(plan);

  // The account is refused before anything is created: credentials of another environment cannot build this one.
  const provider = new Provider("aws", {
    region: plan.account.region as Region,
    allowedAccountIds: [plan.account.id],
    // For a team's resources: the deploy role and the policies require these tags. Palisade's own set them anyway.
    defaultTags: { tags: plan.tags },
    ...defined({ ignoreTags: planIgnoredTags(config) }),
  });
  pulumi.runtime.registerStackTransformation(limitObjectTags(provider, plan.tags));

  const environment = new Environment(
    "environment",
    {
      plan,
      ...defined({ alarmWebhook: secrets.alarmWebhook, talosAuthority: secrets.talosAuthority }),
      ...(secrets.secretsBundle === undefined
        ? {}
        : {
            imported: {
              text: secrets.secretsBundle,
              ...(secrets.secretsBundleIdentity === undefined ? {} : { identity: secrets.secretsBundleIdentity }),
            },
          }),
      now: new Date(),
      watch: await watchCluster(plan, { provider }, deployed, secrets.secretsBundle !== undefined),
    },
    { providers: { aws: provider } },
  );

  // After the environment, whose own charts have no digest.
  pulumi.runtime.registerStackTransformation(recordChartOutputs);

  const guard = new DestroyGuard("destroy-guard", { protect: plan.storage.protect, guards: environment });
  // Protected like the guard: a refused destroy would delete it otherwise, and the next run make it again.
  new ReadyCluster("cluster", { ready: environment.clusterReady }, { protect: plan.storage.protect });
  await holdStandby(config, guard);

  return {
    outputs: {
      apiEndpoint: plan.machines.cluster.endpoint,
      controlPlaneAddresses: plan.controlPlane.nodes.map((node) => node.address),
      vpcId: environment.vpcId,
      alarmTopicArn: environment.alarmTopicArn,
      apiLoadBalancers: environment.apiLoadBalancers,
      gateways: environment.gateways,
      waysIn: environment.waysIn,
      caFingerprints: environment.caFingerprints,
      machineConfigs: environment.machineConfigs,
    },
    network: { vpcId: environment.vpcId, ...environment.networkIds },
    logGroups: environment.logGroups.listByKey(),
    aws: provider,
    kubernetes: environment.kubernetesOptions,
    applications: {
      surroundings: surroundingsOf(config, plan.network),
      region: plan.account.region,
      rolePrefix: `${plan.prefix}-pod-`,
      roleArn: (name) => roleArn(config, name),
      tags: plan.tags,
      trust: (namespace, serviceAccount) => {
        if (!plan.disabledParts.includes("irsa")) return podTrust(config, namespace, serviceAccount);
        throw new PalisadeError(
          `palisade:disabledParts: has irsa, which the PodRole of ${namespace}/${serviceAccount} needs; remove one of them`,
        );
      },
      addsRoles: hasMutations(config),
      endpoints: plan.endpoints,
      buckets: watchBuckets(provider, plan.account.region),
      deployPermissions: config.account.deployPermissions,
      // The S3 endpoint of an existing VPC has its owner's policy.
      ...(config.network.vpcId === undefined && { requirements: config.requirements.version }),
      ...selectPodBoundary(config),
    },
  };
}

/** Every problem of the configuration, without a stack trace: the reader wrote a stack file, not this program. */
function load(): ReturnType<typeof loadConfig> {
  try {
    return loadConfig(pulumiConfigSource(), planProblems);
  } catch (error) {
    throw error instanceof ConfigError ? new PalisadeError(error.message) : error;
  }
}
