import { SECRET_CONFIG_KEYS, stackConfigSchema } from "../../../config/schema/schema";
import { listDocumentedKeys } from "../../../dev/config-docs";
import { listRejectedChanges } from "../../../model/change/compare";
import { buildConfigSnapshotFromPlan } from "../../../model/change/config-snapshot";
import { readDeployedEnvironment } from "../../../model/change/deployed";
import { rejectKeptImages } from "../../../model/change/kept-images";
import { CHANGE_EFFECTS_BY_STACK_FILE_KEY, summarizeStackFileKeyEffects } from "../../../model/change/key-effects";
import { listEffectsOfEdits, planEditedSample, type StackFileEdits } from "../../support/model/change/edited-configs";

const ZONES = ["eu-central-1a", "eu-central-1b", "eu-central-1c"];
const AMI = { id: "ami-0123456789abcdef0" };
const UNPROTECTED = { "protection.deletionProtection": false };
const BACKUPS = {
  backups: {
    recipients: ["age1dmxue97r7f9xukfk35gf5vtpz6gcz4e3dtuwnf0e7gerlc9f4cnsh4uzd9"],
    secretsRecipients: ["age1dht37y0q2r56k40epa3y2q6qnvduxl6zgptdfvvtgdesdlyp9upqcq9maf"],
  },
};
const SINGLE = { ...UNPROTECTED, ...BACKUPS, "protection.disposable": true, "controlPlane.count": 1 };
const volume = (sizeGiB: number) => ({ "controlPlane.volume": { sizeGiB, iops: 3000, throughputMiBps: 125 } });
const pool = (name: string, max = 6) => ({ name, instanceType: "m7i.xlarge", size: 2, min: 1, max });
const SERVING = {
  workers: [pool("general"), pool("ingress")],
  applications: { exposure: "internet", pool: "general", domain: "apps.example.com" },
};

describe("the table of effects", () => {
  const paths = [...listDocumentedKeys(stackConfigSchema).map(({ path }) => path), ...SECRET_CONFIG_KEYS];

  it("declares every key of the schema", () => {
    expect(paths.filter((path) => summarizeStackFileKeyEffects(path) === undefined)).toEqual([]);
    expect(["network.newKey", "workers[].newKey", "newSection"].map(summarizeStackFileKeyEffects)).toEqual(
      Array(3).fill(undefined),
    );
  });

  it("has no key that the schema lacks", () => {
    expect(
      Object.keys(CHANGE_EFFECTS_BY_STACK_FILE_KEY).filter((key) => !paths.includes(key.replace(/\[\]$/, ""))),
    ).toEqual([]);
  });

  it("reads the same values from a plan as from the stack file", () => {
    const { plan, configuration } = planEditedSample(BACKUPS);
    expect(configuration.settings).toMatchObject(buildConfigSnapshotFromPlan(plan, false).settings);
  });
});

it.each<[string, StackFileEdits, StackFileEdits?]>([
  ["no edit", {}],
  ["a reordered list", { workers: [pool("b"), pool("a")] }, { workers: [pool("a"), pool("b")] }],
])("%s has no effect", (...[, change, base]) => {
  expect(listEffectsOfEdits(change, base)).toEqual([]);
});

const listRejected = (change: StackFileEdits, base?: StackFileEdits) =>
  listEffectsOfEdits(change, base).flatMap(({ kind, key }) => (kind === "rejected" ? [key] : []));

