/** `bootstrap` with a team's existing buckets and stacks, and the manual's move of a state: on moto, from the sources. */

import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { createServer, request } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { KMS } from "@aws-sdk/client-kms";
import { S3 } from "@aws-sdk/client-s3";
import { PALISADE_ROOT } from "../../../cli/lib/root";
import { Account, type Ended, expectEnd, ID, REGION, reject } from "./account";

const account = new Account();
const PASSPHRASE = { PULUMI_CONFIG_PASSPHRASE: "example" };
let s3: S3;
let kms: KMS;

const palisade = (line: string): Promise<Ended> => account.runFromSources(line);
const listStorageWrites = (): readonly string[] => account.listWrites().filter((call) => /^(?:s3|kms):/.test(call));

async function init(environment: string, setting = ""): Promise<void> {
  expectEnd(await palisade(`init ${environment} --account ${ID} --region ${REGION} --offline`), 0);
  setAccount(environment, setting);
}

/** Replaces the lines that say where the state is. */
function setAccount(environment: string, setting: string): void {
  account.edit(`Pulumi.${environment}.yaml`, (text) =>
    text.replace(/^ {4}(?:backend|stateBucket):.*\n(?: {6}.*\n)*/m, "").replace("    region:", `    ${setting}\n$&`),
  );
}

async function pulumi(url: string, line: string): Promise<string> {
  const variables = { PULUMI_BACKEND_URL: url, AWS_REGION: REGION, ...PASSPHRASE };
  const ended = await account.run(["pulumi", ...line.split(" ")], variables);
  expectEnd(ended, 0);
  return ended.stdout;
}

beforeAll(async () => {
  await account.start();
  [s3, kms] = [new S3(account.moto.settings), new KMS(account.moto.settings)];
  writeFileSync(join(account.project, "package.json"), "{}");
  await init("dev");
  account.importSources();
  for (const Bucket of ["plain", "encrypted"]) await s3.createBucket({ Bucket });
  await s3.putObject({ Bucket: "plain", Key: "old/.pulumi/stacks/network.json", Body: "{}" });
});
afterEach(() => {
  account.intercept = undefined;
});
afterAll(() => account.stop());

it.each([
  ["stateBucket: plain", 'backend: { url: "s3://plain" }'],
  ['backend: { url: "s3://absent" }', "the bucket absent does not exist"],
  ['backend: { url: "s3://plain/old" }', "pulumi state upgrade"],
])("changes nothing for %s, and says what to do", async (setting, advice) => {
  setAccount("dev", setting);
  expectEnd(await palisade("bootstrap dev --yes"), 2, advice);
  expect(account.listWrites()).toEqual([]);
});

it("adopts a stack with a passphrase, without knowing it", async () => {
  await init("salted", 'backend: { url: "s3://plain/a" }');
  await pulumi("s3://plain/a", "stack init salted");
  expectEnd(await palisade("bootstrap salted --yes"), 0, "knows the passphrase", "enable its versioning");
  expect(listStorageWrites()).toEqual([]);
  expect(account.read("Pulumi.salted.yaml")).not.toContain("secretsprovider");
  expectEnd(await palisade("doctor salted"), 0, "knows the passphrase");
  expectEnd(await palisade("deploy-role salted --json"), 0, "plain/a/.pulumi/stacks/");
  expectEnd(await palisade("deploy-role salted --state-bucket plain"), 2, "leave it out");

  account.edit("Pulumi.salted.yaml", (text) => text.replace(/^encryptionsalt.*\n/m, ""));
  expectEnd(await palisade("bootstrap salted --yes"), 2, "has no secrets provider");
  expect(account.listWrites()).toEqual([]);
});

it("adopts a team's KMS keys without changing them, and prints what another account must allow", async () => {
  const createKey = async (): Promise<string> => (await kms.createKey()).KeyMetadata?.Arn ?? "";
  const [bucketKey, secretsKey] = [await createKey(), await createKey()];
  await kms.createAlias({ AliasName: "alias/team", TargetKeyId: secretsKey });
  const ApplyServerSideEncryptionByDefault = { SSEAlgorithm: "aws:kms", KMSMasterKeyID: bucketKey } as const;
  const ServerSideEncryptionConfiguration = { Rules: [{ ApplyServerSideEncryptionByDefault }] };
  await s3.putBucketEncryption({ Bucket: "encrypted", ServerSideEncryptionConfiguration });
  await init("keyed", 'backend: { url: "s3://encrypted" }');
  await pulumi("s3://encrypted", "stack init keyed --secrets-provider awskms://alias/team");
  expectEnd(await palisade("bootstrap keyed --yes"), 2, `set it to ${bucketKey}`);
  setAccount("keyed", `backend: { url: "s3://encrypted", keyArn: "${bucketKey}" }`);
  expectEnd(await palisade("bootstrap keyed --yes"), 0, `may decrypt with ${secretsKey}`);
  expect(listStorageWrites()).toEqual([]);

  // SIMULATED: another account's bucket denies reading its settings, and the listing that expects this owner.
  account.intercept = (call) =>
    /\?(?:encryption|versioning)|max-keys=1&/.test(call.url) ? reject(call, "AccessDenied") : undefined;
  const printed = await palisade("bootstrap keyed --print");
  expectEnd(printed, 0, "encrypted is in another account");
  const { policies, ownerStatements, bucketPolicy, configKeyStatement } = JSON.parse(printed.stdout);
  expect(Object.keys(ownerStatements)).toEqual(["arn:aws:s3:::encrypted"]);
  expect([bucketPolicy, configKeyStatement]).toEqual([undefined, undefined]);
  for (const key of [bucketKey, secretsKey]) expect(JSON.stringify(policies)).toContain(key);
});

