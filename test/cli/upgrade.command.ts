/** The command with the real SDK, against an AWS mock on loopback. */
import { execFile } from "node:child_process";
import { chmodSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { PALISADE_ROOT } from "../../cli/lib/root";
import { TALOS_AMI_OWNER_ACCOUNT_ID } from "../../config/schema/contracts";
import { AwsApi, type Call, nest, type Reply, reject } from "../rigs/aws-api/aws-api";
import { type CommandOutput, runCliCommand } from "../support/cli/command";

const ACCOUNT = "111122223333";
const folder = mkdtempSync(join(tmpdir(), "palisade-upgrade-"));
const file = join(folder, "Pulumi.staging.yaml");
const NEW = readFileSync(join(PALISADE_ROOT, "test/support/stack/files/Pulumi.staging.yaml"), "utf8");
const OLD = NEW.replaceAll("v1.14.1", "v1.13.9").replace("1.36.2", "1.35.12");

const official = (release: string, architecture = "amd64"): string => `talos-${release}-eu-central-1-${architecture}`;
const ami = (number: number): string => `ami-${String(number).padStart(17, "0")}`;
const IMAGES: readonly (readonly [id: string, owner: string, name: string])[] = [
  [ami(1), TALOS_AMI_OWNER_ACCOUNT_ID, official("v1.13.9")],
  [ami(2), TALOS_AMI_OWNER_ACCOUNT_ID, official("v1.14.1")],
  [ami(3), TALOS_AMI_OWNER_ACCOUNT_ID, official("v1.13.9", "arm64")],
  [ami(4), TALOS_AMI_OWNER_ACCOUNT_ID, official("v1.14.1", "arm64")],
  [ami(5), ACCOUNT, "gpu-1.13.9-driver-1.14.5"],
  [ami(6), ACCOUNT, "gpu-1.14.1-driver-1.14.5"],
  [ami(7), ACCOUNT, "golden-spring"],
  [ami(8), ACCOUNT, "golden-autumn"],
  [ami(9), TALOS_AMI_OWNER_ACCOUNT_ID, official("v1.14.2-rc.0")],
  [ami(10), "999999999999", official("v1.14.9")],
];
const controlPlanes = [..."abc"].map((identity) => ({ identity, state: "voting" }));
const STATUS = { version: 1, cluster: "whole", settled: true, apiReady: true, controlPlanes, extraMembers: [] };
const runs = (talos: string, kubernetes: string, rest: object = {}) => ({
  look: { ...STATUS, talos, kubernetes, ...rest },
});
const DEFAULTS = {
  ...runs("v1.13.9", "v1.35.12"),
  account: ACCOUNT,
  images: IMAGES,
  refresh: "Successful",
  /** AWS' name of an error, by service. */
  errors: {} as Readonly<Record<string, string>>,
  onRequest: (): void => {},
};
type Aws = Partial<typeof DEFAULTS>;
let aws = DEFAULTS;
const calls = new Set<string>();

function describeImages(query: URLSearchParams): string {
  const pattern = new RegExp(`^${query.get("Filter.1.Value.1")?.replaceAll(".", "\\.").replaceAll("*", ".*")}$`);
  const items = aws.images
    .filter(
      ([id, owner, name]) =>
        pattern.test(query.get("Filter.1.Name") === "name" ? name : id) && (query.get("Owner.1") ?? owner) === owner,
    )
    .map(([imageId, imageOwnerId, name]) => {
      const fields = { imageId, imageOwnerId, name, architecture: name.endsWith("arm64") ? "arm64" : "x86_64" };
      return nest(
        "item",
        Object.entries(fields)
          .map(([tag, value]) => nest(tag, value))
          .join(""),
      );
    });
  return nest("Response imagesSet", items.join(""));
}

function answer({ service, action, parameters, body }: Call): Reply {
  calls.add(service === "lambda" ? String(body) : action);
  aws.onRequest();
  const error = aws.errors[service];
  if (error !== undefined) return reject(400, error);
  if (service === "lambda") return aws.look;
  if (service === "ec2") return describeImages(parameters);
  if (service === "sts") return nest("Response GetCallerIdentityResult Arn", `arn:aws:iam::${aws.account}:user/me`);
  return nest("Response DescribeInstanceRefreshesResult InstanceRefreshes member Status", aws.refresh);
}

let server: AwsApi;
beforeAll(async () => {
  server = await AwsApi.start({ "*": answer });
  delete process.env["AWS_PROFILE"];
  Object.assign(process.env, server.variables);
  const timers = [
    "setTimeout",
    "clearTimeout",
    "setInterval",
    "clearInterval",
    "setImmediate",
    "clearImmediate",
  ] as const;
  jest.useFakeTimers({
    now: new Date("2026-12-01"),
    doNotFake: [...timers, "nextTick", "queueMicrotask", "hrtime", "performance"],
  });
});
afterAll(async () => {
  await server.stop();
  rmSync(folder, { recursive: true });
});

/** `said`: both streams, without line breaks. */
async function upgrade(
  before: string,
  change: Aws,
  ...args: string[]
): Promise<CommandOutput & { text: string; said: string }> {
  aws = { ...DEFAULTS, ...change };
  calls.clear();
  writeFileSync(file, before);
  const ended = await runCliCommand("upgrade", "staging", "--config", file, ...args);
  return { ...ended, text: readFileSync(file, "utf8"), said: (ended.stdout + ended.stderr).replace(/\s+/g, " ") };
}

function addPools(text: string, pools: Readonly<Record<string, string>>): string {
  const lines = Object.entries(pools).map(([name, image]) => {
    const type = name === "arm" ? "m7g.large, architecture: arm64" : "m7i.large";
    return `    - { name: ${name}, instanceType: ${type}, size: 2, min: 2, max: 2, image: ${image} }\n`;
  });
  return text.replace("  palisade:backups:", `${lines.join("")}$&`);
}
const byId = (number: number): string => `{ id: ${ami(number)} }`;
const byName = (owner: string, name: string): string => `{ owner: "${owner}", name: ${name} }`;
const toTalos14 = (text: string): string => text.replaceAll("1.13.9", "1.14.1");
const SINGLE = OLD.replace("count: 3", "count: 1").replace("deletionProtection: false", "$&\n    disposable: true");

test("it writes one step, only reads in AWS, and prints what the guide shows", async () => {
  const { code, stdout, text } = await upgrade(OLD, {});
  expect([code, text]).toEqual([0, toTalos14(OLD)]);
  expect([...calls]).toEqual([
    "GetCallerIdentity",
    '{"request":"look"}',
    "DescribeInstanceRefreshes",
    "DescribeImages",
  ]);
  expect(stdout.split("\n").filter((line) => line.length > 80)).toEqual([]);
  const asInstalled = stdout.replaceAll(/npm run (\S+) --/g, "npx palisade $1");
  expect(readFileSync(join(PALISADE_ROOT, "docs/guides/upgrades.md"), "utf8")).toContain(asInstalled);
});

test("--dry-run shows the same step, and writes nothing", async () => {
  const { code, text, said } = await upgrade(OLD, {}, "--dry-run");
  expect([code, text]).toEqual([0, OLD]);
  expect(said).toMatch(/Would write .* v1.13.9 → v1.14.1.*etcd moves from 3.6 to 3.7/);
});

test("it finds the AMI of every pool, by name and by ID", async () => {
  const named = { named: byName(ACCOUNT, "gpu-1.13.9-driver-1.14.5"), early: byId(2) };
  const before = addPools(OLD, { ...named, arm: byId(3), gpu: byId(5), golden: byId(7) });
  const { code, text } = await upgrade(before, {}, "--image", `golden=${ami(8)}`);
  expect([code, text]).toEqual([
    0,
    toTalos14(addPools(OLD, { ...named, arm: byId(4), gpu: byId(6), golden: byId(8) })),
  ]);
});

test("it takes the newest release that has an AMI for every pool", async () => {
  const images = [...IMAGES, [ami(11), TALOS_AMI_OWNER_ACCOUNT_ID, official("v1.14.10")] as const];
  expect((await upgrade(OLD, { images })).text).toBe(OLD.replaceAll("1.13.9", "1.14.10"));
  expect((await upgrade(addPools(OLD, { arm: byId(3) }), { images })).text).toContain("version: v1.14.1\n");
});

test("a new ID of talos.image needs bootstrap before up", async () => {
  const withId = (number: number) => OLD.replace(/owner: "540036508848"\n.*/, `id: ${ami(number)}`);
  const { text, said } = await upgrade(withId(1), {});
  expect(text).toBe(toTalos14(withId(2)));
  expect(said).toMatch(/Next .* bootstrap -- staging # as an administrator npm run up -- staging/);
});

test.each<[string, string, Aws, string[], string, RegExp]>([
  [
    "a release",
    OLD,
    {},
    ["--kubernetes", "v1.36.2"],
    OLD.replace("1.35.12", "1.36.2"),
    /last API server of Kubernetes 1.35/,
  ],
  ["both", OLD, {}, ["--kubernetes", "1.36.2", "--talos", "1.14"], NEW, /etcd moves .* last API server/],
  [
    "a patch release",
    NEW,
    runs("v1.14.1", "v1.36.2"),
    ["--kubernetes", "1.36"],
    NEW.replace("1.36.2", "1.36.8"),
    /None: up accepts/,
  ],
  ["the current version", OLD, {}, ["--talos", "1.13"], OLD, /Nothing to write/],
  ["a single node", SINGLE, {}, [], SINGLE.replace("1.35.12", "1.36.8"), /controlPlane.count to 3.*restarts the only/],
  ["a failed refresh", OLD, { refresh: "Failed" }, [], toTalos14(OLD), /general-a, general-b did not finish/],
  ["no function", OLD, { errors: { lambda: "ResourceNotFoundException" } }, [], toTalos14(OLD), /does not exist yet/],
  [
    "a single node that was never deployed",
    SINGLE,
    { errors: { lambda: "ResourceNotFoundException" } },
    ["--talos", "v1.14.1"],
    toTalos14(SINGLE),
    /creates the cluster.*acceptedChanges/,
  ],
  ["no etcd", OLD, runs("v1.13.1", "v1.35.1", { cluster: "none" }), [], toTalos14(OLD), /does not exist yet/],
  ["expired credentials", OLD, { errors: { sts: "ExpiredToken" } }, [], toTalos14(OLD), /have expired.*not looked up/],
])("it goes on with %s", async (_, before, change, args, after, words) => {
  expect(await upgrade(before, change, ...args)).toMatchObject({
    code: 0,
    text: after,
    said: expect.stringMatching(words),
  });
});

test("--offline calls nothing", async () => {
  expect([(await upgrade(OLD, {}, "--offline")).text, calls.size]).toEqual([toTalos14(OLD), 0]);
});

const apiDown = { controlPlanes: [...controlPlanes.slice(1), { identity: "a", state: "voting", apiDown: true }] };
const JSON_TEXT = OLD.replace(/(palisade:kubernetes:)\n.*/, `$1 '{"version": "1.35.12"}'`);

test.each<[string, number, string, Aws, string[], RegExp]>([
  ["the last step is not deployed", 1, toTalos14(OLD), {}, [], /runs v1.13.9; first deploy it/],
  ["the checkout is behind", 1, OLD, runs("v1.13.9", "v1.36.2"), [], /runs 1.36.2; update your checkout/],
  ["etcd is degraded", 1, OLD, runs("v1.13.9", "v1.35.12", { cluster: "degraded" }), [], /not healthy/],
  ["an API server is down", 1, OLD, runs("v1.13.9", "v1.35.12", apiDown), [], /not healthy/],
  ["workers are being replaced", 1, OLD, { refresh: "InProgress" }, [], /are being replaced/],
  ["a minor version is skipped", 1, OLD, {}, ["--kubernetes", "1.37"], /go to 1.36 first/],
  ["the version is older", 1, OLD, {}, ["--kubernetes", "1.34"], /is an older minor version/],
  [
    "Talos is too old",
    1,
    OLD.replace("1.35.12", "1.36.2"),
    runs("v1.13.9", "v1.36.2"),
    ["--kubernetes", "1.37"],
    /another Talos/,
  ],
  ["a single node gets a new Talos", 1, SINGLE, {}, ["--talos", "1.14"], /set controlPlane.count to 3/],
  ["the release has no AMI", 1, OLD, {}, ["--talos", "v1.14.9"], /has no AMI talos-v1.14.9/],
  ["two AMIs are unknown", 1, addPools(OLD, { a: byId(7), b: byId(99) }), {}, [], /--image a=ID .* --image b=ID/],
  [
    "a custom AMI is not built yet",
    1,
    addPools(OLD, { gpu: byId(5) }),
    { images: IMAGES.slice(0, 5) },
    [],
    /gpu-1.14.1.* create it with npm run ami -- staging --talos v1.14.1 --pool gpu/,
  ],
  ["an ID cannot be looked up", 1, addPools(OLD, { arm: byId(3) }), {}, ["--offline"], /without AWS/],
  [
    "the given AMI does not fit",
    1,
    addPools(OLD, { a: byId(7) }),
    {},
    ["--image", `a=${ami(3)}`],
    /is for arm64.*named for Talos v1.13.9/,
  ],
  [
    "the value is JSON in a string",
    1,
    JSON_TEXT,
    {},
    ["--kubernetes", "1.36.2"],
    /set kubernetes.version to 1.36.2 yourself/,
  ],
  [
    "options are wrong",
    2,
    OLD,
    {},
    ["--talos", "1.15", "--kubernetes", "latest", "--image", "x=y"],
    /--talos.*--kubernetes.*--image/,
  ],
  ["--image has no use", 2, OLD, {}, ["--kubernetes", "1.36", "--image", "other"], /add --talos/],
  ["the account is another", 2, OLD, { account: "999999999999" }, [], /are for account 999999999999/],
  ["the function is denied", 2, OLD, { errors: { lambda: "AccessDeniedException" } }, [], /denied lambda.*--offline/],
  ["the function answers something else", 2, OLD, { look: {} as typeof DEFAULTS.look }, [], /cannot be used/],
  ["the lookup is denied", 2, OLD, { errors: { ec2: "UnauthorizedOperation" } }, [], /denied ec2:DescribeImages/],
])("it writes nothing if %s", async (_, code, text, change, args, words) => {
  expect(await upgrade(text, change, ...args)).toMatchObject({ code, text, said: expect.stringMatching(words) });
});

test("it keeps an edit that was made meanwhile", async () => {
  const text = `${OLD}# mine\n`;
  expect(await upgrade(OLD, { onRequest: () => writeFileSync(file, text) })).toMatchObject({ code: 2, text });
});

test("as a process, it overrides Pulumi.yaml for one environment, and keeps the file's mode and line ends", async () => {
  const project =
    'name: palisade\nruntime: nodejs\nconfig:\n  palisade:kubernetes:\n    value: { version: "1.35.12" }\n';
  const toWindows = (text: string): string => `\uFEFF${text.replaceAll("\n", "\r\n")}`;
  const before = OLD.replace(/ {2}palisade:kubernetes:\n.*\n/, "");
  aws = DEFAULTS;
  writeFileSync(join(folder, "Pulumi.yaml"), project);
  writeFileSync(file, toWindows(before));
  chmodSync(file, 0o640);
  const args = [
    "--require",
    join(PALISADE_ROOT, "cli/loader.cjs"),
    join(PALISADE_ROOT, "cli/main.ts"),
    "upgrade",
    "staging",
    "--kubernetes",
    "1.36.2",
  ];
  const { stdout } = await promisify(execFile)(process.execPath, args, { cwd: folder, env: process.env });
  expect(stdout).toContain("palisade:kubernetes now overrides Pulumi.yaml");
  expect(readFileSync(file, "utf8")).toBe(toWindows(`${before}  palisade:kubernetes:\n    version: 1.36.2\n`));
  expect([statSync(file).mode & 0o777, readFileSync(join(folder, "Pulumi.yaml"), "utf8")]).toEqual([0o640, project]);
  expect(readdirSync(folder).filter((name) => name.endsWith(".new"))).toEqual([]);
});
