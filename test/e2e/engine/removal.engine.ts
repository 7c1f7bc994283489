/** The real engine calls the function before it deletes a control plane instance, and stops if that call fails. */
import type { EngineRun, EngineStack, RunOptions } from "../../rigs/engine/engine-stack";
import { nameOf } from "../../rigs/lifecycle/step-result";
import { changeStackFileSection } from "../../support/stack/changed-settings";
import { readUpdatedStack } from "../released/projects";
import { onEngine, removeStacks, succeeded } from "./engine-run";

let stack: EngineStack;

const up = (options: RunOptions = {}): Promise<EngineRun> => stack.up({ policies: false, ...options });

function findNode(identity: string) {
  const found = stack.cloud().resources.find(({ urn }) => nameOf(urn) === `Instance control-plane-${identity}`);
  if (found === undefined) throw new Error(`control plane ${identity} has no instance`);
  return found;
}

beforeAll(async () => {
  const small = changeStackFileSection(readUpdatedStack("27369fb-init", "dev"), "controlPlane", { count: 3 });
  ({ stack } = await onEngine(
    changeStackFileSection(small, "protection", { deletionProtection: false, disposable: true }),
  ));
  succeeded(await up());
});
afterAll(removeStacks);

it("keeps a node that etcd can't spare, also with --replace", async () => {
  const { id, urn } = findNode("b");
  stack.cloud().remove(findNode("c"));
  const run = await up({ flags: { replace: [urn] } });
  expect(run.printed).toContain("another etcd member does not vote");
  expect([run.succeeded, findNode("b").id]).toEqual([false, id]);
});

it("destroys without the program, and without a quorum", async () => {
  stack.cloud().remove(findNode("b"));
  succeeded(await stack.destroy());
  expect(stack.cloud().outsideCluster).toEqual([]);
});
