import { backupRole } from "../../../policy/backups/scheduled-work";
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
import { roleArn } from "../../support/policy/policy-documents";
import { lambda, nightly } from "../schedules-fixture";

const role = (inputs: Inputs = {}) =>
  resource("aws:iam/role:Role", "backup", { name: "backup", ...inputs }, { outputs: { arn: roleArn("backup") } });
const document = (Action: unknown, more: Inputs = {}) =>
  JSON.stringify({ Statement: [{ Effect: "Allow", Action, Resource: "arn:aws:s3:::backups/*", ...more }] });
const inline = (policy: string) => resource("aws:iam/rolePolicy:RolePolicy", "backup", { role: "backup", policy });
const say = (...stack: readonly ReturnType<typeof role>[]) =>
  told(backupRole, environment(), lambda("etcd-backup"), ...nightly(), ...stack);
const WRITE = ["s3:PutObject", "kms:GenerateDataKey"];
const deletes = failed("nightly: its role backup must not be allowed s3:DeleteObject");

describe("backup-role", () => {
  test("passes for a role that only writes", () => {
    expect(say(role(), inline(document(WRITE)))).toEqual(PASS);
    const everything = JSON.stringify({
      Statement: [
        { Effect: "Allow", Action: "s3:*Object", Resource: "*" },
        { Effect: "Deny", Action: "s3:Delete*", Resource: "*" },
      ],
    });
    expect(say(role(), inline(everything))).toEqual(PASS);
    const logs = ["arn:aws:iam::aws:policy/service-role/AWSLambdaBasicExecutionRole"];
    expect(say(role({ managedPolicyArns: logs }), inline(document(WRITE)))).toEqual(PASS);
  });

  test("fails for a role that may delete, in any kind of policy", () => {
    const policy = document("s3:DeleteObject");
    expect(say(role(), inline(policy))).toEqual(deletes);
    expect(say(role({ inlinePolicies: [{ name: "backup", policy }] }))).toEqual(deletes);
    const managed = resource("aws:iam/policy:Policy", "managed", { policy }, { outputs: { arn: "arn:managed" } });
    const attachment = (type: string, inputs: Inputs) => resource(`aws:iam/${type}`, "attached", inputs);
    for (const attached of [
      attachment("rolePolicyAttachment:RolePolicyAttachment", { role: "backup", policyArn: "arn:managed" }),
      attachment("policyAttachment:PolicyAttachment", { roles: ["backup"], policyArn: "arn:managed" }),
    ]) {
      expect(say(role(), managed, attached)).toEqual(deletes);
    }
    const full = ["arn:aws:iam::aws:policy/AmazonS3FullAccess"];
    expect(say(role({ managedPolicyArns: full }))).toEqual(
      failed("nightly: its role backup must not have the AWS managed policy AmazonS3FullAccess"),
    );
  });

  test.each([
    ["s3:PutBucketPolicy", "S3:putbucketpolicy"],
    ["s3:PutLifecycleConfiguration", "s3:PutLifecycle*"],
    ["s3:BypassGovernanceRetention", "s3:Bypass*"],
    ["kms:ScheduleKeyDeletion", "kms:Schedule*"],
  ])("fails for %s", (action, written) => {
    expect(say(role(), inline(document([...WRITE, written])))).toEqual(
      failed(`nightly: its role backup must not be allowed ${action}`),
    );
  });

  test("doesn't accept a Deny with a condition", () => {
    const Condition = { Bool: { "aws:MultiFactorAuthPresent": "false" } };
    const sometimes = JSON.stringify({
      Statement: [
        { Effect: "Allow", Action: "s3:DeleteObject", Resource: "*" },
        { Effect: "Deny", Action: "s3:DeleteObject", Resource: "*", Condition },
      ],
    });
    expect(say(role(), inline(sometimes))).toEqual(deletes);
  });

  test("passes and fails before the role has an ARN", () => {
    const before = role({ name: "backup" });
    const first = { ...lambda("etcd-backup", {}, { role: UNKNOWN }), propertyDependencies: { role: [before.urn] } };
    const attached = (policy: string) =>
      resource("aws:iam/rolePolicy:RolePolicy", "backup", { role: UNKNOWN, policy }, { refersTo: { role: [before] } });
    const stack = [environment(), first, ...nightly(), before];
    expect(told(backupRole, ...stack, attached(document(WRITE)))).toEqual(PASS);
    expect(told(backupRole, ...stack, attached(document("s3:DeleteObject")))).toEqual(deletes);
  });

  test("is undecided if the role or its permissions are not known", () => {
    const outside = "the role that it writes with is not in the stack";
    expect(say()).toEqual(undecided(`nightly: ${outside}`));
    const notKnown = undecided("nightly: not all permissions of its role backup are known");
    expect(say(role(), inline(UNKNOWN))).toEqual(notKnown);
    expect(say(role({ managedPolicyArns: ["arn:aws:iam::aws:policy/ReadOnlyAccess"] }))).toEqual(notKnown);
  });

  test("judges nothing without backups, which another rule reports", () => {
    expect(told(backupRole, environment())).toEqual(NOT_APPLICABLE);
    expect(told(backupRole, role())).toEqual(NOT_APPLICABLE);
  });
});
