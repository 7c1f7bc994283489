import { noBroadIamPermissionsPolicy, secretReadsLimitedPolicy } from "../../../policy/identity/role-permissions";
import {
  createResource,
  type FixtureProperties,
  getPolicyReport,
  NOT_APPLICABLE_REPORT,
  PASSED_REPORT,
  toFailedReport,
  toUndecidedReport,
  UNKNOWN_STRING,
} from "../../support/policy/fixture";

const ROLE = "aws:iam/role:Role";
const DOCUMENT_TYPES = [
  "aws:iam/policy:Policy",
  "aws:iam/rolePolicy:RolePolicy",
  "aws:iam/userPolicy:UserPolicy",
  "aws:iam/groupPolicy:GroupPolicy",
];
const EVERY_ACTION = "allows every action";
const ALL_BUT = "allows every action but a few (NotAction)";

const getReport = (type: string, inputs: FixtureProperties) =>
  getPolicyReport(noBroadIamPermissionsPolicy, createResource(type, "made", inputs));
const document = (...statements: readonly FixtureProperties[]) =>
  JSON.stringify({ Version: "2012-10-17", Statement: statements });
const allow = (more: FixtureProperties) => ({ Effect: "Allow", ...more });
const getStatementReport = (more: FixtureProperties) =>
  getReport("aws:iam/policy:Policy", { policy: document(allow(more)) });

describe.each(DOCUMENT_TYPES)("documents of %s", (type) => {
  const property = "policy";

  test("passes for named actions and fails for every action", () => {
    expect(getReport(type, { [property]: document(allow({ Action: ["s3:GetObject"], Resource: "*" })) })).toEqual(
      PASSED_REPORT,
    );
    expect(getReport(type, { [property]: document(allow({ Action: "*", Resource: "*" })) })).toEqual(
      toFailedReport(`made: ${property} ${EVERY_ACTION}`),
    );
  });
});

