import { rolePermissions } from "../../../policy/identity/role-permissions";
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

const ROLE = "aws:iam/role:Role";
const DOCUMENT_TYPES = [
  "aws:iam/policy:Policy",
  "aws:iam/rolePolicy:RolePolicy",
  "aws:iam/userPolicy:UserPolicy",
  "aws:iam/groupPolicy:GroupPolicy",
];
const EVERY_ACTION = "allows every action";
const ALL_BUT = "allows every action but a few (NotAction); list those that are needed";
const WHOLE_SERVICE = "allows every action of a service on every resource";

const judged = (type: string, inputs: Inputs) => told(rolePermissions, resource(type, "made", inputs));
const document = (...statements: readonly Inputs[]) => JSON.stringify({ Version: "2012-10-17", Statement: statements });
const allow = (more: Inputs) => ({ Effect: "Allow", ...more });
const one = (more: Inputs) => judged("aws:iam/policy:Policy", { policy: document(allow(more)) });

describe.each(DOCUMENT_TYPES)("documents of %s", (type) => {
  const property = "policy";

  test("passes for named actions and fails for every action", () => {
    expect(judged(type, { [property]: document(allow({ Action: ["s3:GetObject"], Resource: "*" })) })).toEqual(PASS);
    expect(judged(type, { [property]: document(allow({ Action: "*", Resource: "*" })) })).toEqual(
      failed(`made: ${property} ${EVERY_ACTION}`),
    );
  });
});

