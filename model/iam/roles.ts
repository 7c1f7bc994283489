/** Plans the environment's IAM roles. Their ARNs follow from names in the plan, so all are known before deployment. */

import { listHostedNames } from "../../config/schema/gateways";
import type { StackConfig } from "../../config/schema/schema";
import {
  CERT_MANAGER,
  CLUSTER_AUTOSCALER,
  LOG_FORWARDER,
  VOLUME_DRIVER,
  WORKER_LOG_FORWARDER,
} from "../add-ons/accounts";
import { hasOwnTrail, hasReplicas, type JobKey, type RoleKey, roleArnOf, roleNameOf } from "../arns";
import { defined } from "../defined";
import { planForwardings } from "../monitoring/event-rules";
import { arn } from "../names";
import { scales } from "../nodes";
import { listEcrRepositories } from "../registries";
import {
  allowDailyWork,
  allowHealthCheck,
  nodeFinding,
  signing,
  talosconfigAsking,
  talosRoleTrust,
} from "../talos-access";
import { listKubectlRoles, TALOS_ROLE_NAMES } from "../talos-roles";
import { backupWriting, restoreTesting, volumeSnapshotting } from "./backup-policies";
import type { PolicyDocument } from "./iam-document";
import { podTrust } from "./pod-identity";
import { autoscalerPolicy, certificatePolicy, logForwarderPolicy, volumeDriverPolicy } from "./pod-role-policies";
import {
  allowMemberRemoval,
  clusterMarking,
  controlPlaneReading,
  lambdaRuntime,
  workerDepartures,
} from "./reconcile-policies";
import {
  allowImagePulls,
  bundleReading,
  cloudControllerPolicy,
  flowLogPolicy,
  forwardingPolicy,
  machineConfigReading,
  nodeSecretsDeny,
  PASSED_TO,
  replicationPolicy,
  sessionAgentPolicy,
  type TrustDocument,
  trailDeliveryPolicy,
  trustService,
} from "./role-policies";

export interface RolePlan {
  readonly key: RoleKey;
  readonly name: string;
  readonly arn: string;
  readonly description: string;
  /** The trust policy, which defines who may assume the role. */
  readonly trust: TrustDocument;
  /** The role's inline policies. The list is empty if the role has no permissions. */
  readonly policies: readonly { readonly name: string; readonly document: PolicyDocument }[];
  /** The ARN of the managed policy that is the role's permissions boundary, if the configuration has one. */
  readonly permissionsBoundary?: string;
  /** The name of the instance profile, if EC2 instances use the role. */
  readonly instanceProfile?: string;
}

interface RoleParts {
  readonly description: string;
  /** The trust policy. The default trusts the role's AWS service, with a condition on `sourceArn` if that is set. */
  readonly trust?: TrustDocument;
  readonly sourceArn?: string | readonly string[];
  /** The documents of the inline policies, keyed by policy name. */
  readonly policies: Readonly<Record<string, PolicyDocument>>;
}

function role(config: StackConfig, key: RoleKey, parts: RoleParts): RolePlan {
  const boundary = config.account.permissionsBoundaryArn;
  return {
    key,
    name: roleNameOf(config, key),
    arn: roleArnOf(config, key),
    description: parts.description,
    trust: parts.trust ?? trustService(config, key, parts.sourceArn),
    policies: Object.entries(parts.policies).map(([name, document]) => ({ name, document })),
    ...defined({ permissionsBoundary: boundary }),
    ...(PASSED_TO[key] === "ec2.amazonaws.com" && { instanceProfile: roleNameOf(config, key) }),
  };
}

export function planWorkerRole(config: StackConfig): RolePlan {
  const repositories = listEcrRepositories(config);
  const pulls = repositories.length > 0;
  return role(config, "worker", {
    description: pulls ? "Workers: pull images from ECR" : "Workers: no permission at all",
    policies: { "node-secrets": nodeSecretsDeny(), ...(pulls && { images: allowImagePulls(repositories) }) },
  });
}

