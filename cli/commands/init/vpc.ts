/** `init --vpc`: looks up an existing VPC, and pins it in the text of a stack file. It writes no file. */
import { EC2 } from "@aws-sdk/client-ec2";
import { Document, isCollection, type Node } from "yaml";
import { ConfigError, formatProblem, type Problem } from "../../../config/error";
import type { Project } from "../../../config/read/project-file";
import { isObject } from "../../../config/read/schema-walk";
import { render } from "../../../config/read/secret-text";
import { parseStackFile } from "../../../config/read/stack-file";
import { parseCidr } from "../../../config/schema/cidr";
import { type ExistingSubnet, TIER_NAMES, vpcIdSchema } from "../../../config/schema/vpc-schema";
import { defined } from "../../../model/defined";
import { cidrContains, isPrivateCidr } from "../../../model/network/cidr";
import { CLUSTER_RANGE_KEYS, chooseClusterRange, listCompleteZones } from "../../../model/network/vpc-layout";
import { findInterfaceProblems } from "../../../operations/network/check-vpc";
import { type DescribedVpc, describeVpc, listVpcBlocks } from "../../../operations/network/describe-vpc";
import { findVpcProblems, listRoutes, type VpcSettings } from "../../../operations/network/vpc-problems";
import { connect } from "../../lib/aws/client";
import { checkedEnvironment, type LoadedEnvironment } from "../../lib/environment";
import { ExpectedError } from "../../lib/exit";
import { listNamedRanges, readSection } from "../../lib/stack-sections";
import { withProgress } from "../../lib/terminal";
import { setEntry } from "../upgrade/stack-edits";
import { findMarks } from "./marks";
import { TIER_TAG } from "./tier-tag";
import { assignTiers, parseTierOptions, type TierIds } from "./tiers";
import { chooseEgress } from "./vpc-egress";

export interface VpcOptions {
  readonly vpc?: string;
  readonly subnets?: readonly string[];
  readonly endpointCidr?: readonly string[];
  readonly hostedZone?: string;
  readonly dnsZone?: string;
}

export interface StackDraft {
  readonly environment: string;
  readonly text: string;
  readonly project: Project;
  /** The caller has checked that the credentials are this account's. */
  readonly account: { readonly id: string; readonly region: string };
  readonly mayAsk: boolean;
}

/** Throws ExpectedError or ConfigError, with all problems that can be found at once. */
export async function pinVpc(
  draft: StackDraft,
  options: VpcOptions,
): Promise<{ readonly text: string; readonly notes: readonly string[] }> {
  const { environment, account, project } = draft;
  const { vpc: vpcId = "" } = options;
  if (!vpcIdSchema.safeParse(vpcId).success) {
    throw new ExpectedError(`--vpc: must be a VPC ID, got ${render(vpcId)}; aws ec2 describe-vpcs lists yours`);
  }
  const parse = (text: string) => parseStackFile(`Pulumi.${environment}.yaml`, environment, text, project);
  const stackFile = parse(draft.text);
  const before = readSection(stackFile, "network");
  // It may be deployed, and its other settings can't change then.
  const isPinned = before["vpcId"] === vpcId && before["subnets"] !== undefined;
  const given = new Map([
    ...(isPinned ? readTiers(before["subnets"]) : []),
    ...parseTierOptions(options.subnets ?? []),
  ]);

  const ec2 = connect(EC2, account);
  const described = await withProgress(describeVpc(ec2, vpcId, [...given.values()].flat()));
  if (described === undefined) {
    throw new ExpectedError(
      `--vpc: is not a VPC of account ${account.id} in ${account.region}, got ${render(vpcId)}; check the ID and the region, or have its owner share the subnets through RAM`,
    );
  }
  const { subnets, tagged } = await assignTiers(described, given, draft);
  const blocks = listVpcBlocks(described);
  const taken = [...blocks, ...listNamedRanges(stackFile), ...(options.endpointCidr ?? []).filter(isCidr)];
  const ranges = CLUSTER_RANGE_KEYS.filter((key) => !isPinned && before[key] === undefined).map((key) => [
    key,
    chooseClusterRange(key, taken, listRoutedRanges(described, subnets)),
  ]);
  const keys = {
    vpcId,
    vpcCidr: chooseBlock(blocks, subnets),
    subnets,
    ...Object.fromEntries(ranges),
    ...defined({ endpointCidrs: options.endpointCidr, dnsZone: options.dnsZone, hostedZoneId: options.hostedZone }),
  };
  let text = setKeys(chooseZones(draft, subnets), "network", keys, project);

  const problems: Problem[] = [];
  const load = (): LoadedEnvironment | undefined => {
    try {
      return checkedEnvironment(parse(text));
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error;
      problems.push(...error.problems);
      return undefined;
    }
  };
  const notes = tagged.length === 0 ? [] : [`From the tag ${TIER_TAG}: the subnets for ${tagged.join(", ")}.`];
  let loaded = load();
  if (loaded !== undefined && !isPinned) {
    const egress = chooseEgress(loaded.config, described);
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
    const found = await withProgress(findInterfaceProblems(ec2, loaded.config, loaded.plan));
    problems.push(...found.problems);
    notes.push(...found.warnings.map((warning) => `Warning: ${formatProblem(nameOptions(warning, subnets))}.`));
  }
  if (problems.length === 0) return { text, notes };
  throw new ConfigError(
    `init: nothing was written, because ${environment} in ${vpcId}`,
    problems.map((problem) => nameOptions(problem, subnets)),
  );
}

