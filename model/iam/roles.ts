/** Plans the environment's IAM roles. Their ARNs follow from names in the plan, so all are known before deployment. */

import { listGatewayDnsNamesInRoute53 } from "../../config/schema/gateways";
import type { StackConfig } from "../../config/schema/schema";
import {
  APPLICATION_LOG_FORWARDER_ACCOUNT,
  AUTOSCALER_SERVICE_ACCOUNT,
  CERT_MANAGER_SERVICE_ACCOUNT,
  CONTROL_PLANE_LOG_FORWARDER_ACCOUNT,
  EBS_DRIVER_SERVICE_ACCOUNT,
  WORKER_LOG_FORWARDER_ACCOUNT,
} from "../add-ons/service-accounts";
import {
  ALERT_LOG_GROUP_SHORT_NAMES,
  getNamespaceLogGroupShortName,
  getRoleArn,
  getRoleName,
  hasBackupReplicas,
  hasOwnCloudTrail,
  hasSsoTunnel,
  type IamRoleShortName,
  type ScheduledLambdaShortName,
} from "../arns";
import { planEventForwardingRules } from "../monitoring/event-rules";
import { buildArn } from "../names";
import { hasAutoscaledPool } from "../nodes";
import { omitUndefined } from "../optional-properties";
import { listEcrRepositories } from "../registries";
import { buildSsoTunnelPolicy, buildSsoTunnelTrustPolicy } from "../sso-tunnel";
import {
  buildCertificateSigningPolicy,
  buildClusterStatusReadPolicy,
  buildHealthCheckPolicy,
  buildNodeDiscoveryPolicy,
  buildTalosconfigRequestPolicy,
  buildTalosRoleTrustPolicy,
} from "../talos-access";
import { listTalosRolesWithKubectlAccess, TALOS_ROLE_NAMES } from "../talos-roles";
import { buildBackupWriterPolicy, buildRestoreTestPolicy, buildVolumeSnapshotPolicy } from "./backup-policies";
import type { PolicyDocument } from "./iam-document";
import { buildServiceAccountTrustPolicy } from "./pod-identity";
import {
  buildAutoscalerPolicy,
  buildCertManagerPolicy,
  buildEbsDriverPolicy,
  buildLogForwarderPolicy,
} from "./pod-role-policies";
import {
  buildEtcdStartedMarkerPolicy,
  buildFindAndRepairControlPlanePolicy,
  buildLambdaRuntimePolicy,
  buildTargetGroupAndEtcdBackupPolicy,
  buildWorkerLifecyclePolicy,
} from "./reconcile-policies";
import {
  buildBackupReplicationPolicy,
  buildCloudControllerPolicy,
  buildEcrPullPolicy,
  buildEventForwardingPolicy,
  buildFlowLogPolicy,
  buildMachineConfigReadPolicy,
  buildNodeSecretsDenyPolicy,
  buildSecretsBundleReadPolicy,
  buildServiceTrustPolicy,
  buildSsmAgentPolicy,
  buildTrailDeliveryPolicy,
  SERVICE_PRINCIPAL_BY_ROLE,
  type TrustPolicyDocument,
} from "./role-policies";

export interface RolePlan {
  readonly key: IamRoleShortName;
  readonly name: string;
  readonly arn: string;
  readonly description: string;
  /** The trust policy, which defines who may assume the role. */
  readonly trust: TrustPolicyDocument;
  /** The role's inline policies. */
  readonly policies: readonly { readonly name: string; readonly document: PolicyDocument }[];
  /** The ARN of the managed policy that is the role's permissions boundary, if the configuration has one. */
  readonly permissionsBoundary?: string;
  /** The name of the instance profile, if EC2 instances use the role. */
  readonly instanceProfile?: string;
}

interface RoleSettings {
  readonly description: string;
  /** The trust policy. The default trusts the role's AWS service, with a condition on `sourceArn` if that is set. */
  readonly trust?: TrustPolicyDocument;
  readonly sourceArn?: string | readonly string[];
  /** The documents of the inline policies, keyed by policy name. */
  readonly policies: Readonly<Record<string, PolicyDocument>>;
}

