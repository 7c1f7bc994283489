/** From the request for the network team to `init --vpc` and `pulumi preview`: on moto, from the sources. */
import { mkdirSync, readdirSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { EC2 } from "@aws-sdk/client-ec2";
import { log } from "@pulumi/pulumi";
import { runInitCommand } from "../../../cli/commands/init/init";
import type { InitOptions } from "../../../cli/commands/init/options";
import { assignSubnetsToTiers } from "../../../cli/commands/init/tiers";
import { renderVpcRequest } from "../../../cli/commands/vpc-request/request-text";
import { type LoadedEnvironment, validateAndPlanEnvironment } from "../../../cli/lib/environment";
import { ExpectedError } from "../../../cli/lib/exit";
import { promptUser } from "../../../cli/lib/prompt";
import { PALISADE_ROOT } from "../../../cli/lib/root";
import { checkExistingVpc } from "../../../components/run/existing-vpc";
import { ConfigError } from "../../../config/error";
import { readStackFile } from "../../../config/read/stack-file";
import { listLocalChartFiles } from "../../../model/add-ons/release";
import { listDownloads } from "../../../model/downloads";
import { checkVpcAgainstStackFile } from "../../../operations/network/check-vpc";
import { describeVpc } from "../../../operations/network/describe-vpc";
import { writeMockPlugins } from "../../rigs/engine/mock-plugins";
import { Account, type Ended, expectEnd, ID, PULUMI, REGION, reject } from "./account";
import { type BuiltVpc, buildRequest, createSubnet, createVpc } from "./company-vpc";

jest.mock("../../../cli/lib/prompt");
jest.mock("@pulumi/pulumi/log");

type Options = Partial<InitOptions>;

const account = new Account();
const NO_CREDENTIALS = { AWS_ACCESS_KEY_ID: undefined, AWS_SECRET_ACCESS_KEY: undefined };
let ec2: EC2;
/** Built from the request of `prod`: three zones, endpoints, tags. */
let full: BuiltVpc;
let request: string;

const palisade = (line: string, variables?: NodeJS.ProcessEnv): Promise<Ended> =>
  account.runFromSources(line, { AWS_REGION: REGION, ...variables });

function load(environment: string): LoadedEnvironment {
  return validateAndPlanEnvironment(readStackFile(account.project, environment));
}

function nameSubnets({ vpcId, subnets }: BuiltVpc): Options {
  return { vpc: vpcId, subnets: Object.entries(subnets).map(([tier, ids]) => `${tier}=${ids.join()}`) };
}

/** In this process, which is quicker. Returns the output without line breaks. */
async function runInit(environment: string, options: Options): Promise<string> {
  const write = jest.spyOn(process.stdout, "write").mockReturnValue(true);
  try {
    await runInitCommand({ environment, region: REGION, yes: true, lookUp: true, ...options }, account.project);
    return write.mock.calls.join("").replaceAll(/\s+/g, " ");
  } finally {
    write.mockRestore();
  }
}

/** Runs an `init` that must fail, and write nothing. Returns its message. */
async function expectRejection(options: Options, ...parts: readonly string[]): Promise<string> {
  const list = () => readdirSync(account.project, { recursive: true });
  const before = list();
  const error = await runInit("rejected", options).catch((thrown: unknown) => thrown);
  if (!(error instanceof ExpectedError || error instanceof ConfigError)) throw new Error(`not rejected: ${error}`);
  for (const part of parts) expect(error.message.replaceAll(/\s+/g, " ")).toContain(part);
  expect(list()).toEqual(before);
  return error.message;
}

beforeAll(async () => {
  await account.start();
  ec2 = new EC2(account.moto.settings);
  writeFileSync(join(account.project, "package.json"), "{}");
  const isAws = ([name]: readonly [string, unknown]) => name.startsWith("AWS_");
  for (const [name] of Object.entries(process.env).filter(isAws)) delete process.env[name];
  Object.assign(process.env, Object.fromEntries(Object.entries(account.variables).filter(isAws)));
  await runInit("prod", { account: ID, lookUp: false, alarmEmail: "ops@example.com" });
  account.importSources();
  const printed = await palisade("vpc-request prod --cidr 10.60.0.0/22", NO_CREDENTIALS);
  expectEnd(printed, 0);
  expect(account.calls).toEqual([]);
  request = printed.stdout;
  full = await buildRequest(ec2, request);
});
afterEach(() => {
  account.intercept = undefined;
});
afterAll(() => account.stop());

it("pins a VPC that was built from the request in the stack file, which then passes the preview", async () => {
  const before = account.read("Pulumi.prod.yaml");
  account.calls = [];
  expect(await runInit("prod", { vpc: full.vpcId })).toMatch(/^Changed: Pulumi.prod.yaml.*From the tag/);
  expect(account.listWrites()).toEqual([]);
  const after = account.read("Pulumi.prod.yaml");
  expect(before.split("\n").filter((line) => !after.includes(line))).toEqual(["    vpcCidr: 10.40.0.0/16"]);
  const { config, plan } = load("prod");
  expect(config.network).toMatchObject({ vpcId: full.vpcId, vpcCidr: "10.60.0.0/22", endpoints: "all" });
  expect(config.network.subnets).toHaveLength(15);
  expect(await checkVpcAgainstStackFile(ec2, config, plan)).toEqual({ problems: [], warnings: [] });
  expectEnd(await palisade("preview prod", NO_CREDENTIALS), 0);
  expect(account.calls).toEqual([]);

  const acls = (text: string) => /Network ACLs.*icmp/s.exec(text)?.[0];
  expect(acls(renderVpcRequest(config, plan, false))).toBe(acls(request));
  expect(await runInit("prod", { vpc: full.vpcId })).toMatch(/^Unchanged/);
});

it("creates an environment in the zones that have subnets, with ranges and egress that fit", async () => {
  const small = request
    .replace(/^.*eu-west-1[ab].*\n/gm, "")
    .replaceAll("10.60.", "10.100.")
    .replace(/^ {2}com\.amazonaws.*\n/gm, "");
  const vpc = await buildRequest(ec2, small, { tagged: false });
  const TransitGatewayId = (await ec2.createTransitGateway({})).TransitGateway?.TransitGatewayId;
  const route = (tier: string, DestinationCidrBlock: string) =>
    ec2.createRoute({ RouteTableId: vpc.tables[tier], DestinationCidrBlock, TransitGatewayId });
  const options = nameSubnets(vpc);
  await expectRejection(options, "has no endpoint for ec2, kms,", "--endpoint-cidr");
  await expectRejection({ ...options, production: true }, "--subnets: has no worker subnet in eu-west-1a, eu-west-1b;");

  await runInit("central", { ...options, endpointCidr: ["10.1.0.0/24"] });
  expect(load("central").config.network).toMatchObject({ endpoints: "all", endpointCidrs: ["10.1.0.0/24"] });

  await route("management", "0.0.0.0/0");
  await route("worker", "10.0.0.0/8");
  const line = `init dev --vpc ${vpc.vpcId} --subnets ${options.subnets?.join(" --subnets ")}`;
  expectEnd(await palisade(line), 0, "eu-west-1c, VPC 10.100.0.0/22", "network.endpoints is s3");
  expect(account.read("Pulumi.dev.yaml")).not.toMatch(/unverified|nat:/);
  expect(load("dev").config.network).toMatchObject({ podCidr: "100.96.0.0/16", serviceCidr: "100.97.0.0/20" });
  expectEnd(await palisade("preview dev", NO_CREDENTIALS), 0);

  await ec2.deleteRoute({ RouteTableId: vpc.tables["worker"], DestinationCidrBlock: "0.0.0.0/0" });
  await expectRejection(options, `has no default route in ${vpc.subnets["worker"]}`, "registryMirrors");
});

it("asks for a hosted zone in a shared VPC, whose tags and endpoints it can't see", async () => {
  account.intercept = async ({ action, body, headers }) => {
    if (action === "ec2:DescribeVpcEndpoints") return { text: "<DescribeVpcEndpointsResponse/>" };
    if (action !== "ec2:DescribeVpcs" && action !== "ec2:DescribeSubnets") return undefined;
    const { authorization = "", "content-type": type = "" } = headers;
    const sent = { method: "POST", headers: { authorization, "content-type": type }, body: String(body) };
    const text = await (await fetch(account.moto.settings.endpoint, sent)).text();
    return { text: text.replaceAll(ID, "999988887777").replace(/<tagSet>.*?<\/tagSet>/gs, "") };
  };
  await expectRejection({ vpc: full.vpcId }, "can't tell which subnets are for control-plane, provisioning");
  const options = nameSubnets(full);
  await expectRejection(options, "--hosted-zone: is needed", "account 999988887777");
  await expectRejection({ ...options, hostedZone: "Z0123456789ABC" }, "add --dns-zone");
  const text = await runInit("shared", { ...options, hostedZone: "Z0123456789ABC", dnsZone: "k8s.example.internal" });
  expect(text).toContain("can't see the VPC's endpoints");
  expect(load("shared").plan.dns).toMatchObject({
    hostedZoneId: "Z0123456789ABC",
    apiName: "api.k8s.example.internal",
  });
});

describe("in a VPC without tags", () => {
  let vpcId: string;
  const ids: string[] = [];
  beforeAll(async () => {
    vpcId = await createVpc(ec2, "10.70.0.0/22");
    for (const [index, Name] of ["k8s-control-plane-a", "b", "k8s-workers-a", "d", "e"].entries()) {
      const cidr = `10.70.0.${32 * index}/${index === 4 ? 28 : 27}`;
      ids.push(await createSubnet(ec2, vpcId, { zone: `${REGION}a`, cidr, tags: { Name } }));
    }
    await ec2.modifySubnetAttribute({ SubnetId: ids[2], MapPublicIpOnLaunch: { Value: true } });
  });

  it("lists the subnets, and only suggests what their names say", async () => {
    const output = await expectRejection({ vpc: vpcId }, `--subnets worker=${ids[2]}`, "provisioning=<id>");
    expect(output).toMatch(new RegExp(`^3 ${ids[2]} a euw1-az\\d +10.70.0.64/27 +public +k8s-workers-a$`, "m"));
  });

  it("reports all wrong subnets together", async () => {
    const given = { "control-plane": 0, provisioning: 0, worker: 2, management: 3, endpoints: 4 };
    const subnets = Object.entries(given).map(([tier, index]) => `${tier}=${ids[index]}`);
    await expectRejection(
      { vpc: vpcId, subnets },
      `--subnets provisioning=${ids[0]}: is also the control-plane subnet`,
      `--subnets endpoints=${ids[4]}: is too small`,
      `--subnets worker=${ids[2]}: must be private`,
    );
    await expectRejection(
      { vpc: vpcId, subnets: [`worker=${full.subnets["worker"]?.[0]},subnet-0123456789abcdef0`] },
      `is a subnet of ${full.vpcId}`,
      "does not exist",
    );
  });

  it("asks on a terminal, and stops at Ctrl-C", async () => {
    const described = await describeVpc(ec2, vpcId);
    if (described === undefined) throw new Error("the VPC was not found");
    const write = jest.spyOn(process.stderr, "write").mockReturnValue(true);
    const assign = (...answers: readonly string[]) => {
      for (const answer of answers) jest.mocked(promptUser).mockResolvedValueOnce(answer);
      return assignSubnetsToTiers(described, new Map([["worker", ids.slice(2, 3)]]), {
        environment: "dev",
        mayAsk: true,
      });
    };
    const { subnets } = await assign("1", ids[1] ?? "", "4", "4");
    expect(subnets.map(({ id }) => ids.indexOf(id))).toEqual([0, 1, 2, 3, 3]);
    await expect(assign("1", "")).rejects.toThrow("you selected no provisioning subnets, so nothing was written");
    write.mockRestore();
  });
});

it("rejects wrong options, and leaves an existing stack file as it is", async () => {
  await expectRejection({ vpc: "vpc-0123456789abcdef0" }, `--vpc: is not a VPC of account ${ID} in ${REGION}`);
  await expectRejection({ vpc: "10.0.0.0/16" }, "--vpc: must be a VPC ID");
  await expectRejection({ vpc: full.vpcId, lookUp: false }, "leave out --offline");
  await expectRejection({ vpc: full.vpcId, subnets: ["nodes=subnet-0a1b2c3d"] }, "one of the tiers control-plane");
  await expectRejection({ subnets: ["worker=subnet-0a1b2c3d"] }, "need --vpc");
  const before = account.read("Pulumi.prod.yaml");
  account.intercept = (call) => (call.action.endsWith("Subnets") ? reject(call, "UnauthorizedOperation") : undefined);
  await expect(runInit("prod", { vpc: full.vpcId })).rejects.toThrow("AWS denied ec2:DescribeSubnets");
  await expect(runInit("prod", { vpc: full.vpcId, region: "us-east-1" })).rejects.toThrow("--region: does not change");
  expect(account.read("Pulumi.prod.yaml")).toBe(before);
});

describe("pulumi preview", () => {
  const backend = join(account.folder, "backend");
  const pulumi = (line: string) =>
    account.run([PULUMI, ...line.split(" "), "--stack", "prod", "--non-interactive"], {
      PULUMI_BACKEND_URL: `file://${backend}`,
      PULUMI_CONFIG_PASSPHRASE: "test",
    });

  it("rejects a changed range and a taken address together", async () => {
    mkdirSync(backend);
    symlinkSync(join(PALISADE_ROOT, "node_modules"), join(account.project, "node_modules"));
    // The program imports Palisade's sources, which the package has compiled.
    const options = { typescript: false, nodeargs: `--require ${join(PALISADE_ROOT, "cli", "loader.cjs")}` };
    const runtime = `runtime: ${JSON.stringify({ name: "nodejs", options })}`;
    account.edit("Pulumi.yaml", (text) => text.replace("runtime: nodejs", runtime));
    writeMockPlugins(account.bin, PULUMI);
    // A program that got past the check must not download them.
    for (const file of listDownloads(load("prod").plan).flatMap(listLocalChartFiles)) {
      mkdirSync(dirname(join(account.project, file)), { recursive: true });
      writeFileSync(join(account.project, file), "");
    }
    expectEnd(await pulumi("stack init"), 0);
    const { plan } = load("prod");
    const SubnetId = full.subnets["control-plane"]?.[0];
    await ec2.createNetworkInterface({ SubnetId, PrivateIpAddress: plan.controlPlane.nodes[0]?.address });
    account.edit("Pulumi.prod.yaml", (text) => text.replace("10.60.0.0/25", "10.60.0.0/26"));
    const rejected = await pulumi("preview");
    expectEnd(rejected, rejected.code || 1, "nothing was changed", "write 10.60.0.0/25", "node a needs that address");
    expect(rejected.text).toContain("has network interfaces that are not this environment's");
    expect(account.listWrites()).toEqual([]);
  });

  it("only warns if the check can't run, and doesn't stop if it is skipped", async () => {
    const { config, plan } = load("prod");
    const warn = jest.mocked(log.warn);
    account.intercept = (call) => (call.action.endsWith("Vpcs") ? reject(call, "UnauthorizedOperation") : undefined);
    await checkExistingVpc(config, plan);
    account.intercept = undefined;
    await checkExistingVpc({ ...config, account: { ...config.account, id: "999988887777" } }, plan);
    process.env["PALISADE_SKIP_VPC_CHECK"] = "true";
    await checkExistingVpc(config, plan);
    delete process.env["PALISADE_SKIP_VPC_CHECK"];
    expect(warn.mock.calls.map(([text]) => text)).toEqual([
      expect.stringContaining(`is not compared with ${full.vpcId}: AWS denied ec2:DescribeVpcs`),
      expect.stringContaining(`the AWS credentials are for account ${ID}`),
    ]);
  });
});
