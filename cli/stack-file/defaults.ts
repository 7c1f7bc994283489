/**
 * The default values that `init` writes into a new stack file until the real values have been looked up in the AWS
 * account. The comments name their sources.
 */
import { AMAZON_LINUX_OWNER_ACCOUNT_ID } from "../../config/schema/contracts";
import { getInstanceArchitecture } from "../../config/schema/instance-type";
import { getArnPartition } from "../../config/schema/regions";

/**
 * The name of the bastion's default AMI: Amazon Linux 2023 of 14 September 2026. The name is taken from public projects
 * that pin this AMI.
 */
export const DEFAULT_BASTION_AMI_NAME = "al2023-ami-2023.12.20260914.0-kernel-6.18-x86_64";

/** Returns the name of the default AMI for a bastion of the given instance type. */
export function chooseBastionAmiName(instanceType: string): string {
  return DEFAULT_BASTION_AMI_NAME.replace("x86_64", getAmiArchitecture(instanceType));
}

/**
 * Returns the name pattern of the Amazon Linux 2023 AMIs for a bastion of the given instance type. It excludes the
 * minimal images, which lack the SSM agent.
 */
export function chooseBastionAmiNamePattern(instanceType: string): string {
  return `al2023-ami-2023.*-kernel-*-${getAmiArchitecture(instanceType)}`;
}

function getAmiArchitecture(instanceType: string): string {
  return getInstanceArchitecture(instanceType) === "arm64" ? "arm64" : "x86_64";
}

/**
 * Returns the ID of the account that publishes Amazon Linux in the region's partition. Opt-in regions have other
 * accounts, which are looked up later. The ID for GovCloud is the one that awslabs/amazon-eks-ami builds from in
 * us-gov-west-1.
 */
export function chooseBastionAmiOwner(region: string): string {
  return getArnPartition(region) === "aws" ? AMAZON_LINUX_OWNER_ACCOUNT_ID : "045324592363";
}

const GENERAL_PURPOSE = ["m7i.large", "m6i.large", "m5.large"];

/**
 * The instance types that `init` may choose for each purpose, in order of preference. The types of one purpose have the
 * same architecture and number of vCPUs.
 */
export const INSTANCE_TYPE_CANDIDATES = {
  bastion: ["t3.micro", "t3a.micro", ...GENERAL_PURPOSE],
  trial: ["t3.medium", "t3a.medium", ...GENERAL_PURPOSE],
  // With one vCPU for the bastion, the smallest cluster fits a new account's quota of 5. These types are Arm, because
  // most regions have no x86-64 Nitro type with one vCPU.
  trialBastion: ["c6g.medium", "m6g.medium", "c7g.medium"],
  production: GENERAL_PURPOSE,
} as const;

/**
 * Returns the instance types to try if `type` is not offered in enough zones. Only `init`'s default types have
 * alternatives. Any other type was chosen by the user, and must not be replaced by a smaller one.
 */
export function listAlternativeInstanceTypes(type: string): readonly string[] {
  const { production, trial, bastion, trialBastion } = INSTANCE_TYPE_CANDIDATES;
  return [production, trial, bastion, trialBastion].find((types: readonly string[]) => types.includes(type)) ?? [];
}

/**
 * The instance families that each region lacks, according to the responses of DescribeInstanceTypeOfferings that moto
 * 5.2.5 has recorded.
 */
const MISSING_FAMILIES_BY_REGION: Readonly<Record<string, RegExp>> = {
  "ca-west-1": /^m7i/,
  "me-central-1": /^t3/,
  "me-south-1": /^m7i/,
};

/** Returns the first candidate instance type for a purpose that the region isn't known to lack. */
export function chooseInstanceType(use: keyof typeof INSTANCE_TYPE_CANDIDATES, region: string): string {
  return INSTANCE_TYPE_CANDIDATES[use].find((type) => MISSING_FAMILIES_BY_REGION[region]?.test(type) !== true) ?? "";
}

/**
 * The regions that share a country, or the European Union, in order of preference. An account can use those in `optIn`
 * only after it has enabled them. London (eu-west-2) and Zurich (eu-central-2) are outside the EU.
 */
const REGIONS_BY_TERRITORY: Readonly<Record<string, { readonly enabled: string[]; readonly optIn?: string[] }>> = {
  Australia: { enabled: ["ap-southeast-2"], optIn: ["ap-southeast-4"] },
  Canada: { enabled: ["ca-central-1"], optIn: ["ca-west-1"] },
  EU: { enabled: ["eu-central-1", "eu-west-1", "eu-west-3", "eu-north-1"], optIn: ["eu-south-1", "eu-south-2"] },
  India: { enabled: ["ap-south-1"], optIn: ["ap-south-2"] },
  Japan: { enabled: ["ap-northeast-1", "ap-northeast-3"] },
  US: { enabled: ["us-east-2", "us-west-2", "us-east-1", "us-west-1"] },
};

/**
 * Returns another region in the country of `home`, or in the EU, that is enabled in every AWS account, if there is
 * one. It also differs from `avoided`, except in GovCloud, which has only two regions.
 */
export function chooseBackupRegion(home: string, avoided?: string): string | undefined {
  if (getArnPartition(home) !== "aws") return home === "us-gov-west-1" ? "us-gov-east-1" : "us-gov-west-1";
  return findTerritory(home)?.enabled.find((region) => region !== home && region !== avoided);
}

/** Returns another region in the country of `home` that an account can enable, if there is one. */
export function findOptInBackupRegion(home: string): string | undefined {
  return findTerritory(home)?.optIn?.find((region) => region !== home);
}

function findTerritory(region: string): (typeof REGIONS_BY_TERRITORY)[string] | undefined {
  return Object.values(REGIONS_BY_TERRITORY).find(({ enabled, optIn = [] }) => [...enabled, ...optIn].includes(region));
}
