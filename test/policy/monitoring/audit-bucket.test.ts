import { auditBucket } from "../../../policy/monitoring/trail";
import {
  failed,
  type Inputs,
  NOT_APPLICABLE,
  PASS,
  resource,
  told,
  UNKNOWN,
  undecided,
} from "../../support/policy/fixture";
import { BUCKET, type BucketParts, bucket, MANAGEMENT, NO_DELIVERIES, objectsOf, trail } from "../storage-fixture";

const saysOf = (parts: BucketParts, inputs: Inputs = {}) => told(auditBucket, ...bucket("audit", parts), trail(inputs));

const LOGGED = "audit: access to its objects must be recorded, by CloudTrail or by access logs in another bucket";
const UNLOCKED = "audit: must lock its objects by default (object lock with a default retention)";
const blocks = { blockPublicAcls: true, blockPublicPolicy: false, ignorePublicAcls: true };

test("passes for a trail's bucket, and for a tagged one", () => {
  expect(saysOf({})).toEqual(PASS);
  const tagged = bucket("audit", {
    bucket: { tags: { "palisade:role": "audit" } },
    settings: { BucketLogging: { targetBucket: "logs" } },
  });
  expect(told(auditBucket, ...tagged)).toEqual(PASS);
});

test("ignores other buckets", () => {
  expect(told(auditBucket, resource(BUCKET, "other"))).toEqual(NOT_APPLICABLE);
});

test.each<[BucketParts["settings"], string]>([
  [{ BucketPublicAccessBlock: null }, "audit: has no public access block"],
  [
    { BucketPublicAccessBlock: blocks },
    "audit: its public access block must have blockPublicPolicy, restrictPublicBuckets on",
  ],
  [{ BucketVersioning: null }, "audit: must keep versions of its objects"],
  [
    { BucketVersioning: { versioningConfiguration: { status: "Suspended" } } },
    "audit: must keep versions of its objects",
  ],
  [{ BucketObjectLockConfiguration: null }, UNLOCKED],
  [{ BucketObjectLockConfiguration: { objectLockEnabled: "Enabled" } }, UNLOCKED],
])("refuses %j", (settings, message) => {
  expect(saysOf({ settings: settings ?? {} })).toEqual(failed(message));
});

test("requires records of access to the files, except for the trail's own deliveries", () => {
  const selectors = (...more: readonly Inputs[]) => ({
    advancedEventSelectors: [MANAGEMENT, objectsOf("arn:aws:s3:::test-audit/", ...more)],
  });
  expect(saysOf({}, selectors())).toEqual(PASS);
  expect(saysOf({}, selectors(NO_DELIVERIES))).toEqual(PASS);
  expect(saysOf({}, { advancedEventSelectors: [MANAGEMENT] })).toEqual(failed(LOGGED));
  expect(saysOf({}, selectors({ field: "eventName", notEquals: ["GetObject"] }))).toEqual(failed(LOGGED));
});

test("cannot judge what is unknown or not in the stack", () => {
  const hidden = {
    BucketVersioning: { versioningConfiguration: UNKNOWN },
    BucketPublicAccessBlock: { blockPublicAcls: UNKNOWN },
    BucketObjectLockConfiguration: { rule: UNKNOWN },
  };
  expect(saysOf({ settings: hidden })).toEqual(
    undecided(
      "audit: its public access block is not known",
      "audit: must keep versions of its objects; whether it is so is not known",
      "audit: its object lock is not known",
    ),
  );
  expect(told(auditBucket, trail())).toEqual(
    undecided("trail: its bucket is not in the stack, so it cannot be looked at"),
  );
});

test("decides at the first preview, from the engine's references to ids", () => {
  const [made, ...settings] = bucket("audit", { settings: { BucketLogging: { targetBucket: "logs" } } });
  if (made === undefined) throw new Error("no bucket");
  const first = (one: (typeof settings)[number], property: string) =>
    resource(
      one.type,
      one.urn.slice(-5),
      { ...one.inputs, [property]: UNKNOWN },
      { id: null, refersTo: { [property]: [made] } },
    );
  const unmade = resource(BUCKET, "audit", { objectLockEnabled: true }, { id: null });
  expect(
    told(auditBucket, unmade, ...settings.map((one) => first(one, "bucket")), first(trail(), "s3BucketName")),
  ).toEqual(PASS);
});