it("signs the requests to an S3-compatible store with its own keys, and shows Pulumi no other profile", async () => {
  // SIMULATED: the store is moto, behind a proxy that records who signs each request.
  const signers = new Set<string | undefined>();
  const store = createServer((incoming, response) => {
    const { method, headers, url } = incoming;
    signers.add(/Credential=(\w+)/.exec(headers.authorization ?? "")?.[1]);
    incoming.pipe(
      request(`${account.moto.settings.endpoint}${url}`, { method, headers }, (answer) => {
        answer.pipe(response.writeHead(answer.statusCode ?? 500, answer.headers));
      }),
    );
  }).unref();
  await once(store.listen(0, "127.0.0.1"), "listening");
  const endpoint = `http://127.0.0.1:${(store.address() as AddressInfo).port}`;
  await init("stored", `backend: { url: "s3://plain/store?endpoint=${endpoint}&s3ForcePathStyle=true&profile=store" }`);
  expectEnd(await palisade("bootstrap stored --yes"), 2, "profile");

  const [file, secret] = [join(account.project, "credentials"), randomUUID()];
  const profiles = ["store", "other"].map(
    (name) => `[${name}]\naws_access_key_id=${name}\naws_secret_access_key=${secret}\n`,
  );
  writeFileSync(file, profiles.join(""));
  const withKeys = (line: string) => account.runFromSources(line, { AWS_SHARED_CREDENTIALS_FILE: file });
  expectEnd(await withKeys("bootstrap stored --yes"), 0);
  // Encrypting a value needs the store's keys for the stack, and the deploy role for KMS.
  const script = 'pulumi config set --secret a b; pulumi stack export; cat "$AWS_SHARED_CREDENTIALS_FILE"';
  writeFileSync(join(account.project, "store.sh"), script);
  const ended = await withKeys("shell stored -- sh -e store.sh");
  expectEnd(ended, 0, "awskms://", "[store]");
  expect(ended.stdout).not.toMatch(new RegExp(`other|${secret}`));
  expect([...signers]).toEqual(["store"]);
  expectEnd(await palisade("shell stored -- true"), 0, "the profile store has no keys");
  store.close();
});

it("moves a state with its secrets as the manual says", async () => {
  setAccount("dev", "");
  expectEnd(await palisade("bootstrap dev --yes"), 0);
  const source = `s3://palisade-state-dev-${ID}`;
  const project = /^name: (.*)/m.exec(account.read("Pulumi.yaml"))?.[1];
  const state = JSON.parse(await pulumi(source, "stack export -s dev"));
  const secret = { "4dabf18193072939515e22adb298388d": "1b47061264138c4ac30d75fd1eb44270", plaintext: '"kept-value"' };
  const type = "pulumi:pulumi:Stack";
  state.deployment.resources = [
    { urn: `urn:pulumi:dev::${project}::${type}::${project}-dev`, type, outputs: { secret } },
  ];
  writeFileSync(join(account.project, "seed.json"), JSON.stringify(state));
  await pulumi(source, "stack import -s dev --file seed.json");
  const before = account.read("Pulumi.dev.yaml");

  const manual = readFileSync(join(PALISADE_ROOT, "docs/guides/state.md"), "utf8");
  writeFileSync(join(account.project, "move.sh"), /mkdir moved[^`]*/.exec(manual)?.[0] ?? "false");
  expectEnd(await palisade("shell dev -- sh -e move.sh"), 0);
  expect(account.read("Pulumi.dev.yaml")).toBe(before);
  // SIMULATED: the manual's aws s3 cp.
  const file = `.pulumi/stacks/${project}/dev.json`;
  expect(account.read(`moved/${file}`)).not.toContain("kept-value");
  await s3.putObject({ Bucket: "plain", Key: `new/${file}`, Body: account.read(`moved/${file}`) });
  setAccount("dev", 'backend: { url: "s3://plain/new" }');
  const adopted = await palisade("bootstrap dev --yes");
  expectEnd(adopted, 0, "Backend: s3://plain/new");
  expect(adopted.text).not.toContain("Initialize");
  // The deploy role can't write this file.
  await s3.headObject({ Bucket: "plain", Key: "new/.pulumi/meta.yaml" });
  expectEnd(await palisade("shell dev -- pulumi stack output secret --show-secrets"), 0, "kept-value");
});

it("limits the secrets of an adopted stack to the deploy role as the manual says", async () => {
  await init("limited", 'backend: { url: "s3://plain/a" }');
  await pulumi("s3://plain/a", "stack init limited");
  const key = (await kms.createKey()).KeyMetadata?.KeyId;
  const provider = `awskms://${key}?region=${REGION}&context_stack=limited`;
  await pulumi("s3://plain/a", `stack change-secrets-provider -s limited ${provider}`);
  const ended = await palisade("bootstrap limited --yes");
  expectEnd(ended, 0, "Let only the deploy role decrypt", "any other stack limited");
  expect(ended.text).not.toContain("CA keys");
});
