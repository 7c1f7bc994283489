/**
 * Looks up an existing VPC for `init --vpc`, and adds its settings to the text of a stack file. The caller writes the
 * file.
 */
import { EC2 } from "@aws-sdk/client-ec2";
import { Document, isCollection, type Node } from "yaml";
import { ConfigError, formatProblem, type Problem } from "../../../config/error";
import type { PulumiProject } from "../../../config/read/project-file";
import { formatConfigPath, formatRedactedValue, isAtOrBelowConfigKey } from "../../../config/read/redacted-text";
import { isObject } from "../../../config/read/schema-walk";
import { parseStackFile } from "../../../config/read/stack-file";
import { parseCidr } from "../../../config/schema/cidr";
import { EXISTING_VPC_TIER_NAMES, type ExistingSubnet, vpcIdSchema } from "../../../config/schema/vpc-schema";
import { cidrContains, isPrivateCidr } from "../../../model/network/cidr";
import {
  choosePodOrServiceCidr,
  listZonesWithRequiredTiers,
  POD_AND_SERVICE_CIDR_SETTING_NAMES,
} from "../../../model/network/vpc-layout";
import { omitUndefined } from "../../../model/optional-properties";
import { checkSubnetsForUnrelatedEnis } from "../../../operations/network/check-vpc";
import { type DescribedVpc, describeVpc, listVpcCidrBlocks } from "../../../operations/network/describe-vpc";
import {
  type ExistingVpcSettings,
  findVpcProblems,
  listActiveSubnetRoutes,
} from "../../../operations/network/vpc-problems";
import { createRetryingAwsClient } from "../../lib/aws/client";
import { type LoadedEnvironment, validateAndPlanEnvironment } from "../../lib/environment";
import { ExpectedError } from "../../lib/exit";
import { PROJECT_FOLDER } from "../../lib/root";
import { listCidrsInStackFile, readRawStackFileSection } from "../../lib/stack-sections";
import { withProgress } from "../../lib/terminal";
import { SUBNET_TIER_TAG_KEY } from "../../lib/tier-tag";
import { setValueInStackFileSection } from "../../stack-file/stack-edits";
import { findUnverifiedValues } from "../../stack-file/unverified-values";
import { assignSubnetsToTiers, parseSubnetsOptions, type SubnetIdsByTier } from "./tiers";
import { chooseEgressSettings } from "./vpc-egress";

export interface InitVpcOptions {
  readonly vpc?: string;
  readonly subnets?: readonly string[];
  readonly endpointCidr?: readonly string[];
  readonly hostedZone?: string;
  readonly dnsZone?: string;
}

/** The text of a stack file that `init --vpc` edits, with what is needed to parse it and to look up the VPC. */
export interface StackFileDraft {
  readonly environment: string;
  readonly text: string;
  readonly project: PulumiProject;
  /** The environment's account and region. The caller must have checked that the credentials belong to this account. */
  readonly account: { readonly id: string; readonly region: string };
  readonly mayAsk: boolean;
}

/**
 * Looks up the VPC, and returns the stack file's text with the VPC's ID, subnets and CIDR blocks, plus notes for the
 * user. Throws `ExpectedError` or `ConfigError` if the VPC can't be used, and lists as many problems as possible in one
 * error.
 */