describe("statements", () => {
  test.each<[string, FixtureProperties]>([
    ["a service on its own resources", { Action: "kms:*", Resource: "arn:aws:kms:eu-central-1:123456789012:key/k" }],
    ["objects of one bucket", { Action: "s3:*", Resource: ["arn:aws:s3:::bucket", "arn:aws:s3:::bucket/*"] }],
    ["a family of actions everywhere", { Action: "ec2:Describe*", Resource: "*" }],
  ])("pass for %s", (_, statement) => {
    expect(getStatementReport(statement)).toEqual(PASSED_REPORT);
  });

  test.each(["*", "*:*", "**", "*?", "?*", "*:**", "**:*"])("fail for action %s", (action) => {
    expect(getStatementReport({ Action: ["s3:GetObject", action], Resource: "arn:aws:s3:::bucket" })).toEqual(
      toFailedReport(`made: policy ${EVERY_ACTION}`),
    );
  });

  test.each(["s3:*", "S3:**", "iam:?*", "kms:*?", "s*:*", "ia?:*"])("fail for %s on every resource", (action) => {
    expect(getStatementReport({ Action: action, Resource: "*" })).toEqual(
      toFailedReport(`made: policy allows ${action} on every resource`),
    );
  });

  test.each([
    "*",
    "**",
    "arn:aws:s3:::*",
    "arn:aws:s3:::*/*",
    "arn:*:*:*:*:*",
    "arn:aws:iam::123456789012:*",
    "arn:aws:*",
    "arn:*",
    "*:*",
  ])("fail for a service on %s", (target) => {
    expect(getStatementReport({ Action: "iam:*", Resource: ["arn:aws:iam::123456789012:role/named", target] })).toEqual(
      toFailedReport("made: policy allows iam:* on every resource"),
    );
  });

  const everySecret = (...actions: readonly string[]) =>
    toFailedReport(`made: policy allows ${actions.join(", ")} on every resource, so it can read every secret`);

  test.each<[string, string, readonly string[]]>([
    ["kms:Decrypt", "*", ["kms:Decrypt"]],
    ["kms:*crypt*", "arn:aws:kms:eu-central-1:123456789012:key/*", ["kms:Decrypt", "kms:ReEncryptFrom"]],
    ["secretsmanager:Get*", "arn:aws:secretsmanager:*:*:secret:*", ["secretsmanager:GetSecretValue"]],
  ])("fail for %s on %s", (Action, Resource, actions) => {
    expect(getStatementReport({ Action, Resource })).toEqual(everySecret(...actions));
    const Condition = { StringEquals: { "kms:ViaService": "ebs.eu-central-1.amazonaws.com" } };
    expect(getStatementReport({ Action, Resource, Condition })).toEqual(PASSED_REPORT);
  });

  test("pass for reading named secrets, also by prefix", () => {
    const Resource = ["arn:aws:secretsmanager:eu-central-1:123456789012:secret:apps/*", "arn:aws:kms:*:*:key/1234"];
    expect(getStatementReport({ Action: ["secretsmanager:GetSecretValue", "kms:Decrypt"], Resource })).toEqual(
      PASSED_REPORT,
    );
  });

  const anybody = (...actions: readonly string[]) =>
    toFailedReport(`made: policy allows ${actions.join(", ")} on any IAM identity, which allows privilege escalation`);

  test.each<[string | readonly string[], string, readonly string[]]>([
    [["iam:AttachRolePolicy", "iam:PutRolePolicy"], "*", ["iam:AttachRolePolicy", "iam:PutRolePolicy"]],
    ["iam:PassRole", "arn:aws:iam::123456789012:role/*", ["iam:PassRole"]],
    ["iam:CreateAcc*", "arn:aws:iam::*:user/*", ["iam:CreateAccessKey"]],
    ["IAM:putgrouppolicy", "arn:aws-cn:iam::123456789012:g*", ["iam:PutGroupPolicy"]],
    ["iam:CreatePolicyVersion", "arn:*:iam::*:policy/*", ["iam:CreatePolicyVersion"]],
  ])("fail for %j on %s", (Action, Resource, actions) => {
    expect(getStatementReport({ Action, Resource: ["arn:aws:s3:::bucket", Resource] })).toEqual(anybody(...actions));
  });

  test("fail for every IAM action on every role", () => {
    const told = getStatementReport({ Action: "iam:*", Resource: "arn:aws:iam::*:role/*" });
    expect(told.findings).toHaveLength(1);
    expect(told.findings[0]).toContain("iam:AttachRolePolicy");
  });

  test("report privilege escalation in addition to a whole service", () => {
    expect(getStatementReport({ Action: ["ec2:*", "iam:PassRole"], Resource: "*" })).toEqual(
      toFailedReport(
        "made: policy allows ec2:* on every resource",
        ...anybody("iam:PassRole").findings.map((text) => text.slice(5)),
      ),
    );
    expect(getStatementReport({ Action: "iam:PassRole", NotResource: "arn:aws:iam::123456789012:role/a" })).toEqual(
      anybody("iam:PassRole"),
    );
  });

  test.each<[string, FixtureProperties]>([
    ["identities by name", { Resource: "arn:aws:iam::123456789012:role/nodes" }],
    ["identities below a path", { Resource: "arn:aws:iam::123456789012:role/palisade/*" }],
    ["other resources", { Resource: "arn:aws:s3:::bucket/*" }],
    ["a boundary", { Resource: "*", Condition: { StringEquals: { "iam:PermissionsBoundary": "arn:boundary" } } }],
    ["listed policies", { Resource: "*", Condition: { ArnEquals: { "iam:PolicyARN": "arn:policy" } } }],
  ])("pass for privileges that are limited by %s", (_, more) => {
    expect(getStatementReport({ Action: ["iam:AttachRolePolicy", "iam:PutRolePolicy"], ...more })).toEqual(
      PASSED_REPORT,
    );
  });

  test("fail if the condition names no policy, or one that is too wide", () => {
    for (const arn of ["*", "arn:aws:iam::aws:policy/AdministratorAccess"]) {
      const Condition = { ArnLike: { "iam:PolicyARN": arn } };
      expect(getStatementReport({ Action: "iam:AttachRolePolicy", Resource: "*", Condition })).toEqual(
        anybody("iam:AttachRolePolicy"),
      );
    }
  });

  test("fail for a service on every resource but a few, and for every action but a few", () => {
    expect(getStatementReport({ Action: "kms:*", NotResource: "arn:aws:kms:eu-central-1:123456789012:key/k" })).toEqual(
      toFailedReport("made: policy allows kms:* on every resource"),
    );
    expect(getStatementReport({ NotAction: ["iam:*"], Resource: "*" })).toEqual(
      toFailedReport(`made: policy ${ALL_BUT}`),
    );
    expect(getStatementReport({ NotAction: "*", Resource: "arn:aws:s3:::bucket" })).toEqual(
      toFailedReport(`made: policy ${ALL_BUT}`),
    );
  });

  test("are found in any case, alone or in a list", () => {
    expect(getReport("aws:iam/policy:Policy", { policy: '{"statement":{"effect":"Allow","ACTION":"*"}}' })).toEqual(
      toFailedReport(`made: policy ${EVERY_ACTION}`),
    );
    const mixed = document(
      { Effect: "Deny", Action: "*", Resource: "*" },
      allow({ Action: "s3:GetObject", Resource: "*" }),
      allow({ Action: "iam:*", Resource: "*" }),
      allow({ Action: "*", Resource: "*" }),
    );
    expect(getReport("aws:iam/policy:Policy", { policy: mixed })).toEqual(
      toFailedReport("made: policy allows iam:* on every resource", `made: policy ${EVERY_ACTION}`),
    );
  });

  test("with Deny may name everything; an unknown effect counts as Allow", () => {
    expect(
      getReport("aws:iam/policy:Policy", { policy: document({ Effect: "Deny", Action: "*", Resource: "*" }) }),
    ).toEqual(PASSED_REPORT);
    for (const Effect of ["deny", "", undefined]) {
      expect(getReport("aws:iam/policy:Policy", { policy: document({ Effect, Action: "*", Resource: "*" }) })).toEqual(
        toFailedReport(`made: policy ${EVERY_ACTION}`),
      );
    }
  });

  test("of a document given as an object are read too", () => {
    const policy = { Statement: [allow({ Action: "*", Resource: "*" })] };
    expect(getReport("aws:iam/policy:Policy", { policy })).toEqual(toFailedReport(`made: policy ${EVERY_ACTION}`));
  });

  test.each<[string, unknown]>([
    ["not known", UNKNOWN_STRING],
    ["left out", undefined],
    ["no JSON", "{"],
    ["no document", "[]"],
    ["without statements", document()],
    ["with a statement that is none", JSON.stringify({ Statement: ["*"] })],
    ["with an action that is not known", { Statement: [allow({ Action: [UNKNOWN_STRING], Resource: "*" })] }],
    ["with a resource that is not known", { Statement: [allow({ Action: "s3:*", Resource: UNKNOWN_STRING })] }],
  ])("of a document that is %s cannot be evaluated", (_, policy) => {
    expect(getReport("aws:iam/rolePolicy:RolePolicy", { policy })).toEqual(
      toUndecidedReport("made: policy is not known or not a policy document"),
    );
  });

  test("with long runs of wildcards are evaluated", () => {
    expect(
      getStatementReport({ Action: `s3:${"*".repeat(5000)}x`, Resource: `arn:aws:s3:::${"*".repeat(5000)}x` }),
    ).toEqual(PASSED_REPORT);
  });

  test("are never repeated in a message", () => {
    const told = getStatementReport({ Action: ["*", "marker:Action"], Resource: "arn:aws:s3:::marker" });
    expect(told.outcome).toBe("fail");
    expect(JSON.stringify(told)).not.toContain("marker");
  });
});

