/**
 * Each unmet precondition stops the installed command before it creates anything, and names its cure. The engine is real,
 * AWS is a hardened account on moto, and the providers are mocks. The transcript goes to .palisade/preconditions.txt.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { CloudWatchLogs } from "@aws-sdk/client-cloudwatch-logs";
import { GuardDuty } from "@aws-sdk/client-guardduty";
import { IAM } from "@aws-sdk/client-iam";
import { Route53 } from "@aws-sdk/client-route-53";
import { STS } from "@aws-sdk/client-sts";
import { parseDocument } from "yaml";
import { type ManagedIamPolicy, toIamPolicyJson } from "../../../cli/setup/iam-documents";
import { omitOptionalReads } from "../../../model/deploy-role/optional-reads";
import { Cloud } from "../../rigs/mock-cloud/cloud";
import { Account, type Ended, expectEnd, ID, REGION, reject } from "./account";
import { prepareDeployment } from "./deployment";

const STACK_FILE = "Pulumi.dev.yaml";
const UP = "npx palisade up dev --yes";
const BOOTSTRAP = "npx palisade bootstrap dev --yes";
const account = new Account({ allowedRegions: [REGION] });
const { enter, install } = prepareDeployment(account, "preconditions");
let stackFile: string;

/** The settings for a client whose changes the account's IAM takes into account. */
const connect = () => ({ ...account.moto.settings, endpoint: account.moto.address });
const readJournal = () => new Cloud(join(account.folder, "cloud")).journal();

/** Sets a key of the stack file until the end of the test. `undefined` removes it. */
function configure(key: string, value: unknown): void {
  account.edit(STACK_FILE, (text) => {
    const [file, path] = [parseDocument(text), ["config", ...`palisade:${key}`.split(".")]];
    if (value === undefined) file.deleteIn(path);
    else file.setIn(path, value);
    return String(file);
  });
}

async function addGateway(): Promise<void> {
  const zone = { Name: "example.com", CallerReference: String(expect.getState().currentTestName) };
  const hostedZoneId = (await new Route53(connect()).createHostedZone(zone)).HostedZone?.Id?.split("/").at(-1);
  configure("applications", { exposure: "internet", pool: "general", domain: "apps.example.com", hostedZoneId });
}

function expectStop({ code, text }: Ended, ...parts: readonly string[]): void {
  for (const part of parts) expect(text).toContain(part);
  expect(code).toBeGreaterThan(0);
  expect(text).not.toMatch(/Diagnosing|\.js:\d+|leak/);
  expect(readJournal()).toEqual([]);
}

beforeAll(async () => {
  await install();
  expectEnd(await enter(`npx palisade init dev --region ${REGION}`), 0);
  expectEnd(await enter(BOOTSTRAP), 0);
  stackFile = account.read(STACK_FILE);
});
afterEach(() => {
  account.edit(STACK_FILE, () => stackFile);
  account.quotas["L-1216C47A"] = 32;
  account.intercept = undefined;
});

describe("the first up stops", () => {
  it("if Block Public Access rejects the issuer's bucket", async () => {
    configure("access.serviceAccountIssuer", undefined);
    expectStop(await enter(UP), "(public access)", "serviceAccountIssuer");
    expect(account.listWrites()).toEqual(["sts:AssumeRole"]);
  });

  it("if a service control policy denies the backup region", async () => {
    configure("account.backupRegions", ["eu-central-1"]);
    expectStop(await enter(UP), "(regions)", "have the region allowed, or remove it from account.backupRegions");
  });

  it("if the control plane exceeds the quota, in a pipeline that has only the deploy role", async () => {
    account.quotas["L-1216C47A"] = 1;
    const role = { RoleArn: `arn:aws:iam::${ID}:role/palisade-dev-deploy`, RoleSessionName: "pipeline" };
    const { Credentials } = await new STS(connect()).assumeRole(role);
    const ended = await account.run(UP.split(" "), {
      AWS_ACCESS_KEY_ID: Credentials?.AccessKeyId,
      AWS_SECRET_ACCESS_KEY: Credentials?.SecretAccessKey,
      AWS_SESSION_TOKEN: Credentials?.SessionToken,
    });
    // The role may not list distributions, so the issuer is all that it can't check.
    expect(account.listViolations()).toEqual([expect.stringContaining("cloudfront:ListDistributions")]);
    expectStop(ended, "(quotas)", "request-service-quota-increase", "Run npx palisade doctor dev as an administrator");
    expect(ended.text.match(/\S+ is not checked|not checked/g)).toEqual(["access.serviceAccountIssuer is not checked"]);
  });

  it("if the region has a GuardDuty detector already", async () => {
    const guardDuty = new GuardDuty(connect());
    const { DetectorId } = await guardDuty.createDetector({ Enable: true });
    configure("logs.threatDetection", "own");
    const ended = await enter(UP);
    await guardDuty.deleteDetector({ DetectorId });
    expectStop(ended, "(GuardDuty)", "set logs.threatDetection to existing");
  });

  it("if a log group's name is taken", async () => {
    const [logs, logGroupName] = [new CloudWatchLogs(connect()), "/palisade/dev/nodes"];
    await logs.createLogGroup({ logGroupName });
    const ended = await enter(UP);
    await logs.deleteLogGroup({ logGroupName });
    expectStop(ended, "(names)", logGroupName, "use another name for the environment");
  });
});

