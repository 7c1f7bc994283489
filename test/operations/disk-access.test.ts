import { describeUuidsThatUnlockOldDisks } from "../../operations/incidents/disk-access";
import { findMachineUuidInSnapshotTags } from "../../operations/incidents/evidence";
import { planNodeIsolation } from "../../operations/incidents/isolate";
import { NodeInstanceManager } from "../../operations/incidents/machines";
import { NodeQuarantine } from "../../operations/incidents/quarantine";
import { listNodesWithAddress } from "../../operations/kubernetes/api";
import type { RunningEnvironment } from "../../operations/running-environment";
import { prodConfig } from "../support/model/environments";

jest.mock("../../operations/incidents/evidence");
jest.mock("../../operations/kubernetes/api");

const NODE = { id: "i-1", address: "10.0.0.1", identity: undefined, vpc: "", group: undefined, isIsolated: true };
const [A, B] = ["ec2aaaaa-1111-2222-3333-444455556666", "ec2bbbbb-1111-2222-3333-444455556666"] as const;

test("a rebuild names the UUID of each kept disk", async () => {
  const session = { withTalos: async () => ({ uuid: A }), readyKubernetes: async () => undefined };
  const deployed = { config: prodConfig, session: async () => session } as unknown as RunningEnvironment;
  expect(await describeUuidsThatUnlockOldDisks(deployed, [NODE])).toContain(`  i-1  ${A}`);
});

test.each<[string, { recorded?: string; talos?: string; kubernetes?: string }, object, string]>([
  ["both agree", { talos: A, kubernetes: A }, {}, `is ${A} (`],
  ["they differ", { talos: A, kubernetes: B }, {}, `${A} or ${B}`],
  ["a dead node", { kubernetes: B }, {}, B],
  ["no UUID doesn't prevent isolation", { talos: "\u001b[2J" }, {}, "is UNKNOWN"],
  ["the recorded one is enough to end", { recorded: A }, { end: true }, A],
  ["no UUID prevents termination", {}, { end: true }, "add --discard-disk"],
  ["unless the user consents", {}, { end: true, discardDisk: true }, "will be lost"],
])("%s", async (_name, { recorded = "", talos, kubernetes }, options, expected) => {
  jest.spyOn(NodeInstanceManager.prototype, "all").mockResolvedValue([NODE]);
  jest.spyOn(NodeQuarantine.prototype, "nodes").mockResolvedValue([NODE]);
  jest.mocked(findMachineUuidInSnapshotTags).mockResolvedValue(recorded);
  const metadata = { name: "one", creationTimestamp: "" };
  jest
    .mocked(listNodesWithAddress)
    .mockResolvedValue(kubernetes ? [{ metadata, status: { nodeInfo: { systemUUID: kubernetes } } }] : []);
  const session = {
    withTalos: async () => (talos ? { uuid: talos } : Promise.reject(new Error("silent"))),
    readyKubernetes: async () => ({}),
  };
  const deployed = { config: prodConfig, session: async () => session } as unknown as RunningEnvironment;
  const said = await planNodeIsolation(deployed, NODE.id, options, "evidence").then(
    ({ situation }) => situation.join(),
    String,
  );
  expect(said).toContain(expected);
});
