/** Validates that the zones, backup regions and ARNs in a stack file match its account and region. */
import { arnPartition, isKnownRegion, suggestRegion, zonesOf } from "../schema/regions";
import { type Finding, type Rule, type Sections, when } from "./rule";

const zones: Rule = ({ account, protection }) => {
  const region = account?.region;
  const named = account?.zones;
  if (named === undefined) return [];
  const known = region === undefined ? [] : zonesOf(region);
  const outside = named.flatMap((zone, index) =>
    when(
      zone !== undefined && region !== undefined && !known.includes(zone),
      ["account", "zones", index],
      `is not a zone of ${region}`,
      `use zones of ${known.join(", ")}`,
    ),
  );
  // If all zones belong to a region with a similar name, the typo is in `account.region` and not in the zones.
  const near = region === undefined || isKnownRegion(region) ? undefined : suggestRegion(region);
  const misspelled = when(
    near !== undefined && named.every((zone) => zone?.slice(0, -1) === near),
    ["account", "region"],
    "is not the region of account.zones",
    `did you mean "${near}"?`,
  );
  return [
    ...(misspelled.length > 0 ? misspelled : outside),
    ...when(
      named.length === 1 && protection?.disposable === false,
      ["account", "zones"],
      "must name at least 2 zones",
      "add a zone, because losing the only one means losing the cluster, or set protection.disposable",
    ),
  ];
};

const backupRegions: Rule = ({ account }) =>
  (account?.backupRegions ?? []).flatMap((region, index) => {
    const home = account?.region;
    if (region === undefined || home === undefined) return [];
    const path = ["account", "backupRegions", index];
    return [
      ...when(
        region === home,
        path,
        "is the home region",
        "name another region, so that copies survive the loss of this one",
      ),
      ...when(
        arnPartition(region) !== arnPartition(home),
        path,
        `is not in the AWS partition of ${home}`,
        "name a region of the same partition: AWS replicates nothing between partitions",
      ),
    ];
  });

const secondAccount: Rule = ({ account, backups }) => {
  const [, partition, , region, id] = backups?.secondAccount?.keyArn?.split(":") ?? [];
  const home = account?.region;
  if (id === undefined || home === undefined) return [];
  const path = ["backups", "secondAccount", "keyArn"];
  return [
    ...when(id === account?.id, path, "is in the environment's own account", "deploy the template in another one"),
    ...when(region === home, path, "is in the home region", "deploy the template in another one"),
    ...when(
      partition !== arnPartition(home),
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
function foreign(path: Finding["path"], arn: string | undefined, own: Sections["account"]): readonly Finding[] {
  const { region, id: account } = own ?? {};
  const [, partition, , arnRegion, arnAccount] = arn?.split(":") ?? [];
  if (arn === undefined) return [];
  return [
    ...when(
      region !== undefined && partition !== arnPartition(region),
      path,
      `is not in the AWS partition of ${region}`,
      `use an ARN of ${arnPartition(region ?? "")}`,
    ),
    ...when(
      region !== undefined && arnRegion !== "" && arnRegion !== region,
      path,
      `must be in region ${region}`,
      "use the one in account.region",
    ),
    ...when(
      account !== undefined && arnAccount !== account,
      path,
      `must belong to account ${account}`,
      "use the one in account.id",
    ),
  ];
}

const arns: Rule = ({ access, account, logs }) => {
  const vpn = access?.clientVpn;
  const trail = logs?.trail;
  const trailArn = trail?.mode === "existing" ? trail.arn : undefined;
  return [
    ...(account?.deployRoleArns ?? []).flatMap((role, index) =>
      foreign(["account", "deployRoleArns", index], role, account),
    ),
    ...foreign(["account", "permissionsBoundaryArn"], account?.permissionsBoundaryArn, account),
    ...foreign(["account", "deployBoundaryArn"], account?.deployBoundaryArn, account),
    ...foreign(["account", "podBoundaryArn"], account?.podBoundaryArn, account),
    ...foreign(["access", "clientVpn", "serverCertificateArn"], vpn?.serverCertificateArn, account),
    ...foreign(["access", "clientVpn", "clientCaCertificateArn"], vpn?.clientCaCertificateArn, account),
    ...foreign(["access", "clientVpn", "samlProviderArn"], vpn?.samlProviderArn, account),
    ...when(
      trailArn !== undefined &&
        account?.region !== undefined &&
        trailArn.split(":")[1] !== arnPartition(account.region),
      ["logs", "trail", "arn"],
      `is not in the AWS partition of ${account?.region}`,
      "name a trail that records this account",
    ),
  ];
};

/** The validation rules for the zones, regions and ARNs that must match the `account` section. */
export const ACCOUNT_RULES: readonly Rule[] = [zones, backupRegions, secondAccount, arns];
