import { inputsView, outputsView, type StateResource } from "../../../cli/evaluate/state-view";
import {
  bucketsAt,
  copiesOf,
  encryptionKeyOf,
  isForAll,
  isLockable,
  lockedDays,
  mustBePrivate,
  mustKeepVersions,
  rulesOf,
  settingOf,
} from "../../../policy/backups/buckets";
import { PASS } from "../../../policy/rule";
import { type ResourceView, StackView, valueAt } from "../../../policy/stack/stack";
import { UNKNOWN as HIDDEN, type Value } from "../../../policy/stack/value";
import { type Inputs, idOf, resource, UNKNOWN } from "../../support/policy/fixture";

const BUCKET = "aws:s3/bucket:Bucket";
const part = (name: string) => `aws:s3/${name.charAt(0).toLowerCase()}${name.slice(1)}:${name}`;

function viewOf(...resources: readonly StateResource[]): readonly [StackView, ResourceView] {
  const stack = new StackView(resources.map((one) => outputsView(one)));
  const bucket = stack.resources[0];
  if (bucket === undefined) throw new Error("no bucket");
  return [stack, bucket];
}

/** What is read of a bucket with a setting beside it. */
const beside = <T>(read: (stack: StackView, bucket: ResourceView) => T, name: string, inputs: Inputs): T =>
  read(...viewOf(resource(BUCKET, "a"), resource(part(name), "a", { bucket: idOf("a"), ...inputs })));
const bare = viewOf(resource(BUCKET, "a"));

const KEY = "arn:aws:kms:eu-central-1:111122223333:key/1";

test("versions are kept", () => {
  const outcome = (status: string) =>
    beside(mustKeepVersions, "BucketVersioning", { versioningConfiguration: { status } }).outcome;
  expect(mustKeepVersions(...bare).outcome).toBe("fail");
  expect([outcome("Enabled"), outcome("Suspended"), outcome(UNKNOWN)]).toEqual(["pass", "fail", "inconclusive"]);
});

test("a setting in two resources is unknown", () => {
  const versioning = (name: string, bucket: string) =>
    resource(part("BucketVersioning"), name, { bucket: idOf(bucket) });
  const own = [resource(BUCKET, "a"), resource(BUCKET, "b"), versioning("kept", "a")];
  const read = (...more: readonly StateResource[]) => settingOf(...viewOf(...own, ...more), "versioning");
  expect(read(versioning("late", "a"))).toBe(HIDDEN);
  expect(read(versioning("of b", "b"))).toMatchObject({ name: "kept" });
});

test("the key of the default encryption", () => {
  const name = "BucketServerSideEncryptionConfiguration";
  const key = (rules: unknown) => {
    const place = beside(encryptionKeyOf, name, { rules });
    return place === undefined || place === HIDDEN ? place : valueAt(place);
  };
  expect(encryptionKeyOf(...bare)).toBeUndefined();
  expect(key([{ applyServerSideEncryptionByDefault: { sseAlgorithm: "aws:kms", kmsMasterKeyId: KEY } }])).toBe(KEY);
  expect(key([{ applyServerSideEncryptionByDefault: { sseAlgorithm: "AES256" } }])).toBeUndefined();
  expect(key(UNKNOWN)).toBe(HIDDEN);
});

test("switches of the public access block", () => {
  const all = { blockPublicAcls: true, blockPublicPolicy: true, ignorePublicAcls: true, restrictPublicBuckets: true };
  const read = (more: Inputs) => beside(mustBePrivate, "BucketPublicAccessBlock", { ...all, ...more });
  expect(mustBePrivate(...bare)).toMatchObject({ outcome: "fail" });
  expect(read({})).toEqual(PASS);
  expect(read({ ignorePublicAcls: false })).toMatchObject({
    message: "its public access block must have ignorePublicAcls on",
  });
  expect(read({ ignorePublicAcls: UNKNOWN })).toMatchObject({ outcome: "inconclusive" });
});

test("the lock and its default retention", () => {
  const name = "BucketObjectLockConfiguration";
  const days = (defaultRetention: Inputs) => beside(lockedDays, name, { rule: { defaultRetention } });
  expect(lockedDays(...bare)).toBeUndefined();
  expect([days({ days: 30 }), days({ years: 2 }), days({ days: UNKNOWN })]).toEqual([30, 730, HIDDEN]);
  expect(isLockable(...bare)).toBe(false);
  expect(isLockable(...viewOf(resource(BUCKET, "a", { objectLockEnabled: true })))).toBe(true);
  expect(beside(isLockable, name, {})).toBe(true);
});

test("rules that are on, and those for every object", () => {
  const read = (rules: unknown) =>
    rulesOf(outputsView(resource(part("BucketLifecycleConfiguration"), "a", { rules: rules as Value })));
  expect(read([{ status: "Disabled" }, { status: "Enabled" }])).toEqual([["rules", 1]]);
  expect(read(UNKNOWN)).toBeUndefined();
  expect([{}, { filter: {} }, { filter: { prefix: "" } }].map(isForAll)).toEqual([true, true, true]);
  expect([{ prefix: "a/" }, { filter: { and: { tags: { a: "b" } } } }].map(isForAll)).toEqual([false, false]);
});

test("destinations of a replication that is on", () => {
  const destination = { bucket: "arn:aws:s3:::b" };
  const rules = [
    { status: "Disabled", destination },
    { status: "Enabled", destination },
  ];
  const read = (inputs: Inputs) => beside(copiesOf, "BucketReplicationConfig", inputs)?.map(valueAt);
  expect(copiesOf(...bare)).toEqual([]);
  expect(read({ rules })).toEqual([rules[1]]);
  expect(read({ rules: UNKNOWN })).toBeUndefined();
});

describe("which bucket a setting is of", () => {
  const bucket = resource(BUCKET, "a", { bucket: "palisade-a" }, { id: null });
  const versioning = (inputs: Inputs, refersTo = {}) =>
    resource(part("BucketVersioning"), "a", inputs, { id: null, refersTo });

  test("from the engine's references before there are ids", () => {
    const read = (setting: StateResource) => settingOf(...viewOf(bucket, setting), "versioning");
    expect(read(versioning({ bucket: UNKNOWN }, { bucket: [bucket] }))).toBeDefined();
    expect(read(versioning({ bucket: "another" }))).toBeUndefined();
  });

  test("through another setting, by name and by ARN", () => {
    const first = versioning({ bucket: UNKNOWN }, { bucket: [bucket] });
    const policy = resource(part("BucketPolicy"), "a", { bucket: UNKNOWN }, { refersTo: { bucket: [first] } });
    const [stack, view] = viewOf(bucket, first, policy);
    expect(settingOf(stack, view, "policy")).toBeDefined();
    const named = ["arn:aws:s3:::palisade-a/flow-logs", "palisade-a"].map((name) =>
      bucketsAt(stack, { on: inputsView(resource("x", "x", { name })), path: ["name"] }),
    );
    expect(named.map(({ resources }) => resources)).toEqual([[view], [view]]);
  });
});
