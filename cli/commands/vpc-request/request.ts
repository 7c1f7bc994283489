/**
 * The `vpc-request` command prints what an environment needs from the owner of an existing VPC. It also works before
 * that VPC has any subnets.
 */

import { ConfigError } from "../../../config/error";
import { NAMESPACE } from "../../../config/read/namespace";
import { isObject, partOf } from "../../../config/read/schema-walk";
import { render } from "../../../config/read/secret-text";
import type { StackFile } from "../../../config/read/stack-file";
import { isPrivate, parseCidr } from "../../../config/schema/cidr";
import { listGatewayKinds } from "../../../config/schema/gateways";
import { zonesOf } from "../../../config/schema/regions";
import { REQUIRED_TIERS } from "../../../config/schema/vpc-schema";
import { CLUSTER_RANGE_KEYS, chooseClusterRange, proposeSubnets } from "../../../model/network/vpc-layout";
import {
  checkedEnvironment,
  type EnvironmentSelection,
  type LoadedEnvironment,
  readSelection,
} from "../../lib/environment";
import { ExitCode, ExpectedError } from "../../lib/exit";
import { listNamedRanges, readSection } from "../../lib/stack-sections";
import { tell } from "../../lib/terminal";
import { renderRequest } from "./request-text";

/**
 * The stack file keys, by section, that apply only to a VPC which Palisade creates. The owner of an existing VPC
 * provides what they configure.
 */
const OWN_VPC_KEYS = {
  network: ["nat", "provisioningCidr", "databaseZones"],
  access: ["transitGatewayId", "clientVpn"],
} as const;

/** Runs the `vpc-request` command, and returns its exit code. `range` is the value of `--cidr`. */
export function printRequest(selection: EnvironmentSelection, range: string | undefined): number {
  const stackFile = readSelection(selection);
  const isProposal = readSection(stackFile, "network")["subnets"] === undefined;
  if (!isProposal && range !== undefined) {
    throw new ExpectedError(`--cidr: the stack file has network.subnets already, got ${render(range)}; leave it out`);
  }
  const { config, plan } = isProposal ? planProposal(stackFile, range) : checkedEnvironment(stackFile);
  if (readSection(stackFile, "access")["clientVpn"] !== undefined) {
    tell("access.clientVpn is left out: it can't be used in an existing VPC. Use access.adminCidrs instead.", "Note: ");
  }
  process.stdout.write(renderRequest(config, plan, isProposal));
  return ExitCode.passed;
}

/**
 * Proposes a subnet layout, and loads the environment as it will be once those subnets exist. The VPC and subnet IDs
 * are placeholders, which the request doesn't show.
 */
export function planProposal(stackFile: StackFile, given: string | undefined): LoadedEnvironment {
  const account = readSection(stackFile, "account");
  const network = readSection(stackFile, "network");
  const access = readSection(stackFile, "access");
  const applications = readSection(stackFile, "applications");
  const range = given ?? network["vpcCidr"];
  const zones = account["zones"];
  // A stack file without a range or zones is invalid, so validating it throws an error with the file's own problems.
  if (typeof range !== "string" || !Array.isArray(zones) || zones.length === 0) return checkedEnvironment(stackFile);
  const source = given === undefined ? "palisade:network.vpcCidr" : "--cidr";
  const block = parseCidr(range);
  if (block === undefined || !block.canonical || !isPrivate(block) || block.prefix < 16 || block.prefix > 24) {
    throw new ExpectedError(
      `${source}: must be a private CIDR block from /16 to /24, got ${render(range)}; write one such as 10.60.0.0/22`,
    );
  }
  const destinations = network["destinations"];
  const hasDatabase =
    Array.isArray(destinations) && destinations.some((entry) => partOf(entry, "subnets") === "database");
  const isPublic =
    partOf(access["api"], "exposure") === "allow-list" || listGatewayKinds(applications).includes("public");
  const subnets = proposeSubnets(range, {
    ...Object.fromEntries(REQUIRED_TIERS.map((tier) => [tier, zones])),
    ...(isPublic && { public: zones }),
    // The database tier gets at least two zones, because an RDS subnet group needs two.
    ...(hasDatabase && {
      database: [...new Set([...zones, ...zonesOf(String(account["region"]))])].slice(0, Math.max(2, zones.length)),
    }),
  });
  const tooSmall = (reason: string): ExpectedError =>
    new ExpectedError(`${source}: is too small for ${reason}, got ${render(range)}; use a wider range`);
  if (subnets === undefined) throw tooSmall(`the subnets of ${zones.length} zones`);
  const taken = [range, ...listNamedRanges(stackFile)];
  const sections = {
    access: omit(access, OWN_VPC_KEYS.access),
    network: {
      ...Object.fromEntries(CLUSTER_RANGE_KEYS.map((key) => [key, chooseClusterRange(key, taken)])),
      ...omit(network, OWN_VPC_KEYS.network),
      ...(Array.isArray(destinations) && {
        destinations: destinations.map((entry) => (isObject(entry) ? omit(entry, ["peeringConnectionId"]) : entry)),
      }),
      vpcId: "vpc-00000000",
      vpcCidr: range,
      subnets: subnets.map((subnet, index) => ({ ...subnet, id: `subnet-${String(index).padStart(8, "0")}` })),
    },
  };
  const values = Object.entries(sections).map(([name, value]) => [`${NAMESPACE}:${name}`, JSON.stringify(value)]);
  try {
    return checkedEnvironment({ ...stackFile, values: { ...stackFile.values, ...Object.fromEntries(values) } });
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    // Problems with the proposed subnets aren't shown, because the user can't see those entries. The only possible
    // problem with them is that the worker subnets are too small.
    const own = error.problems.filter(({ path }) => !path.startsWith(`${NAMESPACE}:network.subnets[`));
    throw own.length > 0 ? new ConfigError(error.subject, own) : tooSmall("the max of the worker pools");
  }
}

function omit(section: object = {}, keys: readonly string[] = []): object {
  return Object.fromEntries(Object.entries(section).filter(([key]) => !keys.includes(key)));
}
