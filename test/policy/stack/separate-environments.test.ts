import type { StateResource } from "../../../cli/evaluate/state-view";
import { ownAccount, separateEnvironments } from "../../../policy/stack/own-environment";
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
import { ACCOUNT, awsProvider, OTHER_ACCOUNT } from "../../support/policy/policy-documents";

const VPC = "aws:ec2/vpc:Vpc";
const SUBNET = "aws:ec2/subnet:Subnet";
const REFERENCE = "pulumi:pulumi:StackReference";

describe("the provider's account", () => {
  test("is one", () => {
    expect(told(ownAccount, awsProvider())).toEqual(PASS);
    const none = failed("aws: allowedAccountIds must name one account");
    expect(told(ownAccount, awsProvider([]))).toEqual(none);
    expect(told(ownAccount, awsProvider([ACCOUNT, OTHER_ACCOUNT]))).toEqual(none);
    expect(told(ownAccount, resource("pulumi:providers:aws", "aws"))).toEqual(none);
    expect(told(ownAccount, resource("pulumi:providers:aws", "aws", { allowedAccountIds: UNKNOWN }))).toEqual(
      undecided("aws: allowedAccountIds is not known"),
    );
    expect(told(ownAccount, resource("pulumi:providers:tls", "tls"))).toEqual(NOT_APPLICABLE);
  });
});

describe("the provider's connection", () => {
  const judged = (inputs: Inputs) =>
    told(ownAccount, resource("pulumi:providers:aws", "aws", { allowedAccountIds: [ACCOUNT], ...inputs }));

  test("is to AWS", () => {
    expect(judged({ endpoints: JSON.stringify([{ s3: "https://s3.eu-central-1.amazonaws.com" }]) })).toEqual(PASS);
    expect(judged({ endpoints: [] })).toEqual(PASS);
  });

  test("is refused elsewhere, and must be known", () => {
    const elsewhere = failed("aws: endpoints must be AWS's own: whoever answers there gets every secret of the stack");
    expect(judged({ endpoints: [{ secretsmanager: "https://amazonaws.com.example.org" }] })).toEqual(elsewhere);
    expect(judged({ endpoints: JSON.stringify([{ kms: "http://localhost:4566" }]) })).toEqual(elsewhere);
    expect(judged({ endpoints: UNKNOWN })).toEqual(undecided("aws: endpoints is not known"));
  });
});

describe("environments", () => {
  const ours = environment({ environment: "prod" });
  const judged = (...resources: readonly StateResource[]) => told(separateEnvironments, ours, ...resources);
  const tagged = (tag: string) => resource(VPC, "vpc", { tags: { "palisade:environment": tag } });

  test("have a stack each", () => {
    expect(judged()).toEqual(PASS);
    const second = resource("palisade:index:Environment", "second", {}, { id: null });
    expect(judged(second)).toEqual(failed("second: shares a stack, its state and passphrase with another environment"));
  });

  test("have one account, in any region", () => {
    const second = (...accounts: readonly string[]) => ({
      ...awsProvider(accounts),
      urn: "urn:pulumi:a::b::c::second",
    });
    expect(judged(awsProvider(), second(ACCOUNT), second())).toEqual(PASS);
    expect(judged(awsProvider(), second(OTHER_ACCOUNT))).toEqual(
      failed("second: works in another account than the stack's first provider"),
    );
  });

  test("have resources with one tag", () => {
    expect(judged(tagged("prod"))).toEqual(PASS);
    expect(judged(tagged("staging"))).toEqual(failed("vpc: has the tag of another environment"));
  });

  test("have a VPC that the stack creates, also before it has an id", () => {
    const outside = undecided("subnet: is in a VPC that the stack does not create, so others may be in it");
    expect(judged(tagged("prod"), resource(SUBNET, "subnet", { vpcId: idOf("vpc") }))).toEqual(PASS);
    expect(judged(resource(SUBNET, "subnet", { vpcId: "vpc-1" }))).toEqual(outside);
    const vpc = resource(VPC, "vpc", {}, { id: null });
    expect(judged(vpc, resource(SUBNET, "subnet", { vpcId: UNKNOWN }, { refersTo: { vpcId: [vpc] } }))).toEqual(PASS);
    expect(judged(vpc, resource(SUBNET, "subnet", { vpcId: UNKNOWN }))).toEqual(outside);
  });

  test("do not read each other's state", () => {
    const reads = (name: unknown) => judged(resource(REFERENCE, "reference", { name }));
    for (const name of ["example/palisade/prod", "example/dns/shared"]) expect(reads(name)).toEqual(PASS);
    expect(reads("example/palisade/staging")).toEqual(failed("reference: reads the state of another environment"));
    expect(reads(UNKNOWN)).toEqual(undecided("reference: which stack it reads is not known"));
  });

  test("are those with a cluster", () => {
    expect(told(separateEnvironments, tagged("prod"), resource(SUBNET, "subnet", { vpcId: "vpc-1" }))).toEqual(
      NOT_APPLICABLE,
    );
  });
});
