/** What a rehearsal with nodes concludes from its journals. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { ClusterStatus, ControlPlaneNodeState } from "../../../../model/control-plane/cluster-target";
import { FUNCTION_CALLS } from "../../drills/fleet";
import { replacements, statuses, tooEarly } from "../../lifecycle/nodes/moments";
import type { JournalEntry } from "../../mock-cloud/cloud";

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "palisade-moments-"));
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

function entry(operation: JournalEntry["operation"], identity: string, id: string, start: number): JournalEntry {
  const type = "aws:ec2/instance:Instance";
  const urn = `urn:pulumi:staging::palisade::palisade:aws:ControlPlane$${type}::control-plane-${identity}`;
  return { operation, type, urn, id, start, end: start + 1 };
}

function status(settled: boolean, nodes: Readonly<Record<string, ControlPlaneNodeState>>): ClusterStatus {
  const controlPlanes = Object.entries(nodes).map(([instance, state]) => ({
    identity: instance.charAt(0),
    state,
    instance,
  }));
  return { version: 1, cluster: "whole", settled, apiReady: true, controlPlanes, extraMembers: [] };
}

function answered(answers: readonly (readonly [at: number, answer?: ClusterStatus])[]) {
  const lines = answers.map(([at, answer]) =>
    JSON.stringify({ start: at - 1, end: at, payload: { request: "look" }, log: [], ...(answer && { answer }) }),
  );
  writeFileSync(join(folder, FUNCTION_CALLS), `${lines.join("\n")}\n`);
  return statuses(folder, 10);
}

const JOURNAL = [
  entry("delete", "a", "a1", 20),
  entry("create", "a", "a2", 25),
  entry("delete", "b", "b1", 40),
  entry("create", "b", "b2", 45),
];

it("finds when each new control plane voted", () => {
  const seen = answered([
    // Before the requested start.
    [5, status(true, { a2: "voting" })],
    // A failed call has no answer.
    [26],
    // First the old instance, then the new one while another member is missing.
    [27, status(true, { a1: "voting", b1: "voting" })],
    [30, status(false, { a2: "voting", b1: "voting" })],
    [38, status(true, { a2: "voting", b1: "voting" })],
    [60, status(true, { a2: "voting", b2: "voting" })],
  ]);
  const replaced = replacements(JOURNAL, seen);
  expect(replaced).toEqual([
    { identity: "a", start: 20, voted: 38 },
    { identity: "b", start: 40, voted: 60 },
  ]);
  expect(tooEarly(replaced)).toEqual([]);
});

it.each([
  ["votes too late", 41],
  ["never votes", undefined],
])("finds a control plane that was deleted while the previous one %s", (_, at) => {
  const seen = at === undefined ? [] : answered([[at, status(true, { a2: "voting" })]]);
  expect(tooEarly(replacements(JOURNAL, seen))).toEqual(["control plane b was deleted before a voted again"]);
});

it("takes no status from the answer to a member's removal", () => {
  const call = { start: 20, end: 21, payload: { request: "member" }, answer: null };
  writeFileSync(join(folder, FUNCTION_CALLS), `${JSON.stringify(call)}\n`);
  expect(statuses(folder, 0)).toEqual([]);
});

it("finds nothing if no function was called", () => {
  expect(statuses(folder, 0)).toEqual([]);
});
