/** The stack output `egressAddresses` is complete, or absent. */
import { join } from "node:path";
import { PALISADE_ROOT } from "../../cli/lib/root";
import type { RecordedStack } from "../../cli/offline/recorder";
import { readStackFile } from "../../config/read/stack-file";
import { changeStackFileSection } from "../support/stack/changed-settings";
import { getRecordedEnvironment, recordStackFile } from "../support/stack/recorded-environment";
import { readTestStackFile } from "../support/stack/test-environments";

function listOutputs({ withSecrets }: RecordedStack, type: string) {
  return withSecrets.deployment.resources.filter((one) => one.type.endsWith(`:${type}`)).map(({ outputs }) => outputs);
}

it.each([
  ["staging", 1],
  ["prod", 3],
] as const)("has the address of each NAT gateway of %s, and the VPC has no IPv6", async (name, count) => {
  const stack = await getRecordedEnvironment(name);
  const addresses = listOutputs(stack, "NatGateway").map(
    (gateway) =>
      listOutputs(stack, "Eip").find((eip) => eip?.["allocationId"] === gateway?.["allocationId"])?.["publicIp"],
  );
  expect(addresses).toEqual(Array(count).fill(expect.stringMatching(/^[\d.]+$/)));
  expect(listOutputs(stack, "Stack")[0]?.["egressAddresses"]).toEqual(addresses);
  expect(listOutputs(stack, "Vpc").map((vpc) => /ipv6/i.test(JSON.stringify(vpc)))).toEqual([false]);
});

it.each([
  ["an existing VPC", readStackFile(join(PALISADE_ROOT, "examples/existing-vpc"), "prod")],
  ["an isolated environment", readStackFile(join(PALISADE_ROOT, "examples/air-gapped"), "prod")],
  ["central egress", changeStackFileSection(readTestStackFile("staging"), "network", { nat: "transit-gateway" })],
])("is absent for %s", async (_, stackFile) => {
  const [outputs] = listOutputs(await recordStackFile(stackFile), "Stack");
  expect(outputs).toHaveProperty("vpcId");
  expect(outputs).not.toHaveProperty("egressAddresses");
});
