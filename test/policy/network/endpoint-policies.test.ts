import { endpointPolicies } from "../../../policy/network/endpoints";
import {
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

const ENDPOINT = "aws:ec2/vpcEndpoint:VpcEndpoint";
const EVERYTHING = { Effect: "Allow", Principal: "*", Action: "*", Resource: "*" };
const document = (statement: object) => JSON.stringify({ Version: "2012-10-17", Statement: [statement] });
const endpoint = (policy: unknown, inputs: Inputs = {}) =>
  resource(ENDPOINT, "kms", { serviceName: "com.amazonaws.eu-central-1.kms", policy, ...inputs });
const judged = (statement: object) => told(endpointPolicies, endpoint(document({ ...EVERYTHING, ...statement })));
const OPEN = "kms: its policy lets everybody do everything";

describe("endpoint-policies", () => {
  test.each<[string, object]>([
    ["named actions", { Action: ["kms:Decrypt"] }],
    ["named resources", { Resource: "arn:aws:kms:eu-central-1:111122223333:key/*-1" }],
    ["a named caller", { Principal: { AWS: "arn:aws:iam::111122223333:role/backup" } }],
    ["its own account", { Condition: { StringEquals: { "aws:PrincipalAccount": "111122223333" } } }],
  ])("pass with %s", (_, statement) => {
    expect(judged(statement)).toEqual(PASS);
  });

  test.each<[string, object]>([
    ["every action", {}],
    ["a whole service", { Action: "kms:*" }],
    ["every action but a few", { Action: undefined, NotAction: "kms:Sign" }],
    ["every caller of AWS", { Principal: { AWS: "*" } }],
    ["every resource but a few", { Resource: undefined, NotResource: "arn:aws:kms:::key/1" }],
    ["a condition on transport alone", { Condition: { Bool: { "aws:SecureTransport": "true" } } }],
    ["a condition that any account meets", { Condition: { StringLike: { "aws:PrincipalAccount": "*" } } }],
    ["every account but one", { Condition: { StringNotEquals: { "aws:PrincipalAccount": "111122223333" } } }],
  ])("fail for %s", (_, statement) => {
    expect(judged(statement)).toEqual(failed(OPEN));
  });

  test("fail without a policy, because AWS then allows everything", () => {
    const finding = failed("kms: has no policy, so it lets everybody do everything");
    expect(told(endpointPolicies, endpoint(undefined))).toEqual(finding);
    expect(told(endpointPolicies, resource(ENDPOINT, "kms", {}, { outputs: { policy: UNKNOWN } }))).toEqual(finding);
  });

  test("may be separate resources, which replace others", () => {
    const separate = (statement: object) =>
      resource("aws:ec2/vpcEndpointPolicy:VpcEndpointPolicy", "policy", {
        vpcEndpointId: idOf("kms"),
        policy: document({ ...EVERYTHING, ...statement }),
      });
    expect(told(endpointPolicies, endpoint(undefined), separate({ Action: "kms:Decrypt" }))).toEqual(PASS);
    expect(told(endpointPolicies, endpoint(undefined), separate({}))).toEqual(failed(OPEN));
  });

  test("cannot be judged if they are not known", () => {
    expect(told(endpointPolicies, endpoint(UNKNOWN))).toEqual(
      undecided("kms: its policy is not known or not a policy document"),
    );
  });

  test("are not required for endpoints that can't have one", () => {
    const service = { serviceName: "com.amazonaws.vpce.eu-central-1.vpce-svc-1" };
    expect(told(endpointPolicies, endpoint(undefined, service))).toEqual(NOT_APPLICABLE);
  });
});