function planRole(config: StackConfig, key: IamRoleShortName, parts: RoleSettings): RolePlan {
  const boundary = config.account.permissionsBoundaryArn;
  return {
    key,
    name: getRoleName(config, key),
    arn: getRoleArn(config, key),
    description: parts.description,
    trust: parts.trust ?? buildServiceTrustPolicy(config, key, parts.sourceArn),
    policies: Object.entries(parts.policies).map(([name, document]) => ({ name, document })),
    ...omitUndefined({ permissionsBoundary: boundary }),
    ...(SERVICE_PRINCIPAL_BY_ROLE[key] === "ec2.amazonaws.com" && { instanceProfile: getRoleName(config, key) }),
  };
}

export function planWorkerRole(config: StackConfig): RolePlan {
  const repositories = listEcrRepositories(config);
  const pulls = repositories.length > 0;
  return planRole(config, "worker", {
    description: pulls ? "Workers: pull images from ECR" : "Workers: no permission at all",
    policies: {
      "node-secrets": buildNodeSecretsDenyPolicy(),
      ...(pulls && { images: buildEcrPullPolicy(repositories) }),
    },
  });
}

/** Plans the IAM role with which the VPC's flow log writes to its log group. */
export function planFlowLogRole(config: StackConfig): RolePlan {
  return planRole(config, "flow-logs", {
    description: "VPC flow logs to their log group",
    sourceArn: buildArn(config, "ec2", "vpc-flow-log/*"),
    policies: { deliver: buildFlowLogPolicy(config) },
  });
}

/** Plans the IAM roles that the configuration uses. */
export function planRoles(config: StackConfig): readonly RolePlan[] {
  const forwardings = planEventForwardingRules(config);
  return [
    planRole(config, "control-plane", {
      description: "Control planes: what the AWS cloud controller reads, nothing that changes",
      policies: { "cloud-controller": buildCloudControllerPolicy(), "node-secrets": buildNodeSecretsDenyPolicy() },
    }),
    planWorkerRole(config),
    config.access.bastion !== undefined &&
      planRole(config, "bastion", {
        description: "Bastion: the SSM agent and its session log",
        policies: { "session-agent": buildSsmAgentPolicy(config), "node-secrets": buildNodeSecretsDenyPolicy() },
      }),
    config.network.vpcId === undefined && planFlowLogRole(config),
    hasOwnCloudTrail(config) &&
      planRole(config, "trail", {
        description: "CloudTrail to its log group",
        policies: { deliver: buildTrailDeliveryPolicy(config) },
      }),
    hasBackupReplicas(config) &&
      planRole(config, "backup-replication", {
        description: "S3 replication of backups to the other regions",
        policies: { replicate: buildBackupReplicationPolicy(config) },
      }),
    forwardings.length > 0 &&
      planRole(config, "event-forwarding", {
        description: "Events of other regions to the home region: root use, and keys of replicas",
        sourceArn: forwardings.map(({ region, rule }) => buildArn(config, "events", `rule/${rule.name}`, region)),
        policies: { forward: buildEventForwardingPolicy(config) },
      }),
    planRole(config, "provisioning", {
      description: "The function that configures control planes and drains workers",
      policies: {
        "machine-configs": buildMachineConfigReadPolicy(config),
        "control-planes": buildFindAndRepairControlPlanePolicy(config),
        "cluster-markers": buildEtcdStartedMarkerPolicy(config),
        departures: buildWorkerLifecyclePolicy(config),
        removals: buildTargetGroupAndEtcdBackupPolicy(config),
        runtime: buildLambdaRuntimePolicy(config, "reconcile"),
      },
    }),
    ...(config.backups === undefined ? [] : planBackupRoles(config)),
    ...planTalosAccessRoles(config),
    hasSsoTunnel(config) &&
      planRole(config, "sso-tunnel", {
        description: "Users of single sign-on: a tunnel to the Kubernetes API",
        trust: buildSsoTunnelTrustPolicy(config),
        policies: { tunnel: buildSsoTunnelPolicy(config) },
      }),
    ...planAddOnRoles(config),
  ].filter((candidate) => candidate !== false);
}

/** Plans the role of a Lambda function, with the given policies and the Lambda runtime policy. */
function planLambdaRole(
  config: StackConfig,
  key: ScheduledLambdaShortName | "talosconfig",
  description: string,
  policies: RoleSettings["policies"],
): RolePlan {
  const runtime = buildLambdaRuntimePolicy(config, key);
  return planRole(config, key, { description, policies: { ...policies, runtime } });
}

