import { trail as rule } from "../../../policy/monitoring/trail";
import {
  environment,
  failed,
  type Inputs,
  NOT_APPLICABLE,
  PASS,
  resource,
  told,
  UNKNOWN,
  undecided,
} from "../../support/policy/fixture";
import { bucket, key, MANAGEMENT, objectsOf, trail } from "../storage-fixture";

const BACKUPS = bucket("backups", { bucket: { tags: { "palisade:role": "backups" } } });
const logs = key("logs");
const saysOf = (inputs: Inputs) => told(rule, environment(), logs, ...BACKUPS, trail(inputs));

const MUST_MANAGE = "trail: must record all management events: reads and changes, and those of KMS";
const MUST_SEE = "trail: must record what happens to the objects of bucket backups";
const field = (name: string, operator: string, ...values: readonly string[]) => ({ field: name, [operator]: values });
const every = objectsOf("arn:aws:s3:::");

test("passes for a complete trail, and for one with defaults", () => {
  expect(saysOf({})).toEqual(PASS);
  expect(saysOf({ enableLogging: true })).toEqual(PASS);
  expect(told(rule, logs, trail())).toEqual(PASS);
});

test.each<[Inputs, string]>([
  [{ isMultiRegionTrail: false }, "trail: isMultiRegionTrail must be true"],
  [{ enableLogFileValidation: null }, "trail: enableLogFileValidation must be true"],
  [{ kmsKeyId: null }, "trail: kmsKeyId must be a customer-managed key: without it AWS's own key is used"],
  [{ cloudWatchLogsGroupArn: null }, "trail: cloudWatchLogsGroupArn must be set: alarms read the group"],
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
])("refuses %j", (inputs, message) => {
  expect(saysOf(inputs)).toEqual(failed(message));
});

test("one complete trail is enough", () => {
  const poor = {
    ...trail({ isMultiRegionTrail: false, kmsKeyId: null }),
    urn: "urn:pulumi:test::palisade::aws:cloudtrail/trail:Trail::poor",
  };
  expect(told(rule, environment(), logs, poor, trail())).toEqual(PASS);
});

test("events of objects may have a trail of their own", () => {
  const data = trail({ isMultiRegionTrail: false, advancedEventSelectors: [objectsOf("arn:aws:s3:::test-backups/")] });
  const other = { ...data, urn: `${data.urn}-of-objects` };
  expect(told(rule, logs, ...BACKUPS, trail({ advancedEventSelectors: [MANAGEMENT] }), other)).toEqual(PASS);
});

test("a trail that is off doesn't count", () => {
  const none = failed("environment: has no trail that is switched on");
  expect(saysOf({ enableLogging: false })).toEqual(none);
  expect(told(rule, environment())).toEqual(none);
  expect(told(rule, environment({ trail: "existing" }))).toEqual(NOT_APPLICABLE);
  expect(told(rule, resource("aws:ec2/vpc:Vpc", "vpc"))).toEqual(NOT_APPLICABLE);
});

test("cannot judge unknown values", () => {
  const open = (wrong: string) => undecided(`trail: ${wrong}; whether it is so is not known`);
  expect(saysOf({ isMultiRegionTrail: UNKNOWN })).toEqual(undecided("trail: isMultiRegionTrail is not known"));
  expect(saysOf({ advancedEventSelectors: null, eventSelectors: [{ readWriteType: "All" }] }).outcome).toBe(
    "inconclusive",
  );
  expect(saysOf({ enableLogging: UNKNOWN })).toEqual(open("enableLogging must be true"));
  expect(saysOf({ advancedEventSelectors: [MANAGEMENT, objectsOf(UNKNOWN)] })).toEqual(
    open("must record what happens to the objects of bucket backups"),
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
    kmsKeyId: UNKNOWN,
    cloudWatchLogsGroupArn: UNKNOWN,
    advancedEventSelectors: [MANAGEMENT, objectsOf(UNKNOWN)],
  };
  const first = resource(trail().type, "trail", { ...trail().inputs, ...hidden }, { id: null, refersTo });
  expect(told(rule, logs, ...BACKUPS, first)).toEqual(PASS);
});
