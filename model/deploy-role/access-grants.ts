/**
 * Builds the deploy role's statements that operations/access needs to reach the cluster. The Kubernetes provider's
 * credential plugin runs as the deploy role, and so do an administrator's kubectl and the `reconcile` command.
 */

import type { StackConfig } from "../../config/schema/schema";
import { CLUSTER_MARKERS, FUNCTIONS, listEventRegions, roleArnOf, topicArn, viaService } from "../arns";
import { arn, bucketArn, bucketName, pathName, physicalName } from "../names";
import { TALOS_ROLE_NAMES } from "../talos-roles";
import { calledIn, ENVIRONMENT_TAG, type Grant, granting, own } from "./grant";

const access = granting("state");

/** Builds the deploy role's statements for connecting to the cluster and diagnosing it. */
export function accessGrants(config: StackConfig): readonly Grant[] {
  return [
    // Secrets must be listed because the secrets bundle's name ends with a suffix that AWS chooses. The call returns
    // names, not values.
    access("SecretNames", "secretsmanager", ["ListSecrets"], "*", calledIn([config.account.region])),
    // Lambda's concurrency limit shows whether the account is new, which explains some failures of `up`.
    access("AccountLimits", "lambda", ["GetAccountSettings"], "*", calledIn([config.account.region])),
    ...firstContactGrants(config),
    access(
      "Talosconfigs",
      "sts",
      ["AssumeRole"],
      TALOS_ROLE_NAMES.map((name) => roleArnOf(config, `talos-${name}`)),
    ),
    // The `verify` and `diagnose` commands check that log lines arrive in these log groups, and alarms and runbooks
    // send users to them. The final "*" matches both forms of a log group's ARN, with and without ":*".
    access(
      "AuditLog",
      "logs",
      ["FilterLogEvents"],
      ["kubernetes-audit", "nodes", "gateway", "alert-", ...FUNCTIONS].map((prefix) =>
        arn(config, "logs", `log-group:${pathName(config, prefix)}*`),
      ),
    ),
    ...diagnosisGrants(config),
    ...(config.access.bastion === undefined ? [] : tunnelGrants(config)),
    ...(config.access.clientVpn?.revocationList === undefined ? [] : [grantRevocationList(config)]),
  ];
}

function grantRevocationList(config: StackConfig): Grant {
  return granting("incidents")(
    "VpnRevocations",
    "ec2",
    ["ExportClientVpnClientCertificateRevocationList", "ImportClientVpnClientCertificateRevocationList"],
    arn(config, "ec2", "client-vpn-endpoint/*"),
    own(config),
  );
}

/**
 * Builds the statements for what the `diagnose` command reads. The incident commands also use one of them, to read the
 * consoles of control plane nodes.
 */
function diagnosisGrants(config: StackConfig): readonly Grant[] {
  return [
    access("Consoles", "ec2", ["GetConsoleOutput"], arn(config, "ec2", "instance/*"), own(config)),
    access("Events", "cloudtrail", ["LookupEvents"], "*", calledIn(listEventRegions(config))),
    access("Metrics", "cloudwatch", ["GetMetricStatistics"], "*", calledIn([config.account.region])),
    access("Subscribers", "sns", ["ListSubscriptionsByTopic"], topicArn(config)),
  ];
}

/**
 * Builds the statements for reading and creating the marker that records that etcd was started. The `reconcile` Lambda
 * function has the same permissions (model/iam/reconcile-policies.ts). The permissions to read instances, secrets and
 * the Lambda function are defined elsewhere, because `pulumi up` needs them too.
 */
function firstContactGrants(config: StackConfig): readonly Grant[] {
  const records = `${bucketArn(config, bucketName(config, "backups"))}/${CLUSTER_MARKERS}*`;
  return [
    access("RecordRead", "s3", ["GetObject"], records),
    access("RecordOnce", "s3", ["PutObject"], records, { Null: { "s3:if-none-match": "false" } }),
    access(
      "RecordKey",
      "kms",
      ["Decrypt", "GenerateDataKey"],
      arn(config, "kms", "key/*"),
      own(config, { "kms:ViaService": viaService(config, "s3") }),
    ),
  ];
}

/** Builds the statements for opening port-forwarding sessions through the bastion. */
export function tunnelGrants(config: StackConfig): readonly Grant[] {
  const sessions = arn(config, "ssm", "session/*");
  return [
    access("Tunnels", "ssm", ["StartSession"], arn(config, "ssm", `document/${physicalName(config, "tunnel")}`)),
    access("TunnelBastion", "ssm", ["StartSession"], arn(config, "ec2", "instance/*"), {
      StringEquals: {
        [`ssm:resourceTag/${ENVIRONMENT_TAG}`]: config.environment,
        "ssm:resourceTag/palisade:role": "bastion",
      },
      // Without this check, a session that names no document would use the account's default document, which is a
      // shell.
      BoolIfExists: { "ssm:SessionDocumentAccessCheck": "true" },
    }),
    // The Session Manager plugin has signed this call since release 1.2.764. It also sends the session's own token,
    // which only StartSession returns.
    access("TunnelData", "ssmmessages", ["OpenDataChannel"], sessions),
    access("OwnSessions", "ssm", ["ResumeSession", "TerminateSession"], sessions, {
      // biome-ignore lint/suspicious/noTemplateCurlyInString: a variable of IAM.
      StringEquals: { "ssm:resourceTag/aws:ssmmessages:session-id": "${aws:userid}" },
    }),
  ];
}