it.each<[string, StackFileEdits, StackFileEdits?]>([
  ["account.id", { "account.id": "444455556666" }],
  ["account.stateBucket", { "account.stateBucket": "other-state" }],
  ["network.vpcCidr", { "network.vpcCidr": "10.21.0.0/16" }],
  ["network.vpcCidr", { "network.vpcCidr": "10.21.0.0/16" }, SINGLE],
  ["network.podCidr", { "network.podCidr": "10.240.0.0/16" }],
  ["network.serviceCidr", { "network.serviceCidr": "172.20.0.0/16" }],
  ["network.dnsZone", { "network.dnsZone": "prod.example.internal" }],
  ["kubernetes.version", { "kubernetes.version": "1.37.0" }, { "kubernetes.version": "1.35.4" }],
  ["kubernetes.version", { "kubernetes.version": "1.35.2" }],
  ["talos.version", { "talos.version": "v1.13.9", "talos.image": AMI }],
  ["controlPlane.volume.sizeGiB", volume(100), volume(200)],
  ["account.zones", { "account.zones": ZONES.slice(0, 2) }],
  ["account.zones", { "account.zones": ZONES.slice(0, 2), ...UNPROTECTED }],
  ["applications.exposure", { "applications.exposure": "networks" }, SERVING],
  ["account.backupRegions", { "account.backupRegions": [] }, { "account.backupRegions": ["eu-west-1"] }],
  ["backups", { backups: undefined }, BACKUPS],
  ["secretsBundle", { secretsBundle: "a" }],
  ["secretsBundle", { secretsBundle: undefined }, { secretsBundle: "a" }],
  ["talosAuthority", { talosAuthority: undefined }, { talosAuthority: "a" }],
  ["protection.deletionProtection", { "talos.image": AMI }, { "protection.disposable": true }],
  ["protection.disposable", { "protection.disposable": true }],
  ["talos.image", { "talos.image": AMI }, SINGLE],
  ["talos.image", { "talos.image": AMI, "controlPlane.count": 1 }, { ...SINGLE, "controlPlane.count": 3 }],
  ["encryption.diskKey", { "encryption.diskKey": "tpm" }, SINGLE],
  ["backups", { "kubernetes.version": "1.36.3" }, { ...SINGLE, backups: undefined }],
])("rejects a change of %s: %j", (...[key, change, base]) => {
  expect(listRejected(change, base)).toEqual([key]);
});

it.each<[StackFileEdits, StackFileEdits?]>([
  [{ "kubernetes.version": "1.37.0" }],
  [{ "kubernetes.version": "1.36.1" }],
  [{ ...volume(100), "talos.image": AMI }, volume(200)],
  [{ "account.zones": ZONES.slice(0, 2) }, UNPROTECTED],
  [{ backups: undefined }, { ...BACKUPS, ...UNPROTECTED, "protection.disposable": true }],
  [{ "kubernetes.version": "1.36.3" }, SINGLE],
  [{ "protection.disposable": true, "protection.confirmRemoval": "prod" }],
  [{ "protection.disposable": false }, { "protection.disposable": true }],
])("accepts %j", (...[change, base]) => {
  expect(listRejected(change, base)).toEqual([]);
});

it.each([
  [false, {}, [/protection.disposable: the change from false to true .* also set protection.confirmRemoval/]],
  [false, { "protection.confirmRemoval": "prod" }, []],
  [true, {}, []],
  [undefined, {}, []],
])("up compares a state whose output disposable is %s with a disposable plan and %j", (disposable, edits, expected) => {
  const urn = "urn:pulumi:prod::palisade::palisade:index:Environment::environment";
  const { settings } = readDeployedEnvironment([{ urn, outputs: { disposable } }]).configuration;
  const { plan } = planEditedSample({ "protection.disposable": true, ...edits });
  expect(listRejectedChanges({ settings }, buildConfigSnapshotFromPlan(plan, false))).toEqual(
    expected.map((pattern) => expect.stringMatching(pattern)),
  );
});

const CONTROL_PLANE = ["a", "b", "c"].map((identity) => `control-plane-${identity}`);
const GENERAL = ["a", "b", "c"].map((zone) => `workers-general-${zone}`);
const all = (action: string, ...names: readonly string[]) => names.map((name) => `${action} ${name}`);