/** Plans the IAM roles that the configuration uses. */
export function planRoles(config: StackConfig): readonly RolePlan[] {
  const forwardings = planForwardings(config);
  return [
    role(config, "control-plane", {
      description: "Control planes: what the AWS cloud controller reads, nothing that changes",
      policies: { "cloud-controller": cloudControllerPolicy(), "node-secrets": nodeSecretsDeny() },
    }),
    planWorkerRole(config),
    config.access.bastion !== undefined &&
      role(config, "bastion", {
        description: "Bastion: the SSM agent and its session log",
        policies: { "session-agent": sessionAgentPolicy(config), "node-secrets": nodeSecretsDeny() },
      }),
    config.network.vpcId === undefined &&
      role(config, "flow-logs", {
        description: "VPC flow logs to their log group",
        sourceArn: arn(config, "ec2", "vpc-flow-log/*"),
        policies: { deliver: flowLogPolicy(config) },
      }),
    hasOwnTrail(config) &&
      role(config, "trail", {
        description: "CloudTrail to its log group",
        policies: { deliver: trailDeliveryPolicy(config) },
      }),
    hasReplicas(config) &&
      role(config, "backup-replication", {
        description: "S3 replication of backups to the other regions",
        policies: { replicate: replicationPolicy(config) },
      }),
    forwardings.length > 0 &&
      role(config, "event-forwarding", {
        description: "Events of other regions to the home region: root use, and keys of replicas",
        sourceArn: forwardings.map(({ region, rule }) => arn(config, "events", `rule/${rule.name}`, region)),
        policies: { forward: forwardingPolicy(config) },
      }),
    role(config, "provisioning", {
      description: "The function that configures control planes and drains workers",
      policies: {
        "machine-configs": machineConfigReading(config),
        "control-planes": controlPlaneReading(config),
        "cluster-markers": clusterMarking(config),
        departures: workerDepartures(config),
        removals: allowMemberRemoval(config),
        runtime: lambdaRuntime(config, "reconcile"),
      },
    }),
    ...(config.backups === undefined ? [] : backupRoles(config)),
    ...talosAccessRoles(config),
    ...podRoles(config),
  ].filter((one) => one !== false);
}

/** Plans the role of a Lambda function, with the given policies and the Lambda runtime policy. */
function jobRole(
  config: StackConfig,
  key: JobKey | "talosconfig",
  description: string,
  policies: RoleParts["policies"],
): RolePlan {
  const runtime = lambdaRuntime(config, key);
  return role(config, key, { description, policies: { ...policies, runtime } });
}

function backupRoles(config: StackConfig): readonly RolePlan[] {
  return [
    jobRole(config, "etcd-backup", "The function that writes backups: it can neither read nor delete them", {
      bundle: bundleReading(config),
      write: backupWriting(config),
    }),
    jobRole(config, "restore-test", "The function that tests a restore", { read: restoreTesting(config) }),
    role(config, "volume-snapshots", {
      description: "Data Lifecycle Manager: daily snapshots of the volumes of claims",
      sourceArn: arn(config, "dlm", "policy/*"),
      policies: { snapshots: volumeSnapshotting(config) },
    }),
  ];
}

function talosAccessRoles(config: StackConfig): readonly RolePlan[] {
  const sign = signing(config);
  return [
    jobRole(config, "certificate-monitor", "The function that checks certificates, clocks and etcd", {
      sign,
      nodes: nodeFinding(),
    }),
    jobRole(config, "talosconfig", "The function that issues short-lived talosconfigs", {
      sign,
      bundle: bundleReading(config),
      health: allowHealthCheck(config),
    }),
    ...TALOS_ROLE_NAMES.map((name) =>
      role(config, `talos-${name}`, {
        description: `Users who get a talosconfig with the role os:${name}`,
        trust: talosRoleTrust(config, name),
        policies: {
          talosconfig: talosconfigAsking(config),
          ...(listKubectlRoles(config.access.talos).includes(name) && { "daily-work": allowDailyWork(config, name) }),
        },
      }),
    ),
  ];
}

/** Plans the IAM roles of the add-ons. Each role trusts one service account. */
function podRoles(config: StackConfig): readonly RolePlan[] {
  type Account = Readonly<Record<"namespace" | "name", string>>;
  const podRole = (key: RoleKey, { namespace, name }: Account, description: string, policies: RoleParts["policies"]) =>
    role(config, key, { description, trust: podTrust(config, namespace, name), policies });
  return [
    podRole(
      "pod-logs",
      LOG_FORWARDER,
      "Pods of the log forwarder: they add to logs, and can neither read nor delete them",
      { write: logForwarderPolicy(config, ["nodes", "kubernetes-audit"]) },
    ),
    // This role is named after its DaemonSet to avoid a clash, because a PodRole of an existing program may have any
    // ordinary name.
    podRole(
      "pod-log-forwarder-worker",
      WORKER_LOG_FORWARDER,
      "Pods of the log forwarder on workers: they add to node logs, but not to the Kubernetes audit log",
      { write: logForwarderPolicy(config, ["nodes", "gateway"]) },
    ),
    podRole("pod-volumes", VOLUME_DRIVER, "Pods of the EBS driver: volumes and snapshots of this cluster", {
      volumes: volumeDriverPolicy(config),
    }),
    scales(config) &&
      podRole("pod-autoscaler", CLUSTER_AUTOSCALER, "Pods of the cluster autoscaler: sizes of worker groups", {
        scale: autoscalerPolicy(config),
      }),
    listHostedNames(config.applications).length > 0 &&
      podRole(
        "pod-certificates",
        CERT_MANAGER,
        "Pods of cert-manager: proves that the domain of applications is ours",
        { prove: certificatePolicy(config) },
      ),
  ].filter((one) => one !== false);
}
