/**
 * Builds the deploy role's statements for reaching the cluster, which the code in operations/access needs. That code
 * runs as the deploy role in the Kubernetes provider's credential plugin, in an administrator's kubectl, and in the
 * `reconcile` command.
 */

import type { StackConfig } from "../../config/schema/schema";
import {
  ETCD_STARTED_MARKERS_S3_PREFIX,
  getAlarmTopicArn,
  getKmsViaService,
  getRoleArn,
  LAMBDA_FUNCTION_SHORT_NAMES,
  listCloudTrailEventRegions,
} from "../arns";
import { buildArn, buildBucketArn, getBucketName, getLogGroupOrSecretName, getPhysicalName } from "../names";
import type { TunnelDocumentKey } from "../session-documents";
import { TALOS_ROLE_NAMES } from "../talos-roles";
import {
  createGrantBuilder,
  type DeployRoleGrant,
  ENVIRONMENT_TAG,
  limitToRegions,
  requireEnvironmentResourceTag,
} from "./grant";

const grantAccess = createGrantBuilder("state");

/** Builds the deploy role's statements for connecting to the cluster and diagnosing it. */
export function buildClusterAccessGrants(config: StackConfig): readonly DeployRoleGrant[] {
  return [
    // The deploy role may list secrets in order to find the secrets bundle, whose name ends with a generated suffix.
    // The call returns names, not values.
    grantAccess("SecretNames", "secretsmanager", ["ListSecrets"], "*", limitToRegions([config.account.region])),
    // The deploy role may read the account's Lambda concurrency limit. A low limit indicates a new AWS account, which
    // helps to explain some failures of `up`.
    grantAccess("AccountLimits", "lambda", ["GetAccountSettings"], "*", limitToRegions([config.account.region])),
    ...buildClusterMarkerGrants(config),
    grantAccess(
      "Talosconfigs",
      "sts",
      ["AssumeRole", "SetSourceIdentity"],
      TALOS_ROLE_NAMES.map((name) => getRoleArn(config, `talos-${name}`)),
    ),
    // The deploy role may search these log groups. The `verify` and `diagnose` commands check that lines arrive in the
    // first three, and alarms and runbooks send users to the logs. The final "*" matches both forms of a log group's
    // ARN, with and without ":*".
    grantAccess(
      "AuditLog",
      "logs",
      ["FilterLogEvents"],
      ["kubernetes-audit", "nodes", "gateway", "alert-", ...LAMBDA_FUNCTION_SHORT_NAMES].map((prefix) =>
        buildArn(config, "logs", `log-group:${getLogGroupOrSecretName(config, prefix)}*`),
      ),
    ),
    ...buildDiagnosisGrants(config),
    ...(config.access.bastion === undefined ? [] : buildBastionTunnelGrants(config)),
    ...(config.access.clientVpn?.revocationList === undefined ? [] : [buildRevocationListGrant(config)]),
  ];
}

function buildRevocationListGrant(config: StackConfig): DeployRoleGrant {
  return createGrantBuilder("incidents")(
    "VpnRevocations",
    "ec2",
    ["ExportClientVpnClientCertificateRevocationList", "ImportClientVpnClientCertificateRevocationList"],
    buildArn(config, "ec2", "client-vpn-endpoint/*"),
    requireEnvironmentResourceTag(config),
  );
}

/**
 * Builds the statements that let the `diagnose` command read consoles, CloudTrail events, metrics and alarm
 * subscribers. The incident commands also use the first statement, to read the consoles of control plane nodes.
 */
function buildDiagnosisGrants(config: StackConfig): readonly DeployRoleGrant[] {
  return [
    grantAccess(
      "Consoles",
      "ec2",
      ["GetConsoleOutput"],
      buildArn(config, "ec2", "instance/*"),
      requireEnvironmentResourceTag(config),
    ),
    grantAccess("Events", "cloudtrail", ["LookupEvents"], "*", limitToRegions(listCloudTrailEventRegions(config))),
    grantAccess("Metrics", "cloudwatch", ["GetMetricStatistics"], "*", limitToRegions([config.account.region])),
    grantAccess("Subscribers", "sns", ["ListSubscriptionsByTopic"], getAlarmTopicArn(config)),
  ];
}

/**
 * Builds the statements for reading and creating the S3 marker object that records that etcd was started. The
 * `reconcile` command needs them, like the Lambda function of the same name (model/iam/reconcile-policies.ts). The
 * command's other permissions are defined elsewhere, because `pulumi up` needs them too.
 */
function buildClusterMarkerGrants(config: StackConfig): readonly DeployRoleGrant[] {
  const records = `${buildBucketArn(config, getBucketName(config, "backups"))}/${ETCD_STARTED_MARKERS_S3_PREFIX}*`;
  return [
    grantAccess("RecordRead", "s3", ["GetObject"], records),
    grantAccess("RecordOnce", "s3", ["PutObject"], records, { Null: { "s3:if-none-match": "false" } }),
    grantAccess(
      "RecordKey",
      "kms",
      ["Decrypt", "GenerateDataKey"],
      buildArn(config, "kms", "key/*"),
      requireEnvironmentResourceTag(config, { "kms:ViaService": getKmsViaService(config, "s3") }),
    ),
  ];
}

/** Builds the statements for opening port-forwarding sessions through the bastion. */
export function buildBastionTunnelGrants(
  config: StackConfig,
  document: TunnelDocumentKey = "tunnel",
): readonly DeployRoleGrant[] {
  const sessions = buildArn(config, "ssm", "session/*");
  return [
    grantAccess(
      "Tunnels",
      "ssm",
      ["StartSession"],
      buildArn(config, "ssm", `document/${getPhysicalName(config, document)}`),
    ),
    grantAccess("TunnelBastion", "ssm", ["StartSession"], buildArn(config, "ec2", "instance/*"), {
      StringEquals: {
        [`ssm:resourceTag/${ENVIRONMENT_TAG}`]: config.environment,
        "ssm:resourceTag/palisade:role": "bastion",
      },
      // Without this check, a session that names no document would use the account's default document, which is a
      // shell.
      BoolIfExists: { "ssm:SessionDocumentAccessCheck": "true" },
    }),
    // The role needs OpenDataChannel, because the Session Manager plugin has signed that call since release 1.2.764.
    // Allowing it on all sessions is safe, because the call also carries the session's own token, which only
    // StartSession returns.
    grantAccess("TunnelData", "ssmmessages", ["OpenDataChannel"], sessions),
    grantAccess("OwnSessions", "ssm", ["ResumeSession", "TerminateSession"], sessions, {
      // biome-ignore lint/suspicious/noTemplateCurlyInString: a variable of IAM.
      StringEquals: { "ssm:resourceTag/aws:ssmmessages:session-id": "${aws:userid}" },
    }),
  ];
}
