/**
 * The life of an environment on three backends, with the installed package and the Pulumi CLI. AWS is a hardened account
 * on moto, and the providers are mocks. `-t` selects a backend. The transcript goes to .palisade/backends.txt.
 */
import { rmSync } from "node:fs";
import { join } from "node:path";
import { EC2 } from "@aws-sdk/client-ec2";
import { IAM } from "@aws-sdk/client-iam";
import { S3 } from "@aws-sdk/client-s3";
import { parseDocument } from "yaml";
import type { PendingOperation } from "../../../cli/commands/recovery/pending";
import { validateAndPlanEnvironment } from "../../../cli/lib/environment";
import { readStackFile } from "../../../config/read/stack-file";
import { ISOLATED_NODE_TAG } from "../../../model/control-plane/cluster-target";
import type { ExportedState } from "../../../model/state";
import type { AwsCall, Reply } from "../../rigs/drills/moto";
import { findCreatedResources } from "../../rigs/lifecycle/recovery";
import { CLOUD_FOLDER, Cloud } from "../../rigs/mock-cloud/cloud";
import { INTERRUPTION, type Interruption } from "../../rigs/mock-cloud/interruption";
import { describeKey } from "../../rigs/mock-cloud/kms";
import { Postgres } from "../../rigs/services/postgres";
import { Account, type Ended, expectEnd, ID, REGION } from "./account";
import { answerAsReconcile, prepareDeployment } from "./deployment";

const TEAM_BUCKET = "team-state";
const TEAM_PATH = "platform/clusters";

const account = new Account({ allowedRegions: [REGION] });
const postgres = new Postgres(account.folder);
const { enter, install } = prepareDeployment(account, "backends");
const connectToS3 = (): S3 => new S3({ ...account.moto.settings, forcePathStyle: true });

beforeAll(async () => {
  await install();
  // No command may follow this login, which a team has for its other projects.
  expectEnd(await enter(`pulumi login file://${account.folder}`), 0);
});

/** Runs a command with further variables. No request may be denied, and the database's password must not be shown. */
async function runPalisade(line: string, variables: NodeJS.ProcessEnv = {}): Promise<Ended> {
  const usual = account.variables;
  account.variables = { ...usual, ...variables };
  const ended = await enter(`npx palisade ${line}`);
  account.variables = usual;
  expect(account.listViolations()).toEqual([]);
  expect(ended.output).not.toContain(postgres.password);
  return ended;
}

/** The exit code isn't 0, because the mock providers create no alarm and no backup on moto. */
async function expectHealthyControlPlane(environment: string): Promise<void> {
  expect((await runPalisade(`status ${environment}`)).text).toContain("control plane ok a voting");
}

async function listKeys(Bucket: string): Promise<readonly string[]> {
  return (await connectToS3().listObjectsV2({ Bucket })).Contents?.map(({ Key = "" }) => Key) ?? [];
}

/**
 * Answers for a KMS key of the mock providers, because moto has neither the key nor the tags that let the deploy role
 * read it.
 */
function answerAsKms(cloudFolder: string, { action, body }: AwsCall): Reply | undefined {
  const key = action === "kms:DescribeKey" ? describeKey(new Cloud(cloudFolder), String(body)) : undefined;
  return key && { text: JSON.stringify(key) };
}

interface Backend {
  /** Returns the URL for `init`. The default backend has none. */
  readonly create?: () => Promise<string>;
  /** Declares further tests for the deployed environment. */
  readonly whileDeployed: () => void;
}

