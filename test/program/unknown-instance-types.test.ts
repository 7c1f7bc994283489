import { EC2Client } from "@aws-sdk/client-ec2";
import * as pulumi from "@pulumi/pulumi";
import { checkUnknownInstanceTypes } from "../../components/run/unknown-instance-types";
import { checkConfig } from "../../config/read/check";
import { buildPlan } from "../../model/plan";
import { toFlatConfigMap } from "../support/config/arbitrary";
import { createEditedSample } from "../support/config/sample";

const OFFERED = { InstanceType: "m12i.large", ProcessorInfo: { SupportedArchitectures: ["x86_64"] } };
let send: jest.SpyInstance;

function check(instanceType: string): Promise<void> {
  const values = toFlatConfigMap(createEditedSample([["controlPlane.instanceType", instanceType]]));
  return checkUnknownInstanceTypes(
    buildPlan(checkConfig({ environment: "staging", values, isSecret: () => false }).config),
  );
}

beforeEach(() => {
  send = jest.spyOn(EC2Client.prototype, "send").mockResolvedValue({ InstanceTypes: [OFFERED] } as never);
});
afterEach(() => jest.restoreAllMocks());

it("stops up before it takes a node down for a mistyped family", async () => {
  await expect(check("m7ii.large")).rejects.toThrow(
    "nothing was changed:\n  controlPlane.instanceType: m7ii.large is not offered in eu-central-1",
  );
});

it("accepts a new family that AWS offers", async () => {
  await check("m12i.large");
  expect(send).toHaveBeenCalledTimes(1);
});

it("makes no call for a known family", async () => {
  await check("m7i.large");
  expect(send).not.toHaveBeenCalled();
});

it("only warns if EC2 does not answer", async () => {
  const warn = jest.spyOn(pulumi.log, "warn").mockResolvedValue();
  send.mockRejectedValue(Object.assign(new Error("denied"), { name: "UnauthorizedOperation" }));
  await check("m12i.large");
  expect(warn).toHaveBeenCalledWith(expect.stringContaining("ec2:DescribeInstanceTypes"));
});
