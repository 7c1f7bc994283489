/** Every kind of value that an offline preview makes up is recognized, and real values that look alike are not. */
import { mockIdAndOutputs, mockProviderInvokeResult } from "../../../cli/offline/aws-resource-model";
import { createGeneralizer, listMadeUpOutputs, nameMadeUpValues } from "../../../cli/offline/made-up-values";
import { StackReferenceAndLookupMocks } from "../../../cli/offline/reads";
import { AWS_RESOURCE_TYPES } from "../../../model/aws/services";
import type { PropertyMap } from "../../../model/state";
import { PLACEHOLDER_ISSUER_URL } from "../../../model/token-issuer";

const toUrn = (type: string, stack = "dev"): string => `urn:pulumi:${stack}::shop::${type}::orders`;

function mock(type: string, inputs: PropertyMap, stack?: string) {
  const urn = toUrn(type, stack);
  const { outputs } = mockIdAndOutputs(type, urn, inputs);
  const listed = listMadeUpOutputs({ type, urn, inputs, outputs });
  return { urn, outputs, listed, named: nameMadeUpValues(outputs, [urn], listed) };
}

it.each([
  ...Object.keys(AWS_RESOURCE_TYPES).filter((type) => !type.includes("/get")),
  "aws:rds/instance:Instance",
  "aws:rds/cluster:Cluster",
  "aws:sqs/queue:Queue",
  "aws:efs/fileSystem:FileSystem",
  "aws:ec2/networkAclAssociation:NetworkAclAssociation",
])("nothing that is shown of %s depends on its URN", (type) => {
  const inputs = { namePrefix: "cafe", manageMasterUserPassword: true };
  expect(mock(type, inputs, "dev").named).toEqual(mock(type, inputs, "prod").named);
});

it.each<[string, PropertyMap, string, string]>([
  ["aws:kms/key:Key", {}, "key/<generated for orders>", "key/*"],
  ["aws:s3/bucket:Bucket", {}, ":::<generated for orders>", ":::<generated for orders>"],
  ["aws:s3/bucket:Bucket", { bucket: "orders" }, ":::orders", ":::orders"],
  ["aws:sqs/queue:Queue", {}, ":orders-<generated for orders>", ":orders-*"],
  ["aws:sfn/stateMachine:StateMachine", { name: "orders" }, "<the arn of orders>", "<the arn of orders>"],
  ["aws:dynamodb/table:Table", { name: "orders" }, ":table/orders", ":table/orders"],
])("the ARN of %s %j ends with %s, and in advice with %s", (type, inputs, shown, advised) => {
  const { urn, outputs, listed, named } = mock(type, inputs);
  expect(String(named["arn"]).slice(-shown.length)).toBe(shown);
  expect(createGeneralizer([urn], listed)(String(outputs["arn"])).text.slice(-advised.length)).toBe(advised);
});

it("an address, the issuer and a lookup's result get their sources", () => {
  const token = "aws:ec2/getAmi:getAmi";
  const reads = new StackReferenceAndLookupMocks();
  reads.lookups.add(token);
  const { id } = reads.call(token, {}, mockProviderInvokeResult(token, {}));
  const { outputs, listed } = mock("aws:ec2/eip:Eip", {});
  const texts = [`${outputs["publicIp"]}/32`, PLACEHOLDER_ISSUER_URL, id];
  expect(nameMadeUpValues(texts, [], { ...listed, ...reads.madeUp })).toEqual([
    "<an Elastic IP address>/32",
    "https://<the cluster's issuer>",
    "<the result of getAmi>",
  ]);
});

it("real IDs, digests and addresses stay", () => {
  const { urn, listed } = mock("aws:ec2/eip:Eip", {});
  const texts = ["eipalloc-0123456789abcdef0", `web@sha256:${"ab".repeat(32)}`, "192.0.2.10/32", "mock-1234567"];
  expect(nameMadeUpValues(texts, [urn], listed)).toEqual(texts);
});