export async function addExistingVpcSettings(
  draft: StackFileDraft,
  options: InitVpcOptions,
): Promise<{ readonly text: string; readonly notes: readonly string[] }> {
  const { environment, account, project } = draft;
  const { vpc: vpcId = "" } = options;
  if (!vpcIdSchema.safeParse(vpcId).success) {
    throw new ExpectedError(`--vpc: must be a VPC ID, got ${formatRedactedValue(vpcId)}`, {
      next: "to list your VPCs, run aws ec2 describe-vpcs",
    });
  }
  const parse = (text: string) => parseStackFile(`Pulumi.${environment}.yaml`, environment, text, project);
  const stackFile = parse(draft.text);
  const before = readRawStackFileSection(stackFile, "network");
  // If the stack file already has this VPC and its subnets, the cluster may be deployed, so its pod and service ranges
  // and its egress settings are left unchanged.
  const isPinned = before["vpcId"] === vpcId && before["subnets"] !== undefined;
  const given = new Map([
    ...(isPinned ? readTiers(before["subnets"]) : []),
    ...parseSubnetsOptions(options.subnets ?? []),
  ]);

  const ec2 = createRetryingAwsClient(EC2, account);
  const described = await withProgress(describeVpc(ec2, vpcId, [...given.values()].flat()));
  if (described === undefined) {
    throw new ExpectedError(
      `--vpc: is not a VPC of account ${account.id} in ${account.region}, got ${formatRedactedValue(vpcId)}`,
      { next: "check the ID and the region, or have its owner share the subnets through RAM" },
    );
  }
  const { subnets, tagged } = await assignSubnetsToTiers(described, given, draft);
  const blocks = listVpcCidrBlocks(described);
  const taken = [...blocks, ...listCidrsInStackFile(stackFile), ...(options.endpointCidr ?? []).filter(isCidr)];
  const ranges = POD_AND_SERVICE_CIDR_SETTING_NAMES.filter((key) => !isPinned && before[key] === undefined).map(
    (key) => [key, choosePodOrServiceCidr(key, taken, listRoutedRanges(described, subnets))],
  );
  const keys = {
    vpcId,
    vpcCidr: chooseVpcCidrBlock(blocks, subnets),
    subnets,
    ...Object.fromEntries(ranges),
    ...omitUndefined({
      endpointCidrs: options.endpointCidr,
      dnsZone: options.dnsZone,
      hostedZoneId: options.hostedZone,
    }),
  };
  let text = setKeys(chooseZones(draft, subnets), "network", keys, project);

  const problems: Problem[] = [];
  const formatKey = (path: readonly PropertyKey[]): string => {
    const key = formatConfigPath(path);
    return findSubnetAt(key, subnets)?.id ?? key;
  };
  const load = (): LoadedEnvironment | undefined => {
    try {
      return validateAndPlanEnvironment(parse(text), PROJECT_FOLDER, formatKey);
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error;
      problems.push(...error.problems);
      return undefined;
    }
  };
  const notes =
    tagged.length === 0 ? [] : [`From the tag ${SUBNET_TIER_TAG_KEY}: the subnets for ${tagged.join(", ")}.`];
  let loaded = load();
  if (loaded !== undefined && !isPinned) {
    const egress = chooseEgressSettings(loaded.config, described);
    text = setKeys(text, "network", egress.keys, project);
    problems.push(...egress.problems);
    notes.push(...egress.notes);
    loaded = load();
  }
  problems.push(...findVpcProblems(loaded?.config ?? readSettings(account, { ...before, ...keys }), described));
  if (options.hostedZone !== undefined && options.dnsZone === undefined && before["dnsZone"] === undefined) {
    problems.push({
      path: "--hosted-zone",
      message: "needs the zone's name",
      fix: "add --dns-zone with it, or with a name below it",
    });
  }
  if (loaded !== undefined) {
    const found = await withProgress(checkSubnetsForUnrelatedEnis(ec2, loaded.config, loaded.plan));
    problems.push(...found.problems);
    notes.push(
      ...found.warnings.map((warning) => `Warning: ${formatProblem(replaceKeysWithOptions(warning, subnets))}.`),
    );
  }
  if (problems.length === 0) return { text, notes };
  throw new ConfigError(
    `init: nothing was written, because ${environment} in ${vpcId}`,
    problems.map((problem) => replaceKeysWithOptions(problem, subnets)),
  );
}

function isCidr(value: unknown): value is string {
  return typeof value === "string" && parseCidr(value) !== undefined;
}

/** Returns the subnet IDs of each tier from an unvalidated value of `network.subnets`. */
function readTiers(subnets: unknown): SubnetIdsByTier {
  const entries = Array.isArray(subnets) ? subnets.filter(isObject) : [];
  return new Map(
    EXISTING_VPC_TIER_NAMES.flatMap((tier) => {
      const ids = entries.filter((entry) => entry["tier"] === tier).map((entry) => String(entry["id"]));
      return ids.length === 0 ? [] : [[tier, ids] as const];
    }),
  );
}

/**
 * Returns the network settings of a stack file that has failed validation, so that they can still be compared with the
 * VPC. Pod and service ranges that aren't CIDR blocks are left out.
 */
function readSettings(
  account: StackFileDraft["account"],
  network: Readonly<Record<string, unknown>>,
): ExistingVpcSettings {
  const invalid = POD_AND_SERVICE_CIDR_SETTING_NAMES.filter((key) => !isCidr(network[key])).map((key) => [
    key,
    undefined,
  ]);
  return { account, network: { ...network, ...Object.fromEntries(invalid) } as ExistingVpcSettings["network"] };
}

