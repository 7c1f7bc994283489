/** `doctor` and `bootstrap` with what a company provides: on moto, from the sources. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { ACM } from "@aws-sdk/client-acm";
import { CloudTrail } from "@aws-sdk/client-cloudtrail";
import { EC2 } from "@aws-sdk/client-ec2";
import { ECR } from "@aws-sdk/client-ecr";
import { IAM } from "@aws-sdk/client-iam";
import { KMS } from "@aws-sdk/client-kms";
import { type ResourceRecordSet, Route53 } from "@aws-sdk/client-route-53";
import { S3 } from "@aws-sdk/client-s3";
import { checkDnsConflicts } from "../../../cli/commands/doctor/dns";
import { checkReferencedAwsResources } from "../../../cli/commands/doctor/references";
import { toIamPolicyJson } from "../../../cli/setup/iam-documents";
import { type StackConfig, stackConfigSchema } from "../../../config/schema/schema";
import { awsVariables } from "../../rigs/aws-api/aws-api";
import { type ConfigEdit, createEditedSample } from "../../support/config/sample";
import { Account, type Ended, expectEnd, ID, REGION, reject } from "./account";

const account = new Account();
const IAM_ARN = `arn:aws:iam::${ID}`;
const SSO_ROLE = "AWSReservedSSO_Admin_0123456789abcdef";
const UUID = "0f1e2d3c-4b5a-4978-8765-43210fedcba9";
const variables = { ...process.env };
let ec2: EC2;
let iam: IAM;

beforeAll(async () => {
  await account.start();
  [ec2, iam] = [new EC2(account.moto.settings), new IAM(account.moto.settings)];
  Object.assign(process.env, awsVariables(account.moto.address));
});
afterEach(() => {
  account.intercept = undefined;
});
afterAll(() => {
  process.env = variables;
  account.stop();
});

async function createBucket(Bucket: string, region: "eu-west-1" | "eu-north-1" = REGION): Promise<void> {
  const s3 = new S3({ ...account.moto.settings, region });
  await s3.createBucket({ Bucket, CreateBucketConfiguration: { LocationConstraint: region } });
}

async function createVpc(CidrBlock: string): Promise<string> {
  return (await ec2.createVpc({ CidrBlock })).Vpc?.VpcId ?? "";
}

describe("references", () => {
  /** The results for the first edit's section. `managed`: the ids in the stack's state. */
  async function check(
    edits: readonly ConfigEdit[],
    managed: readonly string[] = [],
    run = checkReferencedAwsResources,
  ): Promise<string> {
    const home: readonly ConfigEdit[] = [
      ["account", { id: ID, region: REGION }],
      ["environment", "dev"],
      ["network.vpcCidr", undefined],
      ["registryMirrors", []],
    ];
    const config = createEditedSample([...home, ...edits]) as unknown as StackConfig;
    const results = await run({ config, getManaged: async () => new Set(managed) });
    return results.map(({ status, message }) => `${status} ${message}`).join("\n");
  }

  const MISSING: readonly (readonly [...ConfigEdit, expected: string])[] = [
    ["access.transitGatewayId", "tgw-0a1b2c3d4e5f60718", "fail access.transitGatewayId: the account has no tgw-"],
    ["network.destinations", [{}, { peeringConnectionId: "pcx-0a1b2c3d" }], "fail network.destinations[1].peering"],
    ["applications.hostedZoneId", "Z0123456789", "fail applications.hostedZoneId: the account has no hosted zone"],
    ["logs.trail.arn", `arn:aws:cloudtrail:${REGION}:${ID}:trail/none`, "fail logs.trail.arn: "],
    ["access.clientVpn.serverCertificateArn", `arn:aws:acm:${REGION}:${ID}:certificate/${UUID}`, "fail access."],
    ["access.clientVpn.clientCaCertificateArn", `arn:aws:acm:${REGION}:${ID}:certificate/${UUID}`, "fail access."],
    ["access.clientVpn.samlProviderArn", `${IAM_ARN}:saml-provider/none`, "fail access.clientVpn.samlProviderArn: "],
    ["backups.secondAccount.keyArn", `arn:aws:kms:eu-north-1:444455556666:key/${UUID}`, "fail backups.secondAccount"],
    ["access.talos.admin", [`${IAM_ARN}:user/none`], "warn access.talos.admin[0]: "],
    ["access.talos.operator", [`${IAM_ARN}:role/none-*`], "warn access.talos.operator[0]: "],
    ["network.workloadBuckets", ["example-none"], "warn network.workloadBuckets[0]: example-none does not exist"],
    [
      "applications.images",
      ["ghcr.io/a/", `${ID}.dkr.ecr.${REGION}.amazonaws.com/none/`],
      "warn applications.images[1]",
    ],
    ["network.workloadAccounts", ["444455556666"], "warn network.workloadAccounts[0]: not checked"],
  ];

  it.each(MISSING)("reports a missing %s", async (key, value, expected) => {
    expect((await check([[key, value]])).slice(0, expected.length)).toBe(expected);
  });

  it("says of each that it is not checked, if AWS denies the lookup", async () => {
    account.intercept = (call) => reject(call, "AccessDenied");
    const lines = (await check(MISSING.map(([key, value]) => [key, value]))).split("\n");
    expect(lines).toEqual(MISSING.map(() => expect.stringMatching(/^(?:unknown|warn) \S+ not checked.* AWS d/)));
  });

  it("tells another VPC in the same range from the stack's own", async () => {
    const vpc = await createVpc("10.40.128.0/20");
    const range: ConfigEdit = ["network.vpcCidr", "10.40.0.0/16"];
    expect(await check([range])).toContain(`warn network.vpcCidr: 10.40.0.0/16 overlaps ${vpc} (10.40.128.0/20)`);
    expect(await check([range], [vpc])).toMatch(/^pass/);
    expect(await check([range, ["network.vpcId", vpc]])).toBe("");
  });

  it("reads a transit gateway's options, until the VPC is attached", async () => {
    const Options = { DefaultRouteTableAssociation: "disable" } as const;
    const [usual, manual] = await Promise.all([{}, { Options }].map((input) => ec2.createTransitGateway(input)));
    const TransitGatewayId = manual?.TransitGateway?.TransitGatewayId;
    const edit: ConfigEdit = ["access.transitGatewayId", TransitGatewayId];
    expect(await check([["access.transitGatewayId", usual?.TransitGateway?.TransitGatewayId]])).toMatch(/^pass/);
    expect(await check([edit])).toMatch(/^warn .* adds no routes[^\n]*$/);
    expect(await check([edit, ["account.id", "444455556666"]])).toContain("does not accept attachments automatically");
    const VpcId = await createVpc("10.41.0.0/16");
    const { Subnet } = await ec2.createSubnet({ VpcId, CidrBlock: "10.41.0.0/24" });
    await ec2.createTransitGatewayVpcAttachment({ TransitGatewayId, VpcId, SubnetIds: [Subnet?.SubnetId ?? ""] });
    expect(await check([edit], [VpcId])).toMatch(/^pass .* is attached/);
  });

  it("needs an active peering connection from this VPC to the destination", async () => {
    const [VpcId, PeerVpcId] = [await createVpc("10.42.0.0/16"), await createVpc("10.50.0.0/16")];
    const created = await ec2.createVpcPeeringConnection({ VpcId, PeerVpcId });
    const peeringConnectionId = created.VpcPeeringConnection?.VpcPeeringConnectionId;
    const lead = (cidr: string): ConfigEdit[] => [["network.destinations", [{ peeringConnectionId, cidrs: [cidr] }]]];
    expect(await check(lead("10.50.0.0/24"), [VpcId])).toMatch(/^fail .* pending-acceptance/);
    await ec2.acceptVpcPeeringConnection({ VpcPeeringConnectionId: peeringConnectionId });
    expect(await check(lead("10.50.0.0/24"), [VpcId])).toMatch(/^pass/);
    expect(await check(lead("10.51.0.0/24"), [VpcId])).toMatch(/^warn .* 10.51.0.0\/24 is not within/);
    expect(await check(lead("10.50.0.0/24"))).toMatch(/^fail .* not this environment's VPC/);
  });

  it("needs a public zone that contains the domain, and a private one that the VPC resolves", async () => {
    const VPCId = await createVpc("10.43.0.0/16");
    const createZone = async (Name: string, more = {}): Promise<string> => {
      const zone = await new Route53(account.moto.settings).createHostedZone({ Name, CallerReference: Name, ...more });
      return zone.HostedZone?.Id?.split("/").at(-1) ?? "";
    };
    const open = await createZone("example.com");
    const closed = await createZone("corp.internal", {
      VPC: { VPCId, VPCRegion: REGION },
      HostedZoneConfig: { PrivateZone: true },
    });
    const additionalNames = ["example.com", "*.example.org"].map((name) => ({ name, hostedZoneId: open }));
    const secondGateway = { domain: "in.example.com", hostedZoneId: open, additionalNames };
    expect(await check([["applications", { secondGateway }]])).toMatch(
      /^pass.*\npass.*\nfail .*Names\[1\].*example.org$/,
    );
    const inheriting = { ...secondGateway, additionalNames: [{ name: "example.org" }] };
    expect(await check([["applications", inheriting]])).toMatch(/^fail .* contains example.org$/);
    const serve = (hostedZoneId: string, domain: string) => check([["applications", { hostedZoneId, domain }]]);
    expect(await serve(open, "apps.example.com")).toMatch(/^pass/);
    expect(await serve(open, "myexample.com")).toMatch(/^fail .* is the zone of example.com; /);
    expect(await serve(closed, "apps.example.com")).toMatch(/^fail .* zone of corp.internal; .*\nfail .* is private/);
    const resolve = (vpcId: string) =>
      check([["network", { vpcId, hostedZoneId: closed, dnsZone: "k8s.corp.internal" }]]);
    expect(await resolve(VPCId)).toMatch(/^pass/);
    expect(await resolve("vpc-0a1b2c3d")).toMatch(/^warn .* is not associated with vpc-0a1b2c3d/);
  });

  describe("DNS", () => {
    const connect = () => new Route53(account.moto.settings);
    const createZone = async (Name: string, VPCId?: string): Promise<string> => {
      const inVpc = VPCId && ({ VPC: { VPCId, VPCRegion: REGION }, HostedZoneConfig: { PrivateZone: true } } as const);
      const zone = await connect().createHostedZone({ Name, CallerReference: `${Name}${VPCId}`, ...inVpc });
      return zone.HostedZone?.Id?.split("/").at(-1) ?? "";
    };
    const BALANCER = "old.elb.eu-west-1.amazonaws.com";
    const createRecord = (HostedZoneId: string, Name: string, more: Partial<ResourceRecordSet> = {}) => {
      const AliasTarget = { DNSName: `${BALANCER}.`, HostedZoneId: "Z0123456789", EvaluateTargetHealth: false };
      const change = { Action: "CREATE", ResourceRecordSet: { Name, Type: "A", AliasTarget, ...more } } as const;
      return connect().changeResourceRecordSets({ HostedZoneId, ChangeBatch: { Changes: [change] } });
    };
    const run = (network: object, gateway?: object, managed: readonly string[] = []) => {
      const applications = gateway ? { exposure: "internet", ...gateway } : { exposure: "none" };
      return check(Object.entries({ network, applications }), managed, checkDnsConflicts);
    };

    it("names what dnsZone would hide", async () => {
      const vpcId = await createVpc("10.44.0.0/16");
      await createRecord(await createZone("a.example"), "wiki.used.a.example");
      await createZone("team.b.example", vpcId);
      expect(await run({ dnsZone: "a.example" })).toMatch(/^fail .* hides a.example /);
      expect(await run({ dnsZone: "a.example" }, undefined, ["a.example"])).toMatch(/^warn/);
      expect(await run({ dnsZone: "used.a.example" })).toMatch(/^fail .* hides wiki.used.a.example /);
      expect(await run({ dnsZone: "free.a.example" })).toMatch(/^pass/);
      expect(await run({ dnsZone: "team.b.example", vpcId })).toMatch(/^fail/);
      expect(await run({ dnsZone: "team.b.example" })).toMatch(/^pass/);
      expect(await run({ dnsZone: "b.example", vpcId })).toMatch(/^pass/);
    });

    it("names a private zone of the VPC above a gateway's name", async () => {
      const vpcId = await createVpc("10.45.0.0/16");
      const gateway = { domain: "apps.c.example", hostedZoneId: await createZone("c.example") };
      const hostedZoneId = await createZone("c.example", vpcId);
      const hidden = new RegExp(`^fail applications.* private zone c.example .${hostedZoneId}.*$`);
      expect(await run({ vpcId }, gateway)).toMatch(hidden);
      expect(await run({}, gateway, [vpcId])).toMatch(hidden);
      expect(await run({ hostedZoneId }, gateway)).toMatch(hidden);
      expect(await run({}, gateway)).toMatch(/^pass/);
    });

    it("names a record that the stack doesn't own", async () => {
      const hostedZoneId = await createZone("d.example");
      await createRecord(hostedZoneId, "\\052.simple.d.example");
      await createRecord(hostedZoneId, "*.weighted.d.example", { SetIdentifier: "old", Weight: 100 });
      const serve = (label: string, dnsRecord: string, ...managed: string[]) =>
        run({}, { domain: `${label}.d.example`, hostedZoneId, dnsRecord }, managed);
      const id = `${hostedZoneId}_*.simple.d.example_A`;
      expect(await serve("simple", "owned")).toMatch(/^fail .* does not own the A record/);
      expect(await serve("simple", "owned", id)).toMatch(/^fail/);
      expect(await serve("simple", "owned", BALANCER)).toMatch(/^fail/);
      expect(await serve("simple", "shared", id, BALANCER)).toMatch(/^pass/);
      expect(await serve("simple", "shared")).toMatch(/^fail .* weighted/);
      expect(await serve("simple", "none")).toMatch(/^pass/);
      expect(await serve("weighted", "owned")).toMatch(/^fail/);
      expect(await serve("weighted", "shared")).toMatch(/^pass/);
      expect(await serve("free", "owned")).toMatch(/^pass/);
    });
  });

  it("needs an IPv4 prefix list that fits the security group once for each listener", async () => {
    const create = async (AddressFamily: string) =>
      (await ec2.createManagedPrefixList({ PrefixListName: "offices", AddressFamily, MaxEntries: 40 })).PrefixList
        ?.PrefixListId;
    // This lookup plans the flows, which needs the stack file's defaults.
    const checkWithDefaults: typeof checkReferencedAwsResources = ({
      config: { account, applications },
      getManaged,
    }) => {
      const parsed = stackConfigSchema.parse(createEditedSample([["applications", applications]]));
      return checkReferencedAwsResources({
        config: { ...parsed, account, environment: "dev" } as StackConfig,
        getManaged,
      });
    };
    const allow = async (prefixListId = "", redirectHttp = false) => {
      const gateway = { exposure: "internet", domain: "example.com", redirectHttp, allowList: { prefixListId } };
      const lines = (await check([["applications", gateway]], [], checkWithDefaults)).split("\n");
      return lines.find((line) => line.includes("allowList.prefixListId"));
    };
    expect(await allow("pl-0a1b2c3d")).toMatch(/^fail .* has no pl-/);
    expect(await allow(await create("IPv6"))).toMatch(/^fail .* not for IPv4/);
    expect(await allow(await create("IPv4"))).toMatch(/^pass .* needs 42, has 60/);
    expect(await allow(await create("IPv4"), true)).toMatch(/^fail .* needs 82, has 60/);
  });

  it("needs a trail that is logging in this region", async () => {
    await createBucket("example-trail");
    const cloudTrail = new CloudTrail({ ...account.moto.settings, region: "us-east-1" });
    const create = async (Name: string, IsMultiRegionTrail: boolean): Promise<ConfigEdit> => [
      "logs.trail.arn",
      (await cloudTrail.createTrail({ Name, S3BucketName: "example-trail", IsMultiRegionTrail })).TrailARN,
    ];
    const [everywhere, elsewhere] = [await create("everywhere", true), await create("elsewhere", false)];
    expect(await check([elsewhere])).toMatch(/^fail .* does not record the account in eu-west-1; use .*everywhere$/);
    expect(await check([everywhere])).toMatch(/^warn .* stopped/);
    await cloudTrail.startLogging({ Name: "everywhere" });
    expect(await check([everywhere])).toMatch(/^pass/);
  });

  it("needs a valid certificate", async () => {
    const { CertificateArn } = await new ACM(account.moto.settings).requestCertificate({
      DomainName: "vpn.example.com",
    });
    const edits: ConfigEdit[] = [["access.clientVpn.serverCertificateArn", CertificateArn]];
    expect(await check(edits)).toMatch(/^pass/);
    // The rig's moto issues every certificate at once.
    account.intercept = () => ({ text: JSON.stringify({ Certificate: { Status: "PENDING_VALIDATION" } }) });
    expect(await check(edits)).toMatch(/^fail .* PENDING_VALIDATION/);
    for (const [days, DomainName, expected] of [
      [90, "vpn", /^pass/],
      [10, "vpn", /^warn .* renew it/],
      [-1, "vpn", /^fail .* EXPIRED/],
      [90, "", /^fail .* no domain name/],
    ] as const) {
      const Certificate = { Status: "ISSUED", DomainName, NotAfter: Date.now() / 1000 + days * 86_400 };
      account.intercept = () => ({ text: JSON.stringify({ Certificate }) });
      expect(await check(edits)).toMatch(expected);
    }
  });

  it("finds roles, buckets, repositories and keys, and names a role's path", async () => {
    await Promise.all([createBucket("example-here"), createBucket("example-there", "eu-north-1")]);
    await createBucket(`palisade-dev-copy-${ID}-eu-north-1`, "eu-north-1");
    await new ECR(account.moto.settings).createRepository({ repositoryName: "shop/web" });
    const { KeyMetadata } = await new KMS({ ...account.moto.settings, region: "eu-north-1" }).createKey();
    const saml = await iam.createSAMLProvider({ Name: "vpn", SAMLMetadataDocument: "x".repeat(1000) });
    const found = await check([
      ["network.workloadBuckets", ["example-here", "example-there"]],
      ["access.clientVpn.samlProviderArn", saml.SAMLProviderArn],
      ["access.talos.reader", [`${IAM_ARN}:role/aws-reserved/*_Admin_*`, `${IAM_ARN}:role/${SSO_ROLE}`]],
      ["applications.images", [`${ID}.dkr.ecr.${REGION}.amazonaws.com/shop/`]],
      ["backups.secondAccount.keyArn", KeyMetadata?.Arn],
    ]);
    expect(
      found
        .split("\n")
        .map((line) => line.slice(0, 4))
        .join(),
    ).toBe("pass,warn,pass,pass,warn,pass,pass");
    expect(found).toContain("example-there is in eu-north-1");
    expect(found).toContain(`did you mean ${IAM_ARN}:role/aws-reserved/sso.amazonaws.com/${SSO_ROLE}?`);
  });
});