function planBackupRoles(config: StackConfig): readonly RolePlan[] {
  return [
    planLambdaRole(config, "etcd-backup", "The function that writes backups: it can neither read nor delete them", {
      bundle: buildSecretsBundleReadPolicy(config),
      write: buildBackupWriterPolicy(config),
    }),
    planLambdaRole(config, "restore-test", "The function that tests a restore", {
      read: buildRestoreTestPolicy(config),
    }),
    planRole(config, "volume-snapshots", {
      description: "Data Lifecycle Manager: daily snapshots of the volumes of claims",
      sourceArn: buildArn(config, "dlm", "policy/*"),
      policies: { snapshots: buildVolumeSnapshotPolicy(config) },
    }),
  ];
}

function planTalosAccessRoles(config: StackConfig): readonly RolePlan[] {
  const sign = buildCertificateSigningPolicy(config);
  return [
    planLambdaRole(config, "certificate-monitor", "The function that checks certificates, clocks and etcd", {
      sign,
      nodes: buildNodeDiscoveryPolicy(),
    }),
    planLambdaRole(config, "talosconfig", "The function that issues short-lived talosconfigs", {
      sign,
      bundle: buildSecretsBundleReadPolicy(config),
      health: buildHealthCheckPolicy(config),
    }),
    ...TALOS_ROLE_NAMES.map((name) =>
      planRole(config, `talos-${name}`, {
        description: `Users who get a talosconfig with the role os:${name}`,
        trust: buildTalosRoleTrustPolicy(config, name),
        policies: {
          talosconfig: buildTalosconfigRequestPolicy(config),
          ...(listTalosRolesWithKubectlAccess(config.access.talos).includes(name) && {
            "daily-work": buildClusterStatusReadPolicy(config, name),
          }),
        },
      }),
    ),
  ];
}

/** Plans the IAM roles of the add-ons. Each role trusts one service account. */
function planAddOnRoles(config: StackConfig): readonly RolePlan[] {
  type Account = Readonly<Record<"namespace" | "name", string>>;
  const podRole = (
    key: IamRoleShortName,
    { namespace, name }: Account,
    description: string,
    policies: RoleSettings["policies"],
  ) => planRole(config, key, { description, trust: buildServiceAccountTrustPolicy(config, namespace, name), policies });
  const namespaceLogGroups = (config.logs.namespaces ?? []).map(({ name }) => getNamespaceLogGroupShortName(name));
  return [
    podRole(
      "pod-logs",
      CONTROL_PLANE_LOG_FORWARDER_ACCOUNT,
      "Pods of the log forwarder: they add to logs, and can neither read nor delete them",
      { write: buildLogForwarderPolicy(config, ["nodes", "kubernetes-audit", ...ALERT_LOG_GROUP_SHORT_NAMES]) },
    ),
    // This role's name contains the full name of its DaemonSet, "log-forwarder-worker". A shorter, more common name
    // might clash with a `PodRole` that a user's Pulumi program already defines.
    podRole(
      "pod-log-forwarder-worker",
      WORKER_LOG_FORWARDER_ACCOUNT,
      "Pods of the log forwarder on workers: they add to node logs, but not to the Kubernetes audit log",
      { write: buildLogForwarderPolicy(config, ["nodes", "gateway", ...ALERT_LOG_GROUP_SHORT_NAMES]) },
    ),
    namespaceLogGroups.length > 0 &&
      podRole(
        "pod-log-forwarder-apps",
        APPLICATION_LOG_FORWARDER_ACCOUNT,
        "Pods of the forwarder of application logs: they add to the logs of namespaces, and to no others",
        { write: buildLogForwarderPolicy(config, namespaceLogGroups) },
      ),
    podRole(
      "pod-volumes",
      EBS_DRIVER_SERVICE_ACCOUNT,
      "Pods of the EBS driver: volumes and snapshots of this cluster",
      {
        volumes: buildEbsDriverPolicy(config),
      },
    ),
    hasAutoscaledPool(config) &&
      podRole("pod-autoscaler", AUTOSCALER_SERVICE_ACCOUNT, "Pods of the cluster autoscaler: sizes of worker groups", {
        scale: buildAutoscalerPolicy(config),
      }),
    listGatewayDnsNamesInRoute53(config.applications).length > 0 &&
      podRole(
        "pod-certificates",
        CERT_MANAGER_SERVICE_ACCOUNT,
        "Pods of cert-manager: proves that the domain of applications is ours",
        { prove: buildCertManagerPolicy(config) },
      ),
  ].filter((candidate) => candidate !== false);
}
