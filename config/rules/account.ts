/** Validates that the zones, backup regions and ARNs in a stack file match its account and region. */

import { isPulumiCloudUrl, parseBucketUrl } from "../schema/backend-schema";
import { BOUNDARY_KEYS, NO_BOUNDARY } from "../schema/boundaries";
import { findDeployerFault, isIdentityCenterRole } from "../schema/deployers-schema";
import { getArnPartition, isKnownRegion, listRegionZones, suggestRegion } from "../schema/regions";
import { type RuleViolation, type ValidationRule, type ValidConfigSections, violationIf } from "./validation-rule";

const checkZones: ValidationRule = ({ account, protection }) => {
  const region = account?.region;
  const listedZones = account?.zones;
  if (listedZones === undefined) return [];
  const known = region === undefined ? [] : listRegionZones(region);
  const outside = listedZones.flatMap((zone, index) =>
    violationIf(
      zone !== undefined && region !== undefined && !known.includes(zone),
      ["account", "zones", index],
      `is not a zone of ${region}`,
      `use zones of ${known.join(", ")}`,
    ),
  );
  // If the region is unknown and all zones belong to a known region with a similar name, the typo is reported for
  // `account.region` and not for the zones.
  const near = region === undefined || isKnownRegion(region) ? undefined : suggestRegion(region);
  const misspelled = violationIf(
    near !== undefined && listedZones.every((zone) => zone?.slice(0, -1) === near),
    ["account", "region"],
    "is not the region of account.zones",
    `did you mean "${near}"?`,
  );
  return [
    ...(misspelled.length > 0 ? misspelled : outside),
    ...violationIf(
      listedZones.length === 1 && protection?.disposable === false,
      ["account", "zones"],
      "must name at least 2 zones",
      "add a zone, because losing the only one means losing the cluster, or set protection.disposable",
    ),
  ];
};

const checkBackupRegions: ValidationRule = ({ account }) =>
  (account?.backupRegions ?? []).flatMap((region, index) => {
    const home = account?.region;
    if (region === undefined || home === undefined) return [];
    const path = ["account", "backupRegions", index];
    return [
      ...violationIf(
        region === home,
        path,
        "is the home region",
        "name another region, so that copies survive the loss of this one",
      ),
      ...violationIf(
        getArnPartition(region) !== getArnPartition(home),
        path,
        `is not in the AWS partition of ${home}`,
        "name a region of the same partition: AWS replicates nothing between partitions",
      ),
    ];
  });

const checkSecondAccount: ValidationRule = ({ account, backups }) => {
  const [, partition, , region, id] = backups?.secondAccount?.keyArn?.split(":") ?? [];
  const home = account?.region;
  if (id === undefined || home === undefined) return [];
  const path = ["backups", "secondAccount", "keyArn"];
  return [
    ...violationIf(
      id === account?.id,
      path,
      "is in the environment's own account",
      "deploy the second account's template in another account",
    ),
    ...violationIf(
      region === home,
      path,
      "is in the home region",
      "deploy the second account's template in another region",
    ),
    ...violationIf(
      partition !== getArnPartition(home),
      path,
      `is not in the AWS partition of ${home}`,
      "use an account of the same partition",
    ),
  ];
};

/**
 * Checks that an ARN (`arn:<partition>:<service>:<region>:<account>:...`) is in the environment's partition, region and
 * account. An empty region, as in IAM ARNs, is not compared.
 */
function checkArnInOwnAccount(
  path: RuleViolation["path"],
  arn: string | undefined,
  own: ValidConfigSections["account"],
): readonly RuleViolation[] {
  const { region, id: account } = own ?? {};
  const [, partition, , arnRegion, arnAccount] = arn?.split(":") ?? [];
  if (arn === undefined) return [];
  return [
    ...violationIf(
      region !== undefined && partition !== getArnPartition(region),
      path,
      `is not in the AWS partition of ${region}`,
      `use an ARN of ${getArnPartition(region ?? "")}`,
    ),
    ...violationIf(
      region !== undefined && arnRegion !== "" && arnRegion !== region,
      path,
      `must be in region ${region}`,
      "use the one in account.region",
    ),
    ...violationIf(
      account !== undefined && arnAccount !== account,
      path,
      `must belong to account ${account}`,
      "use the one in account.id",
    ),
  ];
}

