/**
 * Assigns the subnets of an existing VPC to tiers. A subnet's name is used only for suggestions, never for an
 * assignment.
 */
import type { Subnet } from "@aws-sdk/client-ec2";
import { render } from "../../../config/read/secret-text";
import { visible } from "../../../config/read/visible-text";
import { type ExistingSubnet, REQUIRED_TIERS, TIER_NAMES, TIERS, type Tier } from "../../../config/schema/vpc-schema";
import { tagOf } from "../../../operations/aws-call";
import type { DescribedVpc } from "../../../operations/network/describe-vpc";
import { listPublicSigns } from "../../../operations/network/vpc-problems";
import { spellCommand } from "../../../policy/spelling";
import { ExpectedError } from "../../lib/exit";
import { ask } from "../../lib/prompt";
import { NARROW, wrapped } from "../../lib/terminal";
import { TIER_TAG } from "./tier-tag";

export type TierIds = ReadonlyMap<Tier, readonly string[]>;

/** The subnets of an existing VPC that the environment uses, each with its tier. */
export interface Assignment {
  readonly subnets: readonly ExistingSubnet[];
  /** The tiers whose subnets were found by their tags. */
  readonly tagged: readonly Tier[];
}

/** Parses the values of `--subnets` into subnet IDs by tier. Throws one `ExpectedError` with all their problems. */
export function parseTierOptions(options: readonly string[]): TierIds {
  const tiers = new Map<Tier, readonly string[]>();
  const problems: string[] = [];
  for (const option of options) {
    const [, name, list = ""] = /^([^=]*)=(.*)$/s.exec(option) ?? [];
    const tier = TIER_NAMES.find((tierName) => tierName === name);
    const ids = splitList(list);
    if (tier === undefined || ids.length === 0 || !ids.every((id) => /^subnet-[0-9a-f]+$/.test(id))) {
      problems.push(
        `--subnets: must be a tier and subnet IDs, got ${render(option)}; write worker=subnet-0a1b2c3d,subnet-4e5f6a7b with one of the tiers ${TIER_NAMES.join(", ")}`,
      );
    } else tiers.set(tier, [...new Set([...(tiers.get(tier) ?? []), ...ids])]);
  }
  if (problems.length > 0) throw new ExpectedError(problems.join("\n"));
  return tiers;
}

function splitList(text: string): readonly string[] {
  return text.split(/[\s,]+/).filter((word) => word !== "");
}

/**
 * Assigns subnets to each tier: from `given` first, then from the subnets' tags, and then by prompting. If a required
 * tier is missing or a subnet is unusable, it throws `ExpectedError` with a list of the VPC's subnets.
 */
export async function assignTiers(
  described: DescribedVpc,
  given: TierIds,
  { environment, mayAsk }: { readonly environment: string; readonly mayAsk: boolean },
): Promise<Assignment> {
  // Subnets that Palisade has created for an environment are excluded, because they also have the tier tag.
  const free = described.subnets.filter((subnet) => tagOf(subnet, "palisade:environment") === undefined);
  const tiers = new Map(given);
  const tagged: Tier[] = [];
  const problems: string[] = [];
  for (const tier of TIER_NAMES.filter((name) => !given.has(name))) {
    const found = free.filter((subnet) => splitList(tagOf(subnet, TIER_TAG) ?? "").includes(tier));
    if (found.length === 0) continue;
    if (hasOneInEachZone(found)) {
      tiers.set(tier, found.map(toId));
      tagged.push(tier);
    } else if (REQUIRED_TIERS.includes(tier) && !mayAsk) {
      problems.push(`Several subnets in one zone have the tag ${TIER_TAG}=${tier}.`);
    }
  }
  const listMissing = (): readonly Tier[] => REQUIRED_TIERS.filter((tier) => !tiers.has(tier));
  if (mayAsk && listMissing().length > 0 && described.subnets.length > 0) {
    process.stderr.write(`${listSubnets(described).join("\n")}\n\nName one subnet in each zone, by number or ID.\n`);
    for (const tier of listMissing()) tiers.set(tier, await askForSubnetIds(described, tier));
  }
  const subnets = TIER_NAMES.flatMap((tier) =>
    (tiers.get(tier) ?? [])
      .flatMap((id): ExistingSubnet | [] => {
        const { AvailabilityZone: zone = "", CidrBlock: cidr } =
          described.subnets.find((subnet) => toId(subnet) === id) ?? {};
        if (cidr !== undefined) return { tier, zone, id, cidr };
        problems.push(describeUnusable(described, tier, id));
        return [];
      })
      .toSorted((a, b) => a.zone.localeCompare(b.zone)),
  );
  if (problems.length === 0 && listMissing().length === 0) return { subnets, tagged };
  const advice = listMissing().length === 0 ? [] : adviseOptions(free, listMissing(), environment);
  throw new ExpectedError(
    [
      ...problems.flatMap((problem) => wrapped(problem, NARROW)),
      ...(problems.length > 0 ? [""] : []),
      ...listSubnets(described),
      "",
      ...advice,
      "Nothing was written.",
    ].join("\n"),
  );
}

