/** `up --refresh` after somebody has changed a log group's retention, with the real AWS provider on moto. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { CloudWatchLogs } from "@aws-sdk/client-cloudwatch-logs";
import type { Moto } from "../../rigs/drills/moto";
import type { EngineRun, EngineStack } from "../../rigs/engine/engine-stack";
import { startAwsEmulator } from "../../rigs/providers/aws-emulator";
import { loadTestEnvironment } from "../../support/stack/test-environments";
import { onEngine, removeStacks, succeeded } from "../engine/engine-run";

const KEYS = ["raised", "lowered", "unlimited", "deleted", "untouched"];
const { account } = loadTestEnvironment("staging").plan;

/** Only the log groups of an environment. standby.engine.ts raises a retention in a whole one. */
const PROGRAM = `import { Provider } from "@pulumi/aws/provider";
import * as pulumi from "@pulumi/pulumi";
import { LogGroups } from "./components/monitoring/log-groups";
import { readDeployedState } from "./components/run/deployed-state";
import { findRaisedLogRetentions } from "./components/run/log-retention";

export = async () => {
  const provider = new Provider("aws", { region: "${account.region}" });
  const parent = new pulumi.ComponentResource("palisade:index:Environment", "environment", {}, { providers: [provider] });
  const retentionDays = Number(process.env["RETENTION_DAYS"]);
  const logGroups: any = ${JSON.stringify(KEYS)}.map((key) => ({ key, name: key, retentionDays }));
  const raisedRetentions = await findRaisedLogRetentions(logGroups, await readDeployedState(), { provider });
  const keyArn = "arn:aws:kms:${account.region}:${account.id}:key/11111111-2222-3333-4444-555555555555";
  new LogGroups("log-groups", { logGroups, keyArn, tags: {}, protect: false, raisedRetentions }, { parent });
};
`;

let moto: Moto;
let stack: EngineStack;
let logs: CloudWatchLogs;

async function deploy(days: number): Promise<EngineRun> {
  const variables = { RETENTION_DAYS: String(days) };
  return succeeded(await stack.up({ policies: false, flags: { refresh: true }, variables }));
}

async function readRetentions(): Promise<Readonly<Record<string, number | undefined>>> {
  const { logGroups = [] } = await logs.describeLogGroups({});
  return Object.fromEntries(logGroups.map(({ logGroupName, retentionInDays }) => [logGroupName, retentionInDays]));
}

beforeAll(async () => {
  moto = await startAwsEmulator(account);
  logs = new CloudWatchLogs(moto.settings);
  ({ stack } = await onEngine("staging", { real: ["aws"], awsEndpoint: moto.address }));
  writeFileSync(join(stack.folder, "project/index.ts"), PROGRAM);
  await deploy(90);
});

afterAll(() => {
  moto?.stop();
  removeStacks();
});

const KEPT = { raised: 731, lowered: 90, unlimited: 3653, deleted: 90, untouched: 90 };

it("keeps a raised retention, and repairs the others", async () => {
  await logs.putRetentionPolicy({ logGroupName: "raised", retentionInDays: 731 });
  await logs.putRetentionPolicy({ logGroupName: "lowered", retentionInDays: 1 });
  await logs.deleteRetentionPolicy({ logGroupName: "unlimited" });
  await logs.deleteLogGroup({ logGroupName: "deleted" });
  const { printed, log } = await deploy(90);
  expect(await readRetentions()).toEqual(KEPT);
  expect(printed).toContain("raised keeps its events for 731 days instead of the stack file's 90");
  expect(printed).not.toContain("Cannot tell");
  expect(log.errors).toEqual([]);
});

it("keeps it in later runs, whose state has the raised value", async () => {
  expect((await deploy(90)).log.changes).toEqual([]);
  expect(await readRetentions()).toEqual(KEPT);
});

it("applies a changed value of the stack file to all log groups", async () => {
  await deploy(30);
  expect(await readRetentions()).toEqual(Object.fromEntries(KEYS.map((key) => [key, 30])));
});
