/**
 * Configurations of environments in one account that differ as real ones do. Anything that their plans share, they
 * would also share in AWS.
 */
import { SAMPLE_AGE_RECIPIENTS } from "../../../config/schema/backups-schema";
import type { StackConfig } from "../../../config/schema/schema";
import { parseTestConfig } from "./stack-config";

const shared = {
  account: { id: "111122223333", region: "eu-central-1", zones: ["eu-central-1a", "eu-central-1b"] },
  access: { bastion: { image: { id: "ami-0123456789abcdef0" } } },
  talos: { version: "v1.14.1", image: { id: "ami-0123456789abcdef1" }, schematic: "0".repeat(64) },
  logs: { retentionDays: 90, alarmEmails: ["platform@example.com"] },
  tags: { owner: "platform" },
  backups: { recipients: [SAMPLE_AGE_RECIPIENTS.snapshots], secretsRecipients: [SAMPLE_AGE_RECIPIENTS.secrets] },
};

const clientVpn = {
  clientCidr: "10.250.0.0/22",
  serverCertificateArn: "arn:aws:acm:eu-central-1:111122223333:certificate/0f1e2d3c-4b5a-4978-8765-43210fedcba9",
  clientCaCertificateArn: "arn:aws:acm:eu-central-1:111122223333:certificate/9abcdef0-1234-4567-89ab-cdef01234567",
};

export const stagingConfig: StackConfig = parseTestConfig("staging", {
  ...shared,
  network: { vpcCidr: "10.20.0.0/16", nat: "single" },
  protection: { deletionProtection: false },
});

/** A configuration with a Client VPN besides the bastion, longer log retention, and backups in two other regions. */
export const prodConfig: StackConfig = parseTestConfig("prod", {
  ...shared,
  account: { ...shared.account, backupRegions: ["eu-west-1", "eu-north-1"] },
  access: { ...shared.access, clientVpn },
  logs: { ...shared.logs, retentionDays: 365 },
});

/** A disposable configuration with an existing trail, and with a Client VPN as its only access method. */
export const disposableConfig: StackConfig = parseTestConfig("drill", {
  ...shared,
  account: { ...shared.account, region: "us-east-1", zones: ["us-east-1a"] },
  access: { clientVpn },
  logs: {
    ...shared.logs,
    trail: { mode: "existing", arn: "arn:aws:cloudtrail:us-east-1:999988887777:trail/organization" },
  },
  protection: { deletionProtection: false, disposable: true },
});

/** Production with the rule in us-east-1 that forwards sign-ins, in place of the alarms on the trail. */
export const forwardingConfig: StackConfig = {
  ...prodConfig,
  logs: { ...prodConfig.logs, trail: { mode: "own", signInAlarms: false } },
};
