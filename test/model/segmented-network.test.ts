/** The plan of a network without an environment, and the validation of its arguments. */
import { join } from "node:path";
import { validateAndPlanEnvironment } from "../../cli/lib/environment";
import { PALISADE_ROOT } from "../../cli/lib/root";
import { readStackFile } from "../../config/read/stack-file";
import type { SegmentedNetworkArgs } from "../../config/schema/segmented-network-args";
import { planSegmentedNetwork } from "../../model/network/segmented-network";

const ARGS: SegmentedNetworkArgs = {
  name: "shop",
  accountId: "111122223333",
  region: "eu-central-1",
  zones: ["eu-central-1b", "eu-central-1a"],
  vpcCidr: "10.20.0.0/16",
};

function readError(args: unknown): readonly string[] {
  try {
    planSegmentedNetwork("network", args as SegmentedNetworkArgs);
  } catch (error) {
    return (error as Error).message.split("\n");
  }
  return [];
}

it("has an environment's subnets, routes and rules, without those of its Lambda functions", () => {
  const { config, plan } = validateAndPlanEnvironment(readStackFile(join(PALISADE_ROOT, "examples", "minimal"), "dev"));
  const { id: accountId, region, zones } = config.account;
  const { vpcCidr } = config.network;
  const args = { name: "dev", accountId, region, zones, vpcCidr, nat: "single", endpoints: "s3" } as const;
  const alone = planSegmentedNetwork("network", args);
  expect(alone.network).toEqual({ ...plan.network, provisioning: { cidrs: [], subnets: [] } });
  const listRules = ({ securityGroups }: Pick<typeof plan, "securityGroups">): readonly string[] =>
    securityGroups.flatMap(({ role, rules }) => rules.map(({ direction, key }) => `${role} ${direction} ${key}`));
  expect(listRules(alone)).toEqual(listRules(plan).filter((rule) => !/management-function|wireguard/.test(rule)));
});

it("names no role, bucket or trail of an environment", () => {
  const { securityGroups, ...plan } = planSegmentedNetwork("network", ARGS);
  expect(securityGroups.map(({ role }) => role)).toEqual([
    "admin",
    "api-load-balancer",
    "control-plane",
    "worker",
    "endpoint",
  ]);
  expect(JSON.stringify(plan)).not.toMatch(/deploy|backups|audit|trail|bastion-|role\/[\w-]*bastion|undefined/i);
});

it("keeps every network ACL within AWS' quota in six zones", () => {
  const zones = [..."abcdef"].map((letter) => `us-east-1${letter}`);
  for (const endpoints of ["all", "s3"] as const) {
    const { networkAcls } = planSegmentedNetwork("network", { ...ARGS, region: "us-east-1", zones, endpoints });
    for (const { pathMtu, entries } of networkAcls) {
      for (const direction of ["ingress", "egress"] as const) {
        const count = entries.filter((entry) => entry.direction === direction).length;
        expect(count + Number(pathMtu.includes(direction))).toBeLessThanOrEqual(20);
      }
    }
  }
});

it("passes on the optional arguments", () => {
  const permissionsBoundaryArn = "arn:aws:iam::111122223333:policy/boundary";
  const optional = { flowLogRetentionDays: 30, protect: false, workloadBuckets: ["images"], tags: { owner: "shop" } };
  const { flowLog, endpoints, tags } = planSegmentedNetwork("network", {
    ...ARGS,
    ...optional,
    permissionsBoundaryArn,
  });
  expect(flowLog).toMatchObject({
    logGroup: { retentionDays: 30 },
    role: { permissionsBoundary: permissionsBoundaryArn },
    protect: false,
  });
  expect(JSON.stringify(endpoints.s3.policy)).toContain("arn:aws:s3:::images/*");
  expect(tags).toMatchObject({ owner: "shop" });
});

it("reports all problems at once, by the arguments' names", () => {
  const wrong = {
    name: "Shop",
    zones: ["eu-central-1a", "eu-west-1b"],
    vpcCidr: "10.20.0.0/22",
    nat: "transit-gateway",
    permissionsBoundaryArn: "arn:aws:iam::444455556666:policy/boundary",
    endpoint: "s3",
  };
  expect(readError({ ...ARGS, ...wrong })).toEqual([
    'SegmentedNetwork "network" has 6 problems:',
    '  name: must be a name of 1 to 30 characters, got "Shop"; use lower-case letters, digits and dashes, a letter first and no dash at the end',
    '  vpcCidr: is smaller than /20, got "10.20.0.0/22"; use a prefix from /16 to /20: AWS allows no larger VPC, and a smaller one has no room for the subnets',
    '  nat: must be one of "per-zone", "single", got "transit-gateway"; use one of them',
    '  endpoint: is not a known key; did you mean "endpoints"?',
    '  zones[1]: is not a zone of eu-central-1, got "eu-west-1b"; use zones of eu-central-1a, eu-central-1b, eu-central-1c',
    '  permissionsBoundaryArn: must belong to account 111122223333, got "arn:aws:iam::444455556666:policy/boundary"; use the one in accountId',
  ]);
});

it("asks only for its own settings", () => {
  expect(readError({})).toEqual([
    'SegmentedNetwork "network" has 5 problems:',
    '  name: is missing; set it, for example "shop-dev"',
    '  accountId: is missing; set it, for example "111122223333" (12 digits, in quotes)',
    '  region: is missing; set it, for example "eu-central-1"',
    '  zones: is missing; set it, for example ["eu-central-1a","eu-central-1b"]',
    '  vpcCidr: is missing; set it, for example "10.20.0.0/16"',
  ]);
});
