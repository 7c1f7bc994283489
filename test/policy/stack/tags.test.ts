import { judge } from "../../../cli/evaluate/judge";
import { missingTags, tags } from "../../../policy/stack/every-resource";
import {
  failed,
  type Inputs,
  NOT_APPLICABLE,
  PASS,
  resource,
  stateOf,
  told,
  UNKNOWN,
  undecided,
} from "../../support/policy/fixture";

const ALL = { "palisade:environment": "test", owner: "platform", "data-class": "internal", "cost-center": "4711" };
const VPC = "aws:ec2/vpc:Vpc";
const PROVIDER = "pulumi:providers:aws";
const vpc = (inputs: Inputs) => resource(VPC, "vpc", inputs);
const provider = (name: string, given: unknown) => resource(PROVIDER, name, { defaultTags: given });

test("passes what has them all, in other spellings too", () => {
  expect(told(tags, vpc({ tags: ALL }))).toEqual(PASS);
  expect(missingTags(["Env", "acme/Team", "DataClassification", "CostCentre"])).toEqual([]);
});

test("refuses a missing tag and one without a value", () => {
  expect(told(tags, vpc({}))).toEqual(failed("vpc: must have tags for environment, owner, data class, cost center"));
  expect(told(tags, vpc({ tags: { ...ALL, owner: "" } }))).toEqual(failed("vpc: must have tags for owner"));
  expect(missingTags(["Name", "environment", "owner", "data-class", "cost-driver"])).toEqual(["cost center"]);
});

test("reads the list of an auto-scaling group", () => {
  const group = (names: readonly string[]) =>
    resource("aws:autoscaling/group:Group", "group", {
      tags: names.map((key) => ({ key, value: "x", propagateAtLaunch: true })),
    });
  expect(told(tags, group(Object.keys(ALL)))).toEqual(PASS);
  expect(told(tags, group(Object.keys(ALL).slice(1)))).toEqual(failed("group: must have tags for environment"));
});

test("includes the default tags of all providers", () => {
  const { owner, ...others } = ALL;
  const text = JSON.stringify({ tags: { owner } });
  const lacks = failed("vpc: must have tags for owner");
  expect(told(tags, provider("a", text), vpc({ tags: others }))).toEqual(PASS);
  expect(told(tags, provider("a", { tags: { owner } }), vpc({ tags: others }))).toEqual(PASS);
  expect(told(tags, provider("a", text), provider("b", null), vpc({ tags: others }))).toEqual(lacks);
  expect(told(tags, provider("a", "{"), vpc({ tags: others }))).toEqual(lacks);
  expect(told(tags, vpc({ tags: others, tagsAll: ALL }))).toEqual(PASS);
});

test("leaves out default tags that a resource does not get", () => {
  const tagging = provider("a", { tags: ALL });
  const lacks = (name: string) => failed(`${name}: must have tags for environment, owner, data class, cost center`);
  expect(told(tags, tagging, { ...vpc({}), custom: true, provider: `${tagging.urn}::1` })).toEqual(PASS);
  // Only an offline preview has a resource without a provider, so this state can't be compared with the engine.
  const { findings } = judge(stateOf(tagging, { ...vpc({}), custom: true }), [tags]);
  expect(failed(...findings.map(({ message }) => `vpc: ${message}`))).toEqual(lacks("vpc"));
  expect(told(tags, tagging, resource("aws:autoscaling/group:Group", "group"))).toEqual(lacks("group"));
});

test("cannot judge unknown tags, but judges known ones with unknown values", () => {
  expect(told(tags, vpc({ tags: UNKNOWN }))).toEqual(undecided("vpc: tags are not known"));
  expect(told(tags, vpc({ tags: { ...ALL, owner: UNKNOWN } }))).toEqual(PASS);
});

test("ignores resources that can't have tags", () => {
  expect(told(tags, resource("aws:ec2/route:Route", "route"), provider("a", null))).toEqual(NOT_APPLICABLE);
});