describe("statements", () => {
  test.each<[string, Inputs]>([
    ["a service on its own resources", { Action: "kms:*", Resource: "arn:aws:kms:eu-central-1:123456789012:key/k" }],
    ["objects of one bucket", { Action: "s3:*", Resource: ["arn:aws:s3:::bucket", "arn:aws:s3:::bucket/*"] }],
    ["a family of actions everywhere", { Action: "ec2:Describe*", Resource: "*" }],
  ])("pass for %s", (_, statement) => {
    expect(one(statement)).toEqual(PASS);
  });

  test.each(["*", "*:*", "**", "*?", "?*", "*:**", "**:*"])("fail for action %s", (action) => {
    expect(one({ Action: ["s3:GetObject", action], Resource: "arn:aws:s3:::bucket" })).toEqual(
      failed(`made: policy ${EVERY_ACTION}`),
    );
  });

  test.each(["s3:*", "S3:**", "iam:?*", "kms:*?", "s*:*", "ia?:*"])("fail for %s on every resource", (action) => {
    expect(one({ Action: action, Resource: "*" })).toEqual(failed(`made: policy ${WHOLE_SERVICE}`));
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
    expect(one({ Action: "iam:*", Resource: ["arn:aws:iam::123456789012:role/named", target] })).toEqual(
      failed(`made: policy ${WHOLE_SERVICE}`),
    );
  });

  const everySecret = (...actions: readonly string[]) =>
    failed(`made: policy allows ${actions.join(", ")} on every resource, which reads every secret`);

  test.each<[string, string, readonly string[]]>([
    ["kms:Decrypt", "*", ["kms:Decrypt"]],
    ["kms:*crypt*", "arn:aws:kms:eu-central-1:123456789012:key/*", ["kms:Decrypt", "kms:ReEncryptFrom"]],
    ["secretsmanager:Get*", "arn:aws:secretsmanager:*:*:secret:*", ["secretsmanager:GetSecretValue"]],
  ])("fail for %s on %s", (Action, Resource, actions) => {
    expect(one({ Action, Resource })).toEqual(everySecret(...actions));
    const Condition = { StringEquals: { "kms:ViaService": "ebs.eu-central-1.amazonaws.com" } };
    expect(one({ Action, Resource, Condition })).toEqual(PASS);
  });

  test("pass for reading named secrets, also by prefix", () => {
    const Resource = ["arn:aws:secretsmanager:eu-central-1:123456789012:secret:apps/*", "arn:aws:kms:*:*:key/1234"];
    expect(one({ Action: ["secretsmanager:GetSecretValue", "kms:Decrypt"], Resource })).toEqual(PASS);
  });

  const anybody = (...actions: readonly string[]) =>
    failed(`made: policy allows ${actions.join(", ")} on any identity, which leads to every other right`);

  test.each<[string | readonly string[], string, readonly string[]]>([
    [["iam:AttachRolePolicy", "iam:PutRolePolicy"], "*", ["iam:AttachRolePolicy", "iam:PutRolePolicy"]],
    ["iam:PassRole", "arn:aws:iam::123456789012:role/*", ["iam:PassRole"]],
    ["iam:CreateAcc*", "arn:aws:iam::*:user/*", ["iam:CreateAccessKey"]],
    ["IAM:putgrouppolicy", "arn:aws-cn:iam::123456789012:g*", ["iam:PutGroupPolicy"]],
    ["iam:CreatePolicyVersion", "arn:*:iam::*:policy/*", ["iam:CreatePolicyVersion"]],
  ])("fail for %j on %s", (Action, Resource, actions) => {
    expect(one({ Action, Resource: ["arn:aws:s3:::bucket", Resource] })).toEqual(anybody(...actions));
  });

  test("fail for every IAM action on every role", () => {
    const told = one({ Action: "iam:*", Resource: "arn:aws:iam::*:role/*" });
    expect(told.findings).toHaveLength(1);
    expect(told.findings[0]).toContain("iam:AttachRolePolicy");
  });

  test("report privilege escalation in addition to a whole service", () => {
    expect(one({ Action: ["ec2:*", "iam:PassRole"], Resource: "*" })).toEqual(
      failed(`made: policy ${WHOLE_SERVICE}`, ...anybody("iam:PassRole").findings.map((text) => text.slice(5))),
    );
    expect(one({ Action: "iam:PassRole", NotResource: "arn:aws:iam::123456789012:role/a" })).toEqual(
      anybody("iam:PassRole"),
    );
  });

  test.each<[string, Inputs]>([
    ["identities by name", { Resource: "arn:aws:iam::123456789012:role/nodes" }],
    ["identities below a path", { Resource: "arn:aws:iam::123456789012:role/palisade/*" }],
    ["other resources", { Resource: "arn:aws:s3:::bucket/*" }],
    ["a boundary", { Resource: "*", Condition: { StringEquals: { "iam:PermissionsBoundary": "arn:boundary" } } }],
    ["listed policies", { Resource: "*", Condition: { ArnEquals: { "iam:PolicyARN": "arn:policy" } } }],
  ])("pass for privileges that are limited by %s", (_, more) => {
    expect(one({ Action: ["iam:AttachRolePolicy", "iam:PutRolePolicy"], ...more })).toEqual(PASS);
  });

  test("fail if the condition names no policy, or one that is too wide", () => {
    for (const arn of ["*", "arn:aws:iam::aws:policy/AdministratorAccess"]) {
      const Condition = { ArnLike: { "iam:PolicyARN": arn } };
      expect(one({ Action: "iam:AttachRolePolicy", Resource: "*", Condition })).toEqual(
        anybody("iam:AttachRolePolicy"),
      );
    }
  });

  test("fail for a service on every resource but a few, and for every action but a few", () => {
    expect(one({ Action: "kms:*", NotResource: "arn:aws:kms:eu-central-1:123456789012:key/k" })).toEqual(
      failed(`made: policy ${WHOLE_SERVICE}`),
    );
    expect(one({ NotAction: ["iam:*"], Resource: "*" })).toEqual(failed(`made: policy ${ALL_BUT}`));
    expect(one({ NotAction: "*", Resource: "arn:aws:s3:::bucket" })).toEqual(failed(`made: policy ${ALL_BUT}`));
  });

  test("are found in any case, alone or in a list", () => {
    expect(judged("aws:iam/policy:Policy", { policy: '{"statement":{"effect":"Allow","ACTION":"*"}}' })).toEqual(
      failed(`made: policy ${EVERY_ACTION}`),
    );
    const mixed = document(
      { Effect: "Deny", Action: "*", Resource: "*" },
      allow({ Action: "s3:GetObject", Resource: "*" }),
      allow({ Action: "iam:*", Resource: "*" }),
      allow({ Action: "*", Resource: "*" }),
    );
    expect(judged("aws:iam/policy:Policy", { policy: mixed })).toEqual(
      failed(`made: policy ${WHOLE_SERVICE}`, `made: policy ${EVERY_ACTION}`),
    );
  });

  test("with Deny may name everything; an unknown effect counts as Allow", () => {
    expect(
      judged("aws:iam/policy:Policy", { policy: document({ Effect: "Deny", Action: "*", Resource: "*" }) }),
    ).toEqual(PASS);
    for (const Effect of ["deny", "", undefined]) {
      expect(judged("aws:iam/policy:Policy", { policy: document({ Effect, Action: "*", Resource: "*" }) })).toEqual(
        failed(`made: policy ${EVERY_ACTION}`),
      );
    }
  });

  test("of a document given as an object are read too", () => {
    const policy = { Statement: [allow({ Action: "*", Resource: "*" })] };
    expect(judged("aws:iam/policy:Policy", { policy })).toEqual(failed(`made: policy ${EVERY_ACTION}`));
  });

  test.each<[string, unknown]>([
    ["not known", UNKNOWN],
    ["left out", undefined],
    ["no JSON", "{"],
    ["no document", "[]"],
    ["without statements", document()],
    ["with a statement that is none", JSON.stringify({ Statement: ["*"] })],
    ["with an action that is not known", { Statement: [allow({ Action: [UNKNOWN], Resource: "*" })] }],
    ["with a resource that is not known", { Statement: [allow({ Action: "s3:*", Resource: UNKNOWN })] }],
  ])("of a document that is %s cannot be judged", (_, policy) => {
    expect(judged("aws:iam/rolePolicy:RolePolicy", { policy })).toEqual(
      undecided("made: policy is not known or not a policy document"),
    );
  });

  test("with long runs of wildcards are evaluated", () => {
    expect(one({ Action: `s3:${"*".repeat(5000)}x`, Resource: `arn:aws:s3:::${"*".repeat(5000)}x` })).toEqual(PASS);
  });

  test("are never repeated in a message", () => {
    const told = one({ Action: ["*", "marker:Action"], Resource: "arn:aws:s3:::marker" });
    expect(told.outcome).toBe("fail");
    expect(JSON.stringify(told)).not.toContain("marker");
  });
});