it.each([UP, "npx palisade shell dev -- pulumi up --yes"])("a stale role stops %s", async (line) => {
  await addGateway();
  expectStop(
    await enter(line),
    "route53:ChangeResourceRecordSets for *.apps.example.com; run npx palisade bootstrap dev",
  );
});

it("the role is also checked for a program that creates Environment itself", async () => {
  const program = account.read("index.ts");
  const released = join(__dirname, "../released/df46ffb8-own-environment/index.ts.txt");
  account.edit("index.ts", () => readFileSync(released, "utf8"));
  const preview = () => enter("npx palisade shell dev -- pulumi preview");
  const current = await preview();
  await addGateway();
  const stale = await preview();
  account.edit("index.ts", () => program);
  expectEnd(current, 0, "aws:ec2:Instance");
  expectStop(stale, "route53:ChangeResourceRecordSets");
});

it("plain pulumi up stops for an administrator", async () => {
  const backend = `PULUMI_BACKEND_URL=s3://palisade-state-dev-${ID}?region=${REGION}`;
  const ended = await enter(
    `env ${backend} PALISADE_ACCEPT_CHANGES=policies pulumi up --stack dev --yes --skip-preview`,
  );
  expectStop(ended, "nothing was changed", "is not the deploy role", "deploy with npx palisade up dev");
});

it("bootstrap counts the policies of a team's role before it changes anything", async () => {
  const iam = new IAM(connect());
  const { Role } = await iam.createRole({ RoleName: "team", AssumeRolePolicyDocument: '{"Statement":[]}' });
  await iam.attachRolePolicy({ RoleName: "team", PolicyArn: `arn:aws:iam::${ID}:policy/palisade-dev-boundary` });
  configure("account.deployRoleArns", [Role?.Arn]);
  expectStop(await enter(BOOTSTRAP), "team: it would have 11 managed policies", "allows 10 per role; detach 1");
  expect(account.listWrites()).toEqual([]);
  account.intercept = (call) => (call.action === "iam:GetAccountSummary" ? reject(call, "AccessDenied") : undefined);
  expectStop(await enter("npx palisade bootstrap dev"), "unless the account allows 11", "add --yes");
});

describe("a role without the optional reads, as released versions created it,", () => {
  beforeAll(async () => {
    const { stdout } = await account.run(["npx", "palisade", "bootstrap", "dev", "--print"]);
    const { policies } = JSON.parse(stdout) as { readonly policies: readonly ManagedIamPolicy[] };
    for (const { arn, document } of policies.filter(({ isBoundary }) => !isBoundary)) {
      const PolicyDocument = JSON.stringify(toIamPolicyJson(omitOptionalReads(document.Statement)));
      await new IAM(connect()).createPolicyVersion({ PolicyArn: arn, PolicyDocument, SetAsDefault: true });
    }
  });

  it("leaves the account's checks to the caller", async () => {
    account.quotas["L-1216C47A"] = 1;
    expectStop(await enter(UP), "(quotas)");
  });

  it("deploys with warnings, also if only the workers exceed the quota", async () => {
    account.quotas["L-1216C47A"] = 4;
    expectEnd(await enter(UP), 0, "warn quotas", "permissions of palisade-dev-deploy are not checked");
    expect(readJournal().length).toBeGreaterThan(100);
  });
});

it("a stale role stops a change of the running environment until bootstrap has run", async () => {
  expectEnd(await enter(BOOTSTRAP), 0);
  await addGateway();
  const { length } = readJournal();
  expect((await enter(UP)).text).toMatch(/nothing was changed: .*route53:ChangeResourceRecordSets/);
  expect(readJournal()).toHaveLength(length);
  expectEnd(await enter(BOOTSTRAP), 0);
  const cured = await enter("npx palisade shell dev -- pulumi preview");
  expectEnd(cured, 0, "aws:route53:Record");
  expect(cured.text).not.toMatch(/doesn't allow|are not checked|without checking them/);
});