/** Prompts for a tier's subnets, and returns their IDs. The user may answer with IDs or with row numbers. */
async function askForSubnetIds(described: DescribedVpc, tier: Tier): Promise<readonly string[]> {
  const words = splitList(await ask(`${tier} (${TIERS[tier].purpose}): `));
  if (words.length === 0) throw new ExpectedError(`init: got no ${tier} subnets, so nothing was written`);
  const rows = sortSubnets(described);
  const ids = words.map((word) => {
    const row = /^\d+$/.test(word) ? rows[Number(word) - 1] : undefined;
    return row?.SubnetId || word;
  });
  return [...new Set(ids)];
}

function toId({ SubnetId = "" }: Subnet): string {
  return SubnetId;
}

function hasOneInEachZone(subnets: readonly Subnet[]): boolean {
  return new Set(subnets.map(({ AvailabilityZone }) => AvailabilityZone)).size === subnets.length;
}

function describeUnusable({ vpc, subnets, otherSubnets }: DescribedVpc, tier: Tier, id: string): string {
  const describe = (reason: string): string =>
    `--subnets ${tier}: ${reason}, got ${render(id)}; use a subnet of ${vpc.VpcId}`;
  if (subnets.some((subnet) => toId(subnet) === id)) return describe("has no IPv4 range");
  const other = otherSubnets.find((subnet) => toId(subnet) === id);
  if (other === undefined) return describe("does not exist or is not shared with this account");
  return describe(`is a subnet of ${other.VpcId}`);
}

function sortSubnets({ subnets }: DescribedVpc): readonly Subnet[] {
  return subnets.toSorted((a, b) => (a.CidrBlock ?? "").localeCompare(b.CidrBlock ?? "", "en", { numeric: true }));
}

/**
 * Returns the lines of a numbered table of the VPC's subnets. The table includes zone IDs, because the zones may have
 * other names in the account of the VPC's owner.
 */
function listSubnets(described: DescribedVpc): readonly string[] {
  const rows = sortSubnets(described).map((subnet, index) => [
    `${index + 1}`,
    toId(subnet),
    `${subnet.AvailabilityZone?.replace(/^\D+\d+-?/, "")} ${subnet.AvailabilityZoneId ?? ""}`,
    subnet.CidrBlock ?? "IPv6 only",
    listPublicSigns(described, subnet).length > 0 ? "public" : "private",
    visible(tagOf(subnet, "Name") ?? ""),
  ]);
  const table = [["#", "ID", "Zone", "Range", "Kind", "Name"], ...rows];
  const measure = (column: number): number => Math.max(...table.map((row) => row[column]?.length ?? 0));
  return [
    `Subnets of ${described.vpc.VpcId}:`,
    ...table.map((row) =>
      row
        .map((cell, column) => cell.padEnd(measure(column)))
        .join(" ")
        .trimEnd(),
    ),
  ];
}

/**
 * Returns advice on the `--subnets` options for the missing tiers. It suggests the subnets whose Name tag contains a
 * tier's name.
 */
function adviseOptions(subnets: readonly Subnet[], missing: readonly Tier[], environment: string): readonly string[] {
  const options = missing.map((tier) => {
    const word = new RegExp(`(?:^|[^a-z])${tier.replace("-", ".?").replace(/s$/, "")}s?(?:$|[^a-z])`, "i");
    const named = subnets.filter((subnet) => word.test(tagOf(subnet, "Name") ?? ""));
    return { tier, ids: named.length > 0 && hasOneInEachZone(named) ? named.map(toId).join(",") : undefined };
  });
  const guessed = options.some(({ ids }) => ids !== undefined) ? " The IDs below come from the names: check them." : "";
  return [
    ...wrapped(
      `init: can't tell which subnets are for ${missing.join(", ")}. Run it again with these options, and one subnet for each zone.${guessed}`,
      NARROW,
    ),
    ...options.map(({ tier, ids = "<id>,<id>,<id>" }) => `  --subnets ${tier}=${ids}`),
    ...wrapped(
      `Or tag them ${TIER_TAG}=<tier>, unless another account owns them. If subnets are missing, run ${spellCommand("init", environment, "--offline")}, and send the output of ${spellCommand("vpc-request", environment)} to the VPC's owner.`,
      NARROW,
    ),
  ];
}