it.each<[StackFileEdits, readonly string[], StackFileEdits?]>([
  [{ "kubernetes.version": "1.36.3" }, all("replaced", ...CONTROL_PLANE, ...GENERAL)],
  [{ "controlPlane.instanceType": "m7i.xlarge" }, all("restarted", ...CONTROL_PLANE)],
  [{ "workers.0.labels": { tier: "web" } }, all("replaced", ...GENERAL)],
  [
    { "registryLogins.0.revision": 2 },
    all("replaced", ...CONTROL_PLANE),
    { registryLogins: [{ registry: "docker.io", username: "puller" }], registryPasswords: "a" },
  ],
  [{ "workers.0.name": "main" }, all("removed", ...GENERAL)],
  [{ "access.bastion.image": AMI }, all("replaced", "bastion", "bastion-standby")],
  [{ tags: { owner: "shop" }, "workers.0.size": 6, ...volume(200) }, []],
  [
    { "controlPlane.count": 3, "talos.image": AMI },
    ["deferred control-plane-a", ...all("deferred", ...GENERAL)],
    SINGLE,
  ],
])("predicts the steps of %j", (...[change, steps, base]) => {
  const effects = listEffectsOfEdits(change, base);
  expect(effects.flatMap(({ steps = [] }) => steps.map(({ action, name }) => `${action} ${name}`))).toEqual(steps);
});

it.each<[string, string, RegExp, StackFileEdits, StackFileEdits?]>([
  ["data", "backups.keepDays", /expires/, { "backups.keepDays": 30 }, { ...BACKUPS, "backups.keepDays": 365 }],
  ["data", "logs.retentionDays", /expires/, { "logs.retentionDays": 90 }],
  ["protection", "logs.retentionDays", /shortens the Object Lock/, { "logs.retentionDays": 90 }],
  ["in-place", "logs.retentionDays", /extends the Object Lock/, { "logs.retentionDays": 400 }],
  [
    "data",
    "gitOps.repositories[shop]",
    /PVCs/,
    { gitOps: undefined },
    { gitOps: { repositories: [{ namespace: "shop", url: "https://example.com/shop" }] } },
  ],
  ["capacity", "workers[general].max", /up to 3 of/, { "workers.0.max": 3 }],
  [
    "capacity",
    "workers[general].max",
    /none in eu-central-1c/,
    { workers: [pool("general", 2)] },
    { workers: [pool("general", 3)] },
  ],
  ["capacity", "applications.pool", /fails every request/, { "applications.pool": "ingress" }, SERVING],
  ["in-place", "workers[general].size", /no existing group/, { "workers.0.size": 6 }],
  ["access", "access.talos.admin", /gives os:admin/, { "access.talos.admin": ["arn:aws:iam::111122223333:role/*"] }],
  ["protection", "addOns.falco.enabled", /turns off/, { addOns: { falco: { enabled: false } } }],
  ["bootstrap", "account.backupRegions", /first/, { "account.backupRegions": ["eu-west-1"] }],
])("finds an effect of the kind %s for %s", (...[kind, key, text, change, base]) => {
  const causes = expect.arrayContaining([expect.objectContaining({ key })]);
  expect(listEffectsOfEdits(change, base)).toContainEqual(
    expect.objectContaining({ kind, causes, text: expect.stringMatching(text) }),
  );
});

const listKeptImages = (change: StackFileEdits, base: StackFileEdits) =>
  rejectKeptImages(planEditedSample(base).configuration, planEditedSample({ ...base, ...change }).configuration);

it.each<[string | undefined, StackFileEdits]>([
  ["the control plane and pool general", {}],
  ["pool general", { "talos.image": { id: "ami-0aaaaaaaaaaaaaaa1" } }],
  ["the control plane", { "workers.0.image": { id: "ami-0aaaaaaaaaaaaaaa2" } }],
  [undefined, { "talos.image": { id: "ami-0aaaaaaaaaaaaaaa1" }, "workers.0.image": { id: "ami-0aaaaaaaaaaaaaaa2" } }],
])("a new minor version of Talos keeps the AMI of: %s", (names, change) => {
  const base = { "talos.version": "v1.13.9", "talos.image": AMI, "workers.0.image": { id: "ami-0bbbbbbbbbbbbbbb1" } };
  const effects = listKeptImages({ "talos.version": "v1.14.1", ...change }, base);
  expect(effects.flatMap(({ text }) => /^keeps the AMI of (.+): .* Talos 1.14/.exec(text)?.[1] ?? [])[0]).toBe(names);
});

