/** Control planes that change at the same time. */
import type { EngineStep, StepKind } from "../../engine/operations";
import { changedTogether, orderOfControlPlanes } from "../../lifecycle/order";

const INSTANCE = "aws:ec2/instance:Instance";
const INTERFACE = "aws:ec2/networkInterface:NetworkInterface";

function createStep(
  name: string,
  began: number,
  ended: number | undefined,
  given: { type?: string; kind?: StepKind } = {},
): EngineStep {
  const { type = INSTANCE, kind = "update" } = given;
  return { kind, urn: `urn:pulumi:test::palisade::a:b:C$${type}::${name}`, type, began, ended, failed: false };
}

const [a, b, c] = ["a", "b", "c"].map((identity) => `control-plane-${identity}`) as [string, string, string];

it.each<[string, readonly EngineStep[], readonly string[]]>([
  ["one after the other", [createStep(a, 0, 1), createStep(b, 2, 3), createStep(c, 4, 5)], []],
  ["in any order", [createStep(c, 0, 1), createStep(a, 2, 3)], []],
  ["two that overlap", [createStep(a, 0, 2), createStep(b, 1, 3)], ["a with b"]],
  ["one within the other", [createStep(a, 0, 3), createStep(b, 1, 2)], ["a with b"]],
  [
    "all at once",
    [createStep(a, 0, 5), createStep(b, 1, 5), createStep(c, 2, 5)],
    ["a with b", "a with c", "b with c"],
  ],
  ["one that never ended", [createStep(a, 0, undefined), createStep(b, 2, 3)], ["a with b"]],
  ["one that never ended, as the last", [createStep(a, 0, 1), createStep(b, 2, undefined)], []],
  [
    "one between the two steps of another's replacement",
    [
      createStep(a, 0, 1, { kind: "delete-replaced" }),
      createStep(b, 2, 3),
      createStep(a, 4, 5, { kind: "create-replacement" }),
    ],
    ["a with b"],
  ],
  [
    "an instance between another's instance and its interface",
    [createStep(a, 0, 1), createStep(b, 2, 3), createStep(a, 4, 5, { type: INTERFACE })],
    ["a with b"],
  ],
  [
    "resources that are not members",
    [createStep(a, 0, 3), createStep(b, 1, 2, { type: "aws:lb/targetGroupAttachment:TargetGroupAttachment" })],
    [],
  ],
  [
    "instances that are not control planes",
    [createStep(a, 0, 3), createStep("bastion", 1, 2), createStep("my-control-plane-b", 1, 2)],
    [],
  ],
  ["nothing", [], []],
])("%s", (_, steps, pairs) => {
  expect(changedTogether(steps)).toEqual(pairs);
});

it("are listed in the order in which they began", () => {
  const steps = [
    createStep(c, 3, 4),
    createStep(a, 0, 1, { type: INTERFACE }),
    createStep(b, 5, 6),
    createStep(a, 2, 3),
    createStep("bastion", 7, 8),
  ];
  expect(orderOfControlPlanes(steps)).toEqual(["a", "c", "b"]);
});