/**
 * Returns the VPC's CIDR block that contains the most subnets. Subnets outside that block are not rejected here,
 * because the stack file's validation reports them later.
 */
function chooseVpcCidrBlock(blocks: readonly string[], subnets: readonly ExistingSubnet[]): string | undefined {
  const count = (block: string): number => subnets.filter(({ cidr }) => cidrContains(block, cidr)).length;
  return blocks.toSorted((a, b) => count(b) - count(a))[0];
}

/** Returns the company's private networks to which the subnets have routes. */
function listRoutedRanges(described: DescribedVpc, subnets: readonly ExistingSubnet[]): readonly string[] {
  const routes = subnets.flatMap(({ id }) => listActiveSubnetRoutes(described, id));
  return routes.flatMap(({ DestinationCidrBlock }) => DestinationCidrBlock ?? []).filter(isPrivateCidr);
}

/**
 * Returns the stack file's text with `account.zones` set to Availability Zones in which the VPC has a subnet of every
 * required tier. The number of zones stays the same. If too few zones qualify, others are added, so that the later
 * validation reports which subnets they lack. The text is unchanged unless `account.zones` is marked as unverified.
 */
function chooseZones({ text, project }: StackFileDraft, subnets: readonly ExistingSubnet[]): string {
  const marked = findUnverifiedValues(text).find(({ key }) => key === "account.zones")?.value;
  if (marked === undefined || typeof marked === "string") return text;
  const complete = listZonesWithRequiredTiers(subnets);
  const preferred = [...marked.filter((zone) => complete.includes(zone)), ...complete];
  const zones = [...new Set([...preferred, ...subnets.map(({ zone }) => zone), ...marked])].slice(0, marked.length);
  return setKeys(text, "account", { zones: zones.sort() }, project);
}

/** Returns the stack file's text with `keys` set in one of its sections. */
function setKeys(text: string, section: string, keys: object, project: PulumiProject): string {
  return Object.entries(keys).reduce((result, [key, value]: [string, unknown]) => {
    const node = new Document().createNode(value);
    // Each subnet is written on its own line, and any other list on a single line.
    const lines: readonly unknown[] = key === "subnets" && isCollection(node) ? node.items : [node];
    for (const line of lines) if (isCollection(line)) line.flow = true;
    const edited = setValueInStackFileSection(result, [section, key], node as Node, project.name);
    if (edited !== undefined) return edited;
    throw new ExpectedError(`init: palisade:${section} is not a map in the stack file, so nothing was written`, {
      next: "write that section as a YAML map",
    });
  }, text);
}

const OPTIONS_BY_KEY: Readonly<Record<string, string>> = {
  vpcId: "--vpc",
  subnets: "--subnets",
  endpointCidrs: "--endpoint-cidr",
  hostedZoneId: "--hosted-zone",
  dnsZone: "--dns-zone",
};

/**
 * Returns the subnet that the location of a validation problem refers to, if the location is at or below an entry of
 * `network.subnets`.
 */
function findSubnetAt(location: string, subnets: readonly ExistingSubnet[]): ExistingSubnet | undefined {
  return subnets.find((_, index) => isAtOrBelowConfigKey(location, formatConfigPath(["network", "subnets", index])));
}

/**
 * Rewrites a validation problem so that it names the command-line option, such as `--subnets`, instead of the stack
 * file key that `init --vpc` generated from it. The user has only given options, and has not seen those keys.
 */
function replaceKeysWithOptions({ got, ...problem }: Problem, subnets: readonly ExistingSubnet[]): Problem {
  const subnet = findSubnetAt(problem.path, subnets);
  const path = subnet === undefined ? problem.path : `--subnets ${subnet.tier}=${subnet.id}`;
  const [key, option = path] =
    Object.entries(OPTIONS_BY_KEY).find(([name]) => isAtOrBelowConfigKey(path, formatConfigPath(["network", name]))) ??
    [];
  // The problem omits the rejected value (`got`) if that is the generated list of subnets, or if the problem's path
  // already shows it. `got` is JSON, so its quotes are removed for the comparison.
  const showsValue = got !== undefined && key !== "subnets" && !path.includes(got.slice(1, -1));
  return { ...problem, ...(showsValue && { got }), path: option };
}