describe("an organization's boundary", () => {
  const BOUNDARY = `${IAM_ARN}:policy/org/Workloads`;
  const RoleName = "palisade-dev-deploy";
  const allow = (...Action: string[]) => JSON.stringify(toIamPolicyJson([{ Effect: "Allow", Action, Resource: "*" }]));
  const readBoundary = async () => (await iam.getRole({ RoleName })).Role?.PermissionsBoundary?.PermissionsBoundaryArn;

  const palisade = (line: string): Promise<Ended> => account.runFromSources(line);

  beforeAll(async () => {
    // The tests above use up the default quota of VPCs.
    account.quotas["L-F678F1CE"] = 20;
    writeFileSync(join(account.project, "package.json"), "{}");
    expectEnd(await palisade(`init dev --region ${REGION}`), 0);
    account.importSources();
    account.edit("Pulumi.dev.yaml", (text) =>
      text.replace("    region:", `    permissionsBoundaryArn: ${BOUNDARY}\n    deployBoundaryArn: ${BOUNDARY}\n$&`),
    );
    await iam.createPolicy({ PolicyName: "Workloads", Path: "/org/", PolicyDocument: allow("s3:*", "logs:*") });
  });

  it("is put on a new and on an existing deploy role", async () => {
    expectEnd(await palisade("bootstrap dev --yes"), 0, `with the boundary ${BOUNDARY}`);
    expect(await readBoundary()).toBe(BOUNDARY);
    await iam.deleteRolePermissionsBoundary({ RoleName });
    expectEnd(await palisade("bootstrap dev --yes"), 0, `Set the boundary of ${RoleName}`);
    expect([account.listWrites(), await readBoundary()]).toEqual([["iam:PutRolePermissionsBoundary"], BOUNDARY]);
  });

  it("fails doctor, also if only the role names it, until it allows what bootstrap prints", async () => {
    const printed = await palisade("bootstrap dev --print");
    const { foreignBoundaries } = JSON.parse(printed.stdout) as { foreignBoundaries: { mustAllow: string[] }[] };
    account.edit("Pulumi.dev.yaml", (text) => text.replace(/ +deployBoundaryArn: .*\n/, ""));
    expectEnd(
      await palisade("doctor dev"),
      1,
      "Workloads denies palisade-dev-pod-volumes: ec2:AttachVolume",
      `the deploy role's boundary: Workloads denies ${RoleName}: autoscaling:`,
    );
    expect(account.listWrites()).toEqual([]);
    const services = foreignBoundaries.flatMap(({ mustAllow }) => mustAllow.map((one) => one.replace(/:.*/, ":*")));
    await iam.createPolicyVersion({
      PolicyArn: BOUNDARY,
      PolicyDocument: allow(...new Set(services)),
      SetAsDefault: true,
    });
    expectEnd(await palisade("doctor dev"), 0, "Workloads allows all that its roles need", "pass references");
  });
});
