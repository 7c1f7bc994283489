import { identities } from "../../../policy/identity/role-trust";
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
import { ACCOUNT, document } from "../../support/policy/policy-documents";

const ROLE = "aws:iam/role:Role";
const ATTACHMENT = "aws:iam/policyAttachment:PolicyAttachment";
const judged = (type: string, inputs: Inputs = {}) => told(identities, resource(type, "made", inputs));
const trust = (Principal: Inputs) => ({ assumeRolePolicy: document({ Action: "sts:AssumeRole", Principal }) });

describe("identities", () => {
  test.each([
    ["user:User", "an IAM user"],
    ["accessKey:AccessKey", "an access key, which works until somebody deletes it"],
    ["userLoginProfile:UserLoginProfile", "a password of an IAM user"],
    ["serviceSpecificCredential:ServiceSpecificCredential", "a password of an IAM user"],
    ["sshKey:SshKey", "an SSH key of an IAM user"],
    ["userPolicy:UserPolicy", "a policy of an IAM user"],
    ["userPolicyAttachment:UserPolicyAttachment", "a policy of an IAM user"],
    ["userGroupMembership:UserGroupMembership", "a membership of an IAM user"],
    ["groupMembership:GroupMembership", "a membership of IAM users"],
  ])("fails for %s", (type, what) => {
    expect(judged(`aws:iam/${type}`)).toEqual(failed(`made: is ${what}; use a role instead`));
  });

  test("passes for a role of a service, of a role and of an identity provider", () => {
    expect(judged(ROLE, trust({ Service: "ec2.amazonaws.com" }))).toEqual(PASS);
    expect(judged(ROLE, trust({ AWS: `arn:aws:iam::${ACCOUNT}:role/user/r` }))).toEqual(PASS);
    expect(judged(ROLE, trust({ Federated: `arn:aws:iam::${ACCOUNT}:saml-provider/p` }))).toEqual(PASS);
  });

  test("fails for a role of a user, whatever else it lets in", () => {
    const both = [`arn:aws:iam::${ACCOUNT}:role/r`, `arn:aws:iam::${ACCOUNT}:user/people/alice`];
    expect(judged(ROLE, trust({ AWS: both }))).toEqual(
      failed("made: assumeRolePolicy names an IAM user; let users sign in through IAM Identity Center"),
    );
  });

  test("judges what a policy is attached to", () => {
    expect(judged(ATTACHMENT, { roles: ["r"] })).toEqual(PASS);
    expect(judged(ATTACHMENT, { users: ["alice"] })).toEqual(
      failed("made: users must be empty: attach the policy to a role"),
    );
    expect(judged(ATTACHMENT, { users: UNKNOWN })).toEqual(undecided("made: users is not known"));
  });

  test("cannot judge an unknown trust policy", () => {
    expect(judged(ROLE, { assumeRolePolicy: UNKNOWN })).toEqual(
      undecided("made: assumeRolePolicy is not known or not a policy document"),
    );
  });

  test("ignores resources of roles", () => {
    expect(judged("aws:iam/rolePolicy:RolePolicy")).toEqual(NOT_APPLICABLE);
  });
});