function describeLifecycle(environment: string, { create, whileDeployed }: Backend): void {
  const stackFile = `Pulumi.${environment}.yaml`;
  const cloud = join(account.folder, "cloud", environment);
  const vpc = `urn:pulumi:${environment}::palisade::palisade:index:Environment$palisade:aws:Network$aws:ec2/vpc:Vpc::network`;
  const runPulumi = async (line: string): Promise<void> =>
    expectEnd(await runPalisade(`shell ${environment} -- pulumi ${line}`), 0);

  beforeAll(() => {
    account.variables[CLOUD_FOLDER] = cloud;
    account.intercept = (call) => answerAsKms(cloud, call) ?? answerAsReconcile(cloud)(call);
  });
  // The next `init` would copy this environment's backend.
  afterAll(() => rmSync(join(account.project, stackFile), { force: true }));

  it("bootstrap creates the stack, and a state bucket only for the default", async () => {
    const backend = create === undefined ? "" : ` --backend ${await create()}`;
    expectEnd(await runPalisade(`init ${environment} --region ${REGION}${backend}`), 0);
    expectEnd(await runPalisade(`bootstrap ${environment} --yes`), 0);
    const { Buckets = [] } = await connectToS3().listBuckets();
    expect(Buckets.some(({ Name }) => Name === `palisade-state-${environment}-${ID}`)).toBe(create === undefined);
    expect(account.read(stackFile)).not.toContain(postgres.password);
  });

  it("doctor only reads, and finds the account ready", async () => {
    expectEnd(await runPalisade(`doctor ${environment}`), 0, "Ready");
    expect(account.listWrites()).toEqual([]);
  });

  it("recover adopts the VPC that a killed up has created", async () => {
    const interruption: Interruption = { at: { operation: "create", urn: vpc }, moment: "after" };
    const variables = { [INTERRUPTION]: JSON.stringify(interruption), PULUMI_SKIP_CHECKPOINTS: "false" };
    expectEnd(await runPalisade(`up ${environment} --yes`, variables), 137);
    expectEnd(await runPalisade(`destroy ${environment} --yes`), 2, `npx palisade recover ${environment}`);

    // Without `account.backend`, `recover` reads the backend that plain `pulumi` uses.
    const inShell = create === undefined ? `shell ${environment} -- npx palisade ` : "";
    const report = await runPalisade(`${inShell}recover ${environment} --json`);
    expectEnd(report, 1, vpc);
    const { pending } = JSON.parse(report.stdout) as { readonly pending: readonly PendingOperation[] };
    const [before, repaired] = [`../${environment}-before.json`, `../${environment}-repaired.json`];
    await runPulumi("cancel --yes");
    await runPulumi(`stack export --file ${before}`);
    const unknown = pending.filter(({ meaning }) => meaning === "unknown");
    const ids = findCreatedResources(JSON.parse(account.read(before)) as ExportedState, unknown, new Cloud(cloud));
    const answers = unknown.map(({ label }) =>
      ids.has(label) ? `--found ${label}=${ids.get(label)}` : `--absent ${label}`,
    );
    const repair = `recover ${environment} --state ${before} -o ${repaired} ${answers.join(" ")}`;
    expectEnd(await runPalisade(repair), 0, `adopted ${vpc}`);
    await runPulumi(`stack import --file ${repaired}`);
    await runPulumi("refresh --yes --skip-preview");
  });

  it("the next up finishes without a second VPC", async () => {
    expectEnd(await runPalisade(`up ${environment} --yes`), 0, "palisade@v1.0.0", "apiEndpoint");
    expect(
      new Cloud(cloud).journal().filter(({ urn, operation }) => urn === vpc && operation === "create"),
    ).toHaveLength(1);
  });

  it("status shows the control plane", () => expectHealthyControlPlane(environment));

  whileDeployed();

  it("destroy removes the environment", async () => {
    expectEnd(await runPalisade(`destroy ${environment} --yes`), 0, "no resources left");
    expect(new Cloud(cloud).outsideCluster).toEqual([]);
  });
}

describe("Palisade's bucket:", () =>
  describeLifecycle("dev", {
    whileDeployed() {
      it("the state is where released versions keep it", async () => {
        expect(await listKeys(`palisade-state-dev-${ID}`)).toContain(".pulumi/stacks/palisade/dev.json.gz");
      });
    },
  }));

