import { EC2Client } from "@aws-sdk/client-ec2";
import { type ClusterInspectionOptions, inspectClusterCertificates } from "../../operations/certificates/inspect";

jest.mock("../../operations/talos/peer", () => ({ fetchServerCertificate: async () => undefined }));
afterEach(() => jest.restoreAllMocks());

test.each([
  ["running running running", []],
  ["running pending running", []],
  ["running terminated running", ["only 2 of 3 control plane nodes have an instance"]],
  ["running stopped running", ["the instance at 127.0.0.2 is stopped"]],
  ["running running running stopping", ["the instance at 127.0.0.4 is stopping"]],
])("three control plane nodes, then workers: %s", async (states, expected) => {
  const all = states.split(" ").map((Name, index) => ({
    State: { Name },
    PrivateIpAddress: `127.0.0.${index + 1}`,
    Tags: [{ Key: "palisade:role", Value: index < 3 ? "control-plane" : "worker" }],
  }));
  jest.spyOn(EC2Client.prototype, "send").mockImplementation(async ({ input }) => ({
    Reservations: [{ Instances: all.filter(({ State }) => JSON.stringify(input).includes(State.Name)) }],
  }));
  const findings = await inspectClusterCertificates({
    region: "eu-central-1",
    controlPlaneCount: 3,
    authorities: { talos: "", kubernetes: { keys: [] }, ends: {} },
    reach: async (host: string, port: number) => ({ host, port }),
  } as unknown as ClusterInspectionOptions);
  const problems = findings.filter(({ isFine, text }) => !isFine && !text.endsWith("does not answer"));
  expect(problems.map(({ text }) => text)).toEqual(expected);
});