describe("roles", () => {
  const policy = document(allow({ Action: "*", Resource: "*" }));

  test("pass for a trust policy alone, and fail for an inline policy", () => {
    expect(getReport(ROLE, { assumeRolePolicy: document(allow({ Action: "sts:AssumeRole" })) })).toEqual(PASSED_REPORT);
    const named = { name: "named", policy: document(allow({ Action: "s3:GetObject", Resource: "*" })) };
    expect(getReport(ROLE, { inlinePolicies: [named] })).toEqual(PASSED_REPORT);
    expect(getReport(ROLE, { inlinePolicies: [named, { name: "all", policy }] })).toEqual(
      toFailedReport(`made: inlinePolicies.1.policy ${EVERY_ACTION}`),
    );
  });

  test("cannot be evaluated where an inline policy is not known", () => {
    expect(getReport(ROLE, { inlinePolicies: UNKNOWN_STRING })).toEqual(
      toUndecidedReport("made: inlinePolicies is not known"),
    );
    expect(getReport(ROLE, { inlinePolicies: [{ name: "n", policy: UNKNOWN_STRING }] })).toEqual(
      toUndecidedReport("made: inlinePolicies.0.policy is not known or not a policy document"),
    );
  });
});

describe.each([
  [ROLE, "managedPolicyArns", true],
  ["aws:iam/rolePolicyAttachment:RolePolicyAttachment", "policyArn", false],
  ["aws:iam/userPolicyAttachment:UserPolicyAttachment", "policyArn", false],
  ["aws:iam/groupPolicyAttachment:GroupPolicyAttachment", "policyArn", false],
  ["aws:iam/policyAttachment:PolicyAttachment", "policyArn", false],
])("attachments of %s", (type, property, many) => {
  const attached = (arn: string) =>
    getReport(type, { [property]: many ? ["arn:aws:iam::123456789012:policy/p", arn] : arn });

  test.each(["AmazonSSMManagedInstanceCore", "service-role/AWSBackupServiceRolePolicyForBackup", "ReadOnlyAccess"])(
    "pass for %s",
    (name) => {
      expect(attached(`arn:aws:iam::aws:policy/${name}`)).toEqual(PASSED_REPORT);
    },
  );

  test.each([
    ["arn:aws:iam::aws:policy/AdministratorAccess", "AdministratorAccess"],
    ["arn:aws:iam::aws:policy/IAMFullAccess", "IAMFullAccess"],
    ["arn:aws:iam::aws:policy/PowerUserAccess", "PowerUserAccess"],
    ["arn:aws-us-gov:iam::aws:policy/AdministratorAccess", "AdministratorAccess"],
    ["arn:aws-cn:iam::aws:policy/job-function/AdministratorAccess", "AdministratorAccess"],
    ["arn:aws:iam::aws:policy/AmazonS3FullAccess", "AmazonS3FullAccess"],
    ["arn:aws:iam::aws:policy/AmazonEC2FullAccess", "AmazonEC2FullAccess"],
    ["arn:aws:iam::aws:policy/AWSLambda_FullAccess", "AWSLambda_FullAccess"],
    ["arn:aws:iam::aws:policy/SecretsManagerReadWrite", "SecretsManagerReadWrite"],
    ["arn:aws:iam::aws:policy/AWSSecretsManagerClientReadOnlyAccess", "AWSSecretsManagerClientReadOnlyAccess"],
    ["arn:aws:iam::aws:policy/job-function/SystemAdministrator", "SystemAdministrator"],
    ["arn:aws:iam::aws:policy/AWSKeyManagementServicePowerUser", "AWSKeyManagementServicePowerUser"],
  ])("fail for %s", (arn, name) => {
    expect(attached(arn)).toEqual(
      toFailedReport(`made: ${property} has the AWS managed policy ${name}, which is too broad`),
    );
  });

  test("pass for the account's own policy with such a name, which is evaluated itself", () => {
    expect(attached("arn:aws:iam::123456789012:policy/AdministratorAccess")).toEqual(PASSED_REPORT);
  });

  test("cannot be evaluated where an ARN is not known", () => {
    expect(attached(UNKNOWN_STRING)).toEqual(toUndecidedReport(`made: ${property} is not known`));
    expect(getReport(type, { [property]: UNKNOWN_STRING })).toEqual(
      toUndecidedReport(`made: ${property} is not known`),
    );
  });
});