describe("a team's bucket:", () =>
  describeLifecycle("test", {
    async create() {
      const [s3, Bucket] = [connectToS3(), TEAM_BUCKET];
      await s3.createBucket({ Bucket });
      // S3 gives this encryption to every new bucket, but moto doesn't.
      const Rules = [{ ApplyServerSideEncryptionByDefault: { SSEAlgorithm: "AES256" as const } }];
      await s3.putBucketEncryption({ Bucket, ServerSideEncryptionConfiguration: { Rules } });
      return `s3://${Bucket}/${TEAM_PATH}`;
    },
    whileDeployed() {
      it("nothing is written outside the path", async () => {
        const keys = await listKeys(TEAM_BUCKET);
        expect(keys).toContain(`${TEAM_PATH}/.pulumi/stacks/palisade/test.json`);
        expect(keys.filter((key) => !key.startsWith(`${TEAM_PATH}/.pulumi/`))).toEqual([]);
      });
    },
  }));

describe("PostgreSQL:", () => {
  let url: string;
  afterAll(() => postgres.stop());

  describeLifecycle("qa", {
    async create() {
      account.variables["PGPASSWORD"] = postgres.password;
      url = await postgres.create();
      return url;
    },
    whileDeployed() {
      it("destroy refuses an empty state beside the running cluster", async () => {
        // The mock provider has created the environment's roles only in its own folder.
        const { plan } = validateAndPlanEnvironment(readStackFile(account.project, "qa"));
        for (const { name } of plan.roles)
          await new IAM(account.moto.settings).createRole({ RoleName: name, AssumeRolePolicyDocument: "{}" });
        const original = account.read("Pulumi.qa.yaml");
        const file = parseDocument(original);
        file.setIn(["config", "palisade:account", "backend", "url"], `${url}&table=other`);
        account.edit("Pulumi.qa.yaml", () => String(file));
        try {
          const provider = file.get("secretsprovider");
          expectEnd(await runPalisade(`shell qa -- pulumi stack init qa --secrets-provider ${provider}`), 0);
          const ended = await runPalisade("destroy qa --yes");
          expectEnd(ended, 2, "qa is deployed", "account.backend");
          expect(ended.text).not.toContain("no resources left");
        } finally {
          account.edit("Pulumi.qa.yaml", () => original);
        }
      });

      describe("while the server is stopped,", () => {
        beforeAll(() => postgres.stop());
        afterAll(() => postgres.start());

        it("status shows the control plane", () => expectHealthyControlPlane("qa"));

        it("isolate terminates an isolated worker", async () => {
          const ec2 = new EC2(account.moto.settings);
          const id = await createIsolatedWorker(ec2, "qa");
          expectEnd(
            await runPalisade(`isolate qa ${id} --end --discard-disk --yes`),
            0,
            "lock cannot be read",
            "Done.",
          );
          const { Reservations } = await ec2.describeInstances({ InstanceIds: [id] });
          expect(Reservations?.[0]?.Instances?.[0]?.State?.Name).toBe("terminated");
        });

        it("destroy stops, and names the cause", async () => {
          expectEnd(await runPalisade("destroy qa --yes"), 2, "connection refused");
        });
      });
    },
  });
});

/** Creates a worker and its quarantine on moto, and returns the instance's ID. */
async function createIsolatedWorker(ec2: EC2, environment: string): Promise<string> {
  const tag = (id: string, tags: Readonly<Record<string, string>>): Promise<unknown> => {
    const all = Object.entries({ "palisade:environment": environment, ...tags });
    return ec2.createTags({ Resources: [id], Tags: all.map(([Key, Value]) => ({ Key, Value })) });
  };
  const { Instances } = await ec2.runInstances({ ImageId: "ami-00000000", MinCount: 1, MaxCount: 1 });
  const id = Instances?.[0]?.InstanceId ?? "";
  const { GroupId = "" } = await ec2.createSecurityGroup({ GroupName: id, Description: "Quarantine" });
  await tag(id, { "palisade:role": "worker", [ISOLATED_NODE_TAG]: "true" });
  await tag(GroupId, { "palisade:role": "quarantine", [ISOLATED_NODE_TAG]: id });
  return id;
}
