import { mergeInputsAndOutputs } from "../../../policy/stack/stated-values";
import { HIDDEN_SECRET, type ResourceProperties, type ResourceValue, UNKNOWN } from "../../../policy/stack/value";

const BUCKET = "aws:s3/bucket:Bucket";

test.each<[string, ResourceValue, ResourceValue]>([
  ["a map that one unknown value hides", { variables: { A: "1", B: UNKNOWN } }, { variables: UNKNOWN }],
  ["a hidden set", { subnetIds: [UNKNOWN, UNKNOWN] }, { subnetIds: UNKNOWN, vpcId: UNKNOWN }],
  ["a computed attribute", [{ sseAlgorithm: "AES256" }], [{ sseAlgorithm: "AES256", kmsMasterKeyId: UNKNOWN }]],
  ["zero values", [{ expiration: { marker: true } }], [{ expiration: { marker: true, days: 0, date: "" }, tags: {} }]],
  ["a stated zero", { days: 0, ids: [] }, { days: 0, ids: [] }],
  ["an output that the provider marks as secret", "text", HIDDEN_SECRET],
  ["an unknown input", UNKNOWN, UNKNOWN],
  ["an unknown input that comes back empty", UNKNOWN, []],
])("rules see the input for %s", (_, input, output) => {
  expect(mergeInputsAndOutputs(BUCKET, { value: input }, { value: output, arn: UNKNOWN })).toEqual({ value: input });
});

test.each<[string, ResourceProperties, ResourceProperties]>([
  ["a changed value", { days: 30 }, { days: 0 }],
  ["a default that was switched off", { name: "a" }, { name: "a", enabled: false }],
  ["an added element", { rules: [{ to: 443 }] }, { rules: [{ from: 0, to: 65535 }, { to: 443 }] }],
  ["a removed element", { rules: [{ to: 443 }] }, { rules: [] }],
  ["an unknown element that no input explains", { ids: ["a"] }, { ids: [UNKNOWN, "a"] }],
  ["a resource that was only read", {}, { fromPort: 0 }],
])("rules see the output for %s", (_, inputs, outputs) => {
  expect(mergeInputsAndOutputs(BUCKET, inputs, outputs)).toEqual(outputs);
});

test("elements of a reordered set get their own inputs", () => {
  const rules = [
    { port: 22, cidrs: ["0.0.0.0/0", UNKNOWN] },
    { port: 443, cidrs: [UNKNOWN] },
  ] as const;
  const outputs: ResourceProperties = {
    rules: [
      { port: 443, cidrs: UNKNOWN },
      { port: 22, cidrs: UNKNOWN },
    ],
  };
  expect(mergeInputsAndOutputs(BUCKET, { rules }, outputs)).toEqual({ rules: rules.toReversed() });
});

describe("an open rule is not lost behind a similar one", () => {
  const closed = { port: 22, cidrs: ["10.0.0.0/8"] };
  const open: ResourceValue = { port: 22, cidrs: ["0.0.0.0/0", UNKNOWN] };
  const hidden: ResourceValue = { port: 22, cidrs: UNKNOWN };

  test.each<[string, ResourceValue, ResourceValue]>([
    ["in a reordered set", [hidden, closed], [open, closed]],
    ["in a set whose hidden elements collapse", [hidden], [closed, open]],
    ["behind a single unknown element", [UNKNOWN], [closed, open]],
  ])("%s", (_, rules, expected) => {
    expect(mergeInputsAndOutputs(BUCKET, { rules: [closed, open] }, { rules })).toEqual({ rules: expected });
  });
});

test("empty values of Kubernetes objects are kept", () => {
  const outputs = { spec: { runAsUser: 0, podSelector: {} } };
  expect(mergeInputsAndOutputs("kubernetes:core/v1:Pod", { spec: {} }, outputs)).toEqual(outputs);
});

it("evaluates only what a Kubernetes patch states, not the object that the provider returns", () => {
  const patch = { spec: { replicas: 2 } };
  const whole = { spec: { replicas: 2, template: { spec: { containers: [{ image: "coredns:1" }] } } } };
  expect(mergeInputsAndOutputs("kubernetes:apps/v1:DeploymentPatch", patch, whole)).toEqual(patch);
  expect(mergeInputsAndOutputs("kubernetes:apps/v1:Deployment", patch, whole)).toEqual(whole);
});