test("role-permissions ignores other policies", () => {
  const policy = document(allow({ Action: "*", Resource: "*", Principal: "*" }));
  for (const type of ["aws:kms/key:Key", "aws:s3/bucketPolicy:BucketPolicy", "aws:sns/topicPolicy:TopicPolicy"]) {
    expect(getReport(type, { policy })).toEqual(NOT_APPLICABLE_REPORT);
  }
});

describe("reading every secret under a condition", () => {
  const read = (more: FixtureProperties) =>
    document(allow({ Action: "secretsmanager:GetSecretValue", Resource: "*", ...more }));
  const getSecretReport = (type: string, inputs: FixtureProperties) =>
    getPolicyReport(secretReadsLimitedPolicy, createResource(type, "made", inputs));
  const overTls = { Condition: { Bool: { "aws:SecureTransport": "true" } } };
  const problem = "allows secretsmanager:GetSecretValue on every secret, because no condition selects secrets";

  test.each(DOCUMENT_TYPES)("fails in %s if the condition selects no secrets", (type) => {
    expect(getSecretReport(type, { policy: read(overTls) })).toEqual(toFailedReport(`made: policy ${problem}`));
    expect(getReport(type, { policy: read(overTls) })).toEqual(PASSED_REPORT);
  });

  test("fails in a role's inline policy", () => {
    expect(getSecretReport(ROLE, { inlinePolicies: [{ name: "read", policy: read(overTls) }] })).toEqual(
      toFailedReport(`made: inlinePolicies.0.policy ${problem}`),
    );
  });

  test.each(["kms:Decrypt", "kms:ReEncryptFrom"])("fails for %s if the condition selects no keys", (Action) => {
    const policy = read({ ...overTls, Action });
    expect(getSecretReport("aws:iam/policy:Policy", { policy })).toEqual(
      toFailedReport(`made: policy allows ${Action} on every KMS key, because no condition selects keys or a service`),
    );
    expect(getReport("aws:iam/policy:Policy", { policy })).toEqual(PASSED_REPORT);
  });

  test.each([
    { StringEquals: { "kms:ViaService": "s3.eu-west-1.amazonaws.com" } },
    { "ForAnyValue:StringEquals": { "kms:ResourceAliases": "alias/shop" } },
    { StringEquals: { "kms:EncryptionContext:team": "shop" } },
  ])("passes for kms:Decrypt with the condition %j", (Condition) => {
    const policy = read({ Action: "kms:Decrypt", Condition });
    expect(getSecretReport("aws:iam/policy:Policy", { policy })).toEqual(PASSED_REPORT);
  });

  test("passes with a condition on the secrets' tags", () => {
    const policy = read({ Condition: { StringEquals: { "aws:ResourceTag/team": "shop" } } });
    expect(getSecretReport("aws:iam/policy:Policy", { policy })).toEqual(PASSED_REPORT);
  });

  test("leaves the finding to permissions-must-be-named if there is no condition", () => {
    expect(getSecretReport("aws:iam/policy:Policy", { policy: read({}) }).findings).toEqual([]);
  });

  test.each([read({ ...overTls, Resource: "arn:aws:secretsmanager:*:*:secret:shop/*" }), UNKNOWN_STRING])(
    "doesn't apply to named secrets, or to an unknown document (%#)",
    (policy) => {
      expect(getSecretReport("aws:iam/policy:Policy", { policy })).toEqual(NOT_APPLICABLE_REPORT);
    },
  );
});