function isCidr(value: unknown): value is string {
  return typeof value === "string" && parseCidr(value) !== undefined;
}

function readTiers(subnets: unknown): TierIds {
  const entries = Array.isArray(subnets) ? subnets.filter(isObject) : [];
  return new Map(
    TIER_NAMES.flatMap((tier) => {
      const ids = entries.filter((entry) => entry["tier"] === tier).map((entry) => String(entry["id"]));
      return ids.length === 0 ? [] : [[tier, ids] as const];
    }),
  );
}

/** What can be compared with the VPC although the stack file has other problems. */
function readSettings(account: StackDraft["account"], network: Readonly<Record<string, unknown>>): VpcSettings {
  const invalid = CLUSTER_RANGE_KEYS.filter((key) => !isCidr(network[key])).map((key) => [key, undefined]);
  return { account, network: { ...network, ...Object.fromEntries(invalid) } as VpcSettings["network"] };
}

/** The block with the most subnets. The stack file's rules report those outside it. */
function chooseBlock(blocks: readonly string[], subnets: readonly ExistingSubnet[]): string | undefined {
  const count = (block: string): number => subnets.filter(({ cidr }) => cidrContains(block, cidr)).length;
  return blocks.toSorted((a, b) => count(b) - count(a))[0];
}

/** The company's private networks that the subnets have routes to. */
function listRoutedRanges(described: DescribedVpc, subnets: readonly ExistingSubnet[]): readonly string[] {
  const routes = subnets.flatMap(({ id }) => listRoutes(described, id));
  return routes.flatMap(({ DestinationCidrBlock }) => DestinationCidrBlock ?? []).filter(isPrivateCidr);
}

/** Only while the zones are marked as unverified. If too few have every tier, the stack file's rules say what is missing. */
function chooseZones({ text, project }: StackDraft, subnets: readonly ExistingSubnet[]): string {
  const marked = findMarks(text).find(({ key }) => key === "account.zones")?.value;
  if (marked === undefined || typeof marked === "string") return text;
  const complete = listCompleteZones(subnets);
  const preferred = [...marked.filter((zone) => complete.includes(zone)), ...complete];
  const zones = [...new Set([...preferred, ...subnets.map(({ zone }) => zone), ...marked])].slice(0, marked.length);
  return setKeys(text, "account", { zones: zones.sort() }, project);
}

function setKeys(text: string, section: string, keys: object, project: Project): string {
  return Object.entries(keys).reduce((result, [key, value]: [string, unknown]) => {
    const node = new Document().createNode(value);
    // One line for each subnet, and one for any other list.
    const lines: readonly unknown[] = key === "subnets" && isCollection(node) ? node.items : [node];
    for (const line of lines) if (isCollection(line)) line.flow = true;
    const edited = setEntry(result, [section, key], node as Node, project.name);
    if (edited !== undefined) return edited;
    throw new ExpectedError(
      `init: palisade:${section} is not a map in the stack file, so nothing was written; write it there as one`,
    );
  }, text);
}

const OPTIONS: Readonly<Record<string, string>> = {
  vpcId: "--vpc",
  subnets: "--subnets",
  endpointCidrs: "--endpoint-cidr",
  hostedZoneId: "--hosted-zone",
  dnsZone: "--dns-zone",
};

/** The user has not seen these keys, so a problem names the option or the subnet instead. */
function nameOptions(problem: Problem, subnets: readonly ExistingSubnet[]): Problem {
  const rename = (text: string, name: (subnet: ExistingSubnet) => string): string =>
    text.replace(/palisade:network\.subnets\[(\d+)\](?:\.\w+)?/g, (path, index: string) => {
      const subnet = subnets[Number(index)];
      return subnet === undefined ? path : name(subnet);
    });
  const path = rename(problem.path, ({ tier, id }) => `--subnets ${tier}=${id}`);
  const key = /^palisade:network\.(\w+)/.exec(path)?.[1] ?? "";
  const { got, ...rest } = problem;
  return {
    ...rest,
    ...(got !== undefined && key !== "subnets" && !path.includes(got.slice(1, -1)) && { got }),
    path: OPTIONS[key] ?? path,
    message: rename(problem.message, ({ id }) => id),
  };
}
