/** Builds the configurations that give the longest IAM policies. */
import { MAX_ADDITIONAL_DNS_NAMES } from "../../../config/schema/applications-schema";
import { getArnPartition } from "../../../config/schema/regions";
import type { StackConfig } from "../../../config/schema/schema";
import { singleSignOnSchema } from "../../../config/schema/sign-on-schema";
import { loadTestEnvironment } from "../stack/test-environments";
import { prodConfig } from "./environments";

export const REGIONS = [
  ["ap-southeast-3", "ap-southeast-1", "ap-southeast-2", "ap-northeast-1", "ap-northeast-2"],
  ["us-gov-west-1", "us-gov-east-1"],
  ["ap-southeast-3"],
];
const workers = loadTestEnvironment("prod").config.workers.map((pool) => ({ ...pool, max: pool.min + 9 }));

function nameGateway(letter: string, length: number) {
  const additionalNames = Array.from({ length: MAX_ADDITIONAL_DNS_NAMES }, (_, index) => ({
    name: `*.${String(index).padEnd(length, letter)}`,
    hostedZoneId: `Z${index}`.padEnd(32, letter),
  }));
  return { domain: letter.repeat(length), hostedZoneId: "Z".padEnd(32, letter), additionalNames };
}

/**
 * Every feature, and the longest value of every key that appears in a policy. `roles`: lengths of deploy role names.
 * The 22 DNS names may have 200 characters each, but the deploy role has no room for that.
 */
export function buildLargest(
  [region = "", ...backupRegions]: readonly string[],
  roles: readonly number[],
  dnsLength = 60,
): StackConfig {
  const iam = `arn:${getArnPartition(region)}:iam::111122223333:`;
  return {
    ...prodConfig,
    environment: "e".repeat(30),
    account: {
      ...prodConfig.account,
      region,
      zones: [`${region}a`, `${region}b`],
      backupRegions,
      deployRoleArns: roles.map((length, index) => `${iam}role/${String(index).repeat(length)}`),
      permissionsBoundaryArn: `${iam}policy/${"b".repeat(128)}`,
      deployBoundaryArn: `${iam}policy/${"d".repeat(128)}`,
      podBoundaryArn: `${iam}policy/${"p".repeat(128)}`,
    },
    network: {
      ...prodConfig.network,
      dnsZone: "z".repeat(200),
      workloadBuckets: Array.from({ length: 219 }, (_, index) => String(index).padStart(3, "b")),
    },
    access: {
      ...prodConfig.access,
      transitGatewayId: "tgw-0123456789abcdef0",
      talos: { ...prodConfig.access.talos, kubectl: true },
      singleSignOn: singleSignOnSchema.parse({
        issuerUrl: "https://login.example.com",
        clientId: "a",
        tunnel: [..."012345"].map((digit) => `${iam}role/${digit.repeat(160)}`),
      }),
    },
    talos: { ...prodConfig.talos, image: { owner: "540036508848", name: "talos" } },
    workers,
    backups: prodConfig.backups && {
      ...prodConfig.backups,
      secondAccount: { keyArn: `arn:${getArnPartition(region)}:kms:ap-southeast-4:777788889999:key/${"0".repeat(36)}` },
    },
    applications: {
      ...prodConfig.applications,
      images: [`111122223333.dkr.ecr.${region}.amazonaws.com/`],
      exposure: "networks",
      ...nameGateway("d", dnsLength),
      secondGateway: nameGateway("e", dnsLength),
    },
    protection: { deletionProtection: false, disposable: true, namedWriters: true, functionBoundRoles: true },
  };
}
