/** The real engine calls the function before it deletes a control plane instance, and stops if that call fails. */
import type { EngineRun, EngineStack, RunOptions } from "../../rehearsal/engine/engine-stack";
import { nameOf } from "../../rehearsal/life/step";
import { readReleasedStack } from "../released/projects";
import { changed } from "../stack/changed-settings";
import { onEngine, removeStacks, succeeded } from "./engine-run";

let stack: EngineStack;

const up = (options: RunOptions = {}): Promise<EngineRun> => stack.up({ policies: false, ...options });

function findNode(identity: string) {
  const found = stack.cloud().resources.find(({ urn }) => nameOf(urn) === `Instance control-plane-${identity}`);
  if (found === undefined) throw new Error(`control plane ${identity} has no instance`);
  return found;
}

function listDeletions({ log }: EngineRun): readonly string[] {
  return log.changes.filter(({ kind }) => kind.startsWith("delete")).map(({ urn }) => nameOf(urn));
}

beforeAll(async () => {
  const small = changed(readReleasedStack("27369fb-init", "dev"), "controlPlane", { count: 3 });
  ({ stack } = await onEngine(changed(small, "protection", { deletionProtection: false, disposable: true })));
  succeeded(await up());
});
afterAll(removeStacks);

it("removes the member before --target-replace deletes its instance", async () => {
  const urns = [findNode("b").urn];
  const run = succeeded(await up({ flags: { replace: urns, target: urns } }));
  expect(listDeletions(run)).toEqual(["Invocation member-guard-b", "Instance control-plane-b"]);
});

it("keeps a node that etcd can't spare, also with --replace", async () => {
  const { id, urn } = findNode("b");
  stack.cloud().remove(findNode("c"));
  const run = await up({ flags: { replace: [urn] } });
  expect(run.printed).toContain("another etcd member does not vote");
  expect([run.succeeded, findNode("b").id]).toEqual([false, id]);
});

it("removes no member when it creates a lost instance again", async () => {
  expect(listDeletions(succeeded(await up({ flags: { refresh: true } })))).toEqual([]);
  expect(findNode("c").id).toMatch(/^i-/);
});

it("decides again after a run that stopped between the removal and the termination", async () => {
  const node = findNode("a");
  const flags = { replace: [node.urn] };
  stack.cloud().put({ ...node, inputs: { ...node.inputs, disableApiTermination: true, forceDestroy: false } });
  expect((await up({ flags })).printed).toContain("OperationNotPermitted");
  stack.cloud().put(node);
  expect(listDeletions(succeeded(await up({ flags })))).toEqual([
    "Invocation member-guard-a",
    "Instance control-plane-a",
  ]);
});

it("destroys without the program, and without a quorum", async () => {
  for (const identity of ["b", "c"]) stack.cloud().remove(findNode(identity));
  succeeded(await stack.destroy());
  expect(stack.cloud().outsideCluster).toEqual([]);
});
