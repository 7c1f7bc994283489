import { alarmedAuthorityUse, recordedAuthorityUse } from "../../../policy/keys/authority";
import {
  environment,
  failed,
  type Inputs,
  idOf,
  NOT_APPLICABLE,
  PASS,
  resource,
  told,
  UNKNOWN,
  undecided,
} from "../../support/policy/fixture";
import { heard, unmade, watch } from "../alarms-fixture";

const READERS = ["arn:aws:iam::123456789012:role/deploy"];
const ARN = "arn:aws:secretsmanager:eu-central-1:123456789012:secret:";
const secret = (inputs: Inputs = { name: "talos-secrets" }) =>
  resource("aws:secretsmanager/secret:Secret", "bundle", inputs, { outputs: { arn: `${ARN}talos-secrets-Ab1Cd2` } });
const trail = (inputs: Inputs = {}) => resource("aws:cloudtrail/trail:Trail", "trail", inputs);

const NOT_RECORDED = "environment: a trail must record all management events, which show who reads the CAs' keys";
const other = resource("aws:secretsmanager/secretVersion:SecretVersion", "bundle", {
  secretId: idOf("bundle"),
  secretString: "a password",
});

describe("recorded reads of the authority", () => {
  test.each<[Inputs]>([
    [{}],
    [{ advancedEventSelectors: [{ fieldSelectors: [{ field: "eventCategory", equals: ["Management"] }] }] }],
  ])("pass with the trail %j", (inputs) => {
    expect(told(recordedAuthorityUse, environment(), secret(), trail(inputs))).toEqual(PASS);
  });

  test.each<[Inputs]>([
    [{ enableLogging: false }],
    [{ advancedEventSelectors: [{ fieldSelectors: [{ field: "eventCategory", equals: ["Data"] }] }] }],
    [
      {
        advancedEventSelectors: [
          {
            fieldSelectors: [
              { field: "eventCategory", equals: ["Management"] },
              { field: "readOnly", equals: ["false"] },
            ],
          },
        ],
      },
    ],
    [
      {
        advancedEventSelectors: [
          {
            fieldSelectors: [
              { field: "eventSource", notEquals: ["kms.amazonaws.com", "secretsmanager.amazonaws.com"] },
              { field: "eventCategory", equals: ["Management"] },
            ],
          },
        ],
      },
    ],
  ])("fail with the trail %j", (inputs) => {
    expect(told(recordedAuthorityUse, environment(), secret(), trail(inputs))).toEqual(failed(NOT_RECORDED));
  });

  test("are not judged without a trail, which another rule reports", () => {
    expect(told(recordedAuthorityUse, environment(), secret())).toEqual(NOT_APPLICABLE);
    expect(told(recordedAuthorityUse, secret(), environment({ trail: "existing" }))).toEqual(NOT_APPLICABLE);
  });

  test("are undecided if the selectors are not known", () => {
    const unknown = [
      { eventSelectors: UNKNOWN },
      { enableLogging: UNKNOWN },
      { eventSelectors: [{ readWriteType: UNKNOWN }] },
    ];
    for (const inputs of unknown) {
      expect(told(recordedAuthorityUse, environment(), secret(), trail(inputs))).toEqual(
        undecided(`${NOT_RECORDED}; whether it is so is not known`),
      );
    }
  });

  test("do not judge other secrets, or a stack without a cluster", () => {
    expect(told(recordedAuthorityUse, environment(), secret(), other)).toEqual(NOT_APPLICABLE);
    expect(told(recordedAuthorityUse, secret())).toEqual(NOT_APPLICABLE);
  });
});

describe("alarms on reads of the authority", () => {
  const issuer = (...arn: readonly unknown[]) => ({ userIdentity: { sessionContext: { sessionIssuer: { arn } } } });
  const others = issuer({ "anything-but": READERS }, { exists: false });
  const named = { secretId: [{ prefix: "talos-secrets" }, { prefix: `${ARN}talos-secrets` }] };
  const reads = (detail: Inputs) => ({ detail: { eventName: ["GetSecretValue"], ...detail } });
  const good = reads({ ...others, requestParameters: named });
  const READS = { state: "ENABLED_WITH_ALL_CLOUDTRAIL_MANAGEMENT_EVENTS" };
  const NONE = "environment: no alarm is raised when somebody else reads bundle";

  test("pass if everybody but the readers raises one", () => {
    expect(told(alarmedAuthorityUse, environment(), secret(), ...watch(good, READS), ...heard)).toEqual(PASS);
    const deployed = secret({ namePrefix: "talos-secrets-" });
    const before = { ...deployed, outputs: deployed.inputs };
    const [rule] = watch(good, READS);
    expect(told(alarmedAuthorityUse, environment(), before, rule, ...unmade(rule))).toEqual(PASS);
  });

  test.each([
    ["names only, not ARNs", reads({ ...others, requestParameters: { secretId: ["talos-secrets"] } })],
    ["roles, not users", reads({ ...issuer({ "anything-but": READERS }), requestParameters: named })],
    ["the readers", reads({ ...issuer(...READERS), requestParameters: named })],
    ["another secret", reads({ ...others, requestParameters: { secretId: ["database"] } })],
  ])("fail if a rule matches %s", (_, pattern) => {
    expect(told(alarmedAuthorityUse, environment(), secret(), ...watch(pattern, READS), ...heard)).toEqual(
      failed(NONE),
    );
  });

  test("fail without a rule, and for one without read-only calls", () => {
    expect(told(alarmedAuthorityUse, environment(), secret())).toEqual(failed(NONE));
    expect(told(alarmedAuthorityUse, environment(), secret(), ...watch(good), ...heard)).toEqual(
      failed(`${NONE}: event rule watch does not see calls that only read: its state must be ${READS.state}`),
    );
  });

  test("are undecided if a pattern is not known, and ignore other secrets", () => {
    expect(told(alarmedAuthorityUse, environment(), secret(), ...watch(UNKNOWN), ...heard)).toEqual(
      undecided(
        "environment: it is not known whether an alarm is raised when somebody else reads bundle: what event rule watch sees is not known",
      ),
    );
    expect(told(alarmedAuthorityUse, environment(), secret(), other)).toEqual(NOT_APPLICABLE);
  });
});
