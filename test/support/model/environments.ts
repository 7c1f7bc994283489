/** Two environments in one account that differ as real ones do. Whatever they share here, they'd share in AWS. */
import { SAMPLE_RECIPIENTS } from "../../../config/schema/backups-schema";
import type { StackConfig } from "../../../config/schema/schema";

const shared = {
  account: { id: "111122223333", region: "eu-central-1", zones: ["eu-central-1a", "eu-central-1b"], backupRegions: [] },
  network: {
    vpcCidr: "10.20.0.0/16",
    mode: "public-egress",
    nat: "single",
    podCidr: "10.244.0.0/16",
    serviceCidr: "10.96.0.0/12",
    endpoints: "all",
    workloadBuckets: [],
  },
  access: {
    bastion: { image: { id: "ami-0123456789abcdef0" }, instanceType: "t3.micro" },
    adminCidrs: [],
    api: { exposure: "private" },
  },
  talos: {
    version: "v1.14.1",
    image: { id: "ami-0123456789abcdef1" },
    architecture: "amd64",
    schematic: "0".repeat(64),
    hostDns: false,
    trustedRoots: [],
    imageVerification: [],
  },
  kubernetes: { version: "1.36.2" },
  controlPlane: {
    count: 3,
    instanceType: "m7i.large",
    volume: { sizeGiB: 100, iops: 4000, throughputMiBps: 250 },
  },
  workers: [],
  applications: { exposure: "none", cidrs: [], images: [] },
  gitOps: { repositories: [] },
  registryMirrors: [],
  logs: {
    retentionDays: 90,
    trail: { mode: "own" },
    threatDetection: "existing",
    alarmEmails: ["platform@example.com"],
  },
  encryption: { kubeSpan: false, wireGuard: false, diskKey: "node-id" },
  protection: { deletionProtection: false, disposable: false },
  requirements: { version: "0.4.0" },
  tags: { owner: "platform" },
  backups: {
    recipients: [SAMPLE_RECIPIENTS.snapshots],
    secretsRecipients: [SAMPLE_RECIPIENTS.secrets],
    everyHours: 1,
    memoryMiB: 1769,
    keepDays: 30,
    keepMonths: 12,
  },
} satisfies Omit<StackConfig, "environment">;

export const staging: StackConfig = { ...shared, environment: "staging" };

/** With Client VPN besides the bastion, longer retention, and backups in two other regions. */
export const prod: StackConfig = {
  ...shared,
  environment: "prod",
  account: { ...shared.account, backupRegions: ["eu-west-1", "eu-north-1"] },
  network: { ...shared.network, vpcCidr: "10.40.0.0/16", nat: "per-zone" },
  access: {
    ...shared.access,
    clientVpn: {
      clientCidr: "10.250.0.0/22",
      serverCertificateArn: "arn:aws:acm:eu-central-1:111122223333:certificate/server",
      clientCaCertificateArn: "arn:aws:acm:eu-central-1:111122223333:certificate/clients",
      sessionHours: 8,
    },
  },
  logs: { ...shared.logs, retentionDays: 365 },
  protection: { deletionProtection: true, disposable: false },
};

/** Disposable, with an existing trail, and with Client VPN as the only way in. */
export const disposable: StackConfig = {
  ...prod,
  environment: "drill",
  account: { ...shared.account, region: "us-east-1", zones: ["us-east-1a"], backupRegions: [] },
  access: {
    adminCidrs: [],
    api: { exposure: "private" },
    ...(prod.access.clientVpn === undefined ? {} : { clientVpn: prod.access.clientVpn }),
  },
  logs: {
    ...shared.logs,
    trail: { mode: "existing", arn: "arn:aws:cloudtrail:us-east-1:999988887777:trail/organization" },
  },
  protection: { deletionProtection: false, disposable: true },
};
