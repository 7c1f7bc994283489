import { foreignTrust, trustPolicies } from "../../../policy/identity/role-trust";
import {
  failed,
  type Inputs,
  NOT_APPLICABLE,
  PASS,
  resource,
  type Told,
  told,
  UNKNOWN,
  undecided,
} from "../../support/policy/fixture";
import { ACCOUNT, awsProvider, document, OTHER_ACCOUNT, ROOT, roleArn } from "../../support/policy/policy-documents";

const role = (assumeRolePolicy: unknown) => resource("aws:iam/role:Role", "role", { assumeRolePolicy });
const trusting = (statement: Inputs) => role(document({ Action: "sts:AssumeRole", ...statement }));
const NOT_KNOWN = undecided("role: assumeRolePolicy is not known or not a policy document");
const says = (text: string) => failed(`role: assumeRolePolicy ${text}`);
const GITHUB = `arn:aws:iam::${ACCOUNT}:oidc-provider/token.actions.githubusercontent.com`;
const subject = (...value: readonly string[]) => ({
  Principal: { Federated: GITHUB },
  Condition: { StringLike: { "token.actions.githubusercontent.com:sub": value } },
});

describe("trust policies", () => {
  const judged = (statement: Inputs) => told(trustPolicies, trusting(statement));

  test.each<Inputs>([
    { Principal: { Service: ["ec2.amazonaws.com", "lambda.amazonaws.com"] } },
    {
      Principal: { Service: "events.amazonaws.com" },
      Condition: { StringEquals: { "aws:SourceAccount": ACCOUNT } },
    },
    { Principal: { AWS: roleArn("deploy") } },
    { Principal: ROOT, Condition: { StringEquals: { "sts:ExternalId": "x" } } },
    { Principal: { AWS: ACCOUNT }, Condition: { ArnLike: { "aws:PrincipalArn": roleArn("sso/*") } } },
    { Principal: ROOT, Condition: { Bool: { "aws:MultiFactorAuthPresent": "true" } } },
    subject("repo:example/infrastructure:ref:refs/heads/main"),
    subject("repo:example@123456/infrastructure@7890123:environment:prod", "repo:example@*/infrastructure@*:*"),
    subject("repo:example/*", "project_path:example/*:ref_type:branch:ref:main", "organization:example:project:*"),
    subject("system:serviceaccount:*:backup", "system:serviceaccount:backup:*"),
    {
      Principal: { Federated: `arn:aws:iam::${ACCOUNT}:saml-provider/p` },
      Condition: { StringEquals: { "SAML:aud": "https://signin.aws.amazon.com/saml" } },
    },
    { Effect: "Deny", Principal: "*" },
  ])("pass for %j", (statement) => {
    expect(judged(statement)).toEqual(PASS);
  });

  const everybody = says("lets in everybody; name a service or a role");
  const account = says("lets in a whole account; name a role of it, or add a condition that does");
  const source = says("must say for whose resources the service may assume the role (aws:SourceAccount)");
  const sub = says("must say which identities of the provider it lets in (sub)");
  test.each<[Inputs, Told]>([
    [{ Principal: "*" }, everybody],
    [{ Principal: { AWS: "*" }, Condition: { StringEquals: { "sts:ExternalId": "x" } } }, everybody],
    [{ NotPrincipal: ROOT }, everybody],
    [{ Principal: ROOT }, account],
    [{ Principal: { AWS: OTHER_ACCOUNT } }, account],
    [{ Principal: ROOT, Condition: { BoolIfExists: { "aws:MultiFactorAuthPresent": "true" } } }, account],
    [{ Principal: { Service: "vpc-flow-logs.amazonaws.com" } }, source],
    [{ Principal: { Federated: GITHUB } }, sub],
    [
      {
        Principal: { Federated: GITHUB },
        Condition: { StringEquals: { "token.actions.githubusercontent.com:aud": "sts.amazonaws.com" } },
      },
      sub,
    ],
    [subject("repo:*"), sub],
    [subject("repo:*@123456/infrastructure@*:*"), sub],
    [subject("repo:example*@*/infrastructure@*:*"), sub],
    [subject("repo:example/infrastructure:*", "*"), sub],
    [subject("repo:*/infrastructure:*"), sub],
    [subject("repo:example*/infrastructure:*"), sub],
    [subject("*:ref:refs/heads/main"), sub],
    [subject("r*:example/infrastructure:*"), sub],
    [subject("organization:*:project:infrastructure:*"), sub],
    [subject("system:serviceaccount:*:*"), sub],
  ])("fail for %j", (statement, finding) => {
    expect(judged(statement)).toEqual(finding);
  });

  test("cannot be judged if they are not known", () => {
    expect(told(trustPolicies, role(UNKNOWN))).toEqual(NOT_KNOWN);
    expect(told(foreignTrust, role(UNKNOWN))).toEqual(NOT_KNOWN);
  });

  test("are those of roles", () => {
    const other = resource("aws:iam/policy:Policy", "policy", { policy: document({ Principal: "*" }) });
    expect(told(trustPolicies, other)).toEqual(NOT_APPLICABLE);
    expect(told(foreignTrust, other)).toEqual(NOT_APPLICABLE);
  });
});

describe("trust in other accounts", () => {
  const judged = (statement: Inputs) => told(foreignTrust, awsProvider(), trusting(statement));
  const foreign = { Principal: { AWS: [roleArn("ours"), roleArn("theirs", OTHER_ACCOUNT)] } };

  test("passes for the own account, and for others with an external id or their organisation", () => {
    expect(judged({ Principal: { AWS: [roleArn("a"), ACCOUNT], Service: "ec2.amazonaws.com" } })).toEqual(PASS);
    expect(judged({ ...foreign, Condition: { StringEquals: { "sts:ExternalId": "x" } } })).toEqual(PASS);
    expect(judged({ ...foreign, Condition: { StringEquals: { "aws:PrincipalOrgID": "o-1" } } })).toEqual(PASS);
  });

  test("fails without", () => {
    const finding = says("allows another account without an external id");
    expect(judged(foreign)).toEqual(finding);
    expect(judged({ ...foreign, Condition: { StringLike: { "sts:ExternalId": "*" } } })).toEqual(finding);
  });

  test("takes the account from deployed resources, and cannot judge without them", () => {
    const deployed = resource("aws:sns/topic:Topic", "topic", {}, { outputs: { arn: `arn:aws:sns:r:${ACCOUNT}:t` } });
    const own = trusting({ Principal: { AWS: roleArn("ours") } });
    expect(told(foreignTrust, own, deployed)).toEqual(PASS);
    expect(told(foreignTrust, own)).toEqual(
      undecided("role: assumeRolePolicy names an account, and it is not known whether that is the stack's own"),
    );
  });
});
