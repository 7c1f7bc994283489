import { outputsView } from "../../../cli/evaluate/state-view";
import { StackView } from "../../../policy/stack/stack";
import { idOf, resource, UNKNOWN } from "../../support/policy/fixture";

const GROUP = "aws:ec2/securityGroup:SecurityGroup";
const first = resource(GROUP, "first");
const second = resource(GROUP, "second");
const vpc = resource("aws:ec2/vpc:Vpc", "vpc");

test.each([
  ["a group by its id", [idOf("first")], [first], ["first"], false],
  ["a group by the engine's word", [UNKNOWN], [first], ["first"], false],
  ["a list of which nothing is known", UNKNOWN, [first, second], ["first", "second"], false],
  ["one of each", [idOf("first"), UNKNOWN], [first, second], ["first", "second"], false],
  ["nothing that the engine knows of", [UNKNOWN], [], [], true],
  ["more than the engine knows of", [UNKNOWN, UNKNOWN], [first], ["first"], true],
  ["a known group and nothing that the engine knows of", [idOf("first"), UNKNOWN], [first], ["first"], true],
  ["groups and what a VPC gives out", [UNKNOWN, UNKNOWN], [first, second, vpc], ["first", "second"], true],
])("a property refers to %s", (_, value, refersTo, names, unknown) => {
  const from = resource("aws:ec2/instance:Instance", "node", { groups: value }, { refersTo: { groups: refersTo } });
  const stack = new StackView([first, second, vpc, from].map((made) => outputsView(made)));
  const [node] = stack.ofType(from.type);
  if (node === undefined) throw new Error("the stack has no node");
  const referred = stack.refer(node, ["groups"], GROUP);
  expect(referred.resources.map(({ name }) => name)).toEqual(names);
  expect(referred.unknown).toBe(unknown);
});

test.each([
  ["its id is beside the new one", idOf("vpc"), false],
  ["it may have given out the new one", "vpc-other", true],
])("a block depends on an existing resource of another type, and %s", (_, vpcId, unknown) => {
  const config = { vpcId, groups: [idOf("first"), UNKNOWN] };
  const from = resource(
    "aws:lambda/function:Function",
    "f",
    { config },
    { refersTo: { config: [first, second, vpc] } },
  );
  const view = outputsView(from);
  const stack = new StackView([...[first, second, vpc].map((made) => outputsView(made)), view]);
  expect(stack.refer(view, ["config", "groups"], GROUP).unknown).toBe(unknown);
});
