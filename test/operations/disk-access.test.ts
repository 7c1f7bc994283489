import type { Deployed } from "../../operations/deployed";
import { describeKeptDisks } from "../../operations/incidents/disk-access";
import { findRecordedUuid } from "../../operations/incidents/evidence";
import { planIsolation } from "../../operations/incidents/isolate";
import { Machines } from "../../operations/incidents/machines";
import { Quarantine } from "../../operations/incidents/quarantine";
import { nodesAt } from "../../operations/kubernetes/api";
import { prod } from "../support/model/environments";

jest.mock("../../operations/incidents/evidence");
jest.mock("../../operations/kubernetes/api");

const NODE = { id: "i-1", address: "10.0.0.1", identity: undefined, vpc: "", group: undefined, isIsolated: true };
const [A, B] = ["ec2aaaaa-1111-2222-3333-444455556666", "ec2bbbbb-1111-2222-3333-444455556666"] as const;

test("a rebuild names the UUID of each kept disk", async () => {
  const session = { withTalos: async () => ({ uuid: A }), readyKubernetes: async () => undefined };
  const deployed = { config: prod, session: async () => session } as unknown as Deployed;
  expect(await describeKeptDisks(deployed, [NODE])).toContain(`  i-1  ${A}`);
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
  jest.spyOn(Machines.prototype, "all").mockResolvedValue([NODE]);
  jest.spyOn(Quarantine.prototype, "nodes").mockResolvedValue([NODE]);
  jest.mocked(findRecordedUuid).mockResolvedValue(recorded);
  const metadata = { name: "one", creationTimestamp: "" };
  jest
    .mocked(nodesAt)
    .mockResolvedValue(kubernetes ? [{ metadata, status: { nodeInfo: { systemUUID: kubernetes } } }] : []);
  const session = {
    withTalos: async () => (talos ? { uuid: talos } : Promise.reject(new Error("silent"))),
    readyKubernetes: async () => ({}),
  };
  const deployed = { config: prod, session: async () => session } as unknown as Deployed;
  const said = await planIsolation(deployed, NODE.id, options, "evidence").then(
    ({ situation }) => situation.join(),
    String,
  );
  expect(said).toContain(expected);
});