const recordContents = (version: string) => ({
  "talos.image": {
    ...AMI,
    contents: { version, architecture: "amd64", extensions: ["siderolabs/ecr-credential-provider"] },
  },
});

it.each<[string, number, StackFileEdits, StackFileEdits]>([
  ["the same AMI", 1, {}, {}],
  ["the same AMI, and edited contents", 1, recordContents("v1.14.8"), recordContents("v1.14.1")],
  ["the same AMI, whose contents are now recorded", 0, recordContents("v1.14.8"), {}],
  ["another AMI", 0, { "talos.image": { id: "ami-0aaaaaaaaaaaaaaa1" } }, {}],
])("a patch release of Talos with %s has %d rejections", (_, count, change, base) => {
  const old = { "talos.version": "v1.14.1", "talos.image": AMI, ...base };
  const rejection = { kind: "rejected", key: "talos.version", text: expect.stringMatching(/run the AMI's release/) };
  expect(listKeptImages({ "talos.version": "v1.14.8", ...change }, old)).toMatchObject(Array(count).fill(rejection));
});

it("gives each effect the key and both values", () => {
  // With another trail there is no audit bucket, and so no lock.
  const trail = { mode: "existing", arn: "arn:aws:cloudtrail:eu-central-1:999988887777:trail/organization" };
  expect(listEffectsOfEdits({ "logs.retentionDays": 400 }, { "logs.trail": trail })).toEqual([
    {
      kind: "in-place",
      text: expect.stringMatching(/^keeps logs for longer, [^;]*$/),
      causes: [{ key: "logs.retentionDays", before: 365, after: 400 }],
    },
  ]);
});

it("names a patch as the cause, and shows none of its values", () => {
  const patch = (count: string) => ({
    "talos.workerPatches": [{ machine: { sysctls: { "vm.max_map_count": count } } }],
  });
  const [effect, ...others] = listEffectsOfEdits(patch("262144"), patch("131072"));
  expect([effect?.causes.map(({ key }) => key), others]).toEqual([["talos.workerPatches"], []]);
  expect(JSON.stringify(effect)).not.toContain("262144");
});

it("still lists access and data beside another account", () => {
  const effects = listEffectsOfEdits({ "account.id": "444455556666", "logs.retentionDays": 90 });
  expect(effects.map(({ kind }) => kind)).toEqual(expect.arrayContaining(["rejected", "data"]));
});

it("says that a held run still gives a pool its new instance type", () => {
  const effects = listEffectsOfEdits({ "controlPlane.count": 3, "workers.0.instanceType": "m7i.2xlarge" }, SINGLE);
  expect(effects.map(({ text }) => text)).toContain(
    "replaces those workers of pool general that no longer fit its instance types or its share of spot instances",
  );
});

it("rejects a change of the backend only if the state would be in another place", () => {
  const at = (url: string, organization?: string) => ({
    "account.backend": { url, ...(organization && { organization }) },
  });
  const cloud = "https://api.pulumi.com";
  expect(listRejected(at("s3://ours"))).toEqual(["account.backend"]);
  expect(listRejected(at("s3://ours/a"), at("s3://ours/b"))).toEqual(["account.backend"]);
  expect(listRejected(at(cloud, "acme"), at(cloud, "other"))).toEqual(["account.backend"]);
  expect(listRejected(at("postgres://ci@db/state?sslmode=verify-full"), at("postgres://db/state"))).toEqual([]);
  expect(
    listRejected({ ...at("s3://ours"), "account.stateBucket": undefined }, { "account.stateBucket": "ours" }),
  ).toEqual([]);
});
