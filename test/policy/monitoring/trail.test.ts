import { cloudTrailCoversAllRegionsPolicy as testedPolicy } from "../../../policy/monitoring/trail";
import {
  createEnvironmentResource,
  createResource,
  type FixtureProperties,
  getPolicyReport,
  NOT_APPLICABLE_REPORT,
  PASSED_REPORT,
  toFailedReport,
  toUndecidedReport,
  UNKNOWN_STRING,
} from "../../support/policy/fixture";
import { bucket, key, MANAGEMENT, objectsOf, trail } from "../storage-fixture";

const BACKUPS = bucket("backups", { bucket: { tags: { "palisade:role": "backups" } } });
const logs = key("logs");
const getReport = (inputs: FixtureProperties) =>
  getPolicyReport(testedPolicy, createEnvironmentResource(), logs, ...BACKUPS, trail(inputs));

const MUST_MANAGE = "trail: must record all management events: both reads and writes, including KMS events";
const MUST_SEE = "trail: must record S3 data events for bucket backups";
const field = (name: string, operator: string, ...values: readonly string[]) => ({ field: name, [operator]: values });
const every = objectsOf("arn:aws:s3:::");

test("passes for a complete trail, and for one with defaults", () => {
  expect(getReport({})).toEqual(PASSED_REPORT);
  expect(getReport({ enableLogging: true })).toEqual(PASSED_REPORT);
  expect(getPolicyReport(testedPolicy, logs, trail())).toEqual(PASSED_REPORT);
});

test.each<[FixtureProperties, string]>([
  [{ isMultiRegionTrail: false }, "trail: isMultiRegionTrail must be true"],
  [{ enableLogFileValidation: null }, "trail: enableLogFileValidation must be true"],
  [{ kmsKeyId: null }, "trail: kmsKeyId is not set, so the data is not encrypted with a customer-managed KMS key"],
  [
    { cloudWatchLogsGroupArn: null },
    "trail: cloudWatchLogsGroupArn must be set: alarms read the events from that log group",
  ],
  [{ advancedEventSelectors: [every] }, MUST_MANAGE],
  [
    {
      advancedEventSelectors: [
        every,
        { fieldSelectors: [...MANAGEMENT.fieldSelectors, field("readOnly", "equals", "false")] },
      ],
    },
    MUST_MANAGE,
  ],
  [
    {
      advancedEventSelectors: [
        every,
        { fieldSelectors: [...MANAGEMENT.fieldSelectors, field("eventSource", "notEquals", "kms.amazonaws.com")] },
      ],
    },
    MUST_MANAGE,
  ],
  [{ advancedEventSelectors: null }, MUST_SEE],
  [{ advancedEventSelectors: [MANAGEMENT, objectsOf("arn:aws:s3:::another/")] }, MUST_SEE],
  [{ advancedEventSelectors: [MANAGEMENT, objectsOf("arn:aws:s3:::test-backups/daily/")] }, MUST_SEE],
  [
    { advancedEventSelectors: [MANAGEMENT, objectsOf("arn:aws:s3:::", field("readOnly", "equals", "false"))] },
    MUST_SEE,
  ],
])("rejects %j", (inputs, message) => {
  expect(getReport(inputs)).toEqual(toFailedReport(message));
});

test("one complete trail is enough", () => {
  const poor = {
    ...trail({ isMultiRegionTrail: false, kmsKeyId: null }),
    urn: "urn:pulumi:test::palisade::aws:cloudtrail/trail:Trail::poor",
  };
  expect(getPolicyReport(testedPolicy, createEnvironmentResource(), logs, poor, trail())).toEqual(PASSED_REPORT);
});

test("events of objects may have a trail of their own", () => {
  const data = trail({ isMultiRegionTrail: false, advancedEventSelectors: [objectsOf("arn:aws:s3:::test-backups/")] });
  const other = { ...data, urn: `${data.urn}-of-objects` };
  expect(
    getPolicyReport(testedPolicy, logs, ...BACKUPS, trail({ advancedEventSelectors: [MANAGEMENT] }), other),
  ).toEqual(PASSED_REPORT);
});

test("a trail that is off doesn't count", () => {
  const none = toFailedReport("environment: the stack has no CloudTrail trail with logging enabled");
  expect(getReport({ enableLogging: false })).toEqual(none);
  expect(getPolicyReport(testedPolicy, createEnvironmentResource())).toEqual(none);
  expect(getPolicyReport(testedPolicy, createEnvironmentResource({ trail: "existing" }))).toEqual(
    NOT_APPLICABLE_REPORT,
  );
  expect(getPolicyReport(testedPolicy, createResource("aws:ec2/vpc:Vpc", "vpc"))).toEqual(NOT_APPLICABLE_REPORT);
});

test("cannot evaluate unknown values", () => {
  const open = (wrong: string) => toUndecidedReport(`trail: ${wrong}; this depends on an unknown value`);
  expect(getReport({ isMultiRegionTrail: UNKNOWN_STRING })).toEqual(
    toUndecidedReport("trail: isMultiRegionTrail is not known"),
  );
  expect(getReport({ advancedEventSelectors: null, eventSelectors: [{ readWriteType: "All" }] }).outcome).toBe(
    "inconclusive",
  );
  expect(getReport({ enableLogging: UNKNOWN_STRING })).toEqual(open("enableLogging must be true"));
  expect(getReport({ advancedEventSelectors: [MANAGEMENT, objectsOf(UNKNOWN_STRING)] })).toEqual(
    open("must record S3 data events for bucket backups"),
  );
});

test("decides at the first preview, from the engine's references to ids", () => {
  const [made] = BACKUPS;
  const refersTo = {
    kmsKeyId: [logs],
    advancedEventSelectors: made === undefined ? [] : [made],
    cloudWatchLogsGroupArn: [logs],
  };
  const hidden = {
    kmsKeyId: UNKNOWN_STRING,
    cloudWatchLogsGroupArn: UNKNOWN_STRING,
    advancedEventSelectors: [MANAGEMENT, objectsOf(UNKNOWN_STRING)],
  };
  const first = createResource(trail().type, "trail", { ...trail().inputs, ...hidden }, { id: null, refersTo });
  expect(getPolicyReport(testedPolicy, logs, ...BACKUPS, first)).toEqual(PASSED_REPORT);
});