const checkArns: ValidationRule = ({ access, account, logs }) => {
  const vpn = access?.clientVpn;
  const trail = logs?.trail;
  const trailArn = trail?.mode === "existing" ? trail.arn : undefined;
  return [
    ...(account?.deployRoleArns ?? []).flatMap((role, index) =>
      checkArnInOwnAccount(["account", "deployRoleArns", index], role, account),
    ),
    ...BOUNDARY_KEYS.filter((key) => account?.[key] !== NO_BOUNDARY).flatMap((key) =>
      checkArnInOwnAccount(["account", key], account?.[key], account),
    ),
    ...checkArnInOwnAccount(["account", "deployBoundaryArn"], account?.deployBoundaryArn, account),
    ...checkArnInOwnAccount(["access", "clientVpn", "serverCertificateArn"], vpn?.serverCertificateArn, account),
    ...checkArnInOwnAccount(["access", "clientVpn", "clientCaCertificateArn"], vpn?.clientCaCertificateArn, account),
    ...checkArnInOwnAccount(["access", "clientVpn", "samlProviderArn"], vpn?.samlProviderArn, account),
    ...violationIf(
      trailArn !== undefined &&
        account?.region !== undefined &&
        trailArn.split(":")[1] !== getArnPartition(account.region),
      ["logs", "trail", "arn"],
      `is not in the AWS partition of ${account?.region}`,
      "name a trail that records this account",
    ),
  ];
};

const checkDeployers: ValidationRule = ({ account }) => {
  const { id, region, deployers, deployRoleArns } = account ?? {};
  if (id === undefined || region === undefined || deployers === undefined) return [];
  return [
    ...deployers.flatMap((entry, index) => {
      const fault = entry === undefined ? undefined : findDeployerFault(entry, { id, region });
      return fault === undefined ? [] : [{ path: ["account", "deployers", index], ...fault }];
    }),
    ...violationIf(
      deployRoleArns?.every((arn) => arn !== undefined && isIdentityCenterRole(arn)) === true,
      ["account", "deployers"],
      "has no effect, because every deploy role belongs to IAM Identity Center",
      "remove it, and assign the permission set instead",
    ),
  ];
};

const checkBackend: ValidationRule = ({ account }) => {
  const { url, organization, keyArn } = account?.backend ?? {};
  if (url === undefined) return [];
  return [
    ...violationIf(
      account?.stateBucket !== undefined,
      ["account", "stateBucket"],
      "cannot be combined with account.backend",
      "keep the one that has the state",
    ),
    ...violationIf(
      isPulumiCloudUrl(url) && organization === undefined,
      ["account", "backend"],
      "needs an organization for Pulumi Cloud",
      "add organization, with a name from pulumi whoami --verbose",
    ),
    ...violationIf(
      !isPulumiCloudUrl(url) && organization !== undefined,
      ["account", "backend", "organization"],
      "is only for Pulumi Cloud",
      "remove it",
    ),
    ...violationIf(
      keyArn !== undefined && parseBucketUrl(url) === undefined,
      ["account", "backend", "keyArn"],
      "is only for an S3 bucket without endpoint= and role=",
      "remove it",
    ),
  ];
};

/** The validation rules for the zones, regions and ARNs that must match the `account` section. */
export const ACCOUNT_VALIDATION_RULES: readonly ValidationRule[] = [
  checkZones,
  checkBackupRegions,
  checkSecondAccount,
  checkArns,
  checkDeployers,
  checkBackend,
];