describe("roles", () => {
  const policy = document(allow({ Action: "*", Resource: "*" }));

  test("pass for a trust policy alone, and fail for an inline policy", () => {
    expect(judged(ROLE, { assumeRolePolicy: document(allow({ Action: "sts:AssumeRole" })) })).toEqual(PASS);
    const named = { name: "named", policy: document(allow({ Action: "s3:GetObject", Resource: "*" })) };
    expect(judged(ROLE, { inlinePolicies: [named] })).toEqual(PASS);
    expect(judged(ROLE, { inlinePolicies: [named, { name: "all", policy }] })).toEqual(
      failed(`made: inlinePolicies.1.policy ${EVERY_ACTION}`),
    );
  });

  test("cannot be judged where an inline policy is not known", () => {
    expect(judged(ROLE, { inlinePolicies: UNKNOWN })).toEqual(undecided("made: inlinePolicies is not known"));
    expect(judged(ROLE, { inlinePolicies: [{ name: "n", policy: UNKNOWN }] })).toEqual(
      undecided("made: inlinePolicies.0.policy is not known or not a policy document"),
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
    judged(type, { [property]: many ? ["arn:aws:iam::123456789012:policy/p", arn] : arn });

  test.each(["AmazonSSMManagedInstanceCore", "service-role/AWSBackupServiceRolePolicyForBackup", "ReadOnlyAccess"])(
    "pass for %s",
    (name) => {
      expect(attached(`arn:aws:iam::aws:policy/${name}`)).toEqual(PASS);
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
    expect(attached(arn)).toEqual(failed(`made: ${property} has the AWS managed policy ${name}`));
  });

  test("pass for the account's own policy with such a name, which is judged itself", () => {
    expect(attached("arn:aws:iam::123456789012:policy/AdministratorAccess")).toEqual(PASS);
  });

  test("cannot be judged where an ARN is not known", () => {
    expect(attached(UNKNOWN)).toEqual(undecided(`made: ${property} is not known`));
    expect(judged(type, { [property]: UNKNOWN })).toEqual(undecided(`made: ${property} is not known`));
  });
});

test("role-permissions ignores other policies", () => {
  const policy = document(allow({ Action: "*", Resource: "*", Principal: "*" }));
  for (const type of ["aws:kms/key:Key", "aws:s3/bucketPolicy:BucketPolicy", "aws:sns/topicPolicy:TopicPolicy"]) {
    expect(judged(type, { policy })).toEqual(NOT_APPLICABLE);
  }
});
