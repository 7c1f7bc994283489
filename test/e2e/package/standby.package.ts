/** `init --standby-of` with credentials, and `bootstrap`, while the primary's region is down: on moto, from the sources. */
import { createHash } from "node:crypto";
import { once } from "node:events";
import { cpSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { join, resolve } from "node:path";
import { EC2 } from "@aws-sdk/client-ec2";
import { saveDownloadAtomically } from "../../../cli/lib/chart-downloads";
import { PALISADE_ROOT } from "../../../cli/lib/root";
import { copyExampleProject, PALISADE_NODE_ARGS } from "../../../dev/example-project";
import { listLocalChartFiles } from "../../../model/add-ons/release";
import { PINNED_DOWNLOADS } from "../../../model/downloads";
import type { AwsCall } from "../../rigs/drills/moto";
import { locateReleasedSample } from "../../support/stack/released-samples";
import { Account, type Ended, expectEnd, ID, NEWEST_BASTION, reject } from "./account";
import { buildRequest } from "./company-vpc";

const account = new Account();
const toLostRegion: string[] = [];

function palisade(line: string): Promise<Ended> {
  return account.run([process.execPath, ...PALISADE_NODE_ARGS, ...line.split(" ")]);
}

/** Replaces the project with an example, and moves its stack file into the mock account. */
function useExample(name: string, stackFile: string): void {
  const example = copyExampleProject(name);
  rmSync(account.project, { recursive: true });
  cpSync(example, account.project, { recursive: true });
  rmSync(example, { recursive: true });
  const text = readFileSync(resolve(PALISADE_ROOT, stackFile), "utf8").replaceAll(/111122223333|444455556666/g, ID);
  writeFileSync(join(account.project, stackFile.replace(/.*\//, "")), text);
}

beforeAll(async () => {
  await account.start();
  account.intercept = (call: AwsCall) => {
    if (call.region !== "eu-central-1") return undefined;
    toLostRegion.push(call.action);
    return reject(call, "ServiceUnavailable", 503);
  };
});
afterEach(() => expect(toLostRegion).toEqual([]));
afterAll(() => account.stop());

it("bootstrap resolves what init has marked offline in the shop's standby", async () => {
  useExample("shop", "examples/shop/Pulumi.staging.yaml");
  expectEnd(await palisade("init staging2 --standby-of staging --offline"), 0, "unverified");
  expect(account.calls).toEqual([]);
  expectEnd(await palisade("bootstrap staging2 --print"), 0, `${ID}:policy/palisade-staging2-pod-boundary`);
});

it("init looks up the AMIs of the prod sample's standby", async () => {
  useExample("production", locateReleasedSample("prod"));
  expectEnd(await palisade("init prod2 --standby-of prod"), 0, "were looked up in the account");
  expect(account.listWrites()).toEqual([]);
  expect(account.read("Pulumi.prod2.yaml")).toContain(NEWEST_BASTION);
  expectEnd(await palisade("bootstrap prod2 --print"), 0, `${ID}:role/palisade-prod2-deploy`);
});

it("bootstrap caches a standby's charts, also after init has followed the primary to a new one", async () => {
  useExample("production", "test/support/stack/released-examples/Pulumi.prod.yaml");
  const original = account.read("Pulumi.prod.yaml");
  const publisher = createServer((socket) => socket.destroy())
    .listen(0, "127.0.0.1")
    .unref();
  await once(publisher, "listening");
  const url = `https://127.0.0.1:${(publisher.address() as AddressInfo).port}/chart`;
  // Pins every download to a local file with the given text, and to a publisher that is down.
  const pinDownloads = (text: string): void => {
    const digest = createHash("sha256").update(text).digest("hex");
    const charts = PINNED_DOWNLOADS.map(({ name }) => ({ name, digest, url }));
    account.edit("Pulumi.prod.yaml", () => `${original}  palisade:pins: ${JSON.stringify({ charts })}\n`);
    for (const chart of PINNED_DOWNLOADS)
      saveDownloadAtomically(join(account.project, listLocalChartFiles({ ...chart, digest })[0]), text);
  };
  const bootstrap = (): Promise<Ended> => palisade("bootstrap prod3 --skip-iam --yes");
  pinDownloads("first");
  expectEnd(await palisade("init prod3 --standby-of prod"), 0);
  expectEnd(await bootstrap(), 0, "Copy the charts that a failover needs");
  expectEnd(await palisade("init prod3 --standby-of prod"), 0, "prod3 is up to date");

  pinDownloads("second");
  account.edit("Pulumi.prod.yaml", (text) => text.replace("m7i.large", "m5.large"));
  expectEnd(await palisade("init prod3 --standby-of prod"), 0, "were looked up in the account");
  rmSync(join(account.project, ".palisade/charts"), { recursive: true });
  expectEnd(await bootstrap(), 0, "a failover must download these files from their publishers");
  pinDownloads("second");
  expectEnd(await bootstrap(), 0, "Copy the charts that a failover needs");
  rmSync(join(account.project, ".palisade/charts"), { recursive: true });
  expectEnd(await bootstrap(), 0, "Nothing to change");
  publisher.close();
});

it("init pins another existing VPC", async () => {
  useExample("existing-vpc", "examples/existing-vpc/Pulumi.prod.yaml");
  // The draft has a VPC of its own, and only serves to print the request.
  const ownVpc = "--set network.vpcCidr=10.61.0.0/16 --set access.adminCidrs=null";
  expectEnd(await palisade(`init draft --standby-of prod --offline ${ownVpc}`), 0);
  const request = await palisade("vpc-request draft --cidr 10.62.0.0/22");
  expectEnd(request, 0);
  const { vpcId } = await buildRequest(new EC2(account.moto.settings), request.stdout);
  expectEnd(await palisade(`init prod2 --standby-of prod --vpc ${vpcId}`), 0, "VPC 10.62.0.0/22");
  expect(account.read("Pulumi.prod2.yaml")).not.toMatch(/0123456789abcde|10\.60\.|unverified/);
  expectEnd(await palisade("preview prod2"), 0, "PASSED prod2");
});

it("bootstrap creates a standby beside the primary's own backend, and later trusts another administrator", async () => {
  useExample("production", "examples/production/Pulumi.prod.yaml");
  const backend = '$&    backend: { url: "s3://team-state/platform?region=eu-central-1" }\n';
  account.edit("Pulumi.prod.yaml", (text) => text.replace(/ {2}palisade:account:\n/, backend));
  account.edit("Pulumi.yaml", (text) => `${text}backend: { url: "s3://team-state/platform?region=eu-central-1" }\n`);
  // The charts are pinned to local files, so that no publisher is called.
  const digest = createHash("sha256").update("chart").digest("hex");
  const charts = PINNED_DOWNLOADS.map(({ name }) => ({ name, digest, url: "https://127.0.0.1:1/chart" }));
  account.edit("Pulumi.prod.yaml", (text) => `${text}  palisade:pins: ${JSON.stringify({ charts })}\n`);
  for (const chart of PINNED_DOWNLOADS)
    saveDownloadAtomically(join(account.project, listLocalChartFiles({ ...chart, digest })[0]), "chart");
  expectEnd(await palisade("init prod4 --standby-of prod"), 0);
  expectEnd(await palisade("bootstrap prod4 --yes"), 0, "Let only the deploy role write the state");
  const colleague = `arn:aws:iam::${ID}:user/on-call`;
  expectEnd(await palisade(`bootstrap prod4 --trust ${colleague} --yes`), 0, `Let ${colleague}`);
  expect(account.listWrites()).toEqual([expect.stringContaining("UpdateAssumeRolePolicy")]);
});
